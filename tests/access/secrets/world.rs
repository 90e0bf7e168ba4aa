//! An installation in which every kind of secret was used, and what they are.

use anyhow::{Context, Result, ensure};
use devart_kit::password;
use devart_mocks::mail::StandIn;
use reqwest::Method;
use serde_json::json;

use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::budget::service;
use crate::support::caller::JWT_SECRET;
use crate::support::github::{PAYLOAD, deliver, sign};
use crate::support::http::{Answer, Http, send};
use crate::support::own_logins::SECRET as BROKER_SECRET;
use crate::support::secrets::Secrets;
use crate::support::wait::eventually;
use crate::support::{Account, Agent, Database, run_sql};

pub const EMAIL: &str = "ada@example.org";
const PASSWORD: &str = "the first password of Ada";
pub const NEXT_PASSWORD: &str = "the next password of Ada";
const ELSEWHERE: &str = "the password of Ada elsewhere";
const GITHUB_SECRET: &str = "the secret of an app at GitHub";

pub struct World {
    pub db: Database,
    pub api: Api,
    /// Signed in, and allowed everything.
    pub admin: Http,
    /// Has a task, and a token for it.
    pub agent: Agent,
    pub on_task: Http,
    pub other: Agent,
    pub account: Account,
    pub secrets: Secrets,
}

impl World {
    pub async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let mail = StandIn::start().await?;
        let mail_url = mail.url();
        let settings = [
            ("API_BROKER_SECRET", BROKER_SECRET),
            ("API_GITHUB_CLIENT_ID", "an app"),
            ("API_GITHUB_CLIENT_SECRET", GITHUB_SECRET),
            ("SMTP_URL", mail_url.as_str()),
            ("RUST_LOG", "info,devart_api=debug,devart_kit=debug"),
        ];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        let mut secrets = Secrets::default();
        for (name, secret) in [
            ("the secret of the broker", BROKER_SECRET),
            ("the secret of the app at GitHub", GITHUB_SECRET),
            ("the secret of tokens", JWT_SECRET),
            ("the secret of the webhook", WEBHOOK_SECRET),
        ] {
            secrets.add(name, secret);
        }
        let admin = sign_in(&db, &api, &mail, &mut secrets).await?;
        let agent = db.agent(&["secrets"]).await?;
        let on_task = work(&db, &api, &agent, &mut secrets).await?;
        introduce(&db, &api, &mut secrets).await?;
        let account = db.account("admin", &["tasks", "agents"]).await?;
        register(&api, &admin, &mut secrets).await?;
        knock(&api, &agent, &account, &mut secrets).await?;
        let things = "insert into devart.budgets (scope, scope_id, budget_usd)
                      values ('user', gen_random_uuid(), 5);
                      select devart.create_task('asking', needs_approval => true);
                      select devart.create_workflow('{\"name\": \"w\", \"templates\": [
                          {\"key\": \"a\", \"title_template\": \"A\"}]}');
                      select devart.trigger_workflow(id) from devart.workflows;
                      select devart.create_schedule('s', 'w', '@daily');
                      select devart.publish_item('acme/agent', '1.0.0', 'AGENT',
                          jsonb_build_object('capabilities', '[]'::jsonb,
                              'image', 'a@sha256:' || repeat('0', 64)));
                      select devart.install_item('acme/agent');
                      select devart.add_model('gpt-4o');
                      insert into devart.model_calls (
                          agent_id, service_id, model_asked, model_used, route, streamed, outcome)
                      select id, id, 'm', 'm', 'chat', false, 'refused' from devart.agents;
                      select devart.create_gateway_key('app', true);
                      select devart.create_webhook_endpoint('http://hook.invalid');
                      select devart.erase('nobody');
                      select devart.set_tool_rule('s/t', 'ask');
                      select devart.set_policy('p',
                          '{\"tools\": [\"t\"], \"total\": {\"max\": 5}, \"else\": \"ask\"}');
                      insert into devart.tool_calls (agent_id, tool, arguments, effect, outcome)
                      select id, 't', '{}', 'pure', 'refused' from devart.agents;
                      select devart.add_knowledge('t', 'c')";
        run_sql(&mut db.session().await?, things.to_owned()).await?;
        let model = service(&db.owner, "model", "10").await?;
        sqlx::query(
            "select devart.reserve_charge($1, 1, task_id => t.id,
                 lease_token => devart_private.unseal_lease_token(t.lease_token))
             from devart.tasks t where t.status = 'IN_PROGRESS'",
        )
        .bind(model)
        .execute(&db.owner)
        .await?;
        secrets.add_stored(&db).await?;
        for column in [
            "key_sha256",
            "token_sha256",
            "encrypted_password",
            "lease_key.secret",
        ] {
            ensure!(secrets.has(column), "nothing is stored in {column}");
        }
        Ok(Self {
            other: db.agent(&["secrets"]).await?,
            db,
            api,
            admin,
            agent,
            on_task,
            account,
            secrets,
        })
    }
}

/// A person who mistakes the password, signs in, goes on, takes another password and forgets it.
async fn sign_in(db: &Database, api: &Api, mail: &StandIn, secrets: &mut Secrets) -> Result<Http> {
    sqlx::query("select devart_private.put_user($1, $2, 'admin')")
        .bind(EMAIL)
        .bind(password::hash(PASSWORD)?)
        .execute(&db.owner)
        .await?;
    let log_in = async |password: &str| -> Result<Answer> {
        let body = json!({"email": EMAIL, "password": password});
        let path = "/auth/v1/token?grant_type=password";
        api.anonymous.post(path, body).await
    };
    log_in(ELSEWHERE).await?.problem(400);
    let first = log_in(PASSWORD).await?.expect(200);
    secrets.add_from(&first, "access_token")?;
    let refresh = json!({"refresh_token": secrets.add_from(&first, "refresh_token")?});
    let path = "/auth/v1/token?grant_type=refresh_token";
    let session = api.anonymous.post(path, refresh).await?.expect(200);
    secrets.add_from(&session, "refresh_token")?;
    let token = secrets.add_from(&session, "access_token")?;
    let person = api.anonymous.with_token(&token);
    let change = json!({"password": NEXT_PASSWORD});
    person.put("/auth/v1/user", change).await?.expect(200);
    for (name, password) in [
        ("the first password", PASSWORD),
        ("the next password", NEXT_PASSWORD),
        ("a password for something else", ELSEWHERE),
    ] {
        secrets.add(name, password);
    }
    let forgotten = json!({"email": EMAIL});
    api.anonymous
        .post("/auth/v1/recover", forgotten)
        .await?
        .expect(200);
    let message = eventually("the email comes", async || mail.received().pop()).await;
    let text = message.text();
    let link = text.split_once("/verify?token=").context("a link")?.1;
    let link = link.split(['&', '\n']).next().context("a token")?;
    secrets.add("the token of a mailed link", link);
    Ok(person)
}

/// An agent takes a task and gets a token for it, and one for everything.
async fn work(db: &Database, api: &Api, agent: &Agent, secrets: &mut Secrets) -> Result<Http> {
    let task = "select devart.create_task('t', required_capabilities => '{secrets}')";
    run_sql(&mut db.session().await?, task.to_owned()).await?;
    let http = api.agent(agent);
    secrets.add("an agent's key", &agent.key);
    let claimed = http.post("/api/tasks/claim", json!({})).await?.expect(200);
    let task = &claimed["items"][0];
    let lease = secrets.add_from(task, "lease_token")?;
    let exchange = async |body| http.post("/api/agents/token", body).await;
    let token = exchange(json!({})).await?.expect(200);
    secrets.add_from(&token, "access_token")?;
    let lease = json!({"task_id": task["task_id"], "lease_token": lease});
    let token = exchange(lease).await?.expect(200);
    let token = secrets.add_from(&token, "access_token")?;
    Ok(api.anonymous.with_token(&token))
}

/// The program in a sandbox for that task shows who it is.
async fn introduce(db: &Database, api: &Api, secrets: &mut Secrets) -> Result<()> {
    let first = "dvb_the token that its runner delivers";
    let sandbox = format!(
        "with made as (
             insert into devart.agent_sandboxes (
                 agent_id, task_id, status, image, resources, ttl_seconds, expires_at, runner)
             select agent_id, id, 'RUNNING', 'host', '{{}}', 60, now() + interval '1 hour', 'local'
             from devart.tasks where status = 'IN_PROGRESS'
             returning id, task_id)
         insert into devart_private.sandbox_identities (
             sandbox_id, lease_token, attempt, token_sha256)
         select m.id, t.lease_token, t.attempt, sha256('{first}')
         from made m join devart.tasks t on t.id = m.task_id"
    );
    run_sql(&mut db.session().await?, sandbox).await?;
    secrets.add("a sandbox's first token", first);
    let exchange = json!({"token": first});
    let answer = api.anonymous.post("/api/sandboxes/token", exchange).await?;
    let answer = answer.expect(200);
    secrets.add_from(&answer, "access_token")?;
    secrets.add_from(&answer, "next_token")?;
    Ok(())
}

/// What is shown once, and not to who asks again.
async fn register(api: &Api, admin: &Http, secrets: &mut Secrets) -> Result<()> {
    for (path, body, member) in [
        ("/api/agents/register", json!({"name": "new"}), "api_key"),
        (
            "/api/service-accounts",
            json!({"name": "new", "role": "viewer"}),
            "api_key",
        ),
        ("/api/me/slack-link", json!({}), "code"),
        ("/api/me/telegram-link", json!({}), "code"),
    ] {
        let ask = async || {
            let request = admin.request(Method::POST, path).json(&body);
            send(request.header("idempotency-key", path)).await
        };
        let shown = ask().await?.expect(201);
        let secret = secrets.add_from(&shown, member)?;
        ensure!(
            !ask().await?.text.contains(&secret),
            "{path} shows it twice"
        );
        // As one that is used, and in the wrong place.
        api.anonymous.with_key(&secret).get("/api/me").await?;
        api.anonymous.with_token(&secret).get("/api/me").await?;
    }
    Ok(())
}

/// Comes to the doors that programs use, with what opens them and with what does not.
async fn knock(api: &Api, agent: &Agent, account: &Account, secrets: &mut Secrets) -> Result<()> {
    secrets.add("a service account's key", &account.key);
    api.account(account).get("/api/me").await?.expect(200);
    let mistyped = &account.key[..account.key.len() - 1];
    secrets.add("a key but for its end", mistyped);
    let stranger = api.anonymous.with_service_key(mistyped);
    stranger.get("/api/me").await?.problem(401);
    for (id, secret, status) in [("right", WEBHOOK_SECRET, 202), ("wrong", PASSWORD, 401)] {
        let signature = sign(secret, PAYLOAD)?;
        let answer = deliver(api, id, PAYLOAD, Some(signature)).await?;
        ensure!(answer.status == status, "{id}: {}", answer.text);
    }
    for secret in [BROKER_SECRET, NEXT_PASSWORD] {
        let path = format!("/rabbitmq/{}/user", secret.replace(' ', "%20"));
        let form = format!("username={}&password={}&vhost=%2F", agent.id, agent.key);
        let request = api.anonymous.request(Method::POST, &path);
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        send(request.body(form)).await?;
    }
    Ok(())
}
