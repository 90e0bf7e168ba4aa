//! The App's webhook and its delivery log.

use std::time::Duration;

use serde_json::{Value, json};
use time::OffsetDateTime;

use super::answers::timestamp;
use super::world::{Asked, Reply};

/// GitHub's ids have 19 digits, which JavaScript rounds.
const FIRST_ID: u64 = 3_812_345_678_901_234_567;

#[derive(Default)]
pub struct Deliveries {
    /// Whether the webhook's host is under `.invalid`, so that events only reach the log.
    pub has_no_url: bool,
    /// Each with its payload, the newest first.
    attempts: Vec<(Value, Value)>,
    pub asked_again: Vec<u64>,
}

impl Deliveries {
    /// Serves the paths below `/app/hook`.
    pub fn respond(&mut self, path: &[&str], asked: &Asked) -> Reply {
        let found = match (asked.method.as_str(), path) {
            ("GET", ["config"]) => {
                let host = if self.has_no_url {
                    "devart.invalid"
                } else {
                    "devart.example.org"
                };
                let url = format!("https://{host}/api/webhooks/github");
                Some(Reply::new(
                    200,
                    json!({"url": url, "content_type": "json", "insecure_ssl": "0"}),
                ))
            }
            ("GET", ["deliveries"]) => Some(self.list(asked)),
            ("GET", ["deliveries", id]) => self.find(id).map(|(mut attempt, payload)| {
                attempt["request"] = json!({"headers": {}, "payload": payload});
                attempt["response"] = json!({"headers": null, "payload": null});
                Reply::new(200, attempt)
            }),
            ("POST", ["deliveries", id, "attempts"]) => self.deliver_again(id),
            _ => None,
        };
        found.unwrap_or_else(|| Reply::refusal(404, "Not Found"))
    }

    /// Logs a webhook (`{event, payload}`) that could not be delivered `age` ago. Returns its GUID.
    pub fn record_event(&mut self, webhook: &Value, age: Duration) -> String {
        let guid = format!("00000000-0000-4000-8000-{:012}", self.attempts.len());
        self.record(&guid, webhook, 502, age, false);
        guid
    }

    /// Logs an attempt whose payload does not matter. Returns its id.
    pub fn record_attempt(&mut self, guid: &str, status_code: u16) -> u64 {
        let webhook = json!({"event": "pull_request", "payload": {"action": "opened"}});
        self.record(guid, &webhook, status_code, Duration::ZERO, false)
    }

    fn record(
        &mut self,
        guid: &str,
        webhook: &Value,
        status_code: u16,
        age: Duration,
        is_repeat: bool,
    ) -> u64 {
        let id = FIRST_ID + self.attempts.len() as u64;
        let at = timestamp(OffsetDateTime::now_utc() - age);
        let status = if status_code == 200 {
            "OK"
        } else {
            "failed to connect to host"
        };
        let attempt = json!({
            "id": id, "guid": guid, "delivered_at": at, "redelivery": is_repeat, "duration": 0.1,
            "status": status, "status_code": status_code, "event": webhook["event"],
            "action": webhook["payload"]["action"], "installation_id": 1, "repository_id": 1,
        });
        let is_newer = |it: &(Value, Value)| it.0["delivered_at"].as_str() > Some(&at);
        let place = self.attempts.partition_point(is_newer);
        self.attempts
            .insert(place, (attempt, webhook["payload"].clone()));
        id
    }

    pub fn id_of(&self, guid: &str) -> Option<u64> {
        self.attempts.iter().find(|it| it.0["guid"] == guid)?.0["id"].as_u64()
    }

    fn find(&self, id: &str) -> Option<(Value, Value)> {
        let id: u64 = id.parse().ok()?;
        self.attempts.iter().find(|it| it.0["id"] == id).cloned()
    }

    /// Page by page, by cursors.
    fn list(&self, asked: &Asked) -> Reply {
        let (size, from) = (asked.number("per_page", 30), asked.number("cursor", 0));
        let is_wanted = |it: &&Value| match asked.parameter("status").as_deref() {
            Some("failure") => it["status_code"] != 200,
            _ => true,
        };
        let wanted: Vec<&Value> = self
            .attempts
            .iter()
            .map(|it| &it.0)
            .filter(is_wanted)
            .collect();
        let page: Vec<&&Value> = wanted.iter().skip(from).take(size).collect();
        let reply = Reply::new(200, json!(page));
        let next = from + size;
        if next >= wanted.len() {
            return reply;
        }
        let link = format!(
            "<http://127.0.0.1{}?cursor={next}>; rel=\"next\"",
            asked.path
        );
        reply.with("link", link)
    }

    fn deliver_again(&mut self, id: &str) -> Option<Reply> {
        let (attempt, payload) = self.find(id)?;
        self.asked_again.push(attempt["id"].as_u64()?);
        let webhook = json!({"event": attempt["event"], "payload": payload});
        let status_code = if self.has_no_url { 502 } else { 200 };
        self.record(
            attempt["guid"].as_str()?,
            &webhook,
            status_code,
            Duration::ZERO,
            true,
        );
        Some(Reply::new(202, json!({})))
    }
}
