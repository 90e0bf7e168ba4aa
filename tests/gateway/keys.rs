//! Gateway keys of users and applications, and tags.

use super::*;
use crate::support::api::Api;
use crate::support::budget::{amount, usd};
use crate::support::gateway::listed_models;
use crate::support::projects::{Project, email_of};
use crate::support::{http, statements};

/// A gateway and an API, with a viewer, an admin and an ample budget per member.
struct Team {
    api: Api,
    member: Http,
    admin: Http,
    world: World,
}

impl Team {
    async fn start() -> Result<Self> {
        let world = World::start().await?;
        world.sql("select devart.set_member_budget(1000)").await?;
        let api = Api::start(&world.db).await?;
        Ok(Self {
            member: api.client(world.db.person("viewer").await?),
            admin: api.client(world.db.person("admin").await?),
            api,
            world,
        })
    }

    /// A client with the secret that `devart key` prints.
    async fn key(&self, user: &Http, arguments: &str) -> Result<Http> {
        let secret = devart(user, &format!("key {arguments}")).await?;
        Ok(self.world.gateway.http.with_token(&secret))
    }

    /// Whether the user can read the prompt of the latest call.
    async fn reads_prompt(&self, user: &Http) -> Result<bool> {
        let path = path_of("/api/model-calls", &self.world.last_call().await);
        Ok(!user.get(&path).await?.expect(200)["request"].is_null())
    }
}

fn path_of(list: &str, item: &Value) -> String {
    format!("{list}/{}", item["id"].as_str().expect("an id"))
}

async fn newest_key(user: &Http) -> Result<Value> {
    Ok(user.get("/api/keys").await?.expect(200)["items"][0].clone())
}

#[track_caller]
fn refused(response: Answer, status: u16, cause: &str) {
    assert!(response.text.contains(cause), "{}", response.said());
    response.expect(status);
}

#[tokio::test]
async fn a_key_works_at_the_gateway_only_and_its_secret_is_not_stored() -> Result<()> {
    let team = Team::start().await?;
    let create = team.member.request(Method::POST, "/api/keys");
    let create = create
        .header("idempotency-key", "once")
        .json(&json!({"name": "laptop"}));
    let created = http::send(create).await?.expect(201);
    let secret = created["api_key"].as_str().context("a secret")?;
    assert!(newest_key(&team.member).await?["last_used_at"].is_null());

    let gateway = &team.world.gateway.http;
    for route in ROUTES {
        let call = gateway
            .request(Method::POST, route)
            .header("x-api-key", secret);
        http::send(call.json(&request(route, "Hi")))
            .await?
            .expect(200);
    }
    let key = newest_key(&team.member).await?;
    assert!(key["last_used_at"].is_string());
    assert_eq!(amount(&key, "spent_usd"), team.world.served_usd());
    refused(
        chat(&gateway.with_token(&secret[..48]), "Hi").await?,
        401,
        "gateway key",
    );

    let api = &team.api.anonymous;
    for client in [
        api.with_token(secret),
        api.with_key(secret),
        api.with_service_key(secret),
    ] {
        client.get("/api/tasks").await?.expect(401);
    }
    let tables_with_it: Vec<String> = sqlx::query_scalar(
        "select relname::text from pg_class
         where case when relkind = 'r' and relnamespace::regnamespace::text like 'devart%'
             then strpos(query_to_xml(format('select t::text from %s t', oid::regclass),
                 false, false, '')::text, $1) > 0 end",
    )
    .bind(&secret[17..])
    .fetch_all(&team.world.db.owner)
    .await?;
    assert!(tables_with_it.is_empty(), "{tables_with_it:?}");
    assert!(!team.world.gateway.log().contains(secret));
    Ok(())
}

#[tokio::test]
async fn a_secret_ends_by_rotation_expiry_revocation_or_its_owners_suspension() -> Result<()> {
    let team = Team::start().await?;
    let status = async |key: &Http| chat(key, "Hi").await.map(|it| it.status);
    let first = team.key(&team.member, "create laptop").await?;
    let second = team.key(&team.member, "rotate laptop").await?;
    assert_eq!(status(&first).await?, 401);
    let third = team.key(&team.member, "rotate laptop --grace 1h").await?;
    assert_eq!([status(&second).await?, status(&third).await?], [200, 200]);
    let later =
        "update devart_private.gateway_key_secrets set expires_at = expires_at - interval '1h'";
    team.world.sql(later).await?;
    assert_eq!([status(&second).await?, status(&third).await?], [401, 200]);

    team.world
        .sql("update devart.gateway_keys set expires_at = now()")
        .await?;
    assert_eq!(status(&third).await?, 401);
    devart(&team.member, "key set laptop --clear expires").await?;
    assert_eq!(status(&third).await?, 200);
    devart(&team.member, "key revoke laptop").await?;
    assert_eq!(status(&third).await?, 401);

    let again = team
        .key(&team.member, "create laptop --expires 90d")
        .await?;
    assert_eq!(status(&again).await?, 200);
    let suspend = "insert into devart_private.suspended_users (user_id)
        select user_id from devart.user_roles where role = 'viewer'";
    team.world.sql(suspend).await?;
    assert_eq!(status(&again).await?, 401);
    assert!(
        devart(&team.admin, "key list")
            .await?
            .contains(" suspended ")
    );
    Ok(())
}

#[tokio::test]
async fn a_viewer_of_default_spends_only_with_a_budget_from_an_admin() -> Result<()> {
    let team = Team::start().await?;
    let key = team.key(&team.member, "create laptop --budget 5").await?;
    chat(&key, "Hi").await?.expect(200);
    devart(&team.admin, "budget remove members").await?;
    assert!(listed_models(&key).await?.is_empty());
    refused(chat(&key, "Hi").await?, 403, "devart budget set members");
    let body = json!({"name": "desktop", "budget_usd": 5});
    let response = team.member.post("/api/keys", body).await?;
    let command = response.text.split('`').nth(1).context("a command")?;
    let command = command.trim_start_matches("devart ").to_owned();
    refused(response, 409, "devart budget set user");
    chat(&team.key(&team.admin, "create laptop").await?, "Hi")
        .await?
        .expect(200);

    devart(&team.admin, &command).await?;
    chat(&key, "Hi").await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn in_any_project_a_viewer_needs_a_budget_and_a_removal_revokes_keys() -> Result<()> {
    let team = Team::start().await?;
    let db = &team.world.db;
    let viewer = Project::create(db, "sales")
        .await?
        .member(db, "viewer")
        .await?;
    let (email, client) = (email_of(db, viewer).await?, team.api.client(viewer));
    let set_role = async |project: &str, role: &str| {
        let set = format!("select devart.set_project_member('{project}', '{email}', {role})");
        statements::sql(db, &set).await
    };
    let in_sales = client.in_project("sales");
    let response = in_sales.post("/api/keys", json!({"name": "a"})).await?;
    refused(response, 409, "members 50/month --project sales");
    devart(&team.admin, "budget set members 50/month --project sales").await?;
    set_role("default", "'viewer'").await?;
    let of_sales = team.key(&client, "create a --project sales").await?;
    let of_default = team.key(&client, "create a --project default").await?;
    set_role("sales", "'supervisor'").await?;
    chat(&of_sales, "Hi").await?.expect(200);

    for (project, key) in [("sales", &of_sales), ("default", &of_default)] {
        chat(key, "Hi").await?.expect(200);
        set_role(project, "null").await?;
        set_role(project, "'viewer'").await?;
        chat(key, "Hi").await?.expect(401);
    }
    Ok(())
}

#[tokio::test]
async fn a_reset_revokes_personal_keys_and_lists_the_application_keys_that_the_user_saw()
-> Result<()> {
    let team = Team::start().await?;
    let other = team.api.client(team.world.db.person("admin").await?);
    let personal = team.key(&team.admin, "create laptop --budget 5").await?;
    let email = newest_key(&team.admin).await?["owner"].take();
    let application = team.key(&team.admin, "create created --app").await?;
    let unrelated = team.key(&other, "create laptop").await?;
    for (user, command) in [
        (&other, "key create rotated --app"),
        (&team.admin, "key rotate rotated"),
        (&team.admin, "key create replaced --app"),
        (&other, "key rotate replaced"),
        (&team.admin, "key set replaced --no-tools"),
    ] {
        devart(user, command).await?;
    }
    let owner = &team.world.db.owner;
    sqlx::query("select devart_private.reset_password($1, 'h')")
        .bind(email.as_str())
        .execute(owner)
        .await?;
    for (key, status) in [(&personal, 401), (&application, 200), (&unrelated, 200)] {
        chat(key, "Hi").await?.expect(status);
    }
    let listed: Vec<String> =
        sqlx::query_scalar("select holder from devart_private.keys_given_out_by($1)")
            .bind(email.as_str())
            .fetch_all(owner)
            .await?;
    assert_eq!(listed, ["created", "rotated"]);
    assert!(devart(&other, "key to-rotate").await?.contains("No keys"));
    let demote = sqlx::query("select devart_private.set_user_role($1, 'viewer')");
    demote.bind(email.as_str()).execute(owner).await?;
    assert!(devart(&other, "key to-rotate").await?.contains("created"));
    Ok(())
}

#[tokio::test]
async fn only_its_owner_changes_a_personal_key_and_an_admin_can_revoke_it() -> Result<()> {
    let team = Team::start().await?;
    let key = team.key(&team.member, "create laptop").await?;
    let path = path_of("/api/keys", &newest_key(&team.admin).await?);
    let other = team.api.client(team.world.db.person("supervisor").await?);
    assert!(newest_key(&other).await?.is_null());
    for (user, status) in [(&other, 404), (&team.admin, 403)] {
        user.post(&format!("{path}/rotate"), json!({}))
            .await?
            .expect(status);
        user.put(&path, json!({"store_prompts": true}))
            .await?
            .expect(status);
    }
    refused(
        team.admin.put(&path, json!({})).await?,
        403,
        "Only its owner",
    );
    other.delete(&path).await?.expect(404);
    team.admin.delete(&path).await?.expect(204);
    chat(&key, "Hi").await?.expect(401);
    Ok(())
}

#[tokio::test]
async fn bad_requests_are_refused_with_their_cause() -> Result<()> {
    let team = Team::start().await?;
    team.key(&team.member, "create laptop").await?;
    for (members, status, cause) in [
        (json!({"name": "laptop"}), 409, "already exists"),
        (json!({"name": " "}), 422, "1 to 100 characters"),
        (json!({"application": true}), 403, "forbidden"),
        (json!({"models": ["smrat"]}), 422, "no model named smrat"),
        (json!({"tools": ["send"]}), 422, "SERVER/TOOL"),
        (json!({"budget_usd": -1}), 422, "0 or more"),
        (json!({"period": "day"}), 422, "required with a period"),
        (
            json!({"expires_at": "2020-01-01T00:00:00Z"}),
            422,
            "in the future",
        ),
    ] {
        let body = with(json!({"name": "new"}), members);
        refused(team.member.post("/api/keys", body).await?, status, cause);
    }
    devart(&team.admin, "budget remove members").await?;
    let more = team
        .member
        .post("/api/keys/allowance/requests", json!({"amount_usd": 5}));
    refused(more.await?, 409, "no budget of your own");
    Ok(())
}

#[tokio::test]
async fn a_key_calls_exactly_the_listed_models_within_its_budget() -> Result<()> {
    let team = Team::start().await?;
    for name in ["cheap", "local-*"] {
        team.world.model(name, json!({})).await?;
    }
    let create = "create helpdesk --app --budget 0.01/month --model sm*,local-a --expires 90d";
    let key = team.key(&team.admin, create).await?;
    assert_eq!(listed_models(&key).await?, ["local-a", "smart"]);
    for (model, status) in [
        ("smart", 200),
        ("local-a", 200),
        ("local-b", 403),
        ("cheap", 403),
    ] {
        key.post(CHAT, with(request(CHAT, "Hi"), json!({"model": model})))
            .await?
            .expect(status);
    }
    chat(&key, "mock:tokens=2000").await?.expect(200);
    assert!(team.reads_prompt(&team.member).await?);
    let key = team.key(&team.admin, "rotate helpdesk").await?;
    refused(chat(&key, "Hi").await?, 402, "helpdesk");

    devart(
        &team.admin,
        "key set helpdesk --budget 1/month --clear model",
    )
    .await?;
    chat(&key, "Hi").await?.expect(200);
    assert_eq!(listed_models(&key).await?, ["cheap", "smart"]);
    assert_eq!(
        amount(&newest_key(&team.admin).await?, "spent_usd"),
        team.world.served_usd()
    );
    Ok(())
}

#[tokio::test]
async fn a_members_keys_share_one_budget_which_an_approval_raises_until_it_resets() -> Result<()> {
    let team = Team::start().await?;
    team.world
        .sql("select devart.set_member_budget(0.01)")
        .await?;
    let user = team.api.client(team.world.db.person("supervisor").await?);
    let allowance = async || {
        user.get("/api/keys/allowance")
            .await
            .map(|it| it.expect(200))
    };
    assert_eq!(amount(&allowance().await?, "remaining_usd"), usd("0.01"));
    let first = team.key(&user, "create laptop").await?;
    chat(&first, "mock:tokens=2000").await?.expect(200);
    let second = team.key(&user, "create desktop --budget 100").await?;
    refused(chat(&second, "Hi").await?, 402, "devart key request");
    assert_eq!(
        amount(&allowance().await?, "spent_usd"),
        team.world.served_usd()
    );
    chat(&team.key(&team.member, "create laptop").await?, "Hi")
        .await?
        .expect(200);

    for (decision, status) in [("reject", 402), ("approve", 200)] {
        devart(&user, "key request 5 --reason release").await?;
        let again = user.post("/api/keys/allowance/requests", json!({"amount_usd": 5}));
        refused(again.await?, 409, "still waiting");
        let inbox = team.admin.get("/api/inbox").await?.expect(200);
        let path = path_of("/api/approvals", &inbox["items"][0]) + "/decision";
        user.post(&path, json!({"decision": "approve"}))
            .await?
            .expect(403);
        team.admin
            .post(&path, json!({"decision": decision, "comment": "Decided."}))
            .await?
            .expect(200);
        assert!(devart(&user, "key budget").await?.contains("Decided."));
        chat(&second, "Hi").await?.expect(status);
    }
    assert_eq!(amount(&allowance().await?, "budget_usd"), usd("5.01"));
    team.world
        .sql("update devart.budgets set window_end = now() where scope = 'user'")
        .await?;
    assert_eq!(amount(&allowance().await?, "remaining_usd"), usd("0.01"));
    Ok(())
}

#[tokio::test]
async fn personal_prompts_are_stored_only_if_the_owner_or_the_project_chooses() -> Result<()> {
    let team = Team::start().await?;
    let key = team.key(&team.member, "create laptop").await?;
    chat(&key, "mock:status=400").await?.expect(400);
    assert_eq!(
        team.world.last_call().await["error"],
        "The provider rejected the request as invalid."
    );
    chat(&key, "Private").await?.expect(200);
    assert_eq!(
        amount(&team.world.last_call().await, "cost_usd"),
        team.world.served_usd()
    );
    let stored: i64 = sqlx::query_scalar("select count(*) from devart_private.model_messages")
        .fetch_one(&team.world.db.owner)
        .await?;
    assert_eq!(stored, 0);

    let other = team.api.client(team.world.db.person("viewer").await?);
    team.world
        .sql("update devart.projects set prompt_role = 'admin'")
        .await?;
    for (user, command, is_stored) in [
        (&team.member, "key set laptop --store-prompts", true),
        (&team.member, "key set laptop --store-prompts false", false),
        (&team.admin, "key policy --store-prompts true", true),
    ] {
        devart(user, command).await?;
        chat(&key, "Private").await?.expect(200);
        assert_eq!(team.reads_prompt(&team.member).await?, is_stored);
        assert_eq!(team.reads_prompt(&team.admin).await?, is_stored);
        assert!(!team.reads_prompt(&other).await?);
    }
    Ok(())
}

#[tokio::test]
async fn tags_are_bounded_and_reach_the_cost_report() -> Result<()> {
    let team = Team::start().await?;
    let key = team.key(&team.member, "create laptop").await?;
    let tagged = async |client: &Http, tags: &str| {
        let call = client
            .request(Method::POST, CHAT)
            .header("x-devart-tags", tags.as_bytes());
        http::send(call.json(&request(CHAT, "Hi"))).await
    };
    for client in [&key, &team.world.client] {
        tagged(client, "customer=Müller AG, env = prod,")
            .await?
            .expect(200);
        assert_eq!(
            team.world.last_call().await["tags"],
            json!({"customer": "Müller AG", "env": "prod"})
        );
    }
    let eleven = Vec::from_iter((0..11).map(|number| format!("t{number}=1"))).join(",");
    let long = format!("a={}", "x".repeat(101));
    for (tags, cause) in [
        ("acme", "NAME=VALUE"),
        ("a=1,a=2", "twice"),
        ("a b=1", "a name must be"),
        (long.as_str(), "1 to 100"),
        (eleven.as_str(), "at most 10"),
    ] {
        refused(tagged(&key, tags).await?, 400, cause);
    }
    assert_eq!(team.world.provider.served().calls, 2);
    let report = team
        .admin
        .get("/api/analytics/report?by=tag:customer")
        .await?
        .expect(200);
    assert_eq!(report["items"][0]["tag"], "Müller AG");
    assert_eq!(
        amount(&report["items"][0], "spent_usd"),
        team.world.served_usd()
    );
    Ok(())
}
