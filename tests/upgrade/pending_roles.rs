//! The role of an invitation moves to `pending_members`, and nobody gains access by it.

use anyhow::Result;
use devart_migrate::migrate;

use super::{install, value};
use crate::support::{Database, run_sql};

const PENDING: &str = "
    select devart_private.invite_user(name || '@example.org', role::devart.app_role)
    from (values ('invited', 'admin'), ('lowered', 'viewer'), ('raised', 'admin'), ('member', null),
        ('expired', 'admin'), ('swept', null)) i (name, role);
    select devart.set_project_member('default', name || '@example.org', role::devart.app_role)
    from (values ('lowered', 'admin'), ('raised', 'viewer'), ('member', 'supervisor'),
        ('expired', 'admin'), ('swept', 'admin'), ('uninvited', 'viewer')) m (name, role);
    update devart_private.invitations set expires_at = now() - interval '1 second'
    where email ~ '^(expired|swept)@';
    delete from devart_private.invitations where email = 'swept@example.org'";

#[tokio::test]
async fn a_pending_user_keeps_the_lower_of_two_roles() -> Result<()> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.11.0").await?;
    run_sql(&mut db.session().await?, PENDING.to_owned()).await?;
    migrate(&db.url()).await?;

    let roles = "select string_agg(split_part(email, '@', 1) || ' ' || role, ', ' order by email)
        from devart.list_project_members('default') where user_id is null";
    assert_eq!(
        value(&db, roles).await?,
        "invited admin, lowered viewer, member supervisor, raised viewer, uninvited viewer"
    );
    Ok(())
}
