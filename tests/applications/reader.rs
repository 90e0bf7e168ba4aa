//! A reader of a task's server-sent events.

use anyhow::{Context, Result, ensure};
use reqwest::{Method, Response};
use serde_json::Value;

use super::world::Attempt;
use crate::support::http::Http;

pub struct Reader {
    response: Response,
    buffer: Vec<u8>,
    pub last_id: String,
}

impl Reader {
    pub async fn open(caller: &Http, task: &Attempt, last_id: &str) -> Result<Self> {
        let request = caller.request(Method::GET, &task.path("/stream"));
        let response = request.header("last-event-id", last_id).send().await?;
        ensure!(response.status() == 200, response.text().await?);
        Ok(Self {
            response,
            buffer: Vec::new(),
            last_id: last_id.to_owned(),
        })
    }

    /// The next event's name and data; none when the server closes the stream.
    pub async fn next(&mut self) -> Result<Option<(String, Value)>> {
        let mut name = String::new();
        loop {
            let mut line = Vec::new();
            let length = std::io::BufRead::read_until(&mut &self.buffer[..], b'\n', &mut line)?;
            if line.pop() != Some(b'\n') {
                match self.response.chunk().await? {
                    Some(bytes) => self.buffer.extend_from_slice(&bytes),
                    None => return Ok(None),
                }
                continue;
            }
            self.buffer.drain(..length);
            match String::from_utf8(line)?.split_once(": ") {
                Some(("id", id)) => self.last_id = id.to_owned(),
                Some(("event", event)) => name = event.to_owned(),
                Some(("data", data)) => return Ok(Some((name, serde_json::from_str(data)?))),
                _ => (),
            }
        }
    }

    /// The data of the next event of this name.
    pub async fn event(&mut self, name: &str) -> Result<Value> {
        loop {
            let (found, data) = self.next().await?.context("the stream closed")?;
            if found == name {
                return Ok(data);
            }
        }
    }

    /// Asserts the next events other than `status`: a chunk by its text, the others as `<name>`.
    pub async fn sees(&mut self, expected: &str) -> Result<()> {
        for word in expected.split(' ') {
            let seen = loop {
                match self.next().await?.context("the stream closed")? {
                    (name, _) if name == "status" => (),
                    (_, Value::String(text)) => break text,
                    (name, _) => break format!("<{name}>"),
                }
            };
            ensure!(seen == word, "{seen:.50} for {word:.50} in {expected:.99}");
        }
        Ok(())
    }
}
