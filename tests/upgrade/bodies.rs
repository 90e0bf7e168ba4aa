//! Recorded calls of 0.5.0, whose messages are stored as chains.

use anyhow::Result;
use devart_migrate::migrate;
use uuid::Uuid;

use super::install;
use crate::support::Database;
use crate::support::statements::sql;

async fn bodies(db: &Database) -> Result<Vec<(Uuid, String)>> {
    let all = "select c.id, b::text from devart.model_calls c, devart.model_call_bodies(c.id) b
               order by c.id";
    Ok(sqlx::query_as(all).fetch_all(&db.owner).await?)
}

#[tokio::test]
async fn each_call_reads_the_same_until_it_is_erased() -> Result<()> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.5.0").await?;
    let mut expected = bodies(&db).await?;
    assert!(expected.len() > 10, "the dump has recorded calls");
    migrate(&db.url()).await?;
    assert_eq!(bodies(&db).await?, expected);

    while let Some((call, _)) = expected.pop() {
        let erase = format!(
            "select set_config('devart.project', p.name, true)
             from devart.model_calls c join devart.projects p on p.id = c.project_id
             where c.id = '{call}';
             select devart.erase(call => '{call}')"
        );
        sql(&db, &erase).await?;
        let finish = "select devart_private.continue_erasures() from generate_series(1, 100)";
        sql(&db, finish).await?;
        // An erasure also takes the other calls of the task, and those that repeat the message.
        let erased: Vec<Uuid> =
            sqlx::query_scalar("select id from devart.model_calls where erased_at is not null")
                .fetch_all(&db.owner)
                .await?;
        expected.retain(|(id, _)| !erased.contains(id));
        assert_eq!(bodies(&db).await?, expected);
    }
    let messages: i64 = sqlx::query_scalar("select count(*) from devart_private.model_messages")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(messages, 0);
    Ok(())
}
