//! A folder becomes knowledge, again and again.

use std::path::Path;

use anyhow::Result;
use devart_common::progress::Stage;
use devart_common::random;
use devart_operator::commands::knowledge::{Imported, import};

use crate::support::Database;

async fn once(db: &Database, folder: &Path, trust: &str) -> Result<(Imported, Vec<String>)> {
    let mut session = db.session().await?;
    let stage = Stage::begin("import");
    import(&mut session, folder, "wiki", trust, true, &stage).await
}

#[tokio::test]
async fn an_import_adds_what_is_new_and_removes_what_is_gone() -> Result<()> {
    let db = Database::create().await?;
    let folder = std::env::temp_dir().join(format!("devart-import-{}", random::word(8)));
    std::fs::create_dir_all(folder.join("sub"))?;
    std::fs::write(folder.join("a.md"), "# A\ntext")?;
    std::fs::write(folder.join("sub/b.html"), "<h1>B</h1><p>text")?;
    std::fs::write(folder.join("empty.txt"), "")?;
    let (first, failed) = once(&db, &folder, "internal").await?;
    assert_eq!((first.new, first.changed, first.unchanged), (2, 0, 0));
    assert!(
        failed.len() == 1 && failed[0].starts_with("empty.txt: content"),
        "{failed:?}"
    );
    std::fs::remove_file(folder.join("empty.txt"))?;
    std::fs::write(folder.join("a.md"), "# A\nother text")?;
    std::fs::remove_file(folder.join("sub/b.html"))?;
    std::fs::write(folder.join("c.txt"), "new")?;
    let (second, failed) = once(&db, &folder, "internal").await?;
    let (third, _) = once(&db, &folder, "internal").await?;
    let (fourth, _) = once(&db, &folder, "external").await?;
    std::fs::remove_dir_all(&folder)?;
    assert_eq!((second.new, second.changed, second.unchanged), (1, 1, 0));
    assert_eq!((second.removed, failed.len()), (1, 0));
    assert_eq!((third.unchanged, third.removed), (2, 0));
    // What strangers wrote is no more trusted for having been there before.
    assert_eq!((fourth.changed, fourth.unchanged), (2, 0));
    let sources: Vec<String> = sqlx::query_scalar(
        "select source from devart.knowledge_base where trust = 'external' order by 1",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(sources, ["wiki/a.md", "wiki/c.txt"]);
    Ok(())
}
