//! The program of the demo's agent. RabbitMQ tells it of tasks that ask for what it can do, so it
//! does nothing but a heartbeat now and then while there are none.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use devart_kit::reconnect::Pauses;
use devart_operator::api::{Api, text};
use devart_stack::supervisor::demo_agent::{API_KEY, API_URL, BROKER_PORT};
use futures::StreamExt;
use lapin::options::{BasicAckOptions, BasicConsumeOptions, BasicQosOptions};
use lapin::types::FieldTable;
use lapin::{Connection, ConnectionProperties};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};

use super::CAPABILITY;
use super::errand::Errand;

/// So many tasks at the same time.
const MOST: usize = 8;

/// A third of a lease.
const HEARTBEAT: Duration = Duration::from_secs(20);

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Works for as long as the process lives.
pub async fn run() -> Result<()> {
    let mut worker = Worker::from_environment()?;
    let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
    let mut told = String::new();
    loop {
        let started = Instant::now();
        let why = match worker.take_invitations().await {
            Ok(()) => "the broker has hung up".to_owned(),
            Err(error) => format!("{error:#}"),
        };
        // Said once, however long it lasts.
        if why != told {
            warn!("{why}; trying again");
            told = why;
        }
        sleep(pauses.after(started.elapsed())).await;
    }
}

struct Worker {
    api: Api,
    key: String,
    broker_port: String,
    at_work: JoinSet<String>,
    /// Of the tasks at work: heartbeats extend these and no others, so that what was given up comes
    /// back to the queue.
    leases: BTreeSet<String>,
}

impl Worker {
    fn from_environment() -> Result<Self> {
        let variable =
            |name: &str| std::env::var(name).with_context(|| format!("{name} is not set"));
        let key = variable(API_KEY)?;
        Ok(Self {
            api: Api::new(&variable(API_URL)?, "")?.with_key(&key),
            key,
            broker_port: variable(BROKER_PORT)?,
            at_work: JoinSet::new(),
            leases: BTreeSet::new(),
        })
    }

    /// Returns when the broker or the API is gone.
    async fn take_invitations(&mut self) -> Result<()> {
        let (id, queue) = self.introduce().await?;
        let broker = format!("amqp://{id}:{}@127.0.0.1:{}", self.key, self.broker_port);
        let connected = Connection::connect(&broker, ConnectionProperties::default());
        let connection = timeout(CONNECT_TIMEOUT, connected)
            .await
            .context("the broker does not respond")?
            .context("logging in at the broker")?;
        let channel = connection.create_channel().await?;
        channel.basic_qos(1, BasicQosOptions::default()).await?;
        let options = BasicConsumeOptions::default();
        let invitations = channel.basic_consume(
            queue.as_str().into(),
            "".into(),
            options,
            FieldTable::default(),
        );
        let mut invitations = invitations.await?;
        say!("takes tasks that ask for {CAPABILITY}");
        let mut heartbeats = interval(HEARTBEAT);
        loop {
            tokio::select! {
                invitation = invitations.next(), if self.at_work.len() < MOST => {
                    let Some(invitation) = invitation else {
                        return Ok(());
                    };
                    let invitation = invitation?;
                    self.start(&invitation.data).await?;
                    invitation.ack(BasicAckOptions::default()).await?;
                }
                ended = self.at_work.join_next(), if !self.at_work.is_empty() => {
                    if let Some(Ok(lease)) = ended {
                        self.leases.remove(&lease);
                    }
                }
                _ = heartbeats.tick() => {
                    self.heartbeat().await?;
                }
            }
        }
    }

    /// Gives its id, and the queue with what it is invited to.
    async fn introduce(&self) -> Result<(String, String)> {
        let me = self.api.get("/api/me").await?;
        let answer = self.heartbeat().await?;
        let queues = answer["queues"].as_array().into_iter().flatten();
        let suffix = format!(".{CAPABILITY}");
        let mut queues = queues.filter_map(Value::as_str);
        let queue = queues.find(|it| it.ends_with(&suffix));
        let queue = queue.context("it has no queue yet")?;
        Ok((text(&me, "id")?, queue.to_owned()))
    }

    async fn heartbeat(&self) -> Result<Value> {
        let body = json!({"detail": {"lease_tokens": self.leases}});
        let answer = self.api.put("/api/agents/heartbeat", &body).await?;
        ensure!(answer["stop"] != true, "it has been deactivated");
        Ok(answer)
    }

    async fn start(&mut self, invitation: &[u8]) -> Result<()> {
        let invitation: Value = serde_json::from_slice(invitation).context("a notification")?;
        let path = format!("/api/tasks/{}/start", text(&invitation, "task_id")?);
        let (status, task) = self.api.ask(&path, &json!({})).await?;
        match status {
            200 => {}
            // It is no longer to be had, or waits for money.
            404 | 409 => return Ok(()),
            _ => bail!("starting a task returned {status}: {task}"),
        }
        let lease = text(&task, "lease_token")?;
        self.leases.insert(lease.clone());
        let errand = Errand {
            api: self.api.clone(),
            task,
        };
        self.at_work.spawn(async move {
            errand.run().await;
            lease
        });
        Ok(())
    }
}
