//! The installation's permissions, its tokens, and the rate limit on writes.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::world::{Asked, Reply};

pub struct Grants {
    pub permissions: Value,
    /// A token keeps the permissions and repositories with which it was issued, and the time
    /// from which it works.
    tokens: HashMap<String, (Value, Value, Instant)>,
    /// How long GitHub takes to replicate a new token.
    pub delay: Duration,
    /// The most writes in each period.
    pub limits: Vec<(usize, Duration)>,
    writes: Vec<Instant>,
}

impl Default for Grants {
    fn default() -> Self {
        Self {
            permissions: json!({
                "actions": "read", "checks": "write", "contents": "write", "issues": "write",
                "metadata": "read", "pull_requests": "write", "statuses": "read",
            }),
            tokens: HashMap::new(),
            delay: Duration::ZERO,
            limits: vec![(80, Duration::from_mins(1)), (500, Duration::from_hours(1))],
            writes: Vec::new(),
        }
    }
}

impl Grants {
    /// Returns the token's permissions, or `None` if the request asks for more than is granted.
    pub fn issue(&mut self, token: &str, request: &Value) -> Option<Value> {
        let wanted = request.get("permissions").unwrap_or(&self.permissions);
        let mut each = wanted.as_object()?.iter();
        if !each.all(|(name, level)| covers(&self.permissions[name], level == "write")) {
            return None;
        }
        let scope = (
            wanted.clone(),
            request["repositories"].clone(),
            Instant::now() + self.delay,
        );
        self.tokens.insert(token.to_owned(), scope);
        Some(wanted.clone())
    }

    /// A token that the mock did not issue has the installation's current permissions.
    pub fn allows(&self, token: &str, repository: &str, permission: &str, writes: bool) -> bool {
        let Some((permissions, repositories, _)) = self.tokens.get(token) else {
            return covers(&self.permissions[permission], writes);
        };
        let name = json!(repository.rsplit('/').next());
        repositories.as_array().is_none_or(|it| it.contains(&name))
            && covers(&permissions[permission], writes)
            && covers(&self.permissions[permission], writes)
    }

    /// A token's access follows the repository, and not its name.
    pub fn rename(&mut self, old: &str, new: &str) {
        let [old, new] = [old, new].map(|it| json!(it.rsplit('/').next()));
        let scopes = self.tokens.values_mut();
        let names = scopes.filter_map(|it| it.1.as_array_mut()).flatten();
        for name in names.filter(|it| **it == old) {
            name.clone_from(&new);
        }
    }

    pub fn is_replicated(&self, token: &str) -> bool {
        self.tokens
            .get(token)
            .is_none_or(|it| it.2 <= Instant::now())
    }

    /// Counts a write, or returns its refusal.
    pub fn throttle(&mut self) -> Option<Reply> {
        self.writes
            .retain(|it| it.elapsed() < Duration::from_hours(1));
        for (most, period) in &self.limits {
            let oldest = self.writes.iter().rev().nth(most.saturating_sub(1));
            if let Some(left) = oldest.and_then(|it| period.checked_sub(it.elapsed())) {
                let refusal = Reply::refusal(403, "You have exceeded a secondary rate limit.");
                return Some(refusal.with("retry-after", left.as_secs() + 1));
            }
        }
        self.writes.push(Instant::now());
        None
    }
}

fn covers(level: &Value, writes: bool) -> bool {
    level == "write" || level == "read" && !writes
}

pub fn forbidden(asked: &Asked) -> Reply {
    let caller = match asked.has_personal_token() {
        true => "personal access token",
        false => "integration",
    };
    Reply::refusal(403, &format!("Resource not accessible by {caller}"))
}
