//! The authorization servers of companies (`providers.py`), and what a connection is bound to.

use super::*;

const ALLOWED: [(&str, &str); 1] = [("GATEWAY_OAUTH_ALLOWED_NETWORKS", "127.0.0.1")];
const SECRET: &str = "the-secret-of-the-robot";
const EMPTY: &str = "The notes of team: none yet.";

/// A database whose grants have no URL.
const AS_IN_0_7: &str = "
    update devart.tool_servers set url_digest = null where true;
    update devart_private.tool_connections set url_digest = null where true;
    update devart.approvals set detail = detail - 'url_digest' where true;
    delete from devart_private.tool_issuers where true";

impl Setup {
    /// Registers a client for these servers, as an admin would at the provider.
    async fn create_client(&self, servers: &[&str]) -> Result<()> {
        let uri = |name: &&str| format!("{}/api/tool-callbacks/{name}", self.api.url);
        let client = json!({
            "client_id": "ours", "client_secret": SECRET, "scope": "notes offline_access",
            "token_endpoint_auth_method": "client_secret_basic",
            "redirect_uris": servers.iter().map(uri).collect::<Value>(),
        });
        self.notes.control(json!({"client": client})).await?;
        Ok(())
    }

    /// An entry with that client.
    fn entry(&self, issuer: Option<&str>) -> Value {
        self.notes.entry(json!({
            "account": "shared", "clientId": "ours", "clientSecret": SECRET, "scopes": ["notes"],
            "resource": "", "issuer": issuer,
        }))
    }

    /// Makes the tool server name this provider. Returns what the server has seen.
    async fn name_provider(&self, name: Option<&str>) -> Result<Value> {
        self.notes.control(json!({"provider": name})).await
    }
}

async fn refuses_to_connect(admin: &Http, server: &str, cause: &str) -> Result<()> {
    let path = format!("{CONNECTIONS}/authorize");
    refused(
        admin.post(&path, request_for(server, None)).await?,
        409,
        cause,
    );
    Ok(())
}

#[tokio::test]
async fn google_entra_and_salesforce_still_work_an_hour_later() -> Result<()> {
    let mut setup = Setup::start_with(NotesServer::start(true).await?).await?;
    let (_, admin) = setup.user("admin").await?;
    let names = ["google", "entra", "salesforce"];
    setup.create_client(&names).await?;
    let url = setup.name_provider(Some("salesforce")).await?["url"].take();
    let issuer = format!("{}/salesforce", url.as_str().context("a URL")?);
    let servers = json!({
        "google": setup.entry(None), "entra": setup.entry(None), "team": setup.entry(None),
        "salesforce": setup.entry(Some(&issuer)),
    });
    setup.configure(servers, &ALLOWED).await?;
    refuses_to_connect(&admin, "team", "To accept that, set oauth.issuer").await?;

    let (_, client) = setup.world.task().await?;
    for name in names {
        setup.name_provider(Some(name)).await?;
        connect(&admin, name, "team").await?;
        for tool in ["list_notes", "show_token"] {
            setup.notes.control(json!({"end": "access_tokens"})).await?;
            ran(call(&client, &format!("{name}/{tool}"), json!({})).await?);
        }
    }
    let thrice = Vec::from_iter(names.iter().flat_map(|it| [it; 3]));
    assert_eq!(
        setup.name_provider(Some("impostor")).await?["asked"],
        json!(thrice)
    );

    // A server that only claims the issuer gets no secret.
    connect(&admin, "salesforce", "team").await?;
    let asked = setup.name_provider(Some("google")).await?["asked"].take();
    assert_eq!(asked[9], "salesforce");
    refuses_to_connect(&admin, "salesforce", "but oauth.issuer is").await
}

#[tokio::test]
async fn a_consent_page_on_another_origin_needs_iss_unless_the_issuer_is_known() -> Result<()> {
    let mut setup = Setup::start_with(NotesServer::start(true).await?).await?;
    let (_, admin) = setup.user("admin").await?;
    setup.create_client(&["pinned"]).await?;
    let url = setup.name_provider(Some("elsewhere")).await?["url"].take();
    let issuer = format!("{}/elsewhere", url.as_str().context("a URL")?);
    let registered = |issuer: Option<&str>| {
        let oauth = json!({"account": "shared", "scopes": ["notes"], "issuer": issuer});
        setup.notes.entry(oauth)
    };
    let servers = json!({
        "pinned": setup.entry(None), "named": registered(Some(&issuer)), "unknown": registered(None),
    });
    setup.configure(servers, &ALLOWED).await?;

    let consent = browse(&authorize(&admin, "unknown", None).await?, "team").await?;
    let confirmed = confirm(&admin, &consent, None).await?;
    refused(confirmed, 409, "set oauth.issuer");
    assert_eq!(setup.notes.control(json!({})).await?["asked"], json!([]));
    connect(&admin, "pinned", "team").await?;
    connect(&admin, "named", "team").await
}

#[tokio::test]
async fn a_secret_is_sent_only_to_the_issuer_of_its_grants_or_first_use() -> Result<()> {
    let mut setup = Setup::start().await?;
    let (_, admin) = setup.user("admin").await?;
    setup.create_client(&["team"]).await?;
    let robot = setup.notes.entry(json!({
        "account": "shared", "grant": "client_credentials", "clientId": "robot",
        "clientSecret": SECRET,
    }));
    let servers = json!({"team": setup.entry(None), "robot": robot});
    setup.configure(servers.clone(), &[]).await?;
    connect(&admin, "team", "team").await?;

    // One client has only its grant, and the other only its pin.
    let unpin = "delete from devart_private.tool_issuers where server = 'team'";
    setup.world.sql(unpin).await?;
    let url = setup.name_provider(Some("google")).await?["url"].take();
    setup.configure(servers, &[]).await?;
    refuses_to_connect(&admin, "team", "secret is pinned to").await?;
    let (_, client) = setup.world.task().await?;
    fails(notes_of(&client, "robot").await?, "secret is pinned to");
    setup.notes.control(json!({"end": "access_tokens"})).await?;
    assert_eq!(notes_of(&client, "team").await?, EMPTY);
    assert_eq!(setup.notes.control(json!({})).await?["asked"], json!([]));

    // A mistyped issuer neither ends the connection nor replaces the pin.
    let issuer = format!("{}/google", url.as_str().context("a URL")?);
    let servers = json!({"team": setup.entry(Some(&issuer.replace("google", "gogle")))});
    setup.configure(servers, &[]).await?;
    let (_, client) = setup.world.task().await?;
    fails(notes_of(&client, "team").await?, "but oauth.issuer is");
    assert_eq!(connections(&admin).await?, json!([[null, "connected"]]));
    let pins = "select count(*) from devart_private.tool_issuers where issuer like '%gogle'";
    assert_eq!(setup.world.value(pins).await?, 0);

    let servers = json!({"team": setup.entry(Some(&issuer))});
    setup.configure(servers, &[]).await?;
    let (_, client) = setup.world.task().await?;
    fails(notes_of(&client, "team").await?, AWAITS);
    connect(&admin, "team", "team").await?;
    assert_eq!(
        notes_of(&setup.world.claim().await?.1, "team").await?,
        EMPTY
    );
    Ok(())
}

#[tokio::test]
async fn another_url_needs_a_new_consent_and_approval_but_an_upgrade_does_not() -> Result<()> {
    let mut setup = Setup::start().await?;
    let (_, admin) = setup.user("admin").await?;
    setup.create_client(&["team"]).await?;
    setup.name_provider(Some("google")).await?;
    let mut entry = setup.entry(None);
    setup.configure(json!({"team": entry}), &[]).await?;
    connect(&admin, "team", "team").await?;
    let add = async |client: &Http| call(client, "team/add_note", json!({"text": "a"})).await;
    fails(add(&setup.world.task().await?.1).await?, WAITS);

    setup.world.gateway.kill();
    setup.world.sql(AS_IN_0_7).await?;
    setup.configure(json!({"team": entry}), &[]).await?;
    assert_eq!(notes_of(&setup.world.task().await?.1, "team").await?, EMPTY);

    let moved = entry["url"].as_str().context("a URL")?;
    entry["url"] = moved.replace("/mcp", "/v2/mcp").into();
    setup.configure(json!({"team": entry}), &[]).await?;
    fails(add(&setup.world.after("approve").await?.1).await?, AWAITS);
    assert_eq!(connections(&admin).await?, json!([[null, "expired"]]));
    connect(&admin, "team", "team").await?;
    fails(add(&setup.world.claim().await?.1).await?, WAITS);
    assert_eq!(add(&setup.world.after("approve").await?.1).await?, "Added.");
    Ok(())
}

#[tokio::test]
async fn one_client_is_registered_until_it_no_longer_works() -> Result<()> {
    let mut setup = Setup::start().await?;
    let app = setup.app.clone();
    let client_of = async |customer: &str| {
        let page = Url::parse(&authorize(&app, "customers", Some(customer)).await?)?;
        let query: std::collections::HashMap<_, _> = page.query_pairs().into_owned().collect();
        assert_eq!(query["prompt"], "consent");
        anyhow::Ok(query["client_id"].clone())
    };
    let (first, parallel) = tokio::try_join!(client_of("ada"), client_of("bob"))?;
    assert_eq!(first, parallel);
    setup.connect_customer("ada").await?;
    let age = "update devart_private.tool_clients set registered_at = '2020-01-01' where true";
    setup.world.sql(age).await?;
    assert_eq!(client_of("bob").await?, first);
    assert_eq!(setup.notes.control(json!({})).await?["clients"], 1);

    // A connection that keeps failing says so, until it works again.
    let (_, client) = setup.task(&app, Some("ada")).await?;
    let down = json!({"end": "access_tokens", "down": true});
    setup.notes.control(down).await?;
    for _ in 0..3 {
        fails(notes_of(&client, "customers").await?, "cannot be refreshed");
    }
    let status = async || {
        let page = app.get(&format!("{CONNECTIONS}?customer=ada")).await?;
        anyhow::Ok(page.expect(200)["items"][0]["status"].take())
    };
    assert_eq!(status().await?, "failing");
    assert_eq!(client_of("bob").await?, first);
    setup.notes.control(json!({"down": false})).await?;
    ran(notes_of(&client, "customers").await?);
    assert_eq!(status().await?, "connected");

    // First the server checks the client only after the sign-in, and then at once.
    let mut known = vec![first];
    for checks_late in [true, false] {
        let forget = json!({"end": "clients", "checks_late": checks_late});
        setup.notes.control(forget).await?;
        known.push(client_of("bob").await?);
    }
    setup.connect_customer("bob").await?;
    let servers = json!({"customers": setup.notes.entry(json!({"account": "customer"}))});
    let moved = format!("{}/devart", setup.api.url);
    setup
        .configure(servers, &[("API_PUBLIC_URL", &moved)])
        .await?;
    known.push(client_of("bob").await?);
    known.dedup();
    assert_eq!(known.len(), 4);
    Ok(())
}
