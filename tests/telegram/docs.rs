//! The example in docs/guides/telegram.md links a user, through the real bridge and the mock.

use anyhow::Result;

use super::Alerting;
use crate::support::api::Api;
use crate::support::guides;

const GUIDE: &str = include_str!("../../docs/guides/telegram.md");

/// The admin that `make up` creates.
const ADMIN: &str = "ADMIN_EMAIL=admin@example.org
    (set -a; . .devart/env; .devart/bin/devart user add $ADMIN_EMAIL --role admin)";

#[tokio::test]
async fn the_example_links_the_admin() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let api = Api::start(&it.db).await?;
    let guide = GUIDE.replace("http://127.0.0.1:8092", &it.telegram.url());
    guides::follow_with(&it.db, &api, &guide, ADMIN).await?;
    let linked: Vec<i64> =
        sqlx::query_scalar("select telegram_user_id from devart_private.telegram_links")
            .fetch_all(&it.db.owner)
            .await?;
    assert_eq!(linked, [42]);
    Ok(())
}
