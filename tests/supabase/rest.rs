//! `/rest/v1` in front of a mock of PostgREST, and the statements that PostgREST embeds with.

use anyhow::{Context, Result};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::IntoResponse;
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::send;
use crate::support::queue::{claim, create};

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

#[tokio::test]
async fn requests_are_forwarded_to_postgrest() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move { axum::serve(listener, Router::new().fallback(echo)).await });
    let db = Database::create().await?;
    let settings = [("API_POSTGREST_URL", url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;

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
