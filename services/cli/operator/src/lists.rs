//! Lists that the database and the API both have.

use anyhow::Result;
use devart_common::database;
use serde_json::Value;
use sqlx::Connection;
use sqlx::types::Json;

use crate::remote::Remote;
use crate::table::{Column, Format};
use crate::target::Target;

/// A list that is read through the API, or as JSON from the database.
pub struct List {
    path: &'static str,
    columns: &'static [Column],
    /// Returns a JSON array, with the API's member names. `$1` is the filter.
    sql: &'static str,
}

macro_rules! as_json {
    ($query:literal) => {
        concat!("select coalesce(json_agg(r), '[]') from (", $query, ") r")
    };
}

impl List {
    /// Prints the list and returns true, or returns false if the caller must print it as text from
    /// the database. The filter's members are the API's query parameters.
    pub async fn print(&self, format: Format, filter: &Value) -> Result<bool> {
        let is_printed = format.json || Remote::instead_of_database(true)?.is_some();
        if is_printed {
            format.list(self.items(filter).await?, self.columns, "Nothing to list.");
        }
        Ok(is_printed)
    }

    /// The items, from the API or the database.
    pub async fn items(&self, filter: &Value) -> Result<Vec<Value>> {
        if let Some(remote) = Remote::instead_of_database(true)? {
            return remote.list(self.path, filter).await;
        }
        let mut connection = Target::find()?.connect_to_project().await?;
        let query = sqlx::query_scalar(self.sql).bind(filter);
        let items = query.fetch_one(&mut connection).await;
        let Json(items): Json<Vec<Value>> = items.map_err(database::explain)?;
        if let Some(limit) = filter["limit"].as_i64() {
            crate::coverage::note_limit(items.len(), limit);
        }
        connection.close().await?;
        Ok(items)
    }
}

/// `devart inbox --json`
pub const INBOX: List = List {
    path: "/api/inbox",
    columns: &[],
    sql: as_json!("select id, kind, title, call, why, since, trust from devart.inbox(null, 1000)"),
};

/// `devart why --json`
pub const STUCK: List = List {
    path: "/api/inbox",
    columns: &[("ID", "id"), ("TITLE", "title"), ("PROBLEM", "why")],
    sql: as_json!(
        "select task_id as id, 'stuck' as kind, title, problem as why, since from devart.stuck
         where exists (select from devart.tasks t
             where t.id = task_id and t.project_id = (select devart.current_project()))
         order by since"
    ),
};

/// `devart model list --json`
pub const MODELS: List = List {
    path: "/api/models",
    columns: &[],
    sql: as_json!(
        "select * from devart.model_status where devart.current_project() = devart.default_project()
             or devart_private.service_usable(id, devart.current_project())
         order by name"
    ),
};

/// `devart workflow list --json` from the database
pub const WORKFLOWS: List = List {
    path: "/api/workflows",
    columns: &[],
    sql: as_json!(
        "select distinct on (name) id, name, version, description, is_active, definition, created_at
         from devart.workflows where project_id = (select devart.current_project())
         order by name, version desc"
    ),
};

/// `devart marketplace search`
pub const MARKETPLACE: List = List {
    path: "/api/marketplace",
    columns: &[
        ("NAME", "name"),
        ("VERSION", "version"),
        ("TYPE", "type"),
        ("DESCRIPTION", "description"),
    ],
    sql: as_json!(
        "select m.name, m.version, m.type, m.status, m.description
         from devart.search_marketplace(
             $1 ->> 'q', $1 ->> 'tag', ($1 ->> 'type')::devart.item_type, $1 ->> 'sort' is not null
         ) s join devart.marketplace_items m on m.id = s.item_id order by s.place"
    ),
};

/// `devart user list`
pub const USERS: List = List {
    path: "/api/users",
    columns: &[
        ("EMAIL", "email"),
        ("ROLE", "role"),
        ("LAST LOGIN", "last_sign_in_at"),
        ("SUSPENDED", "suspended_at"),
    ],
    sql: as_json!(
        "select id, email, role, last_sign_in_at, invited_until, known_at, suspended_at
         from devart_private.list_users() left join devart.suspended_users() on user_id = id
         order by email"
    ),
};

/// `devart service-account list`
pub const SERVICE_ACCOUNTS: List = List {
    path: "/api/service-accounts",
    columns: &[
        ("NAME", "name"),
        ("ROLE", "role"),
        ("SCOPES", "scopes"),
        ("KEYS", "keys"),
        ("PROBLEM", "problem"),
    ],
    sql: as_json!(
        "select id, name, role, scopes, devart.service_account_keys(id) as keys, created_at,
                devart.service_account_problem(id) as problem
         from devart.service_accounts where project_id = (select devart.current_project())
         order by name"
    ),
};

/// `devart schedule list`
pub const SCHEDULES: List = List {
    path: "/api/schedules",
    columns: &[
        ("NAME", "name"),
        ("WORKFLOW", "workflow"),
        ("CRON", "cron"),
        ("TIME ZONE", "time_zone"),
        ("ACTIVE", "is_active"),
        ("NEXT", "next_at"),
    ],
    sql: as_json!(
        "select id, name, workflow, cron, time_zone, is_active, reason, next_at, budget_usd
         from devart.schedules where project_id = (select devart.current_project())
         order by name"
    ),
};

/// `devart knowledge list`
pub const DOCUMENTS: List = List {
    path: "/api/knowledge",
    columns: &[
        ("STATUS", "status"),
        ("TRUST", "trust"),
        ("TITLE", "title"),
        ("SOURCE", "source"),
    ],
    sql: as_json!(
        "select id, title, source, trust, status, error from devart.knowledge_base
         where chunk_of is null and project_id = (select devart.current_project())
         order by id desc"
    ),
};

/// `devart sandbox list`
pub const SANDBOXES: List = List {
    path: "/api/sandboxes",
    columns: &[
        ("ID", "id"),
        ("STATUS", "status"),
        ("AGENT", "agent_id"),
        ("IMAGE", "image"),
        ("EXPIRES", "expires_at"),
        ("COST", "cost_usd"),
    ],
    sql: as_json!(
        "select id, agent_id, status, image, cost_usd, expires_at, ended_at, reason
         from devart.agent_sandboxes where ($1 ->> 'live' is null or ended_at is null)
           and project_id = (select devart.current_project())
         order by id desc"
    ),
};

/// `devart settings`
pub const SETTINGS: List = List {
    path: "/api/settings",
    columns: &[
        ("KEY", "key"),
        ("VALUE", "value"),
        ("DEFAULT", "default_value"),
        ("UNIT", "unit"),
    ],
    sql: as_json!("select * from devart.settings() order by key"),
};

/// `devart github rules`
pub const GITHUB_RULES: List = List {
    path: "/api/github/rules",
    columns: &[
        ("REPOSITORY", "repository"),
        ("EVENT", "event"),
        ("WORKFLOW", "workflow"),
        ("CAPABILITIES", "required_capabilities"),
        ("LABEL", "label"),
        ("BUDGET", "budget_usd"),
        ("APPROVAL", "needs_approval"),
        ("CHECKOUT", "checkout"),
        ("SUBMODULES", "submodules"),
        ("READY", "ready"),
        ("ASSIGNABLE", "assignable"),
        ("BASE", "base"),
        ("PREFIX", "branch_prefix"),
    ],
    sql: as_json!(
        "select id, repository, event, workflow, required_capabilities, priority, trust, label,
                budget_usd, needs_approval, checkout, submodules, ready, assignable, base,
                branch_prefix
         from devart.github_rules where project_id = (select devart.current_project())
         order by lower(repository), event"
    ),
};

/// `devart github deliveries`
pub const DELIVERIES: List = List {
    path: "/api/webhooks/deliveries",
    columns: &[
        ("DELIVERY", "delivery_id"),
        ("RECEIVED", "received_at"),
        ("EVENT", "event"),
        ("STATUS", "status"),
        ("REASON", "reason"),
    ],
    sql: as_json!("select * from devart.webhook_deliveries(max_rows => ($1 ->> 'limit')::int)"),
};

/// `devart outbox list` with a filter
pub const OUTBOX: List = List {
    path: "/api/outbox",
    columns: &[
        ("ID", "id"),
        ("TOPIC", "topic"),
        ("STATE", "state"),
        ("CREATED", "created_at"),
        ("LAST ERROR", "last_error"),
    ],
    sql: as_json!(
        "select * from devart_private.outbox_rows(
             $1 ->> 'topic', ($1 ->> 'buried')::boolean, ($1 ->> 'limit')::int)"
    ),
};
