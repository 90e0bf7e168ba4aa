//! docs/guides/knowledge.md does what it says: a folder is added, and found by every door.

use anyhow::Result;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::guides;

/// As many documents as it takes.
const FOLDER: &str = "mkdir docs
    printf '# Leases\\n\\nA worker that dies loses its lease.\\n' > leases.md; mv leases.md docs";

#[tokio::test]
async fn added_folder_is_searchable_through_every_interface() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let document = include_str!("../../docs/guides/knowledge.md");
    let told = guides::follow_with(&db, &api, document, FOLDER).await?;
    for expected in [
        "1 new, 0 changed",
        // The command's search, which has nobody who embeds.
        "keyword rank 1, semantic rank -",
        // Over HTTP.
        "\"document_id\"",
        // By the SDK.
        "Releases We release on Mondays.",
    ] {
        assert!(told.contains(expected), "without {expected}: {told}");
    }
    Ok(())
}
