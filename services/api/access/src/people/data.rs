//! Users and invitations.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::service_account::AppRole;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{GivenKey, KeyToRotate, Person, PersonFilter};

/// Two rows can have the same email address: an account, and an invitation that is not yet matched
/// to its Supabase Auth account.
fn select(with_projects: bool) -> QueryBuilder<Postgres> {
    QueryBuilder::new(format!(
        "select * from (
            select lower(u.email) || ' ' || u.id as place, u.id, u.email, u.role::text as role,
                   u.last_sign_in_at, u.invited_until, u.known_at, s.suspended_at,
                   case when {with_projects} then coalesce(p.projects, '[]') end as projects
            from devart.users() u
            left join devart.suspended_users() s on s.user_id = u.id
            left join (
                select m.user_id, jsonb_agg(m order by m.project) as projects
                from devart.user_projects() m where {with_projects} group by m.user_id
            ) p on p.user_id = u.id
        ) listed where true"
    ))
}

impl Listed for Person {
    type Place = String;
    const ORDER: Order = Order::By("place");

    fn place(&self) -> String {
        self.place.clone()
    }
}

/// The users that the caller may see, ordered by email address.
pub async fn list(
    db: &mut PgConnection,
    filter: PersonFilter,
    limit: Limit,
) -> sqlx::Result<Page<Person>> {
    let query = select(filter.with_projects == Some(true));
    page(db, query, filter.cursor, limit).await
}

/// One user, if the caller may see them.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Person> {
    let mut query = select(true);
    query.push(" and id = ").push_bind(id);
    query.build_query_as().fetch_one(db).await
}

/// The keys whose issuer has lost the role needed to issue them.
pub async fn keys_to_rotate(db: &mut PgConnection) -> sqlx::Result<Vec<KeyToRotate>> {
    sqlx::query_as("select * from devart.keys_to_rotate()")
        .fetch_all(db)
        .await
}

/// Invites a user. Returns their id and the invitation's expiry time.
pub async fn invite(
    db: &mut PgConnection,
    email: &str,
    role: Option<AppRole>,
) -> sqlx::Result<(Uuid, Timestamp)> {
    let invite = "
        select id, invited_until from devart.invite_user($1, $2::text::devart.app_role)";
    sqlx::query_as(invite)
        .bind(email)
        .bind(role.map(AppRole::as_str))
        .fetch_one(db)
        .await
}

/// Sets or removes a user's role. Returns the keys that they issued.
pub async fn set_role(
    db: &mut PgConnection,
    id: Uuid,
    role: Option<AppRole>,
) -> sqlx::Result<Vec<GivenKey>> {
    let set_role = "select devart.set_user_role($1, $2::text::devart.app_role)";
    let Json(keys) = sqlx::query_scalar(set_role)
        .bind(id)
        .bind(role.map(AppRole::as_str))
        .fetch_one(db)
        .await?;
    Ok(keys)
}

/// Suspends a user or ends the suspension. Returns the keys that they issued.
pub async fn set_suspended(
    db: &mut PgConnection,
    id: Uuid,
    is_suspended: bool,
) -> sqlx::Result<Vec<GivenKey>> {
    let Json(keys) = sqlx::query_scalar("select devart.set_user_suspended($1, $2)")
        .bind(id)
        .bind(is_suspended)
        .fetch_one(db)
        .await?;
    Ok(keys)
}

/// Removes an account or an invitation. Returns the keys that the user issued.
pub async fn remove(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Vec<GivenKey>> {
    let Json(keys) = sqlx::query_scalar("select devart.remove_user($1)")
        .bind(id)
        .fetch_one(db)
        .await?;
    Ok(keys)
}
