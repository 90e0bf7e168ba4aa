//! Links between accounts and Telegram users.

use sqlx::PgConnection;

use super::model::LinkCode;

/// Creates a code. The Telegram user who sends it to the bot is linked to the caller's account.
pub async fn create_link_code(db: &mut PgConnection) -> sqlx::Result<LinkCode> {
    sqlx::query_as("select code, expires_at from devart.create_telegram_link_code()")
        .fetch_one(db)
        .await
}

/// Ends the link of the caller's account, if there is one.
pub async fn unlink(db: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("select devart.unlink_telegram()")
        .execute(db)
        .await
        .map(drop)
}
