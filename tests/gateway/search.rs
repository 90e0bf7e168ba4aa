//! Finding tasks and calls by their text, and calls by their filters.

use anyhow::Result;
use serde_json::json;

use super::*;
use crate::support::api::Api;
use crate::support::gateway::create_key;
use crate::support::looks::looks_everywhere;
use crate::support::projects::{Project, email_of};
use crate::support::run_sql;

/// The excerpts on all pages of a search, and whether any page stopped early.
async fn search(client: &Http, list: &str, text: &str) -> Result<(Vec<String>, bool)> {
    let (mut excerpts, mut stopped, mut cursor) = (Vec::new(), false, String::new());
    loop {
        let path = format!("/api/{list}?limit=2&text={text}{cursor}");
        let page = client.get(&path).await?.expect(200);
        for item in page["items"].as_array().context("items")? {
            let excerpt = &page["search"]["excerpts"][item["id"].as_str().context("an id")?];
            excerpts.push(excerpt.as_str().context("an excerpt")?.to_owned());
        }
        stopped |= page["search"]["stopped_early"] == true;
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Ok((excerpts, stopped)),
        }
    }
}

#[tokio::test]
async fn calls_are_found_by_the_text_that_the_caller_may_read() -> Result<()> {
    let world = World::start().await?;
    let (db, api) = (&world.db, Api::start(&world.db).await?);
    let (member, admin) = (
        db.person("viewer").await?,
        api.client(db.person("admin").await?),
    );
    for route in ROUTES {
        // The phrase is only in the reply, where it spans several chunks.
        let body = streamed(route, "mock:tokens=3");
        world.client.post(route, body).await?.expect(200);
        let body = request(route, "Mein Teekännchen mock:say=No");
        world.client.post(route, body).await?.expect(200);
    }
    let whole = chat(&world.client, "mock:tokens=3").await?.expect(200);
    let reply = whole["choices"][0]["message"]["content"]
        .as_str()
        .context("a reply")?;
    world.sql("select devart.set_member_budget(1000)").await?;
    let key = create_key(db, member, "'laptop', store_prompts => true").await?;
    let sent = world
        .gateway
        .http
        .with_token(&key)
        .request(Method::POST, CHAT);
    let sent = sent.header("x-devart-tags", "feature=chat");
    sent.json(&request(CHAT, "Ein Teekännchen mock:status=500"))
        .send()
        .await?;
    world.calls().await;

    let outsider = Project::create(db, "other")
        .await?
        .member(db, "admin")
        .await?;
    let outsider = api.client(outsider).in_project("other");
    let (viewer, stranger) = (api.client(member), api.agent(&db.agent(&[]).await?));
    assert_eq!(search(&viewer, "model-calls", reply).await?.0, [reply; 4]);
    world
        .sql("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    let agent = api.agent(&world.agent);
    for (client, count) in [
        (&admin, 4),
        (&agent, 3),
        (&viewer, 1),
        (&outsider, 0),
        (&stranger, 0),
    ] {
        let (found, _) = search(client, "model-calls", "TEEKÄNNCHEN").await?;
        assert_eq!(found.len(), count, "{found:?}");
    }

    let email = email_of(db, member).await?;
    let user = format!("--user {email}");
    for filter in [
        user.as_str(),
        "--key laptop",
        "--tag feature=chat",
        "--outcome provider_error",
    ] {
        let command = format!("call list --json --text kännchen --since 1h {filter}");
        let calls: Vec<Value> = serde_json::from_str(&devart(&admin, &command).await?)?;
        assert_eq!(calls.len(), 1, "{filter}");
        assert_eq!(calls[0]["owner"], email);
        assert_eq!(calls[0]["excerpt"], "Ein Teekännchen mock:status=500");
    }
    let earlier = devart(&admin, "call list --text kännchen --until 1h").await?;
    assert_eq!(earlier, "No calls.");
    let colleague = api.client(db.person("supervisor").await?);
    let page = colleague.get("/api/model-calls").await?.expect(200);
    assert!(page["items"][0]["owner"].is_null() && page.get("search").is_none());
    for (field, value) in [("owner", email.as_str()), ("tag", "chat"), ("text", "%20")] {
        let refused = colleague
            .get(&format!("/api/model-calls?{field}={value}"))
            .await?;
        assert_eq!(refused.expect(422)["field"], field);
    }
    Ok(())
}

#[tokio::test]
async fn tasks_are_found_by_each_of_their_texts() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    for task in [
        json!({"title": "Teapot"}),
        json!({"title": "a", "description": "My\nteapot leaks"}),
        json!({"title": "b", "payload": {"item": "blue teapot"}, "customer": "ada"}),
        json!({"title": "Kettle"}),
    ] {
        user.post("/api/tasks", task).await?.expect(201);
    }
    let (found, _) = search(&user, "tasks", "teapot").await?;
    assert_eq!(found, ["blue teapot", "My teapot leaks", "Teapot"]);
    let listed = devart(
        &user,
        "task list --text teapot --customer ada --since 2020-01-01",
    )
    .await?;
    assert!(listed.ends_with("b blue teapot"), "{listed}");
    let stranger = api.agent(&db.agent(&[]).await?);
    assert!(search(&stranger, "tasks", "teapot").await?.0.is_empty());
    let out_of_time = "select t.title from devart.tasks t
        join devart.search_tasks('teapot', array(select devart.find_tasks()), max_ms => 0) s
        on s.id = t.id and s.excerpt is null";
    let last: String = sqlx::query_scalar(out_of_time).fetch_one(&db.owner).await?;
    assert_eq!(last, "Kettle");

    let image = format!("\"{0}pot{0}\"", "Ab3/".repeat(60));
    for (stored, phrase, is_found) in [
        (r#""\u8336\u58f6 \ud83e\uded6""#, "茶壶 🫖", true),
        (r#""{\"a\": \"K\\u00e4nnchen\"}""#, "KÄNN", true),
        (r#""\u0000 \ud83e \b \u0427\u0430\u0439""#, "чай", true),
        (r#""cafe\u0301 ΟΔΟΣ""#, "café οδος", true),
        (r#""C:\\new\\users \"x\"""#, r#"c:\new\users "x""#, true),
        (r#""Sorry.\n\n  It leaks""#, "sorry.\n\nit  leaks", true),
        (r#""It\u2019s 5\u202fcm""#, "it's 5 cm", true),
        ("it's non-stick", "it’s non\u{2011}stick", true),
        ("İstanbul ılık", "İstanbul ılık", true),
        ("Straße", "straße", true),
        (r#""a\nice""#, "nice", false),
        ("100 percent", "100%", false),
        (image.as_str(), "pot", false),
    ] {
        let query = "select devart_private.excerpt($1, devart_private.search_phrase($2))";
        let query = sqlx::query_scalar(query).bind(stored).bind(phrase);
        let excerpt: Option<String> = query.fetch_one(&db.owner).await?;
        assert_eq!(excerpt.is_some(), is_found, "{phrase} in {stored}");
    }
    Ok(())
}

#[tokio::test]
async fn among_many_calls_filters_read_few_rows_and_a_search_stops_early() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.owner.acquire().await?;
    let fill = r#"
        insert into devart.model_calls (
            model_asked, model_used, route, streamed, outcome, error, tags, user_id)
        values ('m', 'm', 'chat', false, 'provider_error', 'I am a teapot', '{"a": "rare"}',
            '00000000-0000-0000-0000-00000000000a');
        insert into devart.model_calls (model_asked, model_used, route, streamed, outcome, tags)
        select 'm', 'm', 'chat', false, 'succeeded', '{"a": "common"}'
        from generate_series(1, 20500);
        analyze devart.model_calls, devart_private.unsuccessful_calls"#;
    run_sql(&mut session, fill.to_owned()).await?;
    for filter in [
        "outcome => 'provider_error'",
        "outcome => 'running'",
        "tag => 'a=rare'",
        "owner => '00000000-0000-0000-0000-00000000000a'",
        "until => now() - interval '1 day'",
    ] {
        let find = format!("select devart.find_model_calls({filter})");
        let rows = looks_everywhere(&mut session, &["model_calls"], &find).await?;
        assert!(rows < 100, "{filter} read {rows} rows");
    }
    let api = Api::start(&db).await?;
    let viewer = api.client(db.person("viewer").await?);
    let (found, stopped) = search(&viewer, "model-calls", "teapot").await?;
    assert_eq!(found, ["I am a teapot"]);
    assert!(stopped);
    Ok(())
}
