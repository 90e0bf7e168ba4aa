//! `devart status` in a clone.

use anyhow::Result;
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_deployment::commands::status::report;

use crate::health;

/// Prints one line per part, per stop and per service that is put off; an error when a part is not
/// well.
pub async fn run(layout: &Layout) -> Result<()> {
    let parts = health::all(layout).await?;
    report(&parts, Installation::open(layout)?.database_url()?).await
}
