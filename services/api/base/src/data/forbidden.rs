//! The messages of 403 responses for the database's permission errors.

use sqlx::postgres::PgDatabaseError;

/// Postgres denied a function or a table: agents and users have different grants.
pub const WRONG_CREDENTIAL: &str = "this needs another kind of credential: an agent's API key for \
    an agent's work, and otherwise a user or service account with a role";

const TASKS: &str = "creating a task needs the role supervisor, and for a service account the \
    scope tasks. An agent can create only children of a task that it is working on";
const MONEY: &str = "this needs the role admin, and for a service account the scope money. Limits \
    on a project or on the total need an admin of the installation";

const POLICY_REFUSAL: &str = "row-level security";

/// The policies of the tables into which callers insert directly.
const POLICIES: [(&str, &str); 4] = [
    ("\"tasks\"", TASKS),
    ("\"task_dependencies\"", TASKS),
    ("\"budgets\"", MONEY),
    ("\"service_registry\"", MONEY),
];

/// The reason for a policy's or a function's refusal. Postgres' own text is never passed on.
pub fn reason(error: &PgDatabaseError) -> Option<&str> {
    let message = error.message();
    if message.contains(POLICY_REFUSAL) {
        return policy_needs(message);
    }
    let is_ours = error.routine() == Some("exec_stmt_raise")
        || error.file().is_some_and(|file| file.ends_with(".rs"));
    (is_ours && !message.starts_with("permission denied")).then_some(message)
}

/// What the caller needs, if this is Postgres' message about a known policy.
pub fn policy_needs(message: &str) -> Option<&'static str> {
    let policy = POLICIES.iter().find(|(table, _)| message.contains(*table));
    let policy = policy.filter(|_| message.contains(POLICY_REFUSAL));
    policy.map(|(_, needs)| *needs)
}
