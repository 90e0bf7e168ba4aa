//! With `overwrite` off, saving never replaces what the caller has not seen.

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;

fn workflow(name: &str, title: &str) -> Value {
    json!({"name": name, "templates": [{"key": "k", "title_template": title}]})
}

#[tokio::test]
async fn only_a_caller_who_overwrites_replaces_what_exists() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let http = api.client(db.person("admin").await?);

    let create = "/api/workflows?overwrite=false";
    let first = http.post(create, workflow("w", "1")).await?.expect(201);
    let same = http.post(create, workflow("w", "1")).await?.expect(201);
    assert_eq!(same["id"], first["id"]);
    let taken = http.post(create, workflow("w", "2")).await?;
    assert_eq!(taken.problem(409), "duplicate");
    let from = |it: &Value| format!("{create}&based_on={}", it["id"].as_str().unwrap_or("-"));
    let second = http.post(&from(&first), workflow("w", "2")).await?;
    let second = second.expect(201);
    let stale = http.post(&from(&first), workflow("w", "3")).await?;
    assert_eq!(stale.problem(409), "duplicate");
    let mut numbered = workflow("w", "3");
    numbered["version"] = json!(1);
    let replacing = http.post(&from(&second), numbered).await?;
    assert_eq!(replacing.problem(409), "duplicate");
    let applied = http.post("/api/workflows", workflow("w", "3")).await?;
    assert_eq!(applied.expect(201)["version"], 3);

    let careful = json!({"overwrite": false});
    for version in ["1.0.0", "1.1.0"] {
        let item = json!({"name": "acme/w", "version": version, "type": "WORKFLOW",
            "manifest": workflow("acme/w", version)});
        http.post("/api/marketplace", item).await?.expect(201);
        let install = format!("/api/marketplace/acme/w/{version}/install");
        assert!(http.post(&install, careful.clone()).await?.status < 300);
    }
    let edit = workflow("acme/w", "edited");
    http.post("/api/workflows", edit).await?.expect(201);
    let install = "/api/marketplace/acme/w/1.1.0/install";
    assert_eq!(http.post(install, careful).await?.problem(409), "duplicate");
    assert!(http.post(install, json!({})).await?.status < 300);

    let add = async |content: &str, overwrite: bool| {
        let body = json!({"title": "t", "content": content, "source": "s", "overwrite": overwrite});
        http.post("/api/knowledge", body).await
    };
    add("a", false).await?.expect(202);
    add("a", false).await?.expect(202);
    assert_eq!(add("b", false).await?.problem(409), "duplicate");
    assert_eq!(add("b", true).await?.expect(202)["content"], "b");

    let note = json!({"title": "note", "content": "a"});
    let id = http.post("/api/knowledge", note).await?.expect(202)["id"].take();
    let edit = json!({"title": "note", "content": "b", "replaces": id});
    let edited = http.post("/api/knowledge", edit.clone()).await?.expect(202);
    assert_eq!((&edited["id"], &edited["content"]), (&id, &json!("b")));
    let path = format!("/api/knowledge/{}", id.as_str().unwrap_or("-"));
    assert_eq!(http.delete(&path).await?.status, 204);
    http.post("/api/knowledge", edit).await?.problem(404);

    let set = async |role: &str, overwrite: bool| {
        let body = json!({"role": role, "overwrite": overwrite});
        let path = "/api/projects/default/members/Ada@example.org";
        http.put(path, body).await
    };
    set("admin", false).await?.expect(200);
    set("admin", false).await?.expect(200);
    assert_eq!(set("viewer", false).await?.problem(409), "duplicate");
    assert_eq!(set("viewer", true).await?.expect(200)["role"], "viewer");
    Ok(())
}
