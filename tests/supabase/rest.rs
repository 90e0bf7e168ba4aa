//! `/rest/v1` in front of a mock of PostgREST, and the statements that PostgREST sends.

use anyhow::{Context, Result};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::IntoResponse;
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use sqlx::postgres::PgDatabaseError;
use tokio::net::TcpListener;

use crate::support::api::Api;
use crate::support::http::send;
use crate::support::queue::{claim, claim_batch, create, create_many};
use crate::support::{Database, run_sql, sqlstate};

/// Responds with the request that it received.
async fn echo(method: Method, uri: Uri, headers: HeaderMap, body: String) -> impl IntoResponse {
    let header = |name: &str| {
        let values = headers.get_all(name).iter();
        Vec::from_iter(values.filter_map(|value| value.to_str().ok().map(str::to_owned)))
    };
    let request = json!({
        "line": format!("{method} {uri}"),
        "authorization": header("authorization"),
        "prefer": header("prefer"),
        "cookie": header("cookie"),
        "body": body,
    });
    let response_headers = [
        ("content-range", "0-0/7"),
        ("access-control-allow-origin", "*"),
    ];
    (StatusCode::PARTIAL_CONTENT, response_headers, Json(request))
}

async fn in_front_of(db: &Database, postgrest: Router) -> Result<Api> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move { axum::serve(listener, postgrest).await });
    let settings = [
        ("API_POSTGREST_URL", url.as_str()),
        ("API_PUBLIC_URL", "https://example.org/devart"),
    ];
    Api::start_with(&db.authenticator_url(), &settings).await
}

#[tokio::test]
async fn requests_are_forwarded_to_postgrest() -> Result<()> {
    let db = Database::create().await?;
    let api = in_front_of(&db, Router::new().fallback(echo)).await?;

    let path = "/rest/v1/tasks?select=*,agents(name)&title=eq.a%26b";
    let request = api.anonymous.request(Method::PATCH, path);
    let request = request
        .header("authorization", "Bearer token")
        .header("prefer", "count=exact")
        .header("prefer", "return=representation")
        .header("cookie", "a=b")
        .body("{}");
    let response = send(request).await?;
    assert_eq!(response.status, 206);
    assert_eq!(response.header("content-range"), "0-0/7");
    assert_eq!(response.header("access-control-allow-origin"), "");
    let expected = json!({
        "line": "PATCH /tasks?select=*,agents(name)&title=eq.a%26b",
        "authorization": ["Bearer token"],
        "prefer": ["count=exact", "return=representation"],
        "cookie": [],
        "body": "{}",
    });
    assert_eq!(response.body, expected);
    Ok(())
}

#[tokio::test]
async fn locations_and_the_openapi_document_have_the_apis_address() -> Result<()> {
    let document =
        json!({"swagger": "2.0", "host": "0.0.0.0:3000", "schemes": ["http"], "basePath": "/"});
    let created = (StatusCode::CREATED, [("location", "/tasks?id=eq.1")]);
    let postgrest = Router::new()
        .route("/", get(Json(document)))
        .route("/tasks", post(created));
    let db = Database::create().await?;
    let api = in_front_of(&db, postgrest).await?;

    let response = api.anonymous.post("/rest/v1/tasks", json!({})).await?;
    assert_eq!(response.header("location"), "/devart/rest/v1/tasks?id=eq.1");
    let document = api.anonymous.get("/rest/v1/").await?.expect(200);
    assert_eq!(
        document,
        json!({"swagger": "2.0", "basePath": "/devart/rest/v1"})
    );
    Ok(())
}

/// Responds with the error in the request, and the status that PostgREST has for its code.
async fn refuse(Json(error): Json<Value>) -> impl IntoResponse {
    let status = match error["code"].as_str() {
        Some("PGRST301") => StatusCode::UNAUTHORIZED,
        Some("42501") => StatusCode::FORBIDDEN,
        Some("23514") => StatusCode::BAD_REQUEST,
        Some("23503" | "23505") => StatusCode::CONFLICT,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    (status, Json(error))
}

#[tokio::test]
async fn the_databases_refusals_have_the_apis_statuses_and_sentences() -> Result<()> {
    const PATH: &str = "/rest/v1/rpc/any";
    let db = Database::create().await?;
    let api = in_front_of(&db, Router::new().fallback(refuse)).await?;
    let (admin, viewer) = (db.person("admin").await?, db.person("viewer").await?);
    let agent = db.agent(&[]).await?;
    let task = create(&db.owner, json!({"title": "claimed"})).await?;
    claim(&db.owner, agent.id).await?.context("the task")?;
    let lost = format!("complete_task('{task}', gen_random_uuid())");
    let running = format!("retry_task('{task}')");
    for (caller, call, status, text, field) in [
        (admin, "cancel_task(gen_random_uuid())", 404, "task", None),
        (agent.caller(), &lost, 409, "lease", None),
        (admin, &running, 409, "task", None),
        (
            viewer,
            "create_task('t')",
            403,
            "needs the role supervisor",
            None,
        ),
        (
            admin,
            "create_task('t', max_retries => -1)",
            400,
            "max_retries must be from 0 to 100",
            Some("max_retries"),
        ),
        (
            admin,
            "create_task('')",
            400,
            "title must have 1 to 500",
            Some("title"),
        ),
        (
            admin,
            "create_task('t', parent_task_id => gen_random_uuid())",
            409,
            "parent_task_id refers to a row that does not exist",
            Some("parent_task_id"),
        ),
    ] {
        let mut session = db.session_as(caller).await?;
        let error = run_sql(&mut session, format!("select devart.{call}")).await;
        let error = error
            .expect_err(call)
            .into_database_error()
            .context(call.to_owned())?;
        let error = error.downcast::<PgDatabaseError>();
        let sent =
            json!({"code": error.code(), "message": error.message(), "details": error.detail()});
        let got = api.client(caller).post(PATH, sent).await?.expect(status);
        let message = got["message"].as_str().context("a message")?;
        assert!(
            message.contains(text) && got["code"] == error.code(),
            "{got}"
        );
        if let Some(field) = field {
            let details: Value = serde_json::from_str(got["details"].as_str().unwrap_or_default())?;
            assert_eq!(details, json!({"field": field}));
        }
    }

    let sent = json!({"code": "PGRST301", "message": "Expected 3 parts in JWT; got 1"});
    let client = api.anonymous.with_token("sb_publishable_devart");
    let got = client.post(PATH, sent).await?.expect(401);
    assert!(got["message"].to_string().contains("sign in"), "{got}");
    Ok(())
}

#[tokio::test]
async fn a_batchs_results_are_stored_as_they_were_sent() -> Result<()> {
    const RPC: &str = "
        select array_agg(c.outcome)
        from json_to_record($1::jsonb::json) a (task_ids uuid[], lease_tokens uuid[], results jsonb),
             devart.complete_tasks(
                 task_ids := a.task_ids, lease_tokens := a.lease_tokens, results := a.results) c";
    const STORED: &str = "
        select jsonb_agg(coalesce(t.result, '\"none\"') order by u.n)
        from unnest($1::uuid[]) with ordinality u (id, n) join devart.tasks t using (id)";
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    for (results, expected) in [
        (json!([[1], [2]]), json!([[1], [2]])),
        (json!([[1, [2]], {"a": []}]), json!([[1, [2]], {"a": []}])),
        (json!([[], null]), json!([[], "none"])),
    ] {
        create_many(&db.owner, 2).await?;
        let claims = claim_batch(&db.owner, agent.id, 2).await?;
        let (ids, tokens): (Vec<_>, Vec<_>) =
            claims.iter().map(|it| (it.task_id, it.lease_token)).unzip();
        let body =
            |results: &Value| json!({"task_ids": ids, "lease_tokens": tokens, "results": results});
        let no_list = sqlx::query(RPC).bind(body(&json!({"a": 1, "b": 2})));
        assert_eq!(sqlstate(&no_list.execute(&mut session).await), "22023");
        let outcomes = sqlx::query_scalar(RPC).bind(body(&results));
        let outcomes: Vec<String> = outcomes.fetch_one(&mut session).await?;
        assert_eq!(outcomes, ["DONE", "DONE"]);
        let stored = sqlx::query_scalar(STORED).bind(&ids);
        let stored: Value = stored.fetch_one(&db.owner).await?;
        assert_eq!(stored, expected);
    }
    Ok(())
}

#[tokio::test]
async fn every_relationship_is_inlined_and_ignores_the_callers_operators() -> Result<()> {
    const CALLS: &str = "
        select format('select from %1$s p, devart.%2$I(p::%1$s) r', t.oid::regtype, p.proname)
        from pg_proc p join pg_type t on t.oid = p.proargtypes[0]
        where p.pronamespace = 'devart'::regnamespace and p.proretset and t.typtype = 'c'";
    const OPERATOR: &str = "
        create schema other;
        grant usage on schema other to public;
        create function other.trap(uuid, uuid) returns boolean language plpgsql
            as 'begin return true; end';
        create operator other.= (function = other.trap, leftarg = uuid, rightarg = uuid)";
    let db = Database::create().await?;
    let mut catalog = db.catalog().await?;
    sqlx::raw_sql(OPERATOR).execute(&mut catalog).await?;
    let calls: Vec<String> = sqlx::query_scalar(CALLS).fetch_all(&mut catalog).await?;
    assert_eq!(calls.len(), 11);
    let mut admin = db.session_as(db.person("admin").await?).await?;
    run_sql(&mut admin, "set search_path = other, pg_catalog".to_owned()).await?;
    let mut explain = async |query: &str| {
        let explain = AssertSqlSafe(format!("explain (verbose) {query}"));
        let plan = sqlx::query_scalar::<_, String>(explain).fetch_all(&mut admin);
        plan.await.map(|lines| lines.join("\n"))
    };
    let trapped = explain("select from devart.tasks where id = agent_id").await?;
    assert!(trapped.contains(" = "), "{trapped}");
    for call in calls {
        let plan = explain(&call).await?;
        assert!(!plan.contains("Function Scan on devart."), "{call}: {plan}");
        // The caller's operator would be shown as a plain `=`.
        assert!(!plan.contains(" = "), "{call}: {plan}");
    }
    Ok(())
}

#[tokio::test]
async fn without_postgrest_the_404_names_the_variable() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let problem = api.anonymous.get("/rest/v1/tasks").await?.expect(404);
    let message = problem["message"].as_str().context("a message")?;
    assert!(message.contains("API_POSTGREST_URL"), "{message}");
    Ok(())
}

#[tokio::test]
async fn a_task_embeds_its_own_agent_and_events() -> Result<()> {
    const EMBEDDED: &str = "
        select jsonb_agg(jsonb_build_array(
            t.title,
            (select a.id from devart.agents(t) a),
            (select jsonb_agg(distinct p.title) from devart.task_events(t) e, devart.tasks(e) p)
        ) order by t.title)
        from devart.tasks t";
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "claimed"})).await?;
    claim(&db.owner, agent.id).await?.context("the task")?;
    create(&db.owner, json!({"title": "waiting"})).await?;
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    let rows: Value = sqlx::query_scalar(EMBEDDED).fetch_one(&mut viewer).await?;
    let expected = json!([
        ["claimed", agent.id, ["claimed"]],
        ["waiting", null, ["waiting"]],
    ]);
    assert_eq!(rows, expected);
    Ok(())
}
