//! Sends emails from the outbox to the mail server.
//!
//! An email is written to the outbox in the transaction that causes it. A crash therefore cannot
//! lose it, no request waits for the mail server, and response times do not reveal whether an
//! account exists. The token in its link is generated here and never stored (docs/design/api.md).

use std::time::Duration;

use devart_api_base::issuer::Issuer;
use devart_api_base::state::AppState;
use devart_kit::db::{Database, Pulse};
use devart_kit::listener::Listener;
use devart_kit::mail::{Mailer, Template};
use devart_kit::outbox::{self, Delivery, HandlerError, OutboxHandler, OutboxOptions};
use devart_kit::secret::Secret;
use serde::de::IgnoredAny;
use tokio_util::sync::CancellationToken;
use url::Url;

use super::data::links;

/// The pause before retrying after a database error.
const PAUSE: Duration = Duration::from_secs(10);

/// The outbox handler that sends emails.
struct EmailHandler(AppState);

/// Sends emails until shutdown, if a mail server is configured.
pub async fn deliver_emails(state: AppState, listener: Listener, shutdown: CancellationToken) {
    match state.issuer() {
        Ok(issuer) if issuer.mailer.is_some() => {}
        Ok(_) => return tracing::warn!("no email will be sent: SMTP_URL is not set"),
        // Supabase Auth sends its own emails.
        Err(_) => return,
    }
    let options = OutboxOptions {
        batch_size: 50,
        concurrency: 50,
        shutdown_grace_ms: 5_000,
        ..OutboxOptions::default()
    };
    // Wait for the migration, because an older schema may not support emails.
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
    /// The payload is ignored. The content is read from the database when the email is sent,
    /// because it may have changed.
    type Message = IgnoredAny;

    async fn handle(&self, delivery: Delivery<IgnoredAny>) -> Result<(), HandlerError> {
        let (pool, token) = (&self.0.pools.people, Secret::random());
        let due = links::prepare_email(pool, delivery.id, &token).await;
        let Some(due) = due.map_err(HandlerError::retry)? else {
            return Ok(());
        };
        let (issuer, mailer) = self.way();
        let (Some(template), Ok(place)) = (Template::named(&due.template), Url::parse(&due.place))
        else {
            let problem = format!(
                "cannot send the email {} with a link to {}",
                due.template, due.place
            );
            return Err(HandlerError::Permanent(problem));
        };
        let mail = issuer.mail(template, &due.email, &token, &place);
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
