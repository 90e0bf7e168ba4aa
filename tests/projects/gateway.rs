//! Models, their calls and gateway keys in projects. Tools are in `tests/tools/projects.rs`.

use anyhow::{Context, Result};
use futures::future::try_join_all;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::budget::{self, amount, usd};
use crate::support::gateway::{Gateway, MockProvider, add_model, create_key, listed_models};
use crate::support::http::{Answer, Http};
use crate::support::projects::Project;
use crate::support::{Database, cli, queue, run_sql};

struct World {
    gateway: Gateway,
    provider: MockProvider,
    support: Project,
    sales: Project,
    db: Database,
}

impl World {
    async fn start() -> Result<Self> {
        let (db, provider) = (Database::create().await?, MockProvider::start(0).await?);
        db.set("lease_seconds", json!(3600)).await?;
        add_model(&db.owner, "smart", json!({"max_output_tokens": 128_000})).await?;
        Ok(Self {
            gateway: Gateway::start(&db, &provider.url).await?,
            support: Project::create(&db, "support").await?,
            sales: Project::create(&db, "sales").await?,
            provider,
            db,
        })
    }

    /// A client with the personal key of a new viewer.
    async fn key(&self, project: &Project) -> Result<Http> {
        let member = project.member(&self.db, "viewer").await?;
        let name = &project.name;
        let budget =
            format!("set devart.project = '{name}'; select devart.set_member_budget(1000)");
        self.sql(&budget).await?;
        Ok(self
            .gateway
            .http
            .with_token(&create_key(&self.db, member, "'laptop'").await?))
    }

    async fn sql(&self, statements: &str) -> Result<()> {
        Ok(run_sql(&mut self.db.session().await?, statements.to_owned()).await?)
    }

    /// A client with the token of the next task of `support`, which a new agent claims.
    async fn claim(&self, agent: &str) -> Result<(queue::Claim, Http)> {
        let agent = self.support.agent(&self.db, agent, &[]).await?;
        let claim = queue::claim(&self.db.owner, agent.id)
            .await?
            .context("a task")?;
        let token: String = sqlx::query_scalar("select devart.gateway_token($1, $2)")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .fetch_one(&self.db.owner)
            .await?;
        Ok((claim, self.gateway.http.with_token(&token)))
    }
}

const CREATE_TASK: &str = "set devart.project = 'support'; select devart.create_task('t')";

async fn chat(client: &Http, model: &str, text: &str) -> Result<Answer> {
    let request = json!({"model": model, "messages": [{"role": "user", "content": text}]});
    client.post("/v1/chat/completions", request).await
}

/// At the prices of `add_model`.
fn cost(input_tokens: u64, output_tokens: u64) -> Decimal {
    Decimal::new((input_tokens + 4 * output_tokens).cast_signed(), 6)
}

#[tokio::test]
async fn two_replicas_and_64_clients_spend_a_projects_dollar_and_other_projects_go_on() -> Result<()>
{
    let world = World::start().await?;
    let (db, support) = (&world.db, &world.support);
    let replica = Gateway::start(db, &world.provider.url).await?;
    let limit = budget::budget(&db.owner, "project", support.id, "1").await?;
    let admin = support.member(db, "admin").await?;
    let keys = [
        create_key(db, admin, "'laptop'").await?,
        create_key(db, admin, "'helpdesk', true, 100").await?,
        support.agent(db, "triage", &[]).await?.key,
    ];
    let other = world.key(&world.sales).await?;
    // Returns what the other project spent meanwhile.
    let spend = async |number: usize| {
        let client = [&world.gateway, &replica][number % 2]
            .http
            .with_token(&keys[number % 3]);
        let text = format!("mock:tokens={}", 500 + 50 * number);
        let mut response = chat(&client, "smart", &text).await?;
        while response.status == 200 {
            response = chat(&client, "smart", &text).await?;
        }
        let refusal = response.expect(402)["error"]["message"].take();
        let message = refusal.as_str().context("a message")?;
        assert!(
            message.contains("the budget of project \"support\" ($1)"),
            "{message}"
        );
        let usage = chat(&other, "smart", "Hi").await?.expect(200)["usage"].take();
        let tokens = |name: &str| usage[name].as_u64().context("usage");
        anyhow::Ok(cost(tokens("prompt_tokens")?, tokens("completion_tokens")?))
    };
    let of_other: Decimal = try_join_all((0..64).map(spend)).await?.into_iter().sum();
    let all = world.provider.served();
    let served = cost(all.input_tokens, all.output_tokens) - of_other;
    assert!(usd("0.9") <= served && served <= usd("1"), "{served}");
    assert_eq!(
        budget::used(&db.owner, limit).await?,
        (served, Decimal::ZERO)
    );
    Ok(())
}

#[tokio::test]
async fn calls_replays_and_spending_are_visible_only_in_their_project() -> Result<()> {
    let world = World::start().await?;
    world.sql(CREATE_TASK).await?;
    let (claim, client) = world.claim("first").await?;
    chat(&client, "smart", "Hi").await?.expect(200);
    queue::expire_lease(&world.db.owner, claim.task_id).await?;
    world.db.maintain().await?;
    let replay = chat(&world.claim("second").await?.1, "smart", "Hi").await?;
    assert_eq!(replay.header("x-devart-replayed"), "true");

    let api = Api::start(&world.db).await?;
    let member = api.client(world.support.member(&world.db, "viewer").await?);
    let outsider = api.client(world.sales.member(&world.db, "admin").await?);
    let path = format!("/api/model-calls/{}", replay.header("x-devart-call-id"));
    assert!(member.get(&path).await?.expect(200)["request"].is_object());
    outsider.get(&path).await?.expect(404);
    for (user, has_spent) in [(&member, true), (&outsider, false)] {
        let models = user.get("/api/models").await?.expect(200);
        assert_eq!(
            amount(&models["items"][0], "spent_usd") > Decimal::ZERO,
            has_spent
        );
    }
    world
        .sql("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    let call = member.get(&path).await?.expect(200);
    assert_eq!([&call["request"], &call["response"]], [&Value::Null; 2]);
    Ok(())
}

#[tokio::test]
async fn only_the_installations_admins_manage_models_and_limit_them_to_projects() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "sm*", json!({})).await?;
    add_model(
        &world.db.owner,
        "empty",
        json!({"budget_usd": 0, "fallback": "smart"}),
    )
    .await?;
    let api = Api::start(&world.db).await?;
    let lead = api.client(world.support.member(&world.db, "admin").await?);
    lead.post("/api/models", json!({"name": "gpt-4o"}))
        .await?
        .expect(403);
    lead.post("/api/model-prices", json!({})).await?.expect(403);
    lead.post("/api/models/smart/test", json!({}))
        .await?
        .expect(403);
    lead.delete("/api/models/smart").await?.expect(403);

    let token = world.db.person("admin").await?.token().context("a token")?;
    let config = cli::Folder::new()?;
    let share = |option: &str| {
        let mut command = cli::without_database(&config, &["model", "share", "smart", option])?;
        cli::run(
            command
                .env("DEVART_API_URL", &api.anonymous.base)
                .env("DEVART_TOKEN", &token),
        )
    };
    share("--with=nowhere")?.refused("nowhere");
    share("--with=sales")?.ok();
    let (support, sales) = (
        world.key(&world.support).await?,
        world.key(&world.sales).await?,
    );
    assert_eq!(listed_models(&support).await?, ["empty"]);
    assert!(!lead.get("/api/models").await?.text.contains("smart"));
    // Neither the pattern nor the fallback is a way to the model.
    for (model, status) in [("smart", 404), ("empty", 402)] {
        chat(&support, model, "Hi").await?.expect(status);
        chat(&sales, model, "Hi").await?.expect(200);
    }
    let admin = api.anonymous.with_token(&token);
    let tested = admin.post("/api/models/smart/test", json!({})).await?;
    assert_eq!(tested.body["ok"], true, "{}", tested.text);
    share("--all")?.ok();
    chat(&support, "smart", "Hi").await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn a_stopped_or_archived_project_makes_no_new_calls() -> Result<()> {
    let world = World::start().await?;
    let (support, sales) = (
        world.key(&world.support).await?,
        world.key(&world.sales).await?,
    );
    world
        .sql("set devart.project = 'sales'; select devart.emergency_stop('test')")
        .await?;
    assert_eq!(
        chat(&sales, "smart", "Hi").await?.header("x-devart-error"),
        "stopped"
    );
    chat(&support, "smart", "Hi").await?.expect(200);

    world.sql(CREATE_TASK).await?;
    let (claim, task) = world.claim("triage").await?;
    world
        .sql(r#"select devart.update_project('support', '{"archived": true}')"#)
        .await?;
    assert_eq!(
        chat(&support, "smart", "Hi")
            .await?
            .header("x-devart-error"),
        "project_archived"
    );
    assert!(listed_models(&support).await?.is_empty());
    let refusal = world.key(&world.support).await.err().context("a refusal")?;
    assert!(refusal.to_string().contains("is archived"), "{refusal}");
    chat(&task, "smart", "Hi").await?.expect(200);
    queue::complete(&world.db.owner, &claim).await?;
    Ok(())
}

/// Any supervisor can issue a key for any agent.
#[tokio::test]
async fn an_agent_reads_no_prompts_that_supervisors_may_not_read() -> Result<()> {
    let world = World::start().await?;
    let agent = world.support.agent(&world.db, "triage", &[]).await?;
    let client = world.gateway.http.with_token(&agent.key);
    chat(&client, "smart", "Hi").await?.expect(200);
    world.sql(CREATE_TASK).await?;
    let mut session = world.db.session_as(agent.caller()).await?;
    let claim = queue::claim(&world.db.owner, agent.id)
        .await?
        .context("a task")?;
    let call_tool = format!(
        "select devart.begin_tool_call('{}', '{}', tool => 'look_up', arguments => '{{}}',
             occurrence => 1, effect => 'pure', approval => false)",
        claim.task_id, claim.lease_token
    );
    run_sql(&mut session, call_tool).await?;
    for (role, expected) in [("supervisor", (1, 1)), ("admin", (0, 0))] {
        world
            .sql(&format!(
                "update devart.projects set prompt_role = '{role}'"
            ))
            .await?;
        let read: (i64, i64) = sqlx::query_as(
            "select count(*), (select count(*) from devart.tool_calls)
             from devart.model_calls c, devart.model_call_bodies(c.id)",
        )
        .fetch_one(&mut session)
        .await?;
        assert_eq!(read, expected, "{role}");
    }
    Ok(())
}
