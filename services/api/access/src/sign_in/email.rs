//! The way out for letters: from the outbox to the mail server.
//!
//! Whoever decides about a letter writes it into the outbox in the same transaction, so that no
//! crash loses it, and no request waits for a mail server, or is quicker when there is nobody to
//! write to. The token of its link is made here and kept nowhere (docs/design/api.md).

use std::time::Duration;

use devart_api_base::issuer::Issuer;
use devart_api_base::state::AppState;
use devart_kit::db::{Database, Pulse};
use devart_kit::listener::Listener;
use devart_kit::mail::{Letter, Mailer};
use devart_kit::outbox::{self, Delivery, HandlerError, OutboxHandler, OutboxOptions};
use devart_kit::secret::Secret;
use serde::de::IgnoredAny;
use tokio_util::sync::CancellationToken;
use url::Url;

use super::data::links;

/// Before trying again what the database has refused.
const PAUSE: Duration = Duration::from_secs(10);

/// Mails what is in the outbox.
struct EmailHandler(AppState);

/// Mails letters until shutdown, where there is a mail server.
pub async fn deliver_letters(state: AppState, listener: Listener, shutdown: CancellationToken) {
    match state.issuer() {
        Ok(issuer) if issuer.mailer.is_some() => {}
        Ok(_) => return tracing::warn!("no email will be sent: SMTP_URL is not set"),
        // Those of Supabase Auth are its own.
        Err(_) => return,
    }
    let options = OutboxOptions {
        batch_size: 50,
        concurrency: 50,
        shutdown_grace_ms: 5_000,
        ..OutboxOptions::default()
    };
    // An older schema, which is about to be migrated, knows no letters.
    while let Some(()) = shutdown.run_until_cancelled(state.schema.open()).await {
        let database = Database {
            pool: state.pools.people.clone(),
            listener: listener.clone(),
            pulse: Pulse::default(),
        };
        let post = EmailHandler(state.clone());
        if let Err(error) = outbox::run(database, post, options, shutdown.clone()).await {
            tracing::error!(%error, "emails are delayed by a database error: {error:#}");
            shutdown
                .run_until_cancelled(tokio::time::sleep(PAUSE))
                .await;
        }
    }
}

impl OutboxHandler for EmailHandler {
    const TOPIC: &'static str = "api.letter";
    /// What it says is asked of the database when it is mailed: that may have changed since.
    type Message = IgnoredAny;

    async fn handle(&self, delivery: Delivery<IgnoredAny>) -> Result<(), HandlerError> {
        let (pool, token) = (&self.0.pools.people, Secret::random());
        let due = links::write_letter(pool, delivery.id, &token).await;
        let Some(due) = due.map_err(HandlerError::retry)? else {
            return Ok(());
        };
        let (issuer, mailer) = self.way();
        let (Some(letter), Ok(place)) = (Letter::named(&due.letter), Url::parse(&due.place)) else {
            let problem = format!(
                "cannot send the email {} with a link to {}",
                due.letter, due.place
            );
            return Err(HandlerError::Permanent(problem));
        };
        let mail = issuer.mail(letter, &due.email, &token, &place);
        let sent = mailer.send(&mail).await;
        sent.map_err(|error| match error.is_final {
            true => HandlerError::Permanent(error.to_string()),
            false => HandlerError::retry(error),
        })
    }
}

impl EmailHandler {
    fn way(&self) -> (&Issuer, &Mailer) {
        let issuer = self.0.issuer().ok();
        issuer
            .and_then(|issuer| Some((issuer, issuer.mailer.as_ref()?)))
            .expect("emails are sent only when an SMTP server is configured")
    }
}
