//! The enumerated types of the schema `devart`, one Rust enum for each: statuses, kinds, scopes.
//!
//! A test compares them with the migrated database in both directions, so that no label is missing
//! here, and none is here that the database does not know.

use std::ffi::CStr;
use std::fmt;
use std::str::FromStr;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A string that is not a label of the type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{label:?} is not a valid value of devart.{sql_type}")]
pub struct UnknownLabel {
    pub label: String,
    pub sql_type: &'static str,
}

/// The common interface of these enums, for generic code.
pub trait SqlEnum: Copy + FromStr<Err = UnknownLabel> + 'static {
    /// The enum's name in Rust.
    const NAME: &'static str;
    /// The enum's doc comment.
    const ABOUT: &'static str;
    /// The labels in sort order.
    const LABELS: &'static [&'static str];

    /// The value's label in the database.
    fn label(self) -> &'static str;
}

macro_rules! sql_enums {
    ($(
        $(#[doc = $doc:literal])*
        $name:ident of $sql_type:literal {
            $($(#[$variant_doc:meta])* $variant:ident = $label:literal),+ $(,)?
        }
    )+) => {
        /// Each type's name in the schema `devart`, with its labels in the order in which they
        /// compare.
        pub const SQL_ENUMS: &[(&str, &[&str])] = &[$(($sql_type, &[$($label),+])),+];

        $(
            $(#[doc = $doc])*
            #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
            pub enum $name {
                $($(#[$variant_doc])* $variant),+
            }

            impl $name {
                /// All values in sort order.
                pub const ALL: &[Self] = &[$(Self::$variant),+];

                /// The label in the database.
                pub const fn as_str(self) -> &'static str {
                    match self {
                        $(Self::$variant => $label),+
                    }
                }

                /// The label as a C string, for Postgres catalog lookups.
                pub const fn as_c_str(self) -> &'static CStr {
                    let bytes = match self {
                        $(Self::$variant => concat!($label, "\0").as_bytes()),+
                    };
                    match CStr::from_bytes_with_nul(bytes) {
                        Ok(label) => label,
                        Err(_) => panic!("labels contain no zero byte"),
                    }
                }
            }

            impl FromStr for $name {
                type Err = UnknownLabel;

                fn from_str(label: &str) -> Result<Self, UnknownLabel> {
                    match label {
                        $($label => Ok(Self::$variant),)+
                        _ => Err(UnknownLabel { label: label.to_owned(), sql_type: $sql_type }),
                    }
                }
            }

            impl SqlEnum for $name {
                const NAME: &'static str = stringify!($name);
                const ABOUT: &'static str = concat!($($doc),*);
                const LABELS: &'static [&'static str] = &[$($label),+];

                fn label(self) -> &'static str {
                    self.as_str()
                }
            }

            impl Serialize for $name {
                fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                    serializer.serialize_str(self.as_str())
                }
            }

            impl<'de> Deserialize<'de> for $name {
                fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                    let label = String::deserialize(deserializer)?;
                    let value = label.parse::<Self>();
                    value.map_err(|_| D::Error::unknown_variant(&label, Self::LABELS))
                }
            }

            impl fmt::Display for $name {
                fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
                    formatter.write_str(self.as_str())
                }
            }
        )+
    };
}

sql_enums! {
    /// The role of a user or a service account.
    AppRole of "app_role" {
        Admin = "admin",
        Supervisor = "supervisor",
        Viewer = "viewer",
    }

    /// An area that a service account may be allowed to change. Some areas are reserved for users.
    Area of "area" {
        Tasks = "tasks",
        Agents = "agents",
        /// Services, prices, budgets and charges.
        Money = "money",
        Settings = "settings",
        /// Stop and pause.
        Stops = "stops",
        /// Decisions reserved for users: votes, trust, roles and accounts.
        People = "people",
        /// Documents.
        Knowledge = "knowledge",
        Config = "config",
    }

    /// Whether a task's content is trusted or comes from untrusted input.
    TaskTrust of "task_trust" {
        Internal = "internal",
        /// The task contains untrusted input, or descends from a task that does.
        External = "external",
    }

    /// What a task is.
    TaskKind of "task_kind" {
        Task = "task",
        /// A coding agent's work on an issue or an assignment.
        Turn = "turn",
        /// The parent of turns, which no agent claims.
        Assignment = "assignment",
    }

    /// An irreversible external action of an agent.
    OutsideAct of "outside_act" {
        /// An irreversible step, which runs at most once.
        Once = "once",
        Publish = "publish",
        /// A sandbox that reaches the network.
        Egress = "egress",
    }

    /// How urgent a task is, in the order in which tasks are claimed.
    TaskPriority of "task_priority" {
        Critical = "CRITICAL",
        High = "HIGH",
        Medium = "MEDIUM",
        Low = "LOW",
    }

    /// The status of a task.
    TaskStatus of "task_status" {
        Blocked = "BLOCKED",
        AwaitingApproval = "AWAITING_APPROVAL",
        Scheduled = "SCHEDULED",
        Todo = "TODO",
        InProgress = "IN_PROGRESS",
        /// The agent suspended the task until its wait ends.
        Waiting = "WAITING",
        Done = "DONE",
        /// The task finished without running, and does not block its dependents.
        Skipped = "SKIPPED",
        Failed = "FAILED",
        Cancelled = "CANCELLED",
    }

    /// What happens when a step of a task runs twice.
    StepEffect of "step_effect" {
        /// Repeating the step has no effect except its cost.
        Pure = "pure",
        /// Repeating the step has the same effect as running it once.
        Idempotent = "idempotent",
        /// The step is irreversible and must not be repeated.
        Once = "once",
        /// The step records the outcome of a wait, and does no work.
        Wait = "wait",
    }

    /// The status of a step.
    StepStatus of "step_status" {
        Running = "RUNNING",
        Done = "DONE",
        Failed = "FAILED",
        /// The step awaits approval to run.
        Asked = "ASKED",
        /// The step was approved.
        Allowed = "ALLOWED",
    }

    /// The kind of wait for which an agent suspended a task.
    WaitKind of "wait_kind" {
        Event = "event",
        Time = "time",
        Children = "children",
        Approval = "approval",
    }

    /// The scope of a stop or pause.
    StopScope of "stop_scope" {
        All = "all",
        Agent = "agent",
        Service = "service",
        Run = "run",
        Task = "task",
    }

    /// Whether a service can be billed.
    ServiceState of "service_state" {
        Active = "ACTIVE",
        /// The limit is reached in the current window.
        Suspended = "SUSPENDED",
        /// A user disabled the service.
        Disabled = "DISABLED",
    }

    /// How long a budget's window is.
    BudgetPeriod of "budget_period" {
        None = "none",
        Day = "day",
        Week = "week",
        Month = "month",
    }

    /// The kind of a ledger entry.
    ChargeKind of "charge_kind" {
        /// Money reserved.
        Hold = "hold",
        /// Spent; out of the hold, when there is one.
        Settle = "settle",
        /// The unused part of a hold.
        Release = "release",
        /// Spent beyond the hold.
        Overage = "overage",
        /// A correction of an earlier charge.
        Adjustment = "adjustment",
    }

    /// The status of an agent.
    AgentStatus of "agent_status" {
        Idle = "IDLE",
        Busy = "BUSY",
        Offline = "OFFLINE",
        Deactivated = "DEACTIVATED",
    }

    /// The status of a sandbox.
    SandboxStatus of "sandbox_status" {
        Requested = "REQUESTED",
        Provisioning = "PROVISIONING",
        Running = "RUNNING",
        /// Out of budget or paused by a user. Nothing runs, but its files are kept.
        Suspended = "SUSPENDED",
        Terminating = "TERMINATING",
        Terminated = "TERMINATED",
        Failed = "FAILED",
        Lost = "LOST",
    }

    /// The status of a workflow run.
    RunStatus of "run_status" {
        Running = "RUNNING",
        /// No task of the run starts.
        Paused = "PAUSED",
        Completed = "COMPLETED",
        Failed = "FAILED",
        Cancelled = "CANCELLED",
    }

    /// The status of an approval request.
    ApprovalStatus of "approval_status" {
        Pending = "PENDING",
        Approved = "APPROVED",
        Rejected = "REJECTED",
        Expired = "EXPIRED",
    }

    /// The subject of an approval request.
    ApprovalSubject of "approval_subject" {
        Task = "task",
        Budget = "budget",
        Sandbox = "sandbox",
        Publish = "publish",
        /// A step that must not run twice.
        Step = "step",
        Command = "command",
        /// A standing grant that covers many actions of certain kinds.
        Grant = "grant",
        /// An item to publish in the marketplace.
        Item = "item",
        /// More money for the personal gateway keys of a member.
        Allowance = "allowance",
    }

    /// Whether a document or passage is available to semantic search.
    KnowledgeStatus of "knowledge_status" {
        Pending = "PENDING",
        Ready = "READY",
        Failed = "FAILED",
    }

    /// The type of a marketplace item.
    ItemType of "item_type" {
        Agent = "AGENT",
        Workflow = "WORKFLOW",
    }

    /// Whether a version can be installed.
    ItemStatus of "item_status" {
        /// Not installable until it is approved.
        Proposed = "proposed",
        Active = "active",
        /// Installable, but not recommended.
        Deprecated = "deprecated",
        Yanked = "yanked",
    }

    /// The status of a hold.
    HoldStatus of "hold_status" {
        Held = "HELD",
        Settled = "SETTLED",
        Released = "RELEASED",
        Expired = "EXPIRED",
    }

    /// How a call through the gateway ended.
    ModelCallOutcome of "model_call_outcome" {
        Running = "running",
        Succeeded = "succeeded",
        ProviderError = "provider_error",
        Interrupted = "interrupted",
        Disconnected = "disconnected",
        Lost = "lost",
        Refused = "refused",
    }

    /// The kind of spending that a budget limits.
    BudgetScope of "budget_scope" {
        Service = "service",
        Agent = "agent",
        Task = "task",
        Run = "run",
        User = "user",
        Total = "total",
        Project = "project",
        Key = "key",
        Customer = "customer",
    }
}

impl TaskStatus {
    /// Whether the task has finished. It changes again only on request, such as a manual retry.
    pub fn is_final(self) -> bool {
        matches!(
            self,
            TaskStatus::Done | TaskStatus::Skipped | TaskStatus::Failed | TaskStatus::Cancelled
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_parses_to_its_variant() {
        for status in TaskStatus::ALL {
            assert_eq!(status.as_str().parse(), Ok(*status));
            assert_eq!(status.as_c_str().to_str(), Ok(status.as_str()));
        }
    }

    #[test]
    fn unknown_label_is_refused() {
        let refused = "todo".parse::<TaskStatus>().expect_err("labels are exact");
        assert_eq!(
            refused.to_string(),
            "\"todo\" is not a valid value of devart.task_status"
        );
    }

    #[test]
    fn in_json_a_value_is_its_label() {
        let json = serde_json::to_value(TaskStatus::InProgress).expect("a text");
        assert_eq!(json, "IN_PROGRESS");
        let read: TaskStatus = serde_json::from_value(json).expect("a label");
        assert_eq!(read, TaskStatus::InProgress);
        for other in ["\"todo\"", "5", "null"] {
            assert!(
                serde_json::from_str::<TaskStatus>(other).is_err(),
                "{other}"
            );
        }
        let refused = serde_json::from_str::<TaskStatus>("\"todo\"");
        let told = refused.expect_err("labels are exact").to_string();
        assert!(told.contains("`TODO`, `IN_PROGRESS`"), "{told}");
    }

    #[test]
    fn the_most_urgent_priority_compares_lowest() {
        assert!(TaskPriority::Critical < TaskPriority::Low);
    }
}
