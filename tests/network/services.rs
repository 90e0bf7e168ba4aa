//! Each kind of client uses the proxy, and says when the proxy or a certificate is at fault.

use anyhow::Result;
use devart_mocks::slack::{APP_TOKEN, BOT_TOKEN, MockSlack};
use serde_json::json;

use super::proxy::{PASSWORD, Proxy};
use super::{CA, PROXY, Site, address, named};
use crate::support::api::Api;
use crate::support::cli::{self, Folder};
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::statements::until;
use crate::support::tls::Tls;
use crate::support::{Database, notify};

#[tokio::test]
async fn single_sign_on_uses_the_proxy_and_names_an_untrusted_certificate() -> Result<()> {
    let (db, site) = (Database::create().await?, Site::start().await?);
    let (issuer, ca) = (named("login", &site.tls.url()), site.tls.authority());
    site.respond_with(json!({
        "issuer": issuer, "authorization_endpoint": format!("{issuer}/page"),
        "jwks_uri": format!("{issuer}/keys"), "keys": [], "response_types_supported": ["code"],
        "subject_types_supported": ["public"], "id_token_signing_alg_values_supported": ["RS256"],
    }));
    let proxy = Proxy::start(&[issuer.as_str()]).await?;
    let settings = [
        ("API_OIDC_ISSUER", issuer.as_str()),
        ("API_OIDC_CLIENT_ID", "devart"),
        ("API_OIDC_CLIENT_SECRET", "4f1c9be07a2d45c8b3e6d91a70f58c2e"),
        (PROXY, proxy.url.as_str()),
        (CA, ca.as_str()),
    ];
    let path = format!(
        "/auth/v1/authorize?provider=oidc&code_challenge_method=s256&code_challenge={}",
        "A".repeat(43)
    );
    for (settings, expected) in [(&settings[..4], CA), (&settings[..], "/page?")] {
        let api = Api::start_with(&db.authenticator_url(), settings).await?;
        let response = api.anonymous.get(&path).await?;
        assert!(
            response.header("location").contains(expected),
            "{response:?}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_gateway_uses_its_own_proxy_or_else_the_default_one() -> Result<()> {
    let (db, provider) = (Database::create().await?, MockProvider::start(0).await?);
    let (tls, folder) = (Tls::before(address(&provider.url))?, Folder::new()?);
    let (url, ca) = (named("models", &tls.url()), tls.authority());
    let proxy = Proxy::start(&[url.as_str()]).await?;
    let closed = Proxy::start(&[]).await?;
    let servers = json!({"mcpServers": {"wiki": {"url": named("wiki", &tls.url())}}});
    let servers = folder.write("mcp.json", servers.to_string())?;
    add_model(&db.owner, "m", json!({})).await?;
    let agent = db.agent(&[]).await?;
    let (default, trust) = ((PROXY, proxy.url.as_str()), (CA, ca.as_str()));
    let own = ("GATEWAY_PROXY_URL", closed.url.as_str());
    let tools = ("GATEWAY_MCP_CONFIG", servers.as_str());
    let certificates = Folder::new()?;
    certificates.write("ca.pem", std::fs::read(&ca)?)?;
    let (missing, directory) = (folder.path("none.pem"), certificates.path(""));
    let stale = (CA, missing.as_str());
    let others = ("SSL_CERT_DIR", directory.as_str());
    for (settings, expected) in [
        (vec![default, trust], "choices"),
        (vec![default, stale, others], "choices"),
        (vec![default, trust, own], "the proxy refused"),
        (vec![default, tools], CA),
    ] {
        let gateway = Gateway::start_with(&db, &url, &settings).await?;
        let request = json!({"model": "m", "messages": [{"role": "user", "content": "Hi"}]});
        let client = gateway.http.with_token(&agent.key);
        let response = client.post("/v1/chat/completions", request).await?;
        assert!(response.text.contains(expected), "{response:?}");
        if settings.contains(&tools) {
            until(
                &db,
                "select last_error ~ 'SSL_CERT_FILE' from devart.tool_servers",
            )
            .await;
        }
    }
    Ok(())
}

#[tokio::test]
async fn slacks_api_and_socket_use_the_proxy_and_no_log_has_its_password() -> Result<()> {
    let (db, site) = (Database::create().await?, Site::start().await?);
    let mut slack = MockSlack::start().await?;
    let tls = Tls::before(address(&slack.url))?;
    let socket = named("socket", &tls.url()).replace("https", "wss");
    site.respond_with(json!({"ok": true, "url": format!("{socket}/link")}));
    let (api, ca) = (named("slack", &site.url), tls.authority());
    let proxy = Proxy::start(&[api.as_str(), socket.as_str()]).await?;
    let settings = [
        ("SLACK_API_URL", api.as_str()),
        ("SLACK_BOT_TOKEN", BOT_TOKEN),
        ("SLACK_APP_TOKEN", APP_TOKEN),
        (PROXY, proxy.url.as_str()),
        (CA, ca.as_str()),
    ];
    let bridge = notify::start(&db.bridge_url("notify"), &settings).await?;
    assert!(slack.command("U1", "help").await?.contains("link"));
    assert!(proxy.saw("slack.corp.test") && proxy.saw("socket.corp.test"));
    assert!(!bridge.kill().contains(PASSWORD));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_cli_names_the_setting_that_is_wrong() -> Result<()> {
    let (site, folder) = (Site::start().await?, Folder::new()?);
    site.respond_with(json!({"rules": []}));
    let (url, ca) = (named("api", &site.tls.url()), site.tls.authority());
    let proxy = Proxy::start(&[url.as_str()]).await?;
    let devart = |proxy: &str, ca: &str| {
        let mut command = cli::without_database(&folder, &["tool", "rules"])?;
        command.env("DEVART_API_URL", &url).env("DEVART_TOKEN", "t");
        // Cargo sets it.
        command.env_remove("SSL_CERT_DIR");
        cli::run(command.env(PROXY, proxy).env(CA, ca))
    };
    let pem = std::fs::read_to_string(&ca)?;
    let from_windows = format!("\u{feff}{}", pem.replace('\n', "\r\n"));
    devart(&proxy.url, &folder.write("ca.pem", &from_windows)?)?.ok();
    let utf16: Vec<u8> = from_windows
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    devart(&proxy.url, &folder.write("ca.pem", utf16)?)?.refused("must hold PEM certificates");
    devart(&proxy.url, &folder.path("none.pem"))?.refused("SSL_CERT_FILE: cannot read");
    devart(&proxy.url.replace(PASSWORD, "x"), &ca)?.refused("user name and password");
    Ok(())
}
