//! Searches find what may be seen, and as much of it as was asked for.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgConnection;

use super::{add, titles};
use crate::support::{Database, refusal, run_sql, sqlstate};

/// 400 passages with random vectors, of which one in a hundred is somebody's own.
const MANY: &str = "
    select devart.add_knowledge('p' || n, 'passage number ' || n, jsonb_build_object('team', n % 100))
    from generate_series(1, 400) n;
    update devart.knowledge_base k
    set embedding = array(select random()::real from generate_series(1, 1536) where k.id is not null),
        embedding_model = 'm', status = 'READY'
    where true;";

/// As if there were so many that the index is asked. Plans are made for as many as there are: Postgres
/// goes by rows a page.
const AS_IF_MANY: &str = "
    analyze devart.knowledge_base;
    update pg_class set reltuples = reltuples * 1000, relpages = relpages * 1000
    where oid = 'devart.knowledge_base'::regclass;";

async fn count(session: &mut PgConnection, asked: i32) -> sqlx::Result<i64> {
    sqlx::query_scalar(
        "select count(*) from devart.match_knowledge(
            (select k.embedding from devart.knowledge_base k limit 1), -1, $1)",
    )
    .bind(asked)
    .fetch_one(session)
    .await
}

#[tokio::test]
async fn search_fills_its_limit_when_a_policy_shows_one_percent() -> Result<()> {
    let db = Database::create().await?;
    let mut owner = db.session().await?;
    run_sql(&mut owner, MANY.to_owned()).await?;
    let policy = "create policy team on devart.knowledge_base as restrictive for select
        to authenticated using (metadata ->> 'team' = '7')";
    run_sql(&mut owner, policy.to_owned()).await?;
    for statement in ["select 1", AS_IF_MANY] {
        run_sql(&mut owner, statement.to_owned()).await?;
        let mut viewer = db.session_as(db.person("viewer").await?).await?;
        assert_eq!(count(&mut viewer, 3).await?, 3, "{statement}");
        assert_eq!(count(&mut viewer, 4).await?, 4, "{statement}");
        assert_eq!(count(&mut viewer, 50).await?, 4, "{statement}");
        assert_eq!(count(&mut owner, 50).await?, 50, "{statement}");
        let found: Vec<Value> = sqlx::query_scalar(
            "select metadata from devart.search_knowledge('passage number', 50)",
        )
        .fetch_all(&mut viewer)
        .await?;
        assert_eq!(found, vec![json!({"team": 7}); 4], "{statement}");
    }
    Ok(())
}

/// How often this session has gone through the index of vectors.
async fn index_scans(session: &mut PgConnection) -> sqlx::Result<i64> {
    sqlx::query("select pg_stat_force_next_flush()")
        .execute(&mut *session)
        .await?;
    let scans = "select pg_stat_get_numscans('devart.knowledge_base_embedding_idx'::regclass)";
    sqlx::query_scalar(scans).fetch_one(session).await
}

#[tokio::test]
async fn among_many_passages_the_index_finds_the_nearest() -> Result<()> {
    let db = Database::create().await?;
    let mut owner = db.session().await?;
    run_sql(&mut owner, MANY.to_owned()).await?;
    run_sql(&mut owner, AS_IF_MANY.to_owned()).await?;
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    for arguments in [
        "-1, 10",
        "-1, 200",
        "-1, 10, '{}', 'm'",
        "-1, 1, '{\"team\": 7}'",
    ] {
        let search = format!(
            "select devart.match_knowledge(
                (select k.embedding from devart.knowledge_base k limit 1), {arguments})"
        );
        // Also when Postgres has settled on one plan for all arguments.
        for call in 1..=7 {
            let before = index_scans(&mut viewer).await?;
            run_sql(&mut viewer, search.clone()).await?;
            let after = index_scans(&mut viewer).await?;
            assert_eq!(after - before, 1, "call {call} with {arguments}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn match_names_the_model_of_its_vector() -> Result<()> {
    let db = Database::create().await?;
    run_sql(&mut db.session().await?, MANY.to_owned()).await?;
    let models: Vec<String> = sqlx::query_scalar(
        "select distinct m.model
         from (select k.embedding from devart.knowledge_base k limit 1) k
         cross join lateral devart.match_knowledge(k.embedding) m",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(models, ["m"]);
    Ok(())
}

#[tokio::test]
async fn keyword_match_names_the_embedding_model_of_the_search() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "compared", "about leases").await?;
    sqlx::raw_sql(
        "update devart.knowledge_base
         set embedding = array_fill(0.1::real, array[1536]), embedding_model = 'm'
         where true;
         insert into devart_private.embeddings (input_sha256, model, embedding, is_query)
         values (devart_private.text_digest('budgets'), 'm', array_fill(0.1::real, array[1536]),
                 true)",
    )
    .execute(&db.owner)
    .await?;
    add(&db, "has the word", "about budgets").await?;
    let found: Vec<(String, Option<i32>, Option<String>)> = sqlx::query_as(
        "select title, vector_rank, embedding_model from devart.search_knowledge('budgets')
         order by title",
    )
    .fetch_all(&db.owner)
    .await?;
    let model = Some("m".to_owned());
    let expected = [
        ("compared".to_owned(), Some(1), model.clone()),
        ("has the word".to_owned(), None, model),
    ];
    assert_eq!(found, expected);
    Ok(())
}

#[tokio::test]
async fn rare_word_is_ranked_and_shown() -> Result<()> {
    let db = Database::create().await?;
    for number in 0..20 {
        add(
            &db,
            &format!("{number}"),
            "a task of an agent of a workflow",
        )
        .await?;
    }
    add(&db, "stops", "an emergency stop halts the agents").await?;
    let (title, highlights, text_rank): (String, String, i32) = sqlx::query_as(
        "select title, highlights, text_rank
         from devart.search_knowledge('Which agent is stopped in an emergency?')",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!((title.as_str(), text_rank), ("stops", 1));
    assert!(
        highlights.contains("**emergency** **stop**"),
        "{highlights}"
    );
    Ok(())
}

#[tokio::test]
async fn metadata_filters_a_search() -> Result<()> {
    let db = Database::create().await?;
    for team in ["red", "blue"] {
        sqlx::query("select devart.add_knowledge($1, 'the same words', $2)")
            .bind(team)
            .bind(json!({"team": team}))
            .execute(&db.owner)
            .await?;
    }
    let found: Vec<String> =
        sqlx::query_scalar("select title from devart.search_knowledge('words', filter => $1)")
            .bind(json!({"team": "blue"}))
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(found, ["blue"]);
    Ok(())
}

#[tokio::test]
async fn highly_repeated_word_does_not_stall_search() -> Result<()> {
    let db = Database::create().await?;
    for title in ["a", "b", "c"] {
        add(&db, title, &"word ".repeat(20_000)).await?;
    }
    let mut session = db.session().await?;
    run_sql(&mut session, "set statement_timeout = '3s'".to_owned()).await?;
    let found: i64 =
        sqlx::query_scalar("select count(highlights) from devart.search_knowledge($1, 200)")
            .bind("word ".repeat(400))
            .fetch_one(&mut session)
            .await?;
    assert_eq!(found, 200);
    Ok(())
}

#[tokio::test]
async fn hostile_queries_are_answered_or_refused_by_the_argument() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "t", "it's a 'quoted' back\\slash & more | (less)").await?;
    for query in [
        "'quoted'",
        "back\\slash",
        "a & | ! ( ) : * <-> b",
        "\u{202e}",
        "😀",
        "the",
        "it's",
        "%1$I",
        "http://a/b?c&d=e'f",
    ] {
        sqlx::query("select devart.search_knowledge($1)")
            .bind(query)
            .execute(&db.owner)
            .await?;
    }
    for (arguments, field) in [
        ("null", "query"),
        ("' '", "query"),
        ("repeat('x', 2001)", "query"),
        ("'x', 0", "max_results"),
        ("'x', null", "max_results"),
        ("'x', 201", "max_results"),
        ("'x', 1, '[]'", "filter"),
        ("'x', 1, null", "filter"),
    ] {
        let sql = format!("select devart.search_knowledge({arguments})");
        let outcome = sqlx::query(sqlx::AssertSqlSafe(sql))
            .execute(&db.owner)
            .await;
        assert_eq!(sqlstate(&outcome), "22023", "{arguments}");
        let text = refusal(outcome);
        assert!(text.starts_with(field), "{arguments}: {text}");
    }
    Ok(())
}

#[tokio::test]
async fn words_are_found_in_scripts_without_spaces() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "zh", "购买后三十天内可以申请退款。").await?;
    add(&db, "mixed", "我们使用Postgres数据库。").await?;
    add(&db, "ja", "猫のためのキャンセルは無料です。").await?;
    add(&db, "ko", "환불은 삼십일 이내에 가능합니다.").await?;
    add(&db, "th", "สามารถขอคืนเงินได้ภายในสามสิบวัน").await?;
    for (query, title, highlight) in [
        ("退款", "zh", "申请**退款**。"),
        ("怎么申请退款？", "zh", "**申请退款**"),
        ("postgres", "mixed", ""),
        ("キャンセル", "ja", "**キャンセ"),
        ("猫", "ja", "**猫**"),
        ("환불", "ko", "**환불**"),
        ("คืนเงิน", "th", "**คืน"),
    ] {
        let found: Vec<(String, String)> =
            sqlx::query_as("select title, highlights from devart.search_knowledge($1)")
                .bind(query)
                .fetch_all(&db.owner)
                .await?;
        let is_found = matches!(&found[..], [one] if one.0 == title && one.1.contains(highlight));
        assert!(is_found, "{query}: {found:?}");
    }
    Ok(())
}

#[tokio::test]
async fn words_are_found_in_their_plain_spelling() -> Result<()> {
    let db = Database::create().await?;
    for (title, content) in [
        ("d1", "Offices in Spring\u{fb01}eld."),
        ("d2", "A reim\u{ad}bursement takes a week."),
        ("d3", "We ship to Malmo\u{308}."),
        ("d4", "Two cafés in Łódź sell Acme™ and Nestlé™."),
        ("d5", "A plain facade."),
        ("d6", "Un año."),
        ("d7", "Un ano."),
        ("d8", "कुल"),
        ("d9", "कल"),
        ("e1", "か\u{3099}き"),
        ("e2", "かき"),
        ("e3", "ข้าว"),
        ("e4", "\u{1112}\u{1161}\u{11ab}\u{1100}\u{1173}\u{11af}"),
        ("e5", "мой"),
    ] {
        add(&db, title, content).await?;
    }
    for (query, titles, highlight) in [
        ("Springfield", &["d1"][..], "**Spring\u{fb01}eld**"),
        ("reimbursements", &["d2"], "**bursement**"),
        ("Malmö", &["d3"], "**Malmö**"),
        ("malmo", &["d3"], "**Malmö**"),
        ("cafe", &["d4"], "**cafés**"),
        ("lodz", &["d4"], "**Łódź**"),
        ("acme", &["d4"], "**Acme**"),
        ("nestle", &["d4"], "**Nestlé**"),
        ("façades", &["d5"], "**facade**"),
        ("año", &["d6", "d7"], "**año**"),
        ("कुल", &["d8"], "**कुल**"),
        ("कल", &["d9"], "**कल**"),
        ("がき", &["e1"], "**がき**"),
        ("かき", &["e2"], "**かき**"),
        ("ข้", &["e3"], "**ข้**"),
        ("ข่", &[], ""),
        ("한글", &["e4"], "**한글**"),
        ("하", &[], ""),
        ("мои", &[], ""),
    ] {
        let found: Vec<(String, String)> =
            sqlx::query_as("select title, highlights from devart.search_knowledge($1)")
                .bind(query)
                .fetch_all(&db.owner)
                .await?;
        let is_found = found
            .iter()
            .map(|it| it.0.as_str())
            .eq(titles.iter().copied());
        let is_marked = found.first().is_none_or(|it| it.1.contains(highlight));
        assert!(is_found && is_marked, "{query}: {found:?}");
    }
    Ok(())
}

async fn ranks(db: &Database, query: &str) -> Result<Vec<(String, Option<i32>)>> {
    let found = "select title, vector_rank from devart.search_knowledge($1, 3)";
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    Ok(sqlx::query_as(found)
        .bind(query)
        .fetch_all(&mut viewer)
        .await?)
}

#[tokio::test]
async fn a_passage_with_the_querys_identifier_comes_first_whatever_its_vector() -> Result<()> {
    let db = Database::create().await?;
    // Each query's vector is nearest to runbook 101, and farthest from runbook 160.
    let runbooks = "
        select devart.add_knowledge('Runbook ' || n, format(
            'Follow ADR-%1$s when job_%1$s fails with error 40%1$s in src/jobs/job%1$s.py.', n))
        from generate_series(101, 160) n;
        update devart.knowledge_base k set embedding_model = 'm', status = 'READY',
            embedding = array[1, right(k.title, 3)::real - 100] || array_fill(0::real, '{1534}')
        where true;";
    run_sql(&mut db.session().await?, runbooks.to_owned()).await?;
    for (query, first, vector_rank) in [
        ("ADR-142", "Runbook 142", Some(42)),
        ("What does adr-160 say?", "Runbook 160", None),
        ("ADR-158の手順", "Runbook 158", None),
        ("job_155 fails", "Runbook 155", None),
        ("error 40156", "Runbook 156", None),
        ("job157.py", "Runbook 157", None),
        ("What to follow when a job fails", "Runbook 101", Some(1)),
    ] {
        sqlx::query(
            "insert into devart_private.embeddings (input_sha256, model, is_query, project_id, embedding)
             select devart_private.embedding_digest(p, $1), 'm', true, p,
                 1::real || array_fill(0::real, '{1535}')
             from devart.default_project() p",
        )
        .bind(query)
        .execute(&db.owner)
        .await?;
        assert_eq!(
            ranks(&db, query).await?[0],
            (first.to_owned(), vector_rank),
            "{query}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_passing_mention_of_an_identifier_does_not_come_first() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "Passwords", "Rotate the database password monthly.").await?;
    add(&db, "Lunch", "The menu is in S3.").await?;
    let found = titles(&db, "rotate the database password of the S3 exporter").await?;
    assert_eq!(found, ["Passwords", "Lunch"]);
    Ok(())
}

#[tokio::test]
async fn a_file_or_class_is_found_without_its_folder_or_package() -> Result<()> {
    let db = Database::create().await?;
    add(
        &db,
        "file",
        "See backend/billing/tax_rates.py and /etc/app/nginx.conf.",
    )
    .await?;
    add(
        &db,
        "class",
        "It fails at com.acme.billing.InvoiceMapper.map, always.",
    )
    .await?;
    add(&db, "bare", "Edit Makefile.am first.").await?;
    add(&db, "image", "Build docker/prod/Dockerfile.").await?;
    for (query, title) in [
        ("tax_rates.py", "file"),
        ("nginx.conf", "file"),
        ("billing/tax_rates.py", "file"),
        ("InvoiceMapper", "class"),
        ("Dockerfile", "image"),
        ("lib/Makefile.am", "bare"),
    ] {
        assert_eq!(titles(&db, query).await?, [title], "{query}");
    }
    Ok(())
}
