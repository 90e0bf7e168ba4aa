//! Odd values for every operation of the API, in each place that takes one, as everybody. A refusal
//! is a problem document with a documented status and a code, in our words and not in Postgres'.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use futures::{StreamExt, stream};
use rand::seq::{SliceRandom, index};
use rand::{SeedableRng, rngs::StdRng};
use serde_json::{Value, json};

use super::operations::{self, Operation, Place};
use super::requests::{Call, values_for};
use super::things::Things;
use super::{seed, sensible};
use crate::support::api::Api;
use crate::support::http::{Answer, Http, send};
use crate::support::still_works::Watch;
use crate::support::{Agent, Database};

/// About how many requests there are in all; each place has at least some.
const REQUESTS: usize = 8_000;
const LEAST_FOR_A_PLACE: usize = 8;
const AT_ONCE: usize = 8;

/// A body that is refused before it is read (nobody may send it) can cost its client the answer.
const LARGE_BYTES: usize = 64 * 1024;

/// Callers who have another token for each request.
const ON_TASK: &str = "agent with a token for its task";
const IN_SESSION: &str = "somebody who signed in";

/// With these, Postgres or what speaks with it talks, and not devart.
const OTHERS_WORDS: &[&str] = &[
    "violates",
    "check constraint",
    "unique constraint",
    "invalid input syntax",
    "out of range for type",
    "null value in column",
    "relation \"",
    "sqlstate",
    "plpgsql",
    "pl/pgsql",
    "devart_private",
    "sqlx",
    "panicked",
    "backtrace",
];

/// An API with everybody who can call it, and with what there is to name.
pub struct World {
    db: Database,
    pub api: Api,
    pub callers: Vec<(&'static str, Http)>,
    things: Things,
    constraints: Vec<String>,
}

impl World {
    pub async fn create() -> Result<Self> {
        let db = Database::create().await?;
        db.set("sign_up_open", json!(true)).await?;
        let settings = [
            ("API_RATE_LIMIT_PER_PRINCIPAL", "1000000"),
            ("API_RATE_LIMIT_PER_ADDRESS", "1000000"),
            ("API_LOGIN_LIMIT_PER_ADDRESS", "1000000"),
        ];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        let agent = db.generalist(&["hostile"]).await?;
        let things = Things::create(&db, &agent, 200).await?;
        Ok(Self {
            callers: callers(&db, &api, &agent, &things).await?,
            things,
            constraints: constraints(&db).await?,
            api,
            db,
        })
    }

    /// A value that makes sense under this name in this path; null when any of its type does.
    /// `number`: which of many.
    pub fn sensible(&self, path: &str, name: &str, number: usize) -> Value {
        sensible::value(&self.things, path, name, number)
    }

    /// The same for the samples of the document.
    pub fn known(&self, path: &str, name: &str) -> Option<Value> {
        Some(self.sensible(path, name, 0)).filter(|value| !value.is_null())
    }

    pub async fn send(&self, call: &Call<'_>, number: usize) -> Result<Answer> {
        self.send_by(&self.client(call, number), call, number).await
    }

    /// The same on a new connection. One that is kept may end with the request before.
    async fn send_alone(&self, call: &Call<'_>) -> Result<Answer> {
        let client = self.client(call, 0).reconnected();
        self.send_by(&client, call, 0).await
    }

    async fn send_by(&self, client: &Http, call: &Call<'_>, number: usize) -> Result<Answer> {
        let sensible = |name: &str| self.sensible(&call.operation.path, name, number);
        send(call.request(client, &sensible)).await
    }

    /// Whoever calls. A token for a task, or of a session, is that of what the request names:
    /// others end on the way.
    fn client(&self, call: &Call<'_>, number: usize) -> Http {
        let (name, http) = &self.callers[call.caller];
        match *name {
            _ if call.brings_credential() => self.api.anonymous.clone(),
            ON_TASK => self.api.client(self.things.on_task(number)),
            IN_SESSION => self.api.client(self.things.in_session(number)),
            _ => http.clone(),
        }
    }

    /// What is wrong with an answer.
    fn fault(&self, operation: &Operation, answer: &Answer) -> Option<String> {
        let status = answer.status;
        if status >= 500 && status != 503 {
            return Some(format!("answers {}", answer.said()));
        }
        if !operation.statuses.contains(&status) {
            return Some(format!("does not document {status}: {}", answer.said()));
        }
        if status < 400 {
            return None;
        }
        if !is_problem(answer) {
            return Some(format!("answers {status} and no problem: {}", answer.text));
        }
        let text = answer.text.to_lowercase();
        let names = self.constraints.iter().map(String::as_str);
        let mut words = OTHERS_WORDS.iter().copied().chain(names);
        let word = words.find(|word| text.contains(word))?;
        Some(format!("speaks of {word}: {}", answer.text))
    }
}

/// RFC 9457 with a code for programs.
fn is_problem(answer: &Answer) -> bool {
    let text = |member: &str| answer.body[member].as_str().unwrap_or_default();
    let is_code = |code: &str| {
        let mut letters = code.bytes();
        !code.is_empty() && letters.all(|letter| letter.is_ascii_lowercase() || letter == b'_')
    };
    answer.header("content-type") == "application/problem+json"
        && answer.body["status"] == answer.status
        && is_code(text("code"))
        && !text("title").is_empty()
        && !text("detail").is_empty()
}

async fn callers(
    db: &Database,
    api: &Api,
    agent: &Agent,
    things: &Things,
) -> Result<Vec<(&'static str, Http)>> {
    let deactivated = db.agent(&[]).await?;
    sqlx::query("select devart.set_agent_activation($1, false)")
        .bind(deactivated.id)
        .execute(&db.owner)
        .await?;
    let scopes = ["tasks", "agents", "money", "settings", "stops", "knowledge"];
    let account = db.account("admin", &scopes).await?;
    Ok(vec![
        ("anonymous", api.anonymous.clone()),
        ("viewer", api.client(db.person("viewer").await?)),
        ("supervisor", api.client(db.person("supervisor").await?)),
        ("admin", api.client(db.person("admin").await?)),
        ("person without a role", api.client(db.newcomer().await?)),
        (IN_SESSION, api.client(things.in_session(0))),
        ("agent", api.agent(agent)),
        (ON_TASK, api.client(things.on_task(0))),
        (
            "another agent",
            api.agent(&db.generalist(&["hostile"]).await?),
        ),
        ("deactivated agent", api.agent(&deactivated)),
        (
            "deactivated agent with a token",
            api.client(deactivated.caller()),
        ),
        ("service account", api.account(&account)),
    ])
}

/// The names that no answer may tell.
async fn constraints(db: &Database) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(
        "select distinct conname::text from pg_constraint
         where connamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)",
    )
    .fetch_all(&db.owner)
    .await
}

/// A place, and the values that were drawn for it, each with who sends it.
struct Drawn<'a> {
    operation: &'a Operation,
    place: &'a Place,
    values: Vec<(usize, Vec<u8>)>,
}

/// Draws from all that could be sent, some for each place.
fn draw<'a>(operations: &'a [Operation], callers: usize, random: &mut StdRng) -> Vec<Drawn<'a>> {
    let places: usize = operations
        .iter()
        .map(|operation| operation.places.len())
        .sum();
    let for_each = (REQUESTS / places).max(LEAST_FOR_A_PLACE);
    let mut drawn = Vec::new();
    for operation in operations {
        for place in &operation.places {
            let all = values_for(place, operation);
            let combinations = all.len() * callers;
            let picked = index::sample(random, combinations, for_each.min(combinations));
            let values = picked
                .into_iter()
                .map(|picked| (picked % callers, all[picked / callers].clone()));
            drawn.push(Drawn {
                operation,
                place,
                values: values.collect(),
            });
        }
    }
    drawn
}

fn calls<'a>(drawn: &'a [Drawn<'a>], random: &mut StdRng) -> Vec<Call<'a>> {
    let calls = drawn.iter().flat_map(|drawn| {
        drawn.values.iter().map(|(caller, value)| Call {
            operation: drawn.operation,
            place: drawn.place,
            caller: *caller,
            value,
        })
    });
    let mut calls: Vec<Call> = calls.collect();
    calls.shuffle(random);
    calls
}

/// What was sent and what was wrong with the answer, for people.
fn told(world: &World, call: &Call, fault: &str) -> String {
    let value = String::from_utf8_lossy(call.value);
    let beginning: String = value.chars().take(100).collect();
    let (method, path) = (&call.operation.method, &call.operation.path);
    let (caller, place) = (world.callers[call.caller].0, call.place);
    format!("{method} {path} by {caller}, {place:?} = {beginning}: {fault}")
}

/// Sends all, some at once; gives the faults, and the calls that others kept from an answer.
async fn send_all<'a>(world: &World, calls: &[Call<'a>]) -> (BTreeSet<String>, Vec<Call<'a>>) {
    let answers = stream::iter(calls.iter().enumerate())
        .map(|(number, call)| async move { (call, world.send(call, number).await) })
        .buffer_unordered(AT_ONCE)
        .collect::<Vec<_>>()
        .await;
    let (mut faults, mut unanswered) = (BTreeSet::new(), Vec::new());
    for (call, answer) in answers {
        // A connection may end with the request before, which was refused before it was read.
        let Ok(answer) = answer else {
            unanswered.push(*call);
            continue;
        };
        if answer.status == 503 {
            unanswered.push(*call);
        }
        let fault = world.fault(call.operation, &answer);
        faults.extend(fault.map(|fault| told(world, call, &fault)));
    }
    (faults, unanswered)
}

/// Sends alone what others kept from an answer: an odd value is no reason for having none.
async fn send_again(world: &World, unanswered: &[Call<'_>]) -> BTreeSet<String> {
    let mut faults = BTreeSet::new();
    for call in unanswered {
        let fault = match world.send_alone(call).await {
            Ok(answer) if answer.status == 503 => Some(answer.said()),
            Ok(answer) => world.fault(call.operation, &answer),
            Err(_) if call.value.len() > LARGE_BYTES => None,
            Err(error) => Some(format!("{error:#}")),
        };
        faults.extend(fault.map(|fault| told(world, call, &fault)));
    }
    faults
}

#[tokio::test]
async fn hostile_requests_get_documented_responses_and_break_nothing() -> Result<()> {
    let seed = seed();
    let mut random = StdRng::seed_from_u64(seed);
    let world = World::create().await?;
    let watch = Watch::begin(&world.db).await?;
    let known = |path: &str, name: &str| world.known(path, name);
    let operations = operations::all(&world.api.anonymous, known).await?;
    ensure!(operations.len() > 35, "the operations of the API");
    let drawn = draw(&operations, world.callers.len(), &mut random);
    let calls = calls(&drawn, &mut random);
    ensure!(calls.len() > 3_000, "only {} requests", calls.len());

    let (mut faults, unanswered) = send_all(&world, &calls).await;
    faults.extend(send_again(&world, &unanswered).await);
    assert!(
        faults.is_empty(),
        "{} of {}, DEVART_TEST_SEED={seed}: {faults:#?}",
        faults.len(),
        calls.len()
    );
    world.api.anonymous.get("/readyz").await?.expect(200);
    let outcome = watch.still_works(&world.db).await;
    outcome.with_context(|| format!("DEVART_TEST_SEED={seed}"))
}
