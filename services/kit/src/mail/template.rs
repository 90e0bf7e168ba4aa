//! Email templates. Each file has a subject and then paragraphs, one of which is the link. The HTML
//! version is generated from the same file.

use devart_core::template;
use serde_json::{Value, json};

/// The kinds of email.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Template {
    /// Lets a user choose a new password.
    Recovery,
    /// Invites a new user.
    Invite,
    /// Asks a new user to confirm their address.
    SignUp,
    /// A sign-up used the address of an existing account.
    AccountExists,
    /// Asks the old address to approve an address change.
    EmailLeave,
    /// Asks the new address to confirm an address change.
    EmailChange,
    /// Notifies the old address of a completed change.
    EmailChanged,
}

/// A rendered email.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mail {
    pub to: String,
    pub subject: String,
    pub text: String,
    pub html: String,
}

const FRAME: &str = include_str!("templates/frame.html");
const LINK: &str = "{{ link }}";

impl Template {
    /// Returns the kind that has this name in the database.
    pub fn named(name: &str) -> Option<Self> {
        Some(match name {
            "recovery" => Self::Recovery,
            "invite" => Self::Invite,
            "signup" => Self::SignUp,
            "account_exists" => Self::AccountExists,
            "email_leave" => Self::EmailLeave,
            "email_change" => Self::EmailChange,
            "email_changed" => Self::EmailChanged,
            _ => return None,
        })
    }

    fn source(self) -> &'static str {
        match self {
            Self::Recovery => include_str!("templates/recovery.txt"),
            Self::Invite => include_str!("templates/invite.txt"),
            Self::SignUp => include_str!("templates/sign_up.txt"),
            Self::AccountExists => include_str!("templates/account_exists.txt"),
            Self::EmailLeave => include_str!("templates/email_leave.txt"),
            Self::EmailChange => include_str!("templates/email_change.txt"),
            Self::EmailChanged => include_str!("templates/email_changed.txt"),
        }
    }

    /// Whether the email's link contains a token that authorizes an action.
    pub fn opens_something(self) -> bool {
        !matches!(self, Self::AccountExists | Self::EmailChanged)
    }

    /// Renders the email.
    pub fn write(self, to: &str, link: &str) -> Mail {
        let (subject, body) = self.source().split_once("\n\n").expect(WELL_FORMED);
        let values = json!({"email": to, "link": link});
        let paragraphs = body.trim_end().split("\n\n");
        let html = paragraphs.map(|paragraph| match paragraph {
            LINK => {
                let (link, subject) = (escape(link), escape(subject));
                format!("<p><a href=\"{link}\">{subject}</a></p>\n")
            }
            text => format!("<p>{}</p>\n", escape(&render(text, &values))),
        });
        let html: String = html.collect();
        Mail {
            to: to.to_owned(),
            subject: subject.to_owned(),
            text: render(body, &values),
            html: render(FRAME, &json!({"subject": escape(subject), "body": html})),
        }
    }
}

const WELL_FORMED: &str = "the tests write each template";

fn render(text: &str, values: &Value) -> String {
    template::render(text, values).expect(WELL_FORMED)
}

/// Escapes text for HTML content or attributes.
fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            other => escaped.push(other),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Template; 7] = [
        Template::Recovery,
        Template::Invite,
        Template::SignUp,
        Template::AccountExists,
        Template::EmailLeave,
        Template::EmailChange,
        Template::EmailChanged,
    ];

    #[test]
    fn each_email_has_a_subject_and_the_link_in_both_forms() {
        for template in ALL {
            let mail = template.write("ada@example.org", "https://example.org/?a=1&b=2");
            assert!(!mail.subject.contains('\n'), "{template:?}");
            assert!(
                mail.text.contains("\nhttps://example.org/?a=1&b=2\n"),
                "{template:?}"
            );
            let link = "<a href=\"https://example.org/?a=1&amp;b=2\">";
            assert!(mail.html.contains(link), "{template:?}: {}", mail.html);
            assert!(!mail.html.contains("{{"), "{template:?}");
        }
    }

    #[test]
    fn inserted_values_are_escaped() {
        let mail = Template::Recovery.write("<b>@example.org", "\"><script>");
        assert!(!mail.html.contains("<b>") && !mail.html.contains("<script>"));
    }
}
