//! A client of the GitHub mock, which the installation runs until it has an App.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_kit::http_client;
use devart_stack::bridges::BRIDGES;
use devart_stack::ports::Ports;
use devart_stack::{health, mocks};
use reqwest::{Client, Response, StatusCode};
use serde_json::{Value, json};

pub struct MockGithub {
    client: Client,
    url: String,
}

impl MockGithub {
    /// Returns `None` if the installation uses GitHub itself.
    pub fn find(layout: &Layout, installation: &Installation) -> Result<Option<Self>> {
        let bridge = BRIDGES.iter().find(|it| it.name == "github");
        let bridge = bridge.context("there is no bridge to GitHub")?;
        let Some(mock) = mocks::in_use(bridge, |setting| installation.has(setting)) else {
            return Ok(None);
        };
        let ports = Ports::recorded(&layout.ports_file()).context("no ports are recorded")?;
        let client = http_client::local()
            .timeout(Duration::from_secs(30))
            .build();
        Ok(Some(Self {
            client: client.context("creating an HTTP client")?,
            url: health::local_url(ports.of(mock.part)?),
        }))
    }

    pub async fn post(&self, path: &str, body: &Value) -> Result<Response> {
        let request = self.client.post(format!("{}/{path}", self.url)).json(body);
        let response = request.send().await.and_then(Response::error_for_status);
        response.context("a request to the mock of GitHub failed")
    }

    /// Creates a repository with these files, unless the mock has it.
    pub async fn create(&self, repository: &str, files: Value) -> Result<()> {
        let request = self.client.get(format!("{}/repos/{repository}", self.url));
        let response = request.bearer_auth("demo").send().await;
        let response = response.context("the mock of GitHub does not respond")?;
        if response.status() == StatusCode::NOT_FOUND {
            let push = json!({"action": "push", "repository": repository, "files": files});
            self.post("_actions", &push).await?;
        }
        Ok(())
    }

    /// All issues and pull requests, by repository and number.
    pub async fn seen(&self) -> Result<Value> {
        let response = self.client.get(format!("{}/_seen", self.url)).send().await;
        let response = response.context("the mock of GitHub does not respond")?;
        response.json().await.context("reading pull requests")
    }
}
