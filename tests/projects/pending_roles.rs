//! The roles of users who have no account yet.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::projects::Project;
use crate::support::{Database, run_sql};

const EMAIL: &str = "ada@example.org";
const IN_DEFAULT: &str = "/api/projects/default/members/ada@example.org";
const IN_TEAM: &str = "/api/projects/team/members/ada@example.org";
const EXPIRE: &str = "update devart_private.invitations set expires_at = now() - interval '1s'";

/// Invites [`EMAIL`] under Users, and returns the path of the invitation.
async fn invite(admin: &Http, role: &str) -> Result<String> {
    let body = json!({"email": EMAIL, "role": role});
    let invited = admin.post("/api/users", body).await?.expect(201);
    let id = invited["id"].as_str().context("an id")?;
    Ok(format!("/api/users/{id}"))
}

async fn set_role(admin: &Http, path: &str, role: &str) -> Result<()> {
    admin.put(path, json!({"role": role})).await?.expect(200);
    Ok(())
}

/// Confirms [`EMAIL`], returns the roles that its account gets, and removes the account.
async fn join(db: &Database) -> Result<String> {
    let confirm = "insert into auth.users as u (email, email_confirmed_at) values ($1, now())
        on conflict on constraint users_email_key do update set email_confirmed_at = now()";
    sqlx::query(confirm).bind(EMAIL).execute(&db.owner).await?;
    let roles = "select coalesce(string_agg(m.role || ' in ' || p.name, ', ' order by p.name), '')
        from devart.projects p, devart.list_project_members(p.name) m
        where m.email = $1 and m.user_id is not null";
    let roles = sqlx::query_scalar(roles).bind(EMAIL);
    let roles: String = roles.fetch_one(&db.owner).await?;
    let remove = sqlx::query("select devart_private.remove_user($1)");
    remove.bind(EMAIL).execute(&db.owner).await?;
    Ok(roles)
}

#[tokio::test]
async fn users_and_members_change_the_same_pending_role() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    Project::create(&db, "team").await?;
    let first = api.client(db.person("admin").await?);
    let second = api.client(db.person("admin").await?);

    set_role(&first, IN_DEFAULT, "admin").await?;
    let users = second.get("/api/users").await?.expect(200);
    let users = users["items"].as_array().context("items")?;
    let ada = users.iter().find(|it| it["email"] == EMAIL);
    let ada = ada.context("the invitation")?;
    assert_eq!(ada["role"], "admin");
    let id = ada["id"].as_str().context("an id")?;
    set_role(&second, &format!("/api/users/{id}/role"), "viewer").await?;
    assert_eq!(join(&db).await?, "viewer in default");

    let invitation = invite(&first, "admin").await?;
    set_role(&second, IN_DEFAULT, "viewer").await?;
    assert_eq!(first.get(&invitation).await?.expect(200)["role"], "viewer");
    second.delete(IN_DEFAULT).await?.expect(204);
    first.get(&invitation).await?.problem(404);
    assert_eq!(join(&db).await?, "");

    // An invitation lasts while it has any role, and resending it keeps them all.
    invite(&first, "admin").await?;
    set_role(&second, IN_TEAM, "supervisor").await?;
    second.delete(IN_DEFAULT).await?.expect(204);
    assert_eq!(join(&db).await?, "supervisor in team");
    set_role(&second, IN_TEAM, "admin").await?;
    invite(&first, "viewer").await?;
    assert_eq!(join(&db).await?, "viewer in default, admin in team");

    // With Supabase Auth, an account exists before its address is confirmed.
    invite(&first, "admin").await?;
    let lower = format!(
        "insert into auth.users (email) values ('{EMAIL}');
         select devart_private.set_user_role('{EMAIL}', 'viewer')"
    );
    run_sql(&mut db.session().await?, lower).await?;
    assert_eq!(join(&db).await?, "viewer in default");
    Ok(())
}

#[tokio::test]
async fn pending_roles_end_with_their_invitation_and_with_their_admin() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let team = Project::create(&db, "team").await?;
    let lead = api.client(team.member(&db, "admin").await?);
    let leaver = db.person("admin").await?;
    let first = api.client(leaver);
    let second = api.client(db.person("admin").await?);

    for is_swept in [false, true] {
        set_role(&first, IN_TEAM, "admin").await?;
        sqlx::query(EXPIRE).execute(&db.owner).await?;
        if is_swept {
            db.maintain().await?;
        }
        let members = lead.get("/api/projects/team/members").await?;
        assert!(!members.expect(200).to_string().contains(EMAIL));
        invite(&second, "viewer").await?;
        assert_eq!(join(&db).await?, "viewer in default", "{is_swept}");
    }
    invite(&first, "admin").await?;
    sqlx::query(EXPIRE).execute(&db.owner).await?;
    set_role(&lead, IN_TEAM, "viewer").await?;
    assert_eq!(join(&db).await?, "viewer in team");

    // The second admin renews the invitation, but has not chosen its role in default.
    invite(&first, "admin").await?;
    set_role(&second, IN_TEAM, "viewer").await?;
    let path = format!("/api/users/{}/role", leaver.id().context("an id")?);
    set_role(&second, &path, "viewer").await?;
    assert_eq!(join(&db).await?, "viewer in team");

    // With passwords off, a member gets no invitation that could expire.
    let off = "update devart.system_settings set value = 'false' where key = 'password_sign_in'";
    sqlx::query(off).execute(&db.owner).await?;
    set_role(&second, IN_TEAM, "admin").await?;
    sqlx::query(EXPIRE).execute(&db.owner).await?;
    assert_eq!(join(&db).await?, "admin in team");
    Ok(())
}

#[tokio::test]
async fn a_pending_role_does_not_return_with_the_admin_who_chose_it() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let team = Project::create(&db, "team").await?;
    let lead = team.member(&db, "admin").await?;
    let id = lead.id().context("an id")?;
    let lead = api.client(lead);
    let in_team = |role: &str| {
        format!(
            "select devart_private.put_member(id, '{id}', '{role}')
             from devart.projects where name = 'team';"
        )
    };
    let in_default = |role: &str| format!("select devart_private.give_role('{id}', '{role}');");
    let remove = format!("delete from devart.project_members where user_id = '{id}';");
    let (promote, demote) = (in_default("admin"), in_default("viewer"));
    let mut operator = db.session().await?;
    for (changes, expected) in [
        (vec![in_team("viewer")], ""),
        (vec![remove.clone()], ""),
        (vec![promote.clone(), remove, demote.clone()], ""),
        // The user stays an admin of the project by one role or the other.
        (vec![promote.clone(), demote], "admin in team"),
        (vec![promote, in_team("viewer")], "admin in team"),
    ] {
        set_role(&lead, IN_TEAM, "admin").await?;
        let changes = changes.concat();
        run_sql(&mut operator, format!("{changes} {}", in_team("admin"))).await?;
        assert_eq!(join(&db).await?, expected, "{changes}");
    }
    Ok(())
}
