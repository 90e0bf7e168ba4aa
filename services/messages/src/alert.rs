//! An alert as the database writes it.

use rust_decimal::Decimal;
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

/// An alert that is broadcast to the configured destinations.
#[derive(Debug, Clone)]
pub enum Alert {
    Budget(BudgetAlert),
    Stop(StopAlert),
    Reminder(Reminder),
    Deferral(DeferralAlert),
    Starvation(Starvation),
    Run(FailedRun),
    Schedule(PausedSchedule),
    Outliers(Outliers),
    Sandbox(SandboxAlert),
    Runner(SilentRunner),
    Unpriced(UnpricedUsage),
    Provider(FailingProvider),
    /// Any other kind, described by the text in its `message` field.
    Message(String),
}

/// Dispatches on `kind`. serde's tagged enums would buffer amounts with a loss of precision.
impl<'de> Deserialize<'de> for Alert {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let payload = Value::deserialize(deserializer)?;
        let kind = payload.get("kind").and_then(Value::as_str);
        match kind {
            Some("stopped" | "resumed") => serde_json::from_value(payload).map(Self::Stop),
            Some("approvals_waiting") => serde_json::from_value(payload).map(Self::Reminder),
            Some("service_deferred") => serde_json::from_value(payload).map(Self::Deferral),
            Some("tasks_starve") => serde_json::from_value(payload).map(Self::Starvation),
            Some("run_failed") => serde_json::from_value(payload).map(Self::Run),
            Some("schedule_paused") => serde_json::from_value(payload).map(Self::Schedule),
            Some("costly_tasks") => serde_json::from_value(payload).map(Self::Outliers),
            Some("sandbox_suspended" | "sandbox_lost") => {
                serde_json::from_value(payload).map(Self::Sandbox)
            }
            Some("sandbox_runner_silent") => serde_json::from_value(payload).map(Self::Runner),
            Some("provider_failing") => serde_json::from_value(payload).map(Self::Provider),
            Some("usage_unpriced") => serde_json::from_value(payload).map(Self::Unpriced),
            Some("budget_threshold" | "service_suspended") => {
                serde_json::from_value(payload).map(Self::Budget)
            }
            _ => match payload["message"].as_str() {
                Some(message) => Ok(Self::Message(message.to_owned())),
                None => serde_json::from_value(payload).map(Self::Budget),
            },
        }
        .map_err(de::Error::custom)
    }
}

/// Approvals have been pending for a long time (sql/idempotent/approvals/approval_alerts.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct Reminder {
    /// The number of pending approvals, up to 1000.
    pub waiting: u32,
    /// When the oldest one was requested.
    #[serde(with = "time::serde::rfc3339")]
    pub oldest_at: OffsetDateTime,
    pub subject: String,
    pub title: Option<String>,
    /// Whether the title is untrusted input. Older messages omit this field.
    #[serde(default)]
    pub is_from_outside: bool,
}

/// Agents have deferred a service for a long time (sql/idempotent/money/money_deferrals.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct DeferralAlert {
    pub service: String,
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339")]
    pub until: OffsetDateTime,
    pub reason: Option<String>,
    /// The last actor to defer it, such as `agent:<id>`.
    pub actor: String,
}

/// Tasks are queued that no online agent can claim (sql/idempotent/tasks/lanes.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct Starvation {
    /// The capabilities that they require.
    pub capabilities: Vec<String>,
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
}

/// A model call used a unit that has no price (sql/idempotent/gateway/model_call_finish.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct UnpricedUsage {
    pub service: String,
    pub unit: String,
}

/// A model provider is down or refuses its key (sql/idempotent/gateway/model_health.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct FailingProvider {
    pub provider: String,
    pub service: String,
    pub error: String,
}

/// A run of a workflow has failed (sql/idempotent/workflows/run_ends.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct FailedRun {
    pub run_id: Uuid,
    pub workflow: String,
    pub reason: Option<String>,
}

/// A schedule was paused automatically (sql/idempotent/workflows/schedules.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct PausedSchedule {
    pub schedule: String,
    pub workflow: String,
    pub reason: String,
}

/// Tasks cost far more than others of their kind (sql/idempotent/costs/outliers.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct Outliers {
    pub task_kind: String,
    /// The number of new outliers.
    pub tasks: u32,
    /// The most expensive of them.
    pub task_id: Uuid,
    pub title: Option<String>,
    /// Whether the title is untrusted input. Older messages omit this field.
    #[serde(default)]
    pub is_from_outside: bool,
    #[serde(with = "rust_decimal::serde::arbitrary_precision")]
    pub cost_usd: Decimal,
    /// The usual cost of a task of this kind.
    #[serde(with = "rust_decimal::serde::arbitrary_precision")]
    pub usual_usd: Decimal,
}

/// A sandbox stopped unexpectedly (sql/idempotent/sandboxes/sandbox_money.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct SandboxAlert {
    pub kind: SandboxKind,
    pub sandbox_id: Uuid,
    /// Its agent's name.
    pub agent: String,
    pub reason: Option<String>,
}

/// What happened to the sandbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum SandboxKind {
    /// Suspended because it is over budget.
    #[serde(rename = "sandbox_suspended")]
    Suspended,
    #[serde(rename = "sandbox_lost")]
    Lost,
}

/// A sandbox runner has stopped reporting (sql/idempotent/sandboxes/sandbox_upkeep.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct SilentRunner {
    pub runner: String,
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
}

/// Work was stopped, paused or resumed (sql/idempotent/tasks/stops.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct StopAlert {
    pub kind: StopKind,
    pub scope: StopScope,
    /// `None` if all work is affected.
    pub scope_id: Option<Uuid>,
    /// The name of the agent, service, task or project.
    pub name: Option<String>,
    pub reason: Option<String>,
    /// `user:<id>`, `service:<id>` or `role:<name>`.
    pub actor: String,
}

/// Whether work was stopped or resumed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StopKind {
    Stopped,
    Resumed,
}

/// The kind of object that a stop applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StopScope {
    All,
    Agent,
    Service,
    Run,
    Task,
}

impl StopScope {
    /// The scope's display name.
    pub fn name(self) -> &'static str {
        match self {
            Self::All => "everything",
            Self::Agent => "agent",
            Self::Service => "service",
            Self::Run => "run",
            Self::Task => "task",
        }
    }
}

/// A limit was reached (sql/idempotent/money/money_windows.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct BudgetAlert {
    pub kind: Kind,
    pub scope: Scope,
    pub scope_id: Uuid,
    /// The service's name, or `None` for another scope.
    pub service: Option<String>,
    /// The name of the project, key or user.
    pub name: Option<String>,
    /// The highest threshold that was reached and not yet reported, if any.
    pub threshold_percent: Option<i32>,
    /// The amount spent in the window.
    #[serde(with = "rust_decimal::serde::arbitrary_precision")]
    pub spent_usd: Decimal,
    /// The window's limit.
    #[serde(with = "rust_decimal::serde::arbitrary_precision")]
    pub budget_usd: Decimal,
    #[serde(with = "time::serde::rfc3339")]
    pub window_start: OffsetDateTime,
    /// `None` if the budget never resets.
    #[serde(deserialize_with = "time_or_infinity")]
    pub window_end: Option<OffsetDateTime>,
    /// The name of the fallback service, if there is one.
    pub substitute: Option<String>,
    /// The name of the agent whose charge brought the service to this level, if known.
    pub agent: Option<String>,
}

/// The kind of budget alert.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Spending crossed a threshold.
    BudgetThreshold,
    /// A service reached its hard limit.
    ServiceSuspended,
}

/// The kind of object that a budget belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Scope {
    Service,
    Agent,
    Task,
    Run,
    User,
    Key,
    Customer,
    Project,
    Total,
}

impl Scope {
    /// The scope's display name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Service => "service",
            Self::Agent => "agent",
            Self::Task => "task",
            Self::Run => "run",
            Self::User => "user",
            Self::Key => "key",
            Self::Customer => "customer",
            Self::Project => "project",
            Self::Total => "total",
        }
    }
}

/// Parses a window's end. Postgres writes `infinity` for a window that never ends.
fn time_or_infinity<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<OffsetDateTime>, D::Error> {
    let text = String::deserialize(deserializer)?;
    if text == "infinity" {
        return Ok(None);
    }
    OffsetDateTime::parse(&text, &Rfc3339)
        .map(Some)
        .map_err(de::Error::custom)
}

#[cfg(test)]
pub mod examples {
    use serde_json::{Value, json};

    use super::{Alert, BudgetAlert};

    fn budget(payload: &Value) -> BudgetAlert {
        match serde_json::from_str(&payload.to_string()).expect("an alert") {
            Alert::Budget(alert) => alert,
            _ => panic!("no alert of a budget"),
        }
    }

    /// An alert of a service, with some fields changed.
    pub fn service(changes: Value) -> BudgetAlert {
        let mut payload = json!({
            "kind": "budget_threshold", "scope": "service", "scope_id": "01890000-0000-7000-8000-000000000000",
            "service_id": "01890000-0000-7000-8000-000000000000", "service": "gpt-4.1", "threshold_percent": 80,
            "spent_usd": 0.850000, "budget_usd": 1.000000, "window_start": "2026-01-01T00:00:00+00:00",
            "window_end": "2026-01-02T01:00:00+01:00", "substitute_service_id": null, "substitute": null,
        });
        let object = payload.as_object_mut().expect("an object");
        object.extend(changes.as_object().expect("an object").clone());
        budget(&payload)
    }

    /// An alert of another scope.
    pub fn agent(percent: i32) -> BudgetAlert {
        let payload = json!({
            "kind": "budget_threshold", "scope": "agent", "scope_id": "01890000-0000-7000-8000-000000000001",
            "budget_id": "01890000-0000-7000-8000-000000000002", "threshold_percent": percent,
            "spent_usd": 12.345678, "budget_usd": 10, "window_start": "2026-01-01T00:00:00+00:00",
            "window_end": "infinity",
        });
        budget(&payload)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn amounts_are_exact() {
        let most = serde_json::from_str("999999999999.999999").expect("a number");
        let alert = examples::service(json!({"spent_usd": serde_json::Value::Number(most)}));
        assert_eq!(alert.spent_usd.to_string(), "999999999999.999999");
    }

    #[test]
    fn alert_window_may_have_no_end() {
        assert_eq!(examples::agent(50).window_end, None);
        assert!(examples::service(json!({})).window_end.is_some());
    }

    #[test]
    fn other_payloads_are_not_alerts() {
        for text in [
            "{}",
            "[]",
            "\"budget_threshold\"",
            r#"{"kind": "party"}"#,
            r#"{"kind": "stopped"}"#,
        ] {
            assert!(serde_json::from_str::<Alert>(text).is_err(), "{text}");
        }
    }
}
