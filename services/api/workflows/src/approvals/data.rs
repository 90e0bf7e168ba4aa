//! Approvals and the inbox.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::service_account::AppRole;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    Approval, ApprovalFilter, Decision, InboxFilter, InboxItem, InboxKind, NewApproval,
};

/// The columns of an approval. The table must have the alias `a`.
macro_rules! approval_columns {
    () => {
        "id, subject::text as subject, subject_id, digest, action, key, summary, cost_usd,
         preconditions, quorum, status::text as status, requested_by,
         eligible_role::text as eligible_role, eligible_people,
         devart.readable_json(detail) as detail, expires_at, created_at, decided_at, decision, note,
         is_own_request, usable_until, consumed_at, grant_id,
         devart.approval_trust(a)::text as trust"
    };
}

const DECIDE: &str = concat!(
    "select ",
    approval_columns!(),
    " from devart.decide_approval($1, $2, $3, $4, $5) a"
);

const APPROVE_BUDGET: &str = concat!(
    "select ",
    approval_columns!(),
    " from devart.approve_budget($1, $2, $3) a"
);

const REQUEST: &str = concat!(
    "select ",
    approval_columns!(),
    " from devart.request_approval(
         task_id => $1, lease_token => $2, action => $3,
         subject => $4::text::devart.approval_subject, key => $5, summary => $6, cost_usd => $7,
         preconditions => $8, quorum => $9, eligible_role => $10::text::devart.app_role,
         eligible_people => $11, expires_in => make_interval(secs => $12::float8),
         on_expiry => $13) a"
);

const USE: &str = concat!(
    "select ",
    approval_columns!(),
    " from devart.consume_approval($1, $2, $3) a"
);

const FINISH: &str = concat!(
    "select ",
    approval_columns!(),
    " from devart.finish_approval($1) a"
);

impl Listed for Approval {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The approvals the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ApprovalFilter,
    limit: Limit,
) -> sqlx::Result<Page<Approval>> {
    let columns = concat!(
        "select ",
        approval_columns!(),
        " from devart.approvals a where true"
    );
    let mut query = QueryBuilder::<Postgres>::new(columns);
    if let Some(status) = filter.status {
        // Row-level security stops the filter from using its index, so a function finds the ids
        // (sql/idempotent/approvals/approval_lists.sql).
        query
            .push(" and id = any (array(select f.id from devart.find_approvals(status => ")
            .push_bind(status.as_str())
            .push("::text::devart.approval_status, before => ")
            .push_bind(filter.cursor)
            .push(", max_rows => ")
            .push_bind(limit.rows() as i32)
            .push(") as f (id)))");
    }
    page(db, query, filter.cursor, limit).await
}

impl Listed for InboxItem {
    type Place = Uuid;
    const ORDER: Order = Order::By("item_id");

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The items of the inbox, oldest first.
pub async fn inbox(
    db: &mut PgConnection,
    filter: &InboxFilter,
    limit: Limit,
) -> sqlx::Result<Page<InboxItem>> {
    let columns = concat!(
        "select ",
        approval_columns!(),
        ", item_id, kind, title, why, since, votes, decisions, objection,
         item_trust::text as item_trust, item_cost_usd, snoozed_until, lacks_approvers, question,
         item_call, replay_question
         from devart.inbox(after => "
    );
    let mut query = QueryBuilder::<Postgres>::new(columns);
    query
        .push_bind(filter.cursor)
        .push(", max_rows => ")
        .push_bind(limit.rows() as i32)
        .push(", snoozed => ")
        .push_bind(filter.snoozed.unwrap_or(false))
        .push(", only_kind => ")
        .push_bind(filter.kind.map(InboxKind::as_str))
        .push(
            ") as i (
                 item_id, kind, title, why, since, votes, decisions, objection, item_trust,
                 item_cost_usd, snoozed_until, lacks_approvers, question, item_call,
                 replay_question)
             left join devart.approvals a on id = item_id and kind = 'approval' where true",
        );
    page(db, query, filter.cursor, limit).await
}

/// Snoozes an inbox item for the caller only, and returns when the snooze ends.
pub async fn snooze(
    db: &mut PgConnection,
    item_id: Uuid,
    until: Option<Timestamp>,
) -> sqlx::Result<Option<Timestamp>> {
    sqlx::query_scalar("select devart.snooze($1, $2)")
        .bind(item_id)
        .bind(until)
        .fetch_one(db)
        .await
}

/// Acknowledges a failed task, for all users.
pub async fn acknowledge(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.acknowledge_failure($1)")
        .bind(task_id)
        .execute(db)
        .await
        .map(drop)
}

/// Requests approval for an exact action of the calling agent, or returns the existing approval.
pub async fn request(db: &mut PgConnection, asked: &NewApproval) -> sqlx::Result<Approval> {
    sqlx::query_as(REQUEST)
        .bind(asked.task_id)
        .bind(asked.lease_token)
        .bind(&asked.action)
        .bind(asked.subject.as_str())
        .bind(&asked.key)
        .bind(&asked.summary)
        .bind(asked.cost_usd)
        .bind(&asked.preconditions)
        .bind(asked.quorum)
        .bind(asked.eligible_role.map(AppRole::as_str))
        .bind(&asked.eligible_people)
        .bind(asked.expires_in_seconds)
        .bind(asked.on_expiry.as_str())
        .fetch_one(db)
        .await
}

/// Consumes an approval for the action with this digest.
pub async fn consume(
    db: &mut PgConnection,
    id: Uuid,
    digest: &[u8],
    completes: bool,
) -> sqlx::Result<Approval> {
    sqlx::query_as(USE)
        .bind(id)
        .bind(digest)
        .bind(completes)
        .fetch_one(db)
        .await
}

/// Records that the action of a used approval has succeeded.
pub async fn finish(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Approval> {
    sqlx::query_as(FINISH).bind(id).fetch_one(db).await
}

/// Records the calling user's vote.
pub async fn decide(
    db: &mut PgConnection,
    id: Uuid,
    decision: &Decision,
) -> sqlx::Result<Approval> {
    if let Some(amount) = decision.amount_usd {
        let approve = sqlx::query_as(APPROVE_BUDGET).bind(id).bind(amount);
        return approve.bind(&decision.comment).fetch_one(db).await;
    }
    sqlx::query_as(DECIDE)
        .bind(id)
        .bind(decision.decision.as_str())
        .bind(&decision.comment)
        .bind(decision.service_id)
        .bind(decision.delegate_to)
        .fetch_one(db)
        .await
}
