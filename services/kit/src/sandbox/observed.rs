//! The state of a sandbox as observed by a runner.

use serde::Serialize;
use time::OffsetDateTime;
use uuid::Uuid;

/// The maximum length of a reason, in characters.
const LONGEST_REASON: usize = 1000;

/// A message for users. It may be untrusted input, so it is truncated and stripped of control
/// characters other than newlines.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Words(String);

impl Words {
    /// The sanitized text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<&str> for Words {
    fn from(text: &str) -> Self {
        let words = text.chars().filter(|it| !it.is_control() || *it == '\n');
        Self(words.take(LONGEST_REASON).collect())
    }
}

/// A sandbox that exists or was expected to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Observed {
    pub id: Uuid,
    pub phase: Phase,
    /// The reason for the phase.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<Words>,
    /// The generation of the desired state that the sandbox was created from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generation: Option<i32>,
    #[serde(
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    pub started_at: Option<OffsetDateTime>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The image's digest (`sha256:...`), if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_digest: Option<String>,
}

/// The lifecycle phase of a sandbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Phase {
    Provisioning,
    Running,
    Suspended,
    /// Removal has started but is not complete.
    Terminating,
    Terminated,
    Failed,
    /// The sandbox ran, but has disappeared.
    Missing,
}

impl Observed {
    /// An observation with only a phase.
    pub fn new(id: Uuid, phase: Phase) -> Self {
        Self {
            id,
            phase,
            reason: None,
            generation: None,
            started_at: None,
            exit_code: None,
            namespace: None,
            pod_name: None,
            node: None,
            image_digest: None,
        }
    }

    /// Sets the reason.
    #[must_use]
    pub fn because(mut self, reason: &str) -> Self {
        self.reason = Some(reason.into());
        self
    }

    /// Whether the sandbox has stopped or is stopping permanently.
    pub fn has_ended(&self) -> bool {
        matches!(
            self.phase,
            Phase::Terminating | Phase::Terminated | Phase::Failed | Phase::Missing
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_is_stripped_of_nul_and_truncated() {
        let words = Words::from(&*format!("no\u{0} such\nimage{}", "!".repeat(9999)));
        let kept = words.as_str();
        assert!(kept.starts_with("no such\nimage!"), "{kept}");
        assert_eq!(kept.len(), LONGEST_REASON);
    }
}
