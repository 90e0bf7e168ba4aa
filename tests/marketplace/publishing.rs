//! What can be published, and that it stays as it is.

use anyhow::Result;
use serde_json::{Value, json};

use super::{IMAGE, agent, publish, workflow};
use crate::support::{Database, refusal, sqlstate};

#[tokio::test]
async fn published_version_is_unique_and_immutable() -> Result<()> {
    let db = Database::create().await?;
    let mut people = db.session_as(db.person("supervisor").await?).await?;
    let first = ("acme/flow", "1.0.0", "WORKFLOW");
    assert_eq!(publish(&mut people, first, workflow("A")).await?, "active");
    for manifest in [workflow("A"), workflow("B")] {
        let again = publish(&mut people, first, manifest).await;
        assert_eq!(sqlstate(&again), "23505");
    }
    let mut operator = db.session().await?;
    sqlx::query("set role service_role")
        .execute(&mut operator)
        .await?;
    for sql in [
        "update devart.marketplace_items set manifest = '{}'",
        "delete from devart.marketplace_items",
        "insert into devart.marketplace_items (name, version, type, manifest, digest)
         values ('a/b', '1.0.0', 'AGENT', '{}', '')",
    ] {
        let changed = sqlx::query(sql).execute(&mut operator).await;
        assert_eq!(sqlstate(&changed), "42501", "{sql}");
    }
    let (description, is_right): (String, bool) = sqlx::query_as(
        "select description, digest = sha256(manifest::text::bytea)
         from devart.marketplace_items",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!((description.as_str(), is_right), ("What it is for", true));
    Ok(())
}

#[tokio::test]
async fn invalid_manifest_is_refused_with_its_path() -> Result<()> {
    let db = Database::create().await?;
    let flow = |more: Value| {
        let mut manifest = workflow("A");
        let template = manifest["templates"][0].as_object_mut();
        let template = template.expect("an object");
        template.extend(more.as_object().expect("an object").clone());
        manifest
    };
    let repository = |digest: &str| json!({"url": "https://example.org/r.git", "digest": digest});
    for (kind, manifest, told) in [
        (
            "WORKFLOW",
            json!({"name": "w"}),
            "definition cannot be read",
        ),
        (
            "WORKFLOW",
            flow(json!({"condition": "tasks.b.status"})),
            "templates.a.condition reads",
        ),
        (
            "WORKFLOW",
            flow(json!({"service": "gpt"})),
            "templates.a.service refers to an unknown service: gpt",
        ),
        ("AGENT", json!({}), "manifest must have the field"),
        (
            "AGENT",
            json!({"capabilities": []}),
            "image or repository must be given",
        ),
        (
            "AGENT",
            json!({"capabilities": [], "image": "agent:latest"}),
            "image must match the pattern",
        ),
        (
            "AGENT",
            agent(json!({"repository": repository(&"a".repeat(40))})),
            "image or repository must be given, but not both",
        ),
        (
            "AGENT",
            json!({"capabilities": [], "repository": repository("main")}),
            "repository.digest must match the pattern",
        ),
        (
            "AGENT",
            json!({"capabilities": [], "repository": {
                "url": "https://a-token@example.org/r.git", "digest": "a".repeat(40),
            }}),
            "repository.url must match the pattern",
        ),
        (
            "AGENT",
            agent(json!({"capabilities": ["a", 7]})),
            "capabilities.1 must be a string",
        ),
        (
            "AGENT",
            agent(json!({"services": ["gpt"]})),
            "services refers to an unknown service: gpt",
        ),
        (
            "AGENT",
            agent(json!({"configuration_schema": {"properties": {"a": {"type": "text"}}}})),
            "configuration_schema is not a valid JSON Schema",
        ),
        // One that can take minutes, and that nothing ends.
        (
            "AGENT",
            agent(
                json!({"configuration_schema": {"properties": {"a": {"pattern": "(?=(a*)*b)x"}}}}),
            ),
            "configuration_schema is not a valid JSON Schema",
        ),
        (
            "AGENT",
            agent(json!({"configuration_schema": {"properties": {"a": {"$ref": "other.json"}}}})),
            "configuration_schema must use only local references",
        ),
        (
            "AGENT",
            agent(json!({"colour": "red"})),
            "manifest has an unknown field",
        ),
    ] {
        let refused = refusal(publish(&db.owner, ("a/b", "1.0.0", kind), manifest).await);
        assert!(refused.starts_with(told), "{told}: {refused}");
    }
    Ok(())
}

#[tokio::test]
async fn names_versions_tags_and_urls_are_validated() -> Result<()> {
    let db = Database::create().await?;
    let good = json!({"name": "acme/a.b_c-1", "version": "1.0.0-rc.1", "tags": ["b", "a", "b"],
                      "url": "https://example.org/x?y"});
    let publish = async |change: Value| {
        let mut item = good.clone();
        let members = item.as_object_mut().expect("an object");
        members.extend(change.as_object().expect("an object").clone());
        sqlx::query_scalar::<_, Vec<String>>(
            "select (devart.publish_item(
                 $1 ->> 'name', $1 ->> 'version', 'AGENT', $2,
                 tags => array(select jsonb_array_elements_text($1 -> 'tags')),
                 repository_url => $1 ->> 'url')).tags",
        )
        .bind(item)
        .bind(json!({"capabilities": [], "image": IMAGE}))
        .fetch_one(&db.owner)
        .await
    };
    for (field, values) in [
        (
            "name",
            vec![
                "",
                "flow",
                "Acme/flow",
                "acme/",
                "/flow",
                "a/b/c",
                "acme/../x",
                "a/b c",
            ],
        ),
        (
            "version",
            vec!["", "1", "1.0", "v1.0.0", "1.0.0+a", "latest"],
        ),
        (
            "url",
            vec![
                "javascript:alert(1)",
                "example.org",
                "https://a b",
                "https://me@example.org",
            ],
        ),
    ] {
        for value in values {
            let refused = refusal(publish(json!({field: value})).await);
            let argument = if field == "url" {
                "repository_url"
            } else {
                field
            };
            assert!(refused.starts_with(argument), "{value}: {refused}");
        }
    }
    let too_many: Vec<String> = (0..21).map(|number| format!("t{number}")).collect();
    for tags in [json!(["A"]), json!(["a b"]), json!(too_many)] {
        assert_eq!(sqlstate(&publish(json!({"tags": tags})).await), "22023");
    }
    assert_eq!(publish(json!({})).await?, ["a", "b"]);
    Ok(())
}

#[tokio::test]
async fn all_versions_of_a_name_are_of_one_type() -> Result<()> {
    let db = Database::create().await?;
    let first = publish(&db.owner, ("a/b", "1.0.0", "WORKFLOW"), workflow("A"));
    first.await?;
    let second = publish(&db.owner, ("a/b", "2.0.0", "AGENT"), agent(json!({})));
    assert_eq!(
        refusal(second.await),
        "type must be WORKFLOW to match the other versions"
    );
    Ok(())
}

#[tokio::test]
async fn only_one_concurrent_publish_of_a_version_succeeds() -> Result<()> {
    let db = Database::create().await?;
    let attempts = (0..8).map(|number| {
        let manifest = workflow(&format!("by {number}"));
        publish(&db.owner, ("acme/flow", "1.0.0", "WORKFLOW"), manifest)
    });
    let outcomes = futures::future::join_all(attempts).await;
    let mut states: Vec<String> = outcomes.iter().map(sqlstate).collect();
    states.sort();
    assert_eq!(states[7], "ok");
    assert!(states[..7].iter().all(|it| it == "23505"), "{states:?}");
    Ok(())
}
