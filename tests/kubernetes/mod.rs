//! Sandboxes on Kubernetes: the real `devart-kubernetes` on a real API server, as the service
//! account that people give it. The node is made up (`servers/node.rs`), its containers
//! are processes of this machine.
//!
//! Without micromamba and Go there is no API server. Then something stands in for it
//! (`servers/stand_in`), and the tests that need what it cannot do are skipped.

mod answers;
mod bridge;
mod chaos;
mod commands;
mod crashes;
mod egress;
mod ground;
mod images;
mod life;
mod money;
mod proxy;
mod replicas;
mod rights;
mod story;

use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result};
use devart_test_kubernetes::agent_sandbox::AgentSandbox;
use devart_test_kubernetes::node::{DIGEST, Node};
use devart_test_kubernetes::{self as servers, Kubernetes};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::api::rbac::v1::Role;
use kube::api::{ApiResource, DynamicObject, ListParams, Patch};
use kube::core::GroupVersionKind;
use kube::{Api, Client};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio::sync::OnceCell;
use tokio::task::spawn_blocking;
use uuid::Uuid;

use crate::support::queue::{Claim, claim, create};
use crate::support::sandboxes::{DUE, request, sandbox, status};
use crate::support::wait::eventually;
use crate::support::{Agent, Database, run_sql};
use bridge::Bridge;

/// Where the bridge's service account is.
const HOME: &str = "devart";
const ACCOUNT: &str = "devart-kubernetes";

/// What a sandbox can consist of.
const PARTS: [(&str, &str, &str); 4] = [
    ("", "v1", "Pod"),
    ("", "v1", "PersistentVolumeClaim"),
    ("networking.k8s.io", "v1", "NetworkPolicy"),
    ("agents.x-k8s.io", "v1beta1", "Sandbox"),
];

/// An image that needs no look: what it is is known.
fn image() -> String {
    format!("tests/any@{DIGEST}")
}

/// A cluster with its node.
struct Cluster {
    servers: Kubernetes,
    node: Node,
    _agent_sandbox: AgentSandbox,
}

impl Cluster {
    async fn start() -> Result<Self> {
        let servers = Kubernetes::start().await?;
        Ok(Self {
            node: Node::join(&servers).await?,
            _agent_sandbox: AgentSandbox::install(&servers).await?,
            servers,
        })
    }

    /// The one that tests share, each in a namespace of its own.
    async fn shared() -> Result<&'static Self> {
        static SHARED: OnceCell<Cluster> = OnceCell::const_new();
        SHARED
            .get_or_try_init(async || {
                // The node must outlive the test that comes first, and that test's runtime.
                let runtime: &'static Runtime = Box::leak(Box::new(Runtime::new()?));
                let starting = spawn_blocking(|| runtime.block_on(Self::start()));
                starting.await?
            })
            .await
    }
}

/// A namespace with what people prepare, a database and an agent.
struct World<'a> {
    db: Database,
    agent: Agent,
    cluster: &'a Cluster,
    client: Client,
    namespace: String,
}

impl World<'static> {
    async fn create() -> Result<Self> {
        World::on(Cluster::shared().await?).await
    }

    /// The same where agent-sandbox makes the pods.
    async fn with_agent_sandbox() -> Result<Self> {
        let world = Self::create().await?;
        // With all rights again.
        servers::prepare(&world.client, &world.namespace).await?;
        Ok(world)
    }

    /// One of each.
    async fn both_ways() -> Result<[Self; 2]> {
        Ok([Self::create().await?, Self::with_agent_sandbox().await?])
    }
}

impl<'a> World<'a> {
    async fn on(cluster: &'a Cluster) -> Result<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(1);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let namespace = format!("{}-{number}", servers::NAMESPACE);
        let client = cluster.servers.client().await?;
        servers::prepare(&client, &namespace).await?;
        let db = Database::create().await?;
        let agent = db.agent(&[]).await?;
        let world = Self {
            db,
            agent,
            cluster,
            client,
            namespace,
        };
        world.leave_pods_to_the_bridge().await?;
        Ok(world)
    }

    /// Takes from the bridge the rights by which agent-sandbox would make its pods.
    async fn leave_pods_to_the_bridge(&self) -> Result<()> {
        let roles: Api<Role> = Api::namespaced(self.client.clone(), &self.namespace);
        let mut rules = roles.get(ACCOUNT).await?.rules.unwrap_or_default();
        rules.retain(|it| {
            let mut groups = it.api_groups.iter().flatten();
            groups.all(|group| group != "agents.x-k8s.io")
        });
        let rules = Patch::Merge(json!({"rules": rules}));
        roles.patch(ACCOUNT, &Default::default(), &rules).await?;
        Ok(())
    }

    /// A bridge that can make sandboxes.
    async fn bridge(&self) -> Result<Bridge> {
        self.bridge_with(&[]).await
    }

    /// The same with further settings.
    async fn bridge_with(&self, settings: &[(&str, &str)]) -> Result<Bridge> {
        let url = self.cluster.servers.url();
        let bridge = Bridge::start(self, &url, settings).await?;
        self.until_sandboxes_can_be_made().await;
        Ok(bridge)
    }

    /// Kills a bridge; the next one need not wait until it is missed.
    async fn bury(&self, bridge: Bridge) -> Result<()> {
        drop(bridge);
        self.forget_bridges().await
    }

    /// Whichever bridge comes next acts at once.
    async fn forget_bridges(&self) -> Result<()> {
        sqlx::query("delete from devart_private.sandbox_runners")
            .execute(&self.db.owner)
            .await?;
        self.sign(Value::Null).await
    }

    /// Has the cluster know somebody as the one who makes its sandboxes.
    async fn sign(&self, who: Value) -> Result<()> {
        let notes: Api<ConfigMap> = Api::namespaced(self.client.clone(), &self.namespace);
        let signature = Patch::Merge(json!({"data": {"signed-by": who}}));
        notes
            .patch("devart", &Default::default(), &signature)
            .await?;
        Ok(())
    }

    /// Waits until a bridge has noted whether the cluster enforces policies, which it does here.
    async fn until_policies_are_tried(&self) {
        let notes: Api<ConfigMap> = Api::namespaced(self.client.clone(), &self.namespace);
        eventually("it is noted that policies are enforced", async || {
            let notes = notes.get("devart").await.ok()?;
            (notes.data?.get("network-policies")? == "enforced").then_some(())
        })
        .await;
    }

    /// Waits until the bridge has done what was wanted last.
    async fn until_it_is_as_wished(&self, id: Uuid) {
        eventually("it is as it was wanted last", async || {
            let row = sandbox(&self.db.owner, id).await.ok()?;
            (row["observed_generation"] == row["generation"]).then_some(())
        })
        .await;
    }

    async fn until_sandboxes_can_be_made(&self) {
        eventually("sandboxes can be made", async || {
            let trouble = self.trouble().await.ok()?;
            trouble.is_none().then_some(())
        })
        .await;
    }

    /// Why no sandbox can be made, as people are told. An error until a bridge has said anything.
    async fn trouble(&self) -> Result<Option<String>> {
        let trouble = "select trouble from devart_private.sandbox_runners";
        Ok(sqlx::query_scalar(trouble)
            .fetch_one(&self.db.owner)
            .await?)
    }

    /// Asks for a sandbox.
    async fn request(&self, wishes: Value) -> Result<Uuid> {
        let mut all = json!({
            "agent_id": self.agent.id,
            "image": image(),
            "resources": {"cpu": 0.1, "memory_mib": 64, "disk_mib": 16},
        });
        let wishes = wishes.as_object().cloned().unwrap_or_default();
        all.as_object_mut().expect("an object").extend(wishes);
        Ok(request(&self.db.owner, all).await?)
    }

    /// Asks for one, and waits until it runs.
    async fn running(&self, wishes: Value) -> Result<Uuid> {
        let id = self.request(wishes).await?;
        self.becomes(id, "RUNNING").await;
        Ok(id)
    }

    /// One that runs for a task in its agent's hand, and may reach somebody.
    async fn running_for_a_task(&self) -> Result<(Claim, Uuid)> {
        create(&self.db.owner, json!({"title": "t"})).await?;
        let held = claim(&self.db.owner, self.agent.id).await?;
        let held = held.context("the task")?;
        let wishes = json!({"task_id": held.task_id, "egress": ["203.0.113.7:443"]});
        let id = self.running(wishes).await?;
        Ok((held, id))
    }

    /// People stop all work, which suspends what runs.
    async fn stop(&self) -> Result<()> {
        let stop = "select devart.emergency_stop('why')".to_owned();
        run_sql(&mut self.db.session().await?, stop).await?;
        Ok(())
    }

    /// Work goes on, and with it a sandbox that was suspended.
    async fn resume(&self, id: Uuid) -> Result<()> {
        let mut operator = self.db.session().await?;
        run_sql(&mut operator, "select devart.resume_work()".to_owned()).await?;
        eventually("it is wanted again", async || {
            // Maintenance passes over a row that somebody has locked.
            run_sql(&mut operator, DUE.to_owned()).await.ok()?;
            self.db.maintain().await.ok()?;
            let status = status(&self.db.owner, id).await.ok()?;
            (status != "SUSPENDED").then_some(())
        })
        .await;
        Ok(())
    }

    /// Waits until a sandbox is suspended, and nothing of it is there but its volume.
    async fn until_only_files_are_left(&self, id: Uuid) {
        self.becomes(id, "SUSPENDED").await;
        eventually("only its volume is left", async || {
            let left = self.left().await.ok()?;
            (left == [id.to_string()]).then_some(())
        })
        .await;
    }

    async fn terminate(&self, id: Uuid) -> Result<()> {
        sqlx::query("select devart.terminate_sandbox($1)")
            .bind(id)
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }

    /// Waits until a sandbox is in a state; gives its row.
    async fn becomes(&self, id: Uuid, expected: &str) -> Value {
        eventually(&format!("{id} is {expected}"), async || {
            let status = status(&self.db.owner, id).await.ok()?;
            (status == expected).then_some(())
        })
        .await;
        sandbox(&self.db.owner, id).await.expect("a row")
    }

    /// Waits until its row says these words about why it is as it is.
    async fn says(&self, id: Uuid, words: &str) {
        eventually(&format!("{id} says {words:?}"), async || {
            let row = sandbox(&self.db.owner, id).await.ok()?;
            row["phase_reason"].as_str()?.contains(words).then_some(())
        })
        .await;
    }

    fn pods(&self) -> Api<Pod> {
        Api::namespaced(self.client.clone(), &self.namespace)
    }

    /// The names of all that is there of sandboxes.
    async fn left(&self) -> kube::Result<Vec<String>> {
        let ours = ListParams::default().labels("app.kubernetes.io/component=sandbox");
        let mut names = Vec::new();
        for (group, version, kind) in PARTS {
            let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
            let objects: Api<DynamicObject> =
                Api::namespaced_with(self.client.clone(), &self.namespace, &kind);
            let found = objects.list(&ours).await?.items.into_iter();
            names.extend(found.filter_map(|it| it.metadata.name));
        }
        Ok(names)
    }

    async fn until_nothing_is_left(&self) {
        eventually("nothing is left in the cluster", async || {
            let left = self.left().await.ok()?;
            left.is_empty().then_some(())
        })
        .await;
    }
}
