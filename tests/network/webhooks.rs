//! The address guard behind a proxy. Every name leads to the test's own servers on loopback.

use anyhow::Result;
use devart_stack::ports;

use super::proxy::Proxy;
use super::{CA, PROXY, Site, named};
use crate::support::hosts::Hosts;
use crate::support::notify::Bridge;
use crate::support::{Database, program};
use crate::webhooks::{add, after_deliveries, cancel_tasks};

const ALLOWED: &str = "WEBHOOK_ALLOWED_NETWORKS";
const TRUST: &str = "WEBHOOK_TRUST_PROXY";
const SENT: &str = "\"status\":200";

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_proxy_is_asked_only_for_endpoints_that_the_guard_permits() -> Result<()> {
    let hosts = Hosts::new("127.0.0.1 secure.corp.test plain.corp.test exempt.corp.test")?;
    let site = Site::start().await?;
    let (https, ca) = (site.tls.url(), site.tls.authority());
    // Too long for DNS, so its lookup fails without a query.
    let unknown = "x".repeat(64);
    let endpoints = [
        ("secure", &https),
        ("exempt", &https),
        ("plain", &site.url),
        (unknown.as_str(), &site.url),
    ];
    for (allowed, trust, outcomes) in [
        (
            "127.0.0.1",
            "false",
            [SENT, SENT, "must use https", "cannot be resolved"],
        ),
        ("", "true", [ALLOWED, ALLOWED, ALLOWED, SENT]),
    ] {
        let db = Database::create().await?;
        let proxy = Proxy::start(&[https.as_str(), site.url.as_str()]).await?;
        // The proxy's own name resolves to a private address.
        let proxy_url = proxy.url.replace("127.0.0.1", "localhost");
        let settings = [
            (PROXY, proxy_url.as_str()),
            ("DEVART_NO_PROXY", "exempt.corp.test"),
            (CA, ca.as_str()),
            (ALLOWED, allowed),
            (TRUST, trust),
        ];
        let mut command = hosts.apply_to(&program::path("devart-notify")?);
        command.env_clear();
        let bind = format!("127.0.0.1:{}", ports::any_free()?);
        let _notify = Bridge::spawn(command, &db.bridge_url("notify"), &bind, &settings).await?;
        for ((name, url), outcome) in endpoints.into_iter().zip(outcomes) {
            let endpoint = add(&db, &named(name, url), "*").await?;
            cancel_tasks(&db, 1).await?;
            let delivery = after_deliveries(&db, &endpoint, 1).await["deliveries"][0].to_string();
            assert!(delivery.contains(outcome), "{name}: {delivery}");
            let is_proxied = outcome == SENT && name != "exempt";
            assert_eq!(
                proxy.saw(&format!("{name}.corp.test")),
                is_proxied,
                "{name}"
            );
        }
    }
    Ok(())
}
