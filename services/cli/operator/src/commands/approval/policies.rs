//! The policies that ask in an approval request.

use anyhow::Result;
use serde::Deserialize;
use serde_json::Number;
use uuid::Uuid;

use super::shown;
use crate::remote::Remote;

/// The policies that ask, and the context of their request.
#[derive(Default, Deserialize)]
pub(super) struct Policies {
    items: Vec<Policy>,
    evidence: Evidence,
}

/// The result of `devart.policy_evidence`.
#[derive(Default, Deserialize)]
struct Evidence {
    messages: Vec<String>,
    values: Vec<NamedValue>,
    other_totals: Vec<Policy>,
}

#[derive(Deserialize)]
struct NamedValue {
    policy: String,
    name: String,
    value: String,
}

/// A policy that covers the call. It asks if it has a reason.
#[derive(Deserialize)]
struct Policy {
    name: String,
    reason: Option<String>,
    message: Option<String>,
    #[serde(default)]
    is_uncounted: bool,
    value: Option<String>,
    amount: Option<Number>,
    used: Option<Number>,
    max: Option<Number>,
}

fn one_line(text: &str) -> String {
    shown(text.as_bytes()).replace('\n', " ")
}

impl Policies {
    pub(super) async fn of(remote: &Remote, id: Uuid) -> Result<Self> {
        let policies = remote.get(&format!("/api/approvals/{id}/policies")).await?;
        Ok(serde_json::from_value(policies)?)
    }

    pub(super) fn print(&self) {
        self.items.iter().for_each(Policy::print);
        self.evidence.other_totals.iter().for_each(Policy::print);
        for it in &self.evidence.values {
            let value = one_line(&format!("{} = {}", it.name, it.value));
            say!("    the policy {} reads {value}", it.policy);
        }
        if !self.evidence.messages.is_empty() {
            say!("\nthe customer's last messages:");
        }
        for message in &self.evidence.messages {
            say!("    > {}", one_line(message));
        }
    }
}

impl Policy {
    fn print(&self) {
        if let Some(reason) = &self.reason {
            say!("    the policy {} asks: {}", self.name, one_line(reason));
        } else {
            say!("    the policy {} also counts this call", self.name);
        }
        if let Some(message) = &self.message {
            say!("        {}", one_line(message));
        }
        let figures = [
            ("amount", &self.amount),
            ("used", &self.used),
            ("max", &self.max),
        ];
        let mut words: Vec<String> = figures
            .iter()
            .filter_map(|(name, figure)| Some(format!("{name} {}", figure.as_ref()?)))
            .collect();
        words.extend(self.value.iter().map(|it| format!("for {}", one_line(it))));
        if self.is_uncounted {
            words.push("the call will not be counted if you approve it".to_owned());
        }
        if !words.is_empty() {
            say!("        {}", words.join(", "));
        }
    }
}
