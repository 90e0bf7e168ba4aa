//! A run of a workflow, followed until something has come of it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_operator::api::{Api, text};
use serde_json::Value;

use super::agent::ExampleAgent;
use super::steps::Steps;

/// How long the next thing may take, the start of an agent included.
const TIMEOUT: Duration = Duration::from_secs(90);

/// A run, and what was said about it.
pub struct Run<'a> {
    api: &'a Api,
    /// Its id.
    pub id: String,
    told: BTreeMap<String, String>,
    steps: &'a Steps,
}

impl<'a> Run<'a> {
    /// The run with this id.
    pub fn new(api: &'a Api, id: String, steps: &'a Steps) -> Self {
        Self {
            api,
            id,
            told: BTreeMap::new(),
            steps,
        }
    }

    /// The run that a task belongs to.
    pub fn of_task(api: &'a Api, task: &Value, steps: &'a Steps) -> Result<Self> {
        let id = text(task, "workflow_run_id").context("the task belongs to no run")?;
        Ok(Self::new(api, id, steps))
    }

    /// Tells each change until `ready` gives something.
    pub async fn follow<T>(
        &mut self,
        agent: &mut ExampleAgent,
        ready: impl AsyncFn(&Value) -> Result<Option<T>>,
    ) -> Result<T> {
        let started = Instant::now();
        loop {
            let run = self.look().await?;
            if let Some(found) = ready(&run).await? {
                return Ok(found);
            }
            ensure!(
                run["status"] == "RUNNING" && started.elapsed() < TIMEOUT,
                "after {TIMEOUT:?} at most the run is {}: {}\n{}",
                run["status"],
                run["reason"],
                agent.said()
            );
            agent.must_live()?;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn look(&mut self) -> Result<Value> {
        let path = format!("/api/workflow-runs/{}", self.id);
        let run = self.api.get(&path).await.context("reading the run")?;
        for template in templates(&run)? {
            let (key, status) = (text(template, "key")?, text(template, "status")?);
            let is_new = self.told.insert(key.clone(), status.clone()) != Some(status.clone());
            if is_new && status != "BLOCKED" {
                self.steps.say(&format!("{key} is {status}"));
            }
        }
        Ok(run)
    }
}

fn templates(run: &Value) -> Result<&Vec<Value>> {
    let templates = run["templates"].as_array();
    templates.context("the run has no templates")
}

/// The task that a template has made, if it has.
pub fn task_of(run: &Value, key: &str) -> Option<String> {
    let mut templates = run["templates"].as_array()?.iter();
    let template = templates.find(|template| template["key"] == key)?;
    template["task_id"].as_str().map(str::to_owned)
}
