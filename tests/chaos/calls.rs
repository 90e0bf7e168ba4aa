//! Model calls through the gateway, in bursts that it batches. Whatever dies, each call ends, each
//! response is charged once, and the ledger is not below what the provider served.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::PgPool;
use tokio::task::JoinSet;
use uuid::Uuid;

use super::say;
use super::world::World;
use crate::support::budget::usd;
use crate::support::gateway::add_model;
use crate::support::http::{self, Answer, Http};
use crate::support::wait::eventually;

const MODEL: &str = "smart";
/// The requests of one burst.
const AT_ONCE: usize = 32;
/// Only detects a hang. A client that gave up would be charged an estimate.
const TIMEOUT: Duration = Duration::from_secs(600);

/// The most calls that one transaction admitted, and the most that one settled. Maintenance also
/// settles many holds at once, as presumed.
const LARGEST_BATCHES: &str = "
    select coalesce(max(b.calls) filter (where b.kind = 'hold'), 0),
        coalesce(max(b.calls) filter (where b.kind = 'settle'), 0)
    from (
        select e.kind, count(*) as calls
        from devart.charges e join devart.model_calls c on c.id = e.hold_id
        where e.reason is distinct from 'presumed'
        group by e.kind, e.xmin::text) b";

const NOTHING_IS_OPEN: &str = "
    select not exists (select from devart.model_calls where outcome = 'running')
        and not exists (select from devart.holds where for_gateway and status = 'HELD')";

/// The gateway's clients. They do not retry, so a request has at most one call.
pub struct Calls {
    key: String,
    sent: usize,
    in_flight: JoinSet<(usize, Option<Answer>)>,
    /// The responses that arrived whole, by the number of their request.
    responses: HashMap<usize, Answer>,
}

/// A row of charged_calls.sql.
#[derive(Debug, sqlx::FromRow)]
struct Call {
    id: Uuid,
    request: Option<String>,
    outcome: Option<String>,
    cost_usd: Option<Decimal>,
    held_usd: Option<Decimal>,
    settlements: i64,
    charged_usd: Decimal,
}

impl Calls {
    /// The model and the key each have a budget, which is never exhausted.
    pub async fn prepare(world: &World) -> Result<Self> {
        add_model(&world.pool, MODEL, json!({"budget_usd": 1000})).await?;
        let create = "select devart.create_gateway_key('chaos', true, 1000) ->> 'api_key'";
        Ok(Self {
            key: sqlx::query_scalar(create).fetch_one(&world.pool).await?,
            sent: 0,
            in_flight: JoinSet::new(),
            responses: HashMap::new(),
        })
    }

    /// Starts a burst, and returns when the provider is serving it or no request is in flight.
    pub async fn start(&mut self, world: &World) {
        let served = world.provider.served().calls;
        self.send_burst(world);
        eventually("the burst reaches the provider or fails", async || {
            self.collect();
            (world.provider.served().calls > served || self.in_flight.is_empty()).then_some(())
        })
        .await;
    }

    /// Waits until the gateway has recovered and has batched calls, and until every call has ended.
    pub async fn finish(&mut self, world: &World) {
        eventually("the gateway serves a burst in batches", async || {
            let first = self.sent;
            self.send_burst(world);
            self.wait_for_clients().await;
            let is_served = (first..self.sent).all(|number| {
                let status = self.responses.get(&number).map(|it| it.status);
                status == Some(provider_status(number))
            });
            let batches = largest_batches(&world.pool).await;
            let (admitted, settled) = batches.inspect_err(|it| say(&it.to_string())).ok()?;
            (is_served && admitted > 1 && settled > 1).then_some(())
        })
        .await;
        eventually("no model call or hold of one is open", async || {
            let is_over = sqlx::query_scalar(NOTHING_IS_OPEN).fetch_one(&world.pool);
            let is_over: bool = is_over.await.ok()?;
            is_over.then_some(())
        })
        .await;
    }

    /// Compares the calls with the ledger, with the responses, and with the provider's counts.
    pub async fn check(&self, world: &World) -> Result<()> {
        let calls: Vec<Call> = sqlx::query_as(include_str!("charged_calls.sql"))
            .fetch_all(&world.pool)
            .await?;
        let mut by_request = HashMap::new();
        for call in &calls {
            ensure!(call.matches_ledger(), "wrongly charged: {call:?}");
            let number: usize = call.request.as_deref().context("a tag")?.parse()?;
            let other = by_request.insert(number, call);
            ensure!(other.is_none(), "admitted twice: {call:?}, {other:?}");
        }
        for (number, response) in &self.responses {
            let call = by_request.get(number).copied();
            ensure!(
                matches_response(call, response),
                "request {number} got {response:?}, but its call is {call:?}"
            );
        }
        check_provider(world, &calls)?;
        let (admitted, settled) = largest_batches(&world.pool).await?;
        say(&format!(
            "{} model requests, {} responses, {} calls presumed spent; \
             up to {admitted} admitted and {settled} settled at once",
            self.sent,
            self.responses.len(),
            count(&calls, "lost"),
        ));
        Ok(())
    }

    fn send_burst(&mut self, world: &World) {
        let client = world.gateway.http.with_token(&self.key);
        for number in self.sent..self.sent + AT_ONCE {
            self.in_flight.spawn(send(client.clone(), number));
        }
        self.sent += AT_ONCE;
    }

    /// Keeps the responses that have arrived.
    fn collect(&mut self) {
        while let Some(ended) = self.in_flight.try_join_next() {
            self.keep(ended.expect("a client does not panic"));
        }
    }

    async fn wait_for_clients(&mut self) {
        while let Some(ended) = self.in_flight.join_next().await {
            self.keep(ended.expect("a client does not panic"));
        }
    }

    fn keep(&mut self, (number, response): (usize, Option<Answer>)) {
        self.responses.extend(response.map(|it| (number, it)));
    }
}

impl Call {
    fn is(&self, outcome: &str) -> bool {
        self.outcome.as_deref() == Some(outcome)
    }

    /// A call has a hold, and the ledger has its cost once. A lost call costs its whole hold.
    fn matches_ledger(&self) -> bool {
        let is_settled = match self.outcome.as_deref() {
            Some("succeeded") => self.settlements == 1,
            Some("lost") => self.settlements == 1 && self.held_usd == Some(self.charged_usd),
            Some("provider_error") => self.charged_usd.is_zero(),
            _ => false,
        };
        is_settled && self.held_usd.is_some() && self.cost_usd == Some(self.charged_usd)
    }
}

/// The provider fails some requests, whose holds are released.
fn provider_status(number: usize) -> u16 {
    if number % 16 == 15 { 500 } else { 200 }
}

/// A third of the replies are streamed. They take up to 1.4 seconds, and several end together.
async fn send(client: Http, number: usize) -> (usize, Option<Answer>) {
    let script = match provider_status(number) {
        200 => format!("mock:tokens=20 mock:delay={}", number % 8 * 10),
        status => format!("mock:status={status}"),
    };
    let messages = json!([{"role": "user", "content": script}]);
    let mut body = json!({"model": MODEL, "messages": messages, "max_tokens": 1000});
    if number.is_multiple_of(3) {
        body["stream"] = json!(true);
        body["stream_options"] = json!({"include_usage": true});
    }
    let request = client
        .request(Method::POST, "/v1/chat/completions")
        .header("x-devart-tags", format!("request={number}"))
        .timeout(TIMEOUT)
        .json(&body);
    (number, http::send(request).await.ok())
}

async fn largest_batches(pool: &PgPool) -> sqlx::Result<(i64, i64)> {
    sqlx::query_as(LARGEST_BATCHES).fetch_one(pool).await
}

/// A client does not wait for a settlement that is being retried, and the gateway can die before
/// that succeeds. So a call can be lost although it has a response, unless that states its cost.
fn matches_response(call: Option<&Call>, response: &Answer) -> bool {
    // An admission can commit although its connection is lost.
    if response.status == 503 {
        return call.is_none_or(|call| call.is("lost"));
    }
    let id = response.header("x-devart-call-id");
    let Some(call) = call.filter(|call| call.id.to_string() == id) else {
        return false;
    };
    let (outcome, cost) = match (response.status, price_of_usage(response)) {
        (200, Some(price)) => ("succeeded", price),
        (500 | 502, None) => ("provider_error", Decimal::ZERO),
        _ => return false,
    };
    let is_exact = call.is(outcome) && call.charged_usd == cost;
    match response.header("x-devart-cost-usd") {
        "" => is_exact || (call.is("lost") && call.charged_usd >= cost),
        stated => is_exact && usd(stated) == cost,
    }
}

/// The price of the usage in a response's body, or in an event of its stream.
fn price_of_usage(response: &Answer) -> Option<Decimal> {
    let reported = response.text.lines().find_map(|line| {
        let json: Value = serde_json::from_str(line.trim_start_matches("data: ")).ok()?;
        json.get("usage").filter(|it| it.is_object()).cloned()
    })?;
    Some(price(
        reported["prompt_tokens"].as_u64()?,
        reported["completion_tokens"].as_u64()?,
    ))
}

/// At the default prices of [`add_model`].
fn price(input_tokens: u64, output_tokens: u64) -> Decimal {
    Decimal::new((input_tokens + 4 * output_tokens) as i64, 6)
}

fn count(calls: &[Call], outcome: &str) -> u64 {
    calls.iter().filter(|call| call.is(outcome)).count() as u64
}

/// The provider served every call that succeeded, and otherwise only calls whose hold was charged.
fn check_provider(world: &World, calls: &[Call]) -> Result<()> {
    let served = world.provider.served();
    let (succeeded, lost) = (count(calls, "succeeded"), count(calls, "lost"));
    ensure!(
        (succeeded..=succeeded + lost).contains(&served.calls),
        "{succeeded} calls succeeded and {lost} were lost, but the provider has {served:?}"
    );
    let charged: Decimal = calls.iter().map(|call| call.charged_usd).sum();
    let owed = price(served.input_tokens, served.output_tokens);
    ensure!(charged >= owed, "${charged} was charged, ${owed} served");
    Ok(())
}
