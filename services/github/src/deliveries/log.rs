//! The requests about an App's webhook and its delivery log.

use std::collections::HashMap;

use hyper::header::LINK;
use hyper::{HeaderMap, Method};
use reqwest::Url;
use serde::Deserialize;
use serde_json::Value;
use time::OffsetDateTime;
use time::serde::rfc3339;

use crate::access::{Access, PAGE};
use crate::limit;
use crate::refusal::{OfGithub, Refusal};

/// Bounds a search for a very busy App. GitHub keeps deliveries for three days.
const MOST_PAGES: usize = 50;
/// Bounds the first poll after an outage.
const MOST_POLLED_PAGES: usize = 2000;

const PATH: &str = "/app/hook/deliveries";

/// One attempt to deliver a webhook event.
#[derive(Debug, Deserialize)]
pub struct Attempt {
    pub id: u64,
    /// Identifies the event.
    pub guid: String,
    #[serde(with = "rfc3339")]
    pub delivered_at: OffsetDateTime,
    pub event: String,
    pub action: Option<String>,
    pub installation_id: Option<u64>,
    /// The status that devart's API returned, or 0 if it was unreachable.
    status_code: u16,
}

/// Whether the App's webhook has a host under `.invalid`, which can never be reached.
pub async fn has_no_url(app: &Access) -> Result<bool, Refusal> {
    match app.get::<Value>("/app/hook/config").await {
        // The App has no webhook, and so no log.
        Err(refusal) if refusal.is_permanent() => Ok(false),
        config => Ok(config?["url"].as_str().is_some_and(is_unreachable)),
    }
}

fn is_unreachable(url: &str) -> bool {
    let is_invalid = |host: &str| host.trim_end_matches('.').ends_with(".invalid");
    Url::parse(url).is_ok_and(|url| url.domain().is_some_and(is_invalid))
}

/// Returns the attempts of each page that reaches back to `time`, and GitHub's time at the start.
pub async fn back_to(
    app: &Access,
    time: OffsetDateTime,
) -> Result<(Vec<Attempt>, OffsetDateTime), Refusal> {
    let mut all = Vec::new();
    let started = pages(app, "", MOST_POLLED_PAGES, |page| {
        // The order is not exact, so one old attempt does not end the list.
        let has_newer = page.iter().any(|it| it.delivered_at >= time);
        all.extend(page);
        has_newer
    })
    .await?;
    Ok((all, started))
}

/// Returns the newest failed attempt of each event that is not older than `since`.
pub async fn failed(
    app: &Access,
    since: Option<OffsetDateTime>,
) -> Result<HashMap<String, u64>, Refusal> {
    let mut failed = HashMap::new();
    each(app, "&status=failure", |attempt| {
        // Older servers ignore the status filter.
        if !(200..300).contains(&attempt.status_code) && Some(attempt.delivered_at) >= since {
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

/// Returns an attempt with its request.
pub async fn read(app: &Access, id: u64) -> Result<Value, Refusal> {
    app.get(&format!("{PATH}/{id}")).await
}

/// Visits delivery attempts, newest first, until `look` returns false.
async fn each(
    app: &Access,
    filter: &str,
    mut look: impl FnMut(Attempt) -> bool,
) -> Result<(), Refusal> {
    pages(app, filter, MOST_PAGES, |page| {
        page.into_iter().all(&mut look)
    })
    .await
    .map(drop)
}

/// Visits pages until `take` returns false, and returns GitHub's time of the first response.
async fn pages(
    app: &Access,
    filter: &str,
    most: usize,
    mut take: impl FnMut(Vec<Attempt>) -> bool,
) -> Result<OffsetDateTime, Refusal> {
    let first = format!("{PATH}?per_page={PAGE}{filter}");
    let mut answer = app.send(Method::GET, &first, None).await?;
    let started = i64::try_from(limit::now(&answer.headers)).map_err(Refusal::unreadable)?;
    for page in 1.. {
        let wants_more = take(attempts(answer.json()?)) && page < most;
        let Some(cursor) = next_cursor(&answer.headers).filter(|_| wants_more) else {
            break;
        };
        answer = app
            .send(Method::GET, &format!("{first}&cursor={cursor}"), None)
            .await?;
    }
    OffsetDateTime::from_unix_timestamp(started).map_err(Refusal::unreadable)
}

/// Leaves out a malformed entry, which must not hide the others.
fn attempts(page: Vec<Value>) -> Vec<Attempt> {
    let parse = |entry: &Value| {
        let warn = |error: &_| tracing::warn!("cannot read the delivery {}: {error}", entry["id"]);
        Attempt::deserialize(entry).inspect_err(warn).ok()
    };
    page.iter().filter_map(parse).collect()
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
    fn only_a_host_under_invalid_means_no_url() {
        for url in [
            "https://devart.invalid/api/webhooks/github",
            "http://a.b.INVALID.:8080",
        ] {
            assert!(is_unreachable(url), "{url}");
        }
        for url in [
            "",
            "https://invalid.example.org",
            "https://example.org/a.invalid",
        ] {
            assert!(!is_unreachable(url), "{url}");
        }
    }

    #[test]
    fn a_malformed_entry_hides_no_other_and_ids_keep_their_digits() {
        let page = r#"[{"id": 1}, {"id": 18446744073709551615, "guid": "g", "event": "ping",
            "delivered_at": "2027-01-04T04:00:00.123Z", "action": null, "status_code": 0}]"#;
        let found = attempts(serde_json::from_str(page).expect("JSON"));
        assert_eq!(Vec::from_iter(found.iter().map(|it| it.id)), [u64::MAX]);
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
