//! Callers share a provider's key, but not the objects that it stores.

use super::*;
use crate::support::gateway::create_key;
use crate::support::projects::Project;
use crate::support::run_sql;

#[tokio::test]
async fn a_stored_object_is_refused_to_other_projects_and_users() -> Result<()> {
    let world = World::start().await?;
    let stranger = Project::create(&world.db, "sales")
        .await?
        .agent(&world.db, "seller", &[])
        .await?;
    let stranger = world.gateway.http.with_token(&stranger.key);
    let (ada, bob) = (
        world.db.person("admin").await?,
        world.db.person("admin").await?,
    );
    let key = async |user, name| {
        anyhow::Ok(
            world
                .gateway
                .http
                .with_token(&create_key(&world.db, user, name).await?),
        )
    };
    let (laptop, desktop, bobs) = (
        key(ada, "'a'").await?,
        key(ada, "'b'").await?,
        key(bob, "'c'").await?,
    );
    for (mark, creator, allowed, refused) in [
        ("team", &world.client, &bobs, vec![&stranger]),
        (
            "ada",
            &laptop,
            &desktop,
            vec![&stranger, &bobs, &world.client],
        ),
    ] {
        let [response, item, conversation, container] =
            ["resp", "rs", "conv", "cntr"].map(|it| format!("{it}_{mark}"));
        let stored = json!({
            "id": response, "conversation": {"id": conversation},
            "output": [{"id": item}, {"container_id": container}],
        });
        world.provider.respond_once(events(&[
            json!({"type": "response.completed", "response": stored}),
        ]));
        assert_eq!(
            creator
                .post(RESPONSES, streamed(RESPONSES, "Hi"))
                .await?
                .status,
            200
        );
        for (route, members) in [
            (RESPONSES, json!({"previous_response_id": response})),
            (
                "/v1/responses/compact",
                json!({"previous_response_id": response}),
            ),
            (RESPONSES, json!({"conversation": {"id": conversation}})),
            (
                RESPONSES,
                json!({"input": [{"type": "item_reference", "id": item}]}),
            ),
            (
                RESPONSES,
                json!({"input": [{"type": "reasoning", "id": item, "summary": []}]}),
            ),
            (
                RESPONSES,
                json!({"tools": [{"type": "code_interpreter", "container": container}]}),
            ),
            (
                RESPONSES,
                json!({"input": super::provider_fetch::adding(
                    json!({"type": "shell", "environment": {"container_id": container}})
                )}),
            ),
            (MESSAGES, json!({"container": container})),
        ] {
            let body = with(request(route, "Hi"), members);
            allowed.post(route, body.clone()).await?.expect(200);
            let served = world.provider.served();
            for client in &refused {
                let answer = client.post(route, body.clone()).await?;
                assert_eq!(
                    answer.header("x-devart-error"),
                    "object_not_allowed",
                    "{body}"
                );
            }
            assert_eq!(world.provider.served(), served);
        }
    }
    let old = with(
        request(RESPONSES, "Hi"),
        json!({"previous_response_id": "resp_of_0_5_0"}),
    );
    stranger.post(RESPONSES, old).await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn a_file_or_store_belongs_to_the_first_project_that_uses_it() -> Result<()> {
    let world = World::start().await?;
    let sales = Project::create(&world.db, "sales").await?;
    let stranger = sales.agent(&world.db, "seller", &[]).await?;
    let stranger = world.gateway.http.with_token(&stranger.key);
    let personal = create_key(&world.db, world.db.person("admin").await?, "'a'").await?;
    let personal = world.gateway.http.with_token(&personal);
    let part = |part: Value| json!([{"role": "user", "content": [part]}]);
    let tool = |tool: Value| json!({"tools": [tool]});
    let document = json!({"type": "document", "source": {"type": "file", "file_id": "file_c"}});
    let container = json!({"type": "auto", "file_ids": ["file-d"]});
    let skills = |id: &str| json!({"container": {"skills": [{"skill_id": id}]}});
    let uses = [
        (
            "file-a",
            CHAT,
            json!({"messages": part(json!({"file": {"file_id": "file-a"}}))}),
        ),
        (
            "file-b",
            RESPONSES,
            json!({"input": part(json!({"type": "input_file", "file_id": "file-b"}))}),
        ),
        ("file_c", MESSAGES, json!({"messages": part(document)})),
        (
            "file-d",
            RESPONSES,
            tool(json!({"type": "code_interpreter", "container": container})),
        ),
        (
            "vs_e",
            RESPONSES,
            tool(json!({"type": "file_search", "vector_store_ids": ["vs_e"]})),
        ),
        ("pmpt_f", RESPONSES, json!({"prompt": {"id": "pmpt_f"}})),
        ("skill_g", MESSAGES, skills("skill_g")),
    ];
    for (id, route, members) in uses {
        let body = with(request(route, "Hi"), members);
        for client in [&personal, &world.client] {
            client.post(route, body.clone()).await?.expect(200);
        }
        for (shared, error) in [(json!([id]), ""), (json!([]), "object_not_allowed")] {
            world.db.set("shared_provider_objects", shared).await?;
            let answer = stranger.post(route, body.clone()).await?;
            assert_eq!(answer.header("x-devart-error"), error, "{body}");
        }
    }
    for client in [&world.client, &stranger] {
        let builtin = with(request(MESSAGES, "Hi"), skills("pptx"));
        client.post(MESSAGES, builtin).await?.expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn of_two_projects_whose_first_calls_end_at_once_one_owns_the_file() -> Result<()> {
    let db = Database::create().await?;
    let (file, first, second) = (Uuid::now_v7(), Uuid::now_v7(), Uuid::now_v7());
    let own = |project: Uuid| {
        format!(
            "select devart_private.own_uploads(jsonb_populate_record(null::devart.model_calls,
                 jsonb_build_object('id', devart.uuid_v7(), 'project_id', '{project}')),
                 jsonb_build_array('{file}'))"
        )
    };
    let (mut early, mut late) = (db.session().await?, db.session().await?);
    run_sql(&mut early, format!("begin; {}", own(first))).await?;
    let commit = async {
        let waits = async || (db.waiting_sessions().await.ok()? > 0).then_some(());
        eventually("the second waits for the first", waits).await;
        run_sql(&mut early, "commit".to_owned()).await
    };
    tokio::try_join!(run_sql(&mut late, own(second)), commit)?;

    // Only its owner's use keeps it from being forgotten.
    let age = "update devart_private.provider_objects set created_at = now() - interval '1 year'";
    run_sql(&mut early, age.to_owned()).await?;
    for (project, is_renewed) in [(second, false), (first, true)] {
        run_sql(&mut early, own(project)).await?;
        let owners = "select owner_id, created_at > now() - interval '1 day'
            from devart_private.provider_objects";
        let owners: Vec<(Uuid, bool)> = sqlx::query_as(owners).fetch_all(&db.owner).await?;
        assert_eq!(owners, [(first, is_renewed)]);
    }
    Ok(())
}
