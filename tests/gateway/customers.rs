//! The budgets of customers and tasks, and the limit on a task's calls.

use super::*;
use crate::support::api::Api;
use crate::support::budget::{amount, usd};
use crate::support::gateway::create_key;
use crate::support::http;

/// A call that costs $0.10 at the prices of `costly`.
async fn call_for(client: &Http, customer: Option<&str>) -> Result<Answer> {
    let body = with(request(CHAT, "mock:tokens=100"), json!({"max_tokens": 100}));
    let mut call = client.request(Method::POST, CHAT).json(&body);
    if let Some(customer) = customer {
        call = call.header("x-devart-customer", customer.as_bytes());
    }
    http::send(call).await
}

/// With an API and its admin.
async fn costly() -> Result<(World, Api, Http)> {
    let world = World::start().await?;
    world
        .model("smart", json!({"input_price": 0, "output_price": 1000}))
        .await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    Ok((world, api, admin))
}

async fn approve(world: &World) -> Result<()> {
    world.sql("select devart.decide_approval(id, 'approve') from devart.approvals where status = 'PENDING'").await
}

#[tokio::test]
async fn parallel_first_calls_on_two_gateways_stay_within_a_customers_default() -> Result<()> {
    let (world, _api, admin) = costly().await?;
    let printed = devart(&admin, "budget set customers 1/month").await?;
    assert!(printed.contains("Default per customer: $1"), "{printed}");
    let owner = world.db.person("admin").await?;
    let key = create_key(&world.db, owner, "'app', true").await?;
    let second = Gateway::start(&world.db, &world.provider.url).await?;
    let clients = [&world.gateway, &second].map(|it| it.http.with_token(&key));
    let calls = (0..64).map(|n| call_for(&clients[n % 2], Some("c_42")));
    let answers = futures::future::try_join_all(calls).await?;
    for refused in answers.iter().filter(|it| it.status != 200) {
        assert_eq!(refused.status, 402, "{}", refused.text);
        assert!(refused.text.contains("c_42"), "{}", refused.text);
    }
    assert_eq!(
        (world.provider.served().calls, world.spent().await?),
        (10, usd("1"))
    );
    call_for(&clients[0], Some("Bäckerei 7")).await?.expect(200);
    call_for(&clients[0], None).await?.expect(200);

    // An override keeps the spending, and no longer follows the default.
    devart(&admin, "budget set customer c_42 1.1/month").await?;
    devart(&admin, "budget set customers 0.1/month").await?;
    call_for(&clients[0], Some("c_42")).await?.expect(200);
    call_for(&clients[0], Some("c_42")).await?.expect(402);
    call_for(&clients[0], Some("Bäckerei 7")).await?.expect(402);
    let listed = devart(&admin, "budget list").await?;
    assert!(
        listed.contains("c_42") && !listed.contains("Bäckerei"),
        "{listed}"
    );
    assert!(
        devart(&admin, "budget list --scope customer")
            .await?
            .contains("Bäckerei")
    );
    devart(&admin, "budget remove customers").await?;
    call_for(&clients[0], Some("Bäckerei 7")).await?.expect(200);

    let personal = world
        .gateway
        .http
        .with_token(&create_key(&world.db, owner, "'laptop'").await?);
    for client in [&personal, &world.client] {
        let answer = call_for(client, Some("c_1")).await?;
        assert_eq!(answer.header("x-devart-error"), "customer_not_allowed");
    }
    call_for(&clients[0], Some(&"x".repeat(201)))
        .await?
        .expect(400);
    Ok(())
}

#[tokio::test]
async fn a_tasks_calls_and_charges_count_for_its_customer() -> Result<()> {
    let (world, _api, admin) = costly().await?;
    devart(&admin, "budget set customers 0.35/month").await?;
    admin
        .post("/api/tasks", json!({"title": "t", "customer": "c_42"}))
        .await?
        .expect(201);
    let (claim, client) = world.claim().await?;
    world
        .sql("select devart.charge_service(m.id, 0.2, t.id) from devart.models m, devart.tasks t")
        .await?;
    call_for(&client, None).await?.expect(200);
    call_for(&client, Some("c_43")).await?.expect(403);
    call_for(&world.client, None).await?.expect(402);
    call_for(&client, Some("c_42")).await?.expect(402);
    assert_eq!(
        queue::task(&world.db.owner, claim.task_id).await?.status,
        "AWAITING_APPROVAL"
    );
    let report = admin
        .get("/api/analytics/report?by=customer")
        .await?
        .expect(200);
    assert_eq!(report["items"][0]["customer"], "c_42");
    assert_eq!(amount(&report["items"][0], "spent_usd"), usd("0.3"));
    for (customer, count) in [("c_42", 3), ("c_43", 0)] {
        let calls = admin
            .get(&format!("/api/model-calls?customer={customer}"))
            .await?
            .expect(200);
        assert_eq!(calls["items"].as_array().map(Vec::len), Some(count));
    }
    approve(&world).await?;
    let (_, client) = world.claim().await?;
    call_for(&client, None).await?.expect(200);
    call_for(&client, None).await?.expect(200);
    assert_eq!(world.spent().await?, usd("0.4"));
    Ok(())
}

#[tokio::test]
async fn a_task_gets_its_creators_budget_up_to_the_default() -> Result<()> {
    let (world, api, admin) = costly().await?;
    devart(&admin, "budget set tasks 2").await?;
    let creator = api.client(world.db.person("supervisor").await?);
    let budget_of = async |task: &Value| {
        let path = format!(
            "/api/budgets?scope_id={}",
            task["id"].as_str().context("an id")?
        );
        anyhow::Ok(amount(
            &admin.get(&path).await?.expect(200)["items"][0],
            "budget_usd",
        ))
    };
    let create = async |user: &Http, budget: Value| {
        user.post("/api/tasks", json!({"title": "t", "budget_usd": budget}))
            .await
    };
    let small = create(&creator, json!(0.15)).await?.expect(201);
    let (claim, client) = world.claim().await?;
    call_for(&client, None).await?.expect(200);
    let refused = call_for(&client, None).await?;
    assert_eq!(refused.header("x-devart-task-status"), "AWAITING_APPROVAL");
    assert_eq!(budget_of(&small).await?, usd("0.15"));
    let again = creator
        .post(&format!("/api/tasks/{}/replay", claim.task_id), json!({}))
        .await?;
    assert_eq!(budget_of(&again.expect(201)).await?, usd("0.15"));
    assert_eq!(
        budget_of(&create(&creator, Value::Null).await?.expect(201)).await?,
        usd("2")
    );
    assert_eq!(
        budget_of(&create(&admin, json!(3)).await?.expect(201)).await?,
        usd("3")
    );
    assert_eq!(
        create(&creator, json!(3)).await?.expect(422)["field"],
        "budget_usd"
    );

    world.sql("delete from devart.tasks").await?;
    let left = "select (select count(*) from devart.budgets) + count(*)
        from devart.audit_log where table_name = 'budgets'";
    assert_eq!(
        sqlx::query_scalar::<_, i64>(left)
            .fetch_one(&world.db.owner)
            .await?,
        0
    );
    Ok(())
}

#[tokio::test]
async fn a_loop_waits_at_the_limit_on_calls_and_each_approval_allows_as_many_more() -> Result<()> {
    let (world, _api, admin) = costly().await?;
    devart(&admin, "budget set task-calls 3").await?;
    let (claim, client) = world.task().await?;
    futures::future::try_join_all((0..8).map(|_| call_for(&client, None))).await?;
    world.db.maintain().await?;
    assert_eq!(world.provider.served().calls, 3);
    let inbox = admin.get("/api/inbox").await?.text;
    assert!(inbox.contains("limit on paid model calls (3)"), "{inbox}");

    approve(&world).await?;
    let (_, client) = world.claim().await?;
    for _ in 0..6 {
        call_for(&client, None).await?.expect(200);
    }
    call_for(&client, None).await?.expect(402);
    assert_eq!(world.provider.served().calls, 6);
    devart(&admin, "budget remove task-calls").await?;
    assert_eq!(
        queue::task(&world.db.owner, claim.task_id).await?.status,
        "TODO"
    );
    Ok(())
}

#[tokio::test]
async fn a_key_can_take_the_customer_from_the_request() -> Result<()> {
    let (world, _api, admin) = costly().await?;
    devart(&admin, "budget set customers 0.1/month").await?;
    let owner = world.db.person("admin").await?;
    let key = create_key(&world.db, owner, "'app', true").await?;
    let client = world.gateway.http.with_token(&key);
    let body = |route, members| {
        let cap = match route {
            RESPONSES => json!({"max_output_tokens": 100}),
            _ => json!({"max_tokens": 100}),
        };
        with(with(request(route, "mock:tokens=100"), cap), members)
    };
    for user in [json!("a"), json!("a"), json!("\u{0}")] {
        let call = client.post(CHAT, body(CHAT, json!({"user": user})));
        call.await?.expect(200);
    }
    devart(&admin, "key set app --customer-from-request").await?;
    // A batch admits the first call, and leaves the refusal of the second to a single admission.
    for (route, members, customer) in [
        (CHAT, json!({"user": "a"}), "a"),
        (
            RESPONSES,
            json!({"safety_identifier": "b", "user": "a"}),
            "b",
        ),
        (MESSAGES, json!({"metadata": {"user_id": "c"}}), "c"),
    ] {
        let body = body(route, members);
        client.post(route, body.clone()).await?.expect(200);
        assert_eq!(world.last_call().await["customer"], customer);
        let refused = client.post(route, body).await?;
        assert!(refused.text.contains("budget"), "{}", refused.text);
    }
    for user in [json!(""), json!(7), json!("\u{0}"), json!("x".repeat(201))] {
        let refused = client.post(CHAT, body(CHAT, json!({"user": user}))).await?;
        assert_eq!(refused.status, 400);
        assert!(refused.text.contains("`user`"), "{}", refused.text);
    }
    let explicit = client.request(Method::POST, CHAT);
    let explicit = explicit.json(&body(CHAT, json!({"user": "a"})));
    let explicit = explicit.header("x-devart-customer", "d");
    http::send(explicit).await?.expect(200);
    assert_eq!(world.last_call().await["customer"], "d");
    let personal = json!({"name": "laptop", "customer_from_request": true});
    admin.post("/api/keys", personal).await?.expect(422);
    Ok(())
}
