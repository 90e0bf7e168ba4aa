//! The address guard. Every address here is the test's own receiver on loopback.

use anyhow::Result;
use devart_stack::ports;
use serde_json::Value;

use super::receiver::Receiver;
use super::{add, after_deliveries, cancel_tasks, text};
use crate::support::hosts::Hosts;
use crate::support::notify::{self, Bridge};
use crate::support::{Database, program};

const ALLOWED: &str = "WEBHOOK_ALLOWED_NETWORKS";

async fn deliver_to(db: &Database, host: &str, receiver: &Receiver) -> Result<Value> {
    let endpoint = add(db, &format!("http://{host}:{}/200", receiver.port), "*").await?;
    cancel_tasks(db, 1).await?;
    Ok(after_deliveries(db, &endpoint, 1).await["deliveries"][0].clone())
}

#[tokio::test]
async fn loopback_is_refused_by_default_however_it_is_written() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let _notify = notify::start(&db.bridge_url("notify"), &[(ALLOWED, "")]).await?;
    for host in [
        "127.0.0.1",
        "localhost",
        "2130706433",
        "0x7f.1",
        "[::ffff:127.0.0.1]",
    ] {
        let delivery = deliver_to(&db, host, &receiver).await?;
        assert!(
            text(&delivery["error"]).contains(ALLOWED),
            "{host}: {delivery}"
        );
    }
    assert!(receiver.requests().is_empty());
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_name_is_judged_by_the_address_that_it_resolves_to() -> Result<()> {
    let hosts = Hosts::new("127.0.0.1 hook.test")?;
    for (allowed, requests) in [("127.0.0.2", 0), ("127.0.0.1/32", 1)] {
        let (db, receiver) = (Database::create().await?, Receiver::start().await?);
        let mut command = hosts.apply_to(&program::path("devart-notify")?);
        command.env_clear();
        let bind = format!("127.0.0.1:{}", ports::any_free()?);
        let _notify = Bridge::spawn(
            command,
            &db.bridge_url("notify"),
            &bind,
            &[(ALLOWED, allowed)],
        )
        .await?;
        let delivery = deliver_to(&db, "hook.test", &receiver).await?;
        assert_eq!(delivery.to_string().contains(ALLOWED), requests == 0);
        assert_eq!(receiver.requests().len(), requests, "{delivery}");
    }
    Ok(())
}
