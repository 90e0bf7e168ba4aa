//! What one caller takes of the database, others do not miss.

use anyhow::Result;
use futures::future::{select_all, try_join_all};
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::queue::create;
use crate::support::wait::eventually;

/// Searches that take until somebody ends them.
const ENDLESS: &str = "
    create or replace function devart_private.like_pattern(p_words text)
    returns text language plpgsql as $$
    begin
        perform pg_sleep(600);
        return '';
    end
    $$";

#[tokio::test]
async fn slow_searches_time_out_without_blocking_claims_or_lists() -> Result<()> {
    let db = Database::create().await?;
    let settings = [
        ("API_SEARCH_TIMEOUT_MS", "2000"),
        ("API_REQUESTS_AT_ONCE_PER_PERSON", "30"),
    ];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    // Something to search in.
    create(&db.owner, json!({"title": "t"})).await?;
    sqlx::raw_sql(ENDLESS).execute(&db.owner).await?;
    let viewer = api.client(db.person("viewer").await?);
    let searches: Vec<_> = (0..30)
        .map(|_| {
            let viewer = viewer.clone();
            tokio::spawn(async move { viewer.get("/api/tasks?q=nothing").await })
        })
        .collect();
    eventually("a search is under way", async || {
        (under_way(&db).await.ok()? > 0).then_some(())
    })
    .await;
    let agent = api.agent(&db.agent(&[]).await?);
    agent.post("/api/tasks/claim", json!({})).await?.expect(200);
    let other = api.client(db.person("viewer").await?);
    other
        .get("/api/tasks?status=IN_PROGRESS")
        .await?
        .expect(200);
    assert!(
        under_way(&db).await? <= 1,
        "one search of a person at a time"
    );
    for search in searches {
        let answer = search.await??;
        match answer.status {
            429 => assert_eq!(answer.problem(429), "rate_limited"),
            _ => assert_eq!(answer.problem(503), "unavailable"),
        }
    }
    Ok(())
}

#[tokio::test]
async fn no_kind_of_search_takes_the_connections_of_claims_or_lasts_for_ever() -> Result<()> {
    let db = Database::create().await?;
    let settings = [("API_SEARCH_TIMEOUT_MS", "12345")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let agent = api.agent(&db.agent(&[]).await?);
    let viewer = api.client(db.person("viewer").await?);
    // How long it may take tells its pool.
    let telling = r"
        create function public.tell() returns void language plpgsql as $$ begin
            assert current_setting('statement_timeout') = '12345ms';
        end $$;
        do $$ declare v_function regprocedure; begin
            for v_function in select oid from pg_proc
                where proname in ('search_knowledge', 'search_marketplace') loop
                execute regexp_replace(pg_get_functiondef(v_function), '\mbegin\M',
                                       'begin perform public.tell();');
            end loop;
        end $$;
        grant usage on schema public to public";
    sqlx::raw_sql(telling).execute(&db.owner).await?;
    let query = json!({"query": "x"});
    agent
        .post("/api/knowledge/search", query)
        .await?
        .expect(200);
    for search in ["/api/marketplace?q=x", "/api/marketplace?sort=use"] {
        viewer.get(search).await?.expect(200);
    }
    // What is only a list has another pool, and so fails here.
    viewer.get("/api/marketplace").await?.problem(500);
    Ok(())
}

async fn under_way(db: &Database) -> Result<i64> {
    Ok(sqlx::query_scalar(
        "select count(*) from pg_stat_activity where datname = current_database()
           and usename = 'authenticator' and wait_event = 'PgSleep'",
    )
    .fetch_one(&db.owner)
    .await?)
}

#[tokio::test]
async fn concurrent_requests_queue_per_user() -> Result<()> {
    let db = Database::create().await?;
    let settings = [
        ("DATABASE_MAX_CONNECTIONS", "2"),
        ("API_REQUESTS_AT_ONCE_PER_PERSON", "1"),
        ("API_MAINTAIN_INTERVAL_MS", "0"),
    ];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let busy = api.client(db.person("viewer").await?);
    let other = api.client(db.person("viewer").await?);
    let mut lock = db.owner.begin().await?;
    sqlx::query("lock table devart.system_settings")
        .execute(&mut *lock)
        .await?;
    let waiting: Vec<_> = (0..5)
        .map(|_| {
            let busy = busy.clone();
            tokio::spawn(async move { busy.get("/api/settings").await })
        })
        .collect();
    db.until_one_waits("the first waits for the lock").await;
    let others = (0..5).map(|_| other.get("/api/tasks"));
    for answer in try_join_all(others).await? {
        answer.expect(200);
    }
    lock.rollback().await?;
    for answer in waiting {
        answer.await??.expect(200);
    }
    Ok(())
}

#[tokio::test]
async fn attempts_to_log_in_are_limited_by_account() -> Result<()> {
    let db = Database::create().await?;
    let settings = [("API_LOGIN_LIMIT_PER_ACCOUNT", "2")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let attempt = async |email: &str| {
        let body = json!({"email": email, "password": "wrong"});
        let path = "/auth/v1/token?grant_type=password";
        anyhow::Ok(api.anonymous.post(path, body).await?.status)
    };
    assert_eq!(attempt("ada@example.org").await?, 400);
    assert_eq!(attempt("ada@example.org").await?, 400);
    assert_eq!(attempt("Ada@Example.org ").await?, 429);
    assert_eq!(attempt("eve@example.org").await?, 400);
    Ok(())
}

#[tokio::test]
async fn each_login_has_a_limit_on_its_connections() -> Result<()> {
    let db = Database::create().await?;
    let without: Vec<String> = sqlx::query_scalar(
        "select rolname::text from pg_roles
         where rolcanlogin and not rolsuper and rolconnlimit = -1
           and (rolname = 'authenticator' or rolname ^@ 'devart_')",
    )
    .fetch_all(&db.owner)
    .await?;
    assert!(without.is_empty(), "{without:?}");
    Ok(())
}

#[tokio::test]
async fn slow_calls_queue_per_agent() -> Result<()> {
    let db = Database::create().await?;
    let settings = [
        ("DATABASE_MAX_CONNECTIONS", "4"),
        ("API_MAINTAIN_INTERVAL_MS", "0"),
    ];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let (busy, quiet) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let mut lock = db.owner.begin().await?;
    sqlx::query("select from devart.agents where id = $1 for update")
        .bind(busy.id)
        .execute(&mut *lock)
        .await?;
    let client = api.agent(&busy);
    let waiting: Vec<_> = (0..12)
        .map(|_| {
            let client = client.clone();
            tokio::spawn(async move { client.put("/api/agents/heartbeat", json!({})).await })
        })
        .collect();
    eventually("half of the connections wait for the lock", async || {
        (blocked(&db).await.ok()? >= 2).then_some(())
    })
    .await;
    let quiet = api.agent(&quiet);
    let others = (0..5).map(|_| quiet.put("/api/agents/heartbeat", json!({})));
    for answer in try_join_all(others).await? {
        answer.expect(200);
    }
    assert_eq!(blocked(&db).await?, 2);
    lock.rollback().await?;
    for answer in waiting {
        // 429: for those who waited for too long, if this machine was busy.
        let status = answer.await??.status;
        assert!([200, 429].contains(&status), "{status}");
    }
    Ok(())
}

#[tokio::test]
async fn an_agent_that_waits_for_tasks_leaves_most_connections_to_others() -> Result<()> {
    let db = Database::create().await?;
    let settings = [
        ("API_MAX_CONNECTIONS", "16"),
        ("DATABASE_ACQUIRE_TIMEOUT_MS", "3000"),
    ];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let greedy = api.agent(&db.agent(&[]).await?);
    let mut claims: Vec<_> = (0..4)
        .map(|_| {
            let greedy = greedy.clone();
            tokio::spawn(async move {
                let claim = json!({"wait_seconds": 30});
                greedy.post("/api/tasks/claim", claim).await
            })
        })
        .collect();
    for _ in 0..2 {
        let (answer, _, others) = select_all(claims).await;
        assert_eq!(answer??.problem(429), "rate_limited");
        claims = others;
    }
    for _ in &claims {
        create(&db.owner, json!({"title": "t"})).await?;
    }
    for answer in claims {
        answer.await??.expect(200);
    }
    Ok(())
}

async fn blocked(db: &Database) -> Result<i64> {
    Ok(sqlx::query_scalar(
        "select count(*) from pg_stat_activity where datname = current_database()
           and usename = 'authenticator' and wait_event_type = 'Lock'",
    )
    .fetch_one(&db.owner)
    .await?)
}
