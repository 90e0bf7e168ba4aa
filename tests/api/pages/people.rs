//! What admins do about people, and what everybody keeps for themselves.

use anyhow::{Context, Result};
use devart_mocks::mail::StandIn;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{each, one};
use crate::support::api::Api;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql, sqlstate};

#[tokio::test]
async fn invited_user_joins_by_a_private_link() -> Result<()> {
    let server = StandIn::start().await?;
    let db = Database::create().await?;
    let url = server.url();
    let api = Api::start_with(&db.authenticator_url(), &[("SMTP_URL", &url)]).await?;
    let admin = api.client(db.person("admin").await?);
    let invitation = json!({"email": "Ada@example.org", "role": "supervisor"});
    let invited = admin.post("/api/users", invitation.clone()).await?;
    assert!(!invited.text.contains("token"), "{}", invited.text);
    let invited = invited.expect(201);
    assert_eq!(
        (&invited["email"], &invited["is_mailed"]),
        (&json!("ada@example.org"), &json!(true))
    );
    let mail = eventually("the email comes", async || server.received().pop()).await;
    assert_eq!(mail.to, "ada@example.org");
    let text = mail.text();
    let link = text
        .lines()
        .find(|line| line.starts_with("http"))
        .context("a link")?;
    let token = link.split(['=', '&']).nth(1).context("a token")?;
    let verify = json!({"type": "invite", "token_hash": token});
    let session = api
        .anonymous
        .post("/auth/v1/verify", verify)
        .await?
        .expect(200);
    let token = session["access_token"].as_str().context("a token")?;
    let me = api.anonymous.with_token(token).get("/api/me").await?;
    assert_eq!(me.expect(200)["role"], "supervisor");
    assert_eq!(
        admin.post("/api/users", invitation).await?.problem(409),
        "duplicate"
    );
    Ok(())
}

#[tokio::test]
async fn admins_change_and_remove_others_and_never_themselves() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let person = db.person("admin").await?;
    let (admin, me) = (api.client(person), person.id().context("an id")?);
    let bob = db.person("supervisor").await?;
    let script = db.account_of(bob, "supervisor", &["tasks"]).await?;
    let id = bob.id().context("an id")?;
    let role = |id: Uuid| format!("/api/users/{id}/role");
    let demoted = admin
        .put(&role(id), json!({"role": "viewer"}))
        .await?
        .expect(200);
    assert_eq!(each(&demoted["keys"], "key_id"), [&json!(script.key_id)]);
    let bobs = api.client(bob);
    assert_eq!(bobs.get("/api/me").await?.expect(200)["role"], "viewer");
    let told = admin.get(&role(id)).await?.expect(200);
    assert_eq!(told, json!({"role": "viewer"}));
    // Left out by mistake, it takes nothing away.
    let refused = admin.put(&role(id), json!({})).await?;
    assert_eq!(
        (refused.problem(422), &refused.body["field"]),
        ("invalid_argument", &json!("role"))
    );
    admin
        .put(&role(id), json!({"role": null}))
        .await?
        .expect(200);
    assert_eq!(bobs.get("/api/me").await?.expect(200)["role"], Value::Null);
    let listed = admin.get("/api/users").await?.expect(200);
    assert_eq!(
        one(&listed["items"], "id", &id.to_string())["role"],
        Value::Null
    );
    admin.delete(&format!("/api/users/{id}")).await?.expect(200);
    let gone = admin.delete(&format!("/api/users/{id}")).await?;
    assert_eq!(gone.problem(404), "not_found");
    let demotion = admin.put(&role(me), json!({"role": "viewer"})).await?;
    assert_eq!(demotion.problem(409), "wrong_state");
    let removal = admin.delete(&format!("/api/users/{me}")).await?;
    assert_eq!(removal.problem(409), "wrong_state");
    // Nor by an invitation to their own address.
    let invited = "insert into devart_private.invitations (email, expires_at)
                   select lower(email), now() + interval '1 day' from auth.users
                   where id = $1 returning id";
    let invited: Uuid = sqlx::query_scalar(invited)
        .bind(me)
        .fetch_one(&db.owner)
        .await?;
    let demotion = admin.put(&role(invited), json!({"role": "viewer"})).await?;
    assert_eq!(demotion.problem(409), "wrong_state");
    let removal = admin.delete(&format!("/api/users/{invited}")).await?;
    assert_eq!(removal.problem(409), "wrong_state");
    Ok(())
}

#[tokio::test]
async fn invitations_are_revoked_when_their_admin_is_demoted_or_removed() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    for (way_out, body) in [("/role", Some(json!({"role": "viewer"}))), ("", None)] {
        let person = db.person("admin").await?;
        let id = person.id().context("an id")?;
        let guest = json!({"email": "second@example.org", "role": "admin"});
        let invited = api.client(person).post("/api/users", guest).await?;
        let invited = invited.expect(201)["id"].clone();
        let path = format!("/api/users/{id}{way_out}");
        match body {
            Some(body) => admin.put(&path, body).await?.expect(200),
            None => admin.delete(&path).await?.expect(200),
        };
        let listed = admin.get("/api/users").await?.expect(200);
        assert!(!each(&listed["items"], "id").contains(&&invited), "{path}");
        let query = format!(
            "/api/audit?table_name=invitations&actor=user%3A{id}&row_id={}",
            invited.as_str().unwrap_or_default()
        );
        let noted = admin.get(&query).await?.expect(200);
        assert_eq!(each(&noted["items"], "action"), ["insert"], "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn two_admins_cannot_demote_each_other() -> Result<()> {
    let db = Database::create().await?;
    let (ada, bob) = (db.person("admin").await?, db.person("admin").await?);
    let demote = "select devart.set_user_role($1, 'viewer')";
    for (isolation, refusal) in [
        ("read committed", "42501"),
        ("repeatable read", "40001"),
        ("serializable", "40001"),
    ] {
        let mut bobs = db.session_as(bob).await?;
        let begin = format!("begin isolation level {isolation}; select devart.get_my_role()");
        run_sql(&mut bobs, begin).await?;
        let mut adas = db.session_as(ada).await?;
        sqlx::query(demote)
            .bind(bob.id())
            .execute(&mut adas)
            .await?;
        let outcome = sqlx::query(demote).bind(ada.id()).execute(&mut bobs).await;
        assert_eq!(sqlstate(&outcome), refusal, "{isolation}");
        run_sql(&mut bobs, "rollback".to_owned()).await?;
        sqlx::query("select devart.set_user_role($1, 'admin')")
            .bind(bob.id())
            .execute(&mut adas)
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn supervisor_can_list_other_supervisors() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let people = [db.person("admin").await?, db.person("supervisor").await?];
    db.person("viewer").await?;
    sqlx::query("select devart_private.invite_user('eve@example.org', 'admin')")
        .execute(&db.owner)
        .await?;
    for (person, count) in people.into_iter().zip([4, 2]) {
        let client = api.client(person);
        let mut found = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = client
                .get(&format!("/api/users?limit=1{cursor}"))
                .await?
                .expect(200);
            found.extend(each(&page["items"], "email").into_iter().cloned());
            match page["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={}", next.replace(' ', "%20")),
                None => break,
            }
        }
        assert_eq!(found.len(), count, "{found:?}");
        assert!(found.is_sorted_by_key(|email| email.as_str().map(str::to_owned)));
    }
    Ok(())
}

#[tokio::test]
async fn saved_view_belongs_to_its_creator() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let ada = api.client(db.person("viewer").await?);
    let bob = api.client(db.person("admin").await?);
    let view = |query: &str| json!({"page": "tasks", "name": "mine", "query": query});
    let first = ada
        .post("/api/me/views", view("status=TODO"))
        .await?
        .expect(201);
    let again = ada.post("/api/me/views", view("")).await?.expect(201);
    assert_eq!((&again["id"], &again["query"]), (&first["id"], &json!("")));
    assert_eq!(
        bob.get("/api/me/views").await?.expect(200)["items"],
        json!([])
    );
    let path = format!("/api/me/views/{}", first["id"].as_str().context("an id")?);
    bob.delete(&path).await?.expect(204);
    let kept = ada.get("/api/me/views").await?.expect(200);
    assert_eq!(each(&kept["items"], "name"), ["mine"]);
    ada.delete(&path).await?.expect(204);
    assert_eq!(
        ada.get("/api/me/views").await?.expect(200)["items"],
        json!([])
    );
    for number in 1..=100 {
        let view = json!({"page": "tasks", "name": number.to_string(), "query": ""});
        ada.post("/api/me/views", view).await?.expect(201);
    }
    let refused = ada.post("/api/me/views", view("")).await?;
    assert_eq!(refused.problem(409), "wrong_state");
    Ok(())
}
