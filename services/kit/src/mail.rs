//! Sends email by SMTP.

mod address;
mod template;

use std::time::Duration;

use anyhow::Context;
use clap::Args;
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::response::{Category, Code, Severity};
use lettre::{AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};
use secrecy::{ExposeSecret, SecretString};

use crate::http_client::{advice, install_ring};
use crate::strong_secret::require_password;
pub use address::address;
pub use template::{Mail, Template};

/// The timeout for the SMTP server.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The SMTP settings.
#[derive(Debug, Clone, Args)]
pub struct MailArgs {
    /// The SMTP server: smtps://user:password@host, or smtp://user:password@host:587?tls=required.
    /// Without it no email is sent.
    #[arg(long, env = "SMTP_URL", default_value = "", hide_env_values = true)]
    pub smtp_url: SecretString,

    /// Sender address of emails.
    #[arg(long, env = "MAIL_FROM", default_value = "devart <devart@localhost>")]
    pub mail_from: String,
}

/// An SMTP client.
pub struct Mailer {
    transport: AsyncSmtpTransport<Tokio1Executor>,
    from: Mailbox,
}

/// Why an email was not sent.
#[derive(Debug, thiserror::Error)]
#[error("the SMTP server rejected the email: {reason}")]
pub struct MailError {
    reason: String,
    /// Whether the failure is permanent, because the message or its address is at fault.
    pub is_final: bool,
}

impl Mailer {
    /// Creates a mailer that connects for each email. Returns `None` if SMTP_URL is empty.
    ///
    /// # Errors
    /// When SMTP_URL or MAIL_FROM is invalid. The error contains neither value.
    pub fn new(args: &MailArgs) -> anyhow::Result<Option<Self>> {
        let url = args.smtp_url.expose_secret().trim();
        if url.is_empty() {
            return Ok(None);
        }
        require_password("the password in SMTP_URL", url)?;
        install_ring();
        // The parser's error could reveal the URL.
        let transport = AsyncSmtpTransport::<Tokio1Executor>::from_url(url).ok();
        let transport = transport.context("SMTP_URL is not a valid SMTP URL")?;
        let from = args.mail_from.parse();
        Ok(Some(Self {
            transport: transport.timeout(Some(TIMEOUT)).build(),
            from: from.context("MAIL_FROM must look like: devart <devart@example.org>")?,
        }))
    }

    /// Submits an email to the server.
    ///
    /// # Errors
    /// When the server does not accept it.
    pub async fn send(&self, mail: &Mail) -> Result<(), MailError> {
        let message = self.message(mail).map_err(|error| MailError {
            reason: error.to_string(),
            is_final: true,
        })?;
        let sent = self.transport.send(message).await;
        sent.map(drop).map_err(|error| MailError {
            is_final: error.status().is_some_and(is_about_the_email),
            reason: match advice(&error) {
                Some(advice) => format!("{error} ({advice})"),
                None => error.to_string(),
            },
        })
    }

    fn message(&self, mail: &Mail) -> anyhow::Result<Message> {
        let body = MultiPart::alternative_plain_html(mail.text.clone(), mail.html.clone());
        let message = Message::builder()
            .from(self.from.clone())
            .to(mail.to.parse()?)
            .subject(&mail.subject);
        Ok(message.multipart(body)?)
    }
}

/// Whether the reply rejects the message permanently (55z). Other 5xx replies, such as a wrong
/// password (535), concern the configuration, which an operator can fix.
fn is_about_the_email(answer: Code) -> bool {
    answer.severity == Severity::PermanentNegativeCompletion
        && answer.category == Category::MailSystem
}
