//! Choosing a project, and who manages it.

use anyhow::Result;
use sqlx::{AssertSqlSafe, PgConnection};

use crate::support::projects::{Project, email_of};
use crate::support::{Database, refusal, run_sql, sqlstate};

async fn text(session: &mut PgConnection, expression: &str) -> sqlx::Result<String> {
    let query = format!("select coalesce(({expression})::text, 'null')");
    let query = sqlx::query_scalar(AssertSqlSafe(query));
    query.fetch_one(session).await
}

#[tokio::test]
async fn an_unknown_and_a_foreign_project_are_refused_alike() -> Result<()> {
    let db = Database::create().await?;
    let own = Project::create(&db, "own").await?;
    Project::create(&db, "foreign").await?;
    let agent = own.agent(&db, "worker", &[]).await?;
    let admin = own.member(&db, "admin").await?;
    let account = db.account_of(admin, "viewer", &[]).await?;
    for caller in [admin, agent.caller(), account.caller()] {
        for choose in [
            "set devart.project = 'NAME'",
            r#"set request.headers = '{"x-devart-project": "NAME"}'"#,
        ] {
            let mut session = db.session_as(caller).await?;
            for name in ["own", "foreign", "default", "unknown"] {
                run_sql(&mut session, choose.replace("NAME", name)).await?;
                let current = text(&mut session, "devart.current_project()").await;
                if name == "own" {
                    assert_eq!(current?, own.id.to_string());
                    continue;
                }
                let expected = format!(
                    "The project \"{name}\" does not exist, or you are not a member of it."
                );
                assert_eq!(refusal(current), expected);
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_projects_admin_does_not_administer_the_installation() -> Result<()> {
    let db = Database::create().await?;
    let project = Project::create(&db, "team").await?;
    let mut admin = db.session_as(project.member(&db, "admin").await?).await?;
    for call in [
        "devart.create_project('more')",
        r#"devart.update_project('team', '{"archived": true}')"#,
        "devart.set_project_member('default', 'a@example.org', 'admin')",
        "devart.set_billing_user('a@example.org', true)",
        "devart.set_setting('retry_base_seconds', '5')",
        "select count(*) from devart.invite_user('a@example.org', 'admin')",
        "select count(*) from devart.outbox_rows()",
        "devart.replay_outbox('telegram.alert')",
    ] {
        assert_eq!(sqlstate(&text(&mut admin, call).await), "42501", "{call}");
    }
    let change = r#"(devart.update_project('team', '{"prompt_role": "admin"}')).prompt_role"#;
    assert_eq!(text(&mut admin, change).await?, "admin");
    Ok(())
}

#[tokio::test]
async fn a_removed_admin_loses_their_role_their_keys_and_their_pending_members() -> Result<()> {
    let db = Database::create().await?;
    let project = Project::create(&db, "team").await?;
    let user = project.member(&db, "admin").await?;
    let account = db.account_of(user, "viewer", &[]).await?;
    let mut admin = db.session_as(user).await?;
    let mut script = db.session_as(account.caller()).await?;
    let mut operator = db.session().await?;
    for name in ["Early", "late"] {
        let add = format!("devart.set_project_member('team', '{name}@example.org', 'viewer')");
        assert_eq!(text(&mut admin, &add).await?, "true");
    }
    assert_eq!(text(&mut script, "devart.get_my_role()").await?, "viewer");

    let change = "
        select devart_private.put_user('early@example.org', null, 'viewer');
        select devart.set_project_member('team', email, null)
        from devart.list_project_members('team') where role = 'admin';
        select devart_private.put_user('late@example.org', null, 'viewer')";
    run_sql(&mut operator, change.to_owned()).await?;

    assert_eq!(text(&mut admin, "devart.get_my_role()").await?, "null");
    assert_eq!(text(&mut script, "devart.get_my_role()").await?, "null");
    let members = "select array_agg(email) from devart.list_project_members('team')";
    assert_eq!(text(&mut operator, members).await?, "{early@example.org}");
    Ok(())
}

#[tokio::test]
async fn a_withdrawn_invitation_grants_nothing_later() -> Result<()> {
    let db = Database::create().await?;
    Project::create(&db, "team").await?;
    let mut operator = db.session().await?;
    let admin = db.person("admin").await?;
    let invite = "select devart.set_project_member('team', 'bob@example.org', 'admin');
                  select devart.invite_user('bob@example.org', null)";
    run_sql(&mut db.session_as(admin).await?, invite.to_owned()).await?;
    let change = "
        select devart.set_user_suspended(id, true) from devart.users() where role = 'admin';
        select devart.set_project_member('team', 'Ada@example.org', 'admin');
        select devart.invite_user('ada@example.org', null);
        select devart.remove_user(id) from devart.users() where email = 'ada@example.org';
        select devart_private.put_user('ada@example.org', null, 'viewer')";
    run_sql(&mut operator, change.to_owned()).await?;
    let members = "select array_agg(email) from devart.list_project_members('team')";
    assert_eq!(text(&mut operator, members).await?, "null");
    Ok(())
}

#[tokio::test]
async fn a_members_budget_is_logged_by_name_and_their_request_ends_with_their_role() -> Result<()> {
    let db = Database::create().await?;
    let project = Project::create(&db, "team").await?;
    let mut admin = db.session_as(project.member(&db, "admin").await?).await?;
    let mut operator = db.session().await?;
    let budget = "update devart.projects set member_budget_usd = 5 where name = 'team'";
    run_sql(&mut operator, budget.to_owned()).await?;
    for (way_out, status) in [
        (
            "devart.set_project_member('team', 'EMAIL', null)",
            "EXPIRED",
        ),
        ("devart_private.remove_user('EMAIL')", "EXPIRED"),
        (
            "devart.set_user_suspended(devart_private.user_of('EMAIL'), true)",
            "PENDING",
        ),
    ] {
        let user = project.member(&db, "viewer").await?;
        let email = email_of(&db, user).await?;
        let id = text(
            &mut db.session_as(user).await?,
            "devart.request_allowance(9)",
        )
        .await?;
        let raise = format!(
            "update devart.budgets set budget_usd = 6
             where user_id = devart_private.user_of('{email}')"
        );
        run_sql(&mut operator, raise).await?;
        let entry = "select devart_private.audit_subject(l) from devart.audit_log l
                     where table_name = 'budgets' order by id desc limit 1";
        assert_eq!(text(&mut operator, entry).await?, format!("for {email}"));

        text(&mut operator, &way_out.replace("EMAIL", &email)).await?;
        let approve = format!("devart.decide_approval('{id}', 'approve')");
        assert!(text(&mut admin, &approve).await.is_err(), "{way_out}");
        let found = format!("select status from devart.approvals where id = '{id}'");
        assert_eq!(text(&mut operator, &found).await?, status, "{way_out}");
    }
    Ok(())
}

#[tokio::test]
async fn upserts_by_name_keep_working_with_one_project() -> Result<()> {
    let db = Database::create().await?;
    let mut operator = db.session().await?;
    let upsert = "insert into devart.agents (name) values ('a') on conflict (name) do nothing;";
    run_sql(&mut operator, upsert.repeat(2)).await?;
    let project = Project::create(&db, "team").await?;
    project.agent(&db, "a", &[]).await?;
    let count = "select count(*) from devart.agents";
    assert_eq!(text(&mut operator, count).await?, "2");
    Ok(())
}
