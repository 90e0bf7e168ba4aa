//! Finds the App's failed webhook deliveries, which GitHub does not retry by itself.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use hyper::header::LINK;
use hyper::{HeaderMap, Method};
use serde::Deserialize;

use super::Bridge;
use crate::access::{Access, PAGE};
use crate::refusal::Refusal;

/// Bounds the scan for a very busy App. GitHub keeps deliveries for three days.
const MOST_PAGES: usize = 50;

const PATH: &str = "/app/hook/deliveries";

/// One attempt to deliver a webhook event.
#[derive(Debug, Deserialize)]
struct Attempt {
    id: u64,
    /// Identifies the event.
    guid: String,
    /// The status that devart's API returned, or 0 if it was unreachable.
    status_code: u16,
}

/// Polls for missed events. Sleeps first, so that an API started together with this process is
/// ready: each redelivery is requested only once.
pub async fn watch(bridge: Arc<Bridge>, interval: Duration) {
    let Some(app) = bridge.github.as_ref().and_then(|it| it.app()) else {
        return;
    };
    loop {
        tokio::time::sleep(interval).await;
        if let Err(error) = look(&bridge, app).await {
            tracing::warn!("cannot look for deliveries that failed: {error}");
        }
    }
}

/// Queues an outbox message for each missed event (`topics/redelivery.rs`), so that the requests
/// survive a crash of this process.
async fn look(bridge: &Bridge, app: &Access) -> anyhow::Result<()> {
    let failed = failed(app).await?;
    if failed.is_empty() {
        return Ok(());
    }
    for guid in bridge.store.missed(&failed).await? {
        tracing::info!(%guid, "asking GitHub to redeliver {guid}, which failed");
    }
    Ok(())
}

/// Returns the newest failed attempt of each event.
async fn failed(app: &Access) -> Result<HashMap<String, u64>, Refusal> {
    let mut failed = HashMap::new();
    each(app, "&status=failure", |attempt| {
        // Older servers ignore the status filter.
        if !(200..300).contains(&attempt.status_code) {
            failed.entry(attempt.guid).or_insert(attempt.id);
        }
        true
    })
    .await?;
    Ok(failed)
}

/// Finds the newest delivery attempt of an event.
pub async fn find(app: &Access, guid: &str) -> Result<Option<u64>, Refusal> {
    let mut found = None;
    each(app, "", |attempt| {
        found = (attempt.guid == guid).then_some(attempt.id);
        found.is_none()
    })
    .await?;
    Ok(found)
}

/// Whether the event has a delivery attempt that is newer than `id`.
pub async fn was_repeated(app: &Access, guid: &str, id: u64) -> Result<bool, Refusal> {
    let mut was_repeated = false;
    each(app, "", |attempt| {
        let is_later = attempt.id != id;
        was_repeated = is_later && attempt.guid == guid;
        is_later && !was_repeated
    })
    .await?;
    Ok(was_repeated)
}

/// Asks GitHub to redeliver an event.
pub async fn redeliver(app: &Access, id: u64) -> Result<(), Refusal> {
    let path = format!("{PATH}/{id}/attempts");
    app.send_write(Method::POST, &path, None).await.map(drop)
}

/// Visits delivery attempts, newest first, until `look` returns false.
async fn each(
    app: &Access,
    filter: &str,
    mut look: impl FnMut(Attempt) -> bool,
) -> Result<(), Refusal> {
    let first = format!("{PATH}?per_page={PAGE}{filter}");
    let mut path = first.clone();
    for _ in 0..MOST_PAGES {
        let answer = app.send(Method::GET, &path, None).await?;
        let attempts: Vec<Attempt> = answer.json()?;
        if !attempts.into_iter().all(&mut look) {
            break;
        }
        match next_cursor(&answer.headers) {
            Some(cursor) => path = format!("{first}&cursor={cursor}"),
            None => break,
        }
    }
    Ok(())
}

/// Extracts the cursor from a `Link` header such as
/// `<https://api.github.com/app/hook/deliveries?cursor=v1_1&per_page=100>; rel="next"`.
fn next_cursor(headers: &HeaderMap) -> Option<String> {
    let links = headers.get(LINK)?.to_str().ok()?;
    let next = links.split(',').find(|it| it.contains(r#"rel="next""#))?;
    let (_, rest) = next.split_once("cursor=")?;
    let cursor = rest.split(['&', '>']).next()?;
    Some(cursor.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cursor(links: &str) -> Option<String> {
        let headers = [(LINK, links.parse().expect("a header"))];
        next_cursor(&headers.into_iter().collect())
    }

    #[test]
    fn the_next_page_is_found() {
        let next =
            r#"<https://api.github.com/app/hook/deliveries?per_page=1&cursor=v1_7>; rel="next""#;
        assert_eq!(cursor(next).as_deref(), Some("v1_7"));
        let first = r#"<https://api.github.com/app/hook/deliveries?per_page=1>; rel="first""#;
        assert_eq!(cursor(&format!("{first}, {next}")).as_deref(), Some("v1_7"));
        assert_eq!(cursor(first), None);
    }
}
