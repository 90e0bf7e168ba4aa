//! A search reads what it finds, and not the whole marketplace.

use anyhow::Result;
use sqlx::AssertSqlSafe;

use crate::support::looks::looks;
use crate::support::{Database, run_sql};

/// Of each name two versions; only the older one of item 8 says "quokka".
const MANY: &str = r"
    insert into devart.marketplace_items (name, version, type, description, tags, manifest, digest)
    select 'acme/item-' || n, v || '.0.0', 'AGENT',
        case when n = 7 then 'Feeds a Quokka, 100% \ o''k' when (n, v) = (8, 1) then 'A quokka'
            else 'Reviews ' || md5(n::text) end,
        case n when 9 then '{marsupial}'::text[] else '{review}' end, '{}', ''
    from generate_series(1, 5000) n, generate_series(1, 2) v;
    analyze devart.marketplace_items";

const READ: [&str; 2] = ["marketplace_items", "marketplace_items_name_version_key"];

#[tokio::test]
async fn word_and_tag_search_uses_indexes_under_row_security() -> Result<()> {
    let db = Database::create().await?;
    run_sql(&mut db.session().await?, MANY.to_owned()).await?;
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    for (arguments, expected) in [
        ("' QUOKKA  a '", &["acme/item-7"][..]),
        (r"'100% \ o''k'", &["acme/item-7"]),
        ("'acme reviews item-4711'", &["acme/item-4711"]),
        ("'supia'", &["acme/item-9"]),
        ("tag => 'Marsupial'", &["acme/item-9"]),
        ("'quokka', 'marsupial'", &[]),
        ("'quo_ka'", &[]),
        ("'wombat'", &[]),
        ("type => 'WORKFLOW'", &[]),
        ("max_rows => 2", &["acme/item-1", "acme/item-10"]),
        ("'reviews', max_rows => 1", &["acme/item-1"]),
        ("after => 'acme/item-998'", &["acme/item-999"]),
        (
            "by_use => true, after => '1000000000000000 acme/item-2', max_rows => 1",
            &["1000000000000000 acme/item-20"],
        ),
    ] {
        let search = format!("select place from devart.search_marketplace({arguments})");
        let found = sqlx::query_scalar::<_, String>(AssertSqlSafe(search.clone()));
        assert_eq!(found.fetch_all(&mut viewer).await?, expected, "{arguments}");
        let read = looks(&mut viewer, &READ, &search).await?;
        assert!(read < 100, "{read} rows for {arguments}");
    }
    Ok(())
}
