//! The keys of users who have lost their role.

use anyhow::{Context, Result};

use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::projects::{Project, email_of};
use crate::support::{Database, run_sql};

async fn holders(admin: &Http) -> Result<Vec<String>> {
    let listed = admin.get("/api/users/keys-to-rotate").await?.expect(200);
    let keys = listed["items"].as_array().context("items")?;
    let holders = keys.iter().filter_map(|key| key["holder"].as_str());
    Ok(holders.map(str::to_owned).collect())
}

#[tokio::test]
async fn a_former_admins_keys_are_listed_until_they_are_rotated_or_revoked() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let team = Project::create(&db, "team").await?;
    let other = Project::create(&db, "other").await?;
    let leaver = team.member(&db, "admin").await?;
    let lead = team.member(&db, "admin").await?;
    let email = email_of(&db, leaver).await?;
    let admin = api.client(db.person("admin").await?);
    let stranger = api.client(other.member(&db, "admin").await?);
    let create = "select devart.create_gateway_key('shop', application => true),
        devart.create_gateway_key('laptop'), devart.register_agent('worker'),
        devart.create_service_account('ci', 'admin')";
    run_sql(&mut db.session_as(leaver).await?, create.to_owned()).await?;
    assert!(holders(&admin).await?.is_empty());

    let mut session = db.session_as(lead).await?;
    let demote = format!("select devart.set_project_member('team', '{email}', 'supervisor')");
    run_sql(&mut session, demote).await?;
    // A supervisor can still issue an agent's key.
    assert_eq!(holders(&admin).await?, ["shop", "ci"]);
    let path = format!("/api/users/{}", leaver.id().context("an id")?);
    admin.delete(&path).await?.expect(200);
    assert_eq!(holders(&admin).await?, ["worker", "shop", "ci"]);
    assert!(holders(&stranger).await?.is_empty());

    let adopt = "select devart.adopt_service_account(id) from devart.service_accounts";
    let rotate = "select devart.rotate_gateway_key(id) from devart.gateway_keys
        where name = 'shop'";
    let revoke = "select devart.revoke_agent_key(a.id, k.key_id)
        from devart.agents a join devart.keys_to_rotate() k on k.holder = a.name";
    let lead = api.client(lead);
    for (change, left) in [
        (adopt, vec!["worker", "shop", "ci"]),
        (rotate, vec!["worker", "ci"]),
        (revoke, vec!["ci"]),
    ] {
        run_sql(&mut session, change.to_owned()).await?;
        assert_eq!(holders(&lead).await?, left, "{change}");
    }
    Ok(())
}
