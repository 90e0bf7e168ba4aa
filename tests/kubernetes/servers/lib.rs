//! A real API server of Kubernetes with etcd and the controllers that clean up, and a [`node`] that
//! there is not. Set-up brings the programs (`devart setup --tests`). Where it cannot, something
//! stands in for them. `DEVART_KUBERNETES=stand-in` asks for that where it could, and
//! `DEVART_KUBERNETES=real` refuses it.

pub mod agent_sandbox;
mod container;
mod kubelet;
mod manifests;
pub mod node;
mod stand_in;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_kit::http_client::install_ring;
use devart_stack::ports::any_free;
use devart_stack::setup::kubernetes as programs;
use k8s_openapi::api::core::v1::{Namespace, ServiceAccount};
use kube::api::PostParams;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Api, Client, Resource};
use serde_json::{Value, json};
use uuid::Uuid;

use devart_tests::certificate::Certificate;
use devart_tests::guard;
use devart_tests::wait::within;

pub use manifests::{NAMESPACE, prepare, set_quota};
use stand_in::StandIn;

/// Whoever shows it may do everything.
const ADMIN: &str = "token-of-the-administrator-of-the-tests";

const START: Duration = Duration::from_secs(120);

/// Nothing waits for a disk, and requests are noted: who asked for what.
const AUDIT_POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules: [{level: Metadata}]
";

/// The servers of a cluster. They end with this value, and with this process however that ends.
pub struct Kubernetes {
    dir: PathBuf,
    ports: Ports,
    certificate: Certificate,
    servers: Vec<Child>,
    api: Mutex<Option<Child>>,
    /// Instead of all of them.
    stand_in: Option<StandIn>,
    _guard: Child,
}

struct Ports {
    api: u16,
    etcd: u16,
    etcd_peers: u16,
    controllers: u16,
}

/// Whether the programs are here; says so if not, since whoever asks tests nothing without them.
///
/// # Errors
/// When set-up did not run.
pub fn is_here() -> Result<bool> {
    let Some(why) = why_not_here()? else {
        return Ok(true);
    };
    // Past what the test harness keeps to itself.
    writeln!(std::io::stderr(), "\nNOT TESTED, no Kubernetes here: {why}")?;
    Ok(false)
}

fn why_not_here() -> Result<Option<String>> {
    let wanted = std::env::var("DEVART_KUBERNETES").unwrap_or_default();
    if wanted == "stand-in" {
        return Ok(Some("DEVART_KUBERNETES=stand-in".to_owned()));
    }
    let directory = programs::directory()?;
    if directory.join("kube-apiserver").exists() {
        return Ok(None);
    }
    let why = programs::why_missing();
    ensure!(
        why.is_some() && wanted != "real",
        "there is no kube-apiserver in {}: {}",
        directory.display(),
        why.as_deref().unwrap_or("devart setup --tests")
    );
    Ok(why)
}

impl Kubernetes {
    /// A cluster without nodes.
    pub async fn start() -> Result<Self> {
        install_ring();
        let name = format!("devart-kubernetes-{}", Uuid::now_v7().simple());
        let dir = std::env::temp_dir().join(name);
        std::fs::create_dir(&dir)?;
        let mut cluster = Self {
            _guard: guard_of(&dir)?,
            ports: Ports::free()?,
            certificate: Certificate::make(&dir)?,
            servers: Vec::new(),
            api: Mutex::new(None),
            stand_in: None,
            dir,
        };
        if let Some(why) = why_not_here()? {
            let words = "NO KUBERNETES HERE, something stands in for it";
            writeln!(std::io::stderr(), "\n{words}: {why}")?;
            cluster.stand_in = Some(StandIn::start().await?);
            return Ok(cluster);
        }
        cluster.write_files()?;
        let etcd = cluster.etcd()?;
        cluster.servers.push(etcd);
        cluster.resume().await?;
        cluster.control().await?;
        Ok(cluster)
    }

    /// Starts the controllers and waits until they are at work.
    async fn control(&mut self) -> Result<()> {
        let accounts: Api<ServiceAccount> = Api::namespaced(self.client().await?, "default");
        let mut controllers = self.controllers()?;
        within(START, "the controllers are at work", async || {
            // They give up when the API server takes its time, as it does on a busy machine.
            if controllers.try_wait().ok()?.is_some() {
                controllers = self.controllers().ok()?;
            }
            accounts.get("default").await.ok()
        })
        .await;
        self.servers.push(controllers);
        Ok(())
    }

    /// Starts the API server and waits until it answers.
    pub async fn resume(&self) -> Result<()> {
        *self.api() = Some(self.api_server()?);
        let namespaces: Api<Namespace> = Api::all(self.client().await?);
        within(START, "the API server answers", async || {
            let ended = self.api().as_mut().and_then(|it| it.try_wait().transpose());
            assert!(ended.is_none(), "kube-apiserver ended: {}", self.log("api"));
            // It makes this one first.
            namespaces.get("kube-system").await.ok()
        })
        .await;
        Ok(())
    }

    /// Ends the API server, as a crash does.
    pub fn kill_api(&self) {
        if let Some(mut api) = self.api().take() {
            let _ = api.kill();
            let _ = api.wait();
        }
    }

    fn api(&self) -> MutexGuard<'_, Option<Child>> {
        self.api.lock().expect("nobody panics while it is locked")
    }

    /// Where the API server answers.
    pub fn url(&self) -> String {
        match &self.stand_in {
            Some(stand_in) => stand_in.url.clone(),
            None => format!("https://127.0.0.1:{}", self.ports.api),
        }
    }

    /// The authority of its certificate, in PEM.
    pub fn authority(&self) -> &Path {
        &self.certificate.authority
    }

    /// Somebody who may do everything.
    pub async fn client(&self) -> Result<Client> {
        let file: Kubeconfig = serde_json::from_value(self.login(&self.url(), ADMIN))?;
        let options = KubeConfigOptions::default();
        let mut login = kube::Config::from_custom_kubeconfig(file, &options).await?;
        login.default_retry = false;
        login.proxy_url = None;
        Ok(Client::try_from(login)?)
    }

    /// A token of a service account, as its pods have one.
    pub async fn token(&self, namespace: &str, account: &str) -> Result<String> {
        let accounts: Api<ServiceAccount> = Api::namespaced(self.client().await?, namespace);
        let wanted = json!({"spec": {"expirationSeconds": 86_400}});
        let parameters = PostParams::default();
        let token: Value = accounts
            .create_subresource("token", account, &parameters, &wanted)
            .await?;
        let token = token["status"]["token"].as_str();
        Ok(token.context("a token")?.to_owned())
    }

    /// A file that says where the API is, and who asks. The name is nobody else's.
    pub fn kubeconfig(&self, name: &str, url: &str, token: &str) -> Result<PathBuf> {
        let path = self.dir.join(format!("{name}.kubeconfig"));
        std::fs::write(&path, self.login(url, token).to_string())?;
        Ok(path)
    }

    /// What stands in such a file.
    fn login(&self, url: &str, token: &str) -> Value {
        json!({
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "c", "cluster": {
                "server": url, "certificate-authority": self.authority(),
            }}],
            "users": [{"name": "u", "user": {"token": token}}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "x",
        })
    }

    /// Who asked for what, so far.
    pub fn audit(&self) -> Result<Vec<Value>> {
        let log = std::fs::read_to_string(self.dir.join("audit.log"))?;
        let events = log.lines().map(serde_json::from_str);
        // The last line may be half written.
        Ok(events.filter_map(Result::ok).collect())
    }

    fn log(&self, server: &str) -> String {
        let log = std::fs::read_to_string(self.dir.join(format!("{server}.log")));
        let log = log.unwrap_or_default();
        let last: Vec<&str> = log.lines().rev().take(20).collect();
        last.into_iter().rev().collect::<Vec<_>>().join("\n")
    }

    fn write_files(&self) -> Result<()> {
        let tokens = format!("{ADMIN},admin,admin,\"system:masters\"\n");
        std::fs::write(self.dir.join("tokens.csv"), tokens)?;
        std::fs::write(self.dir.join("audit.yaml"), AUDIT_POLICY)?;
        let made = Command::new("openssl")
            .args(["genrsa", "-out", "accounts.key", "2048"])
            .current_dir(&self.dir)
            .output()?;
        ensure!(made.status.success(), "openssl genrsa failed");
        Ok(())
    }

    fn etcd(&self) -> Result<Child> {
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let (clients, peers) = (url(self.ports.etcd), url(self.ports.etcd_peers));
        self.launch("etcd", "etcd", |command| {
            command
                .args(["--data-dir", "etcd", "--unsafe-no-fsync"])
                .args(["--listen-client-urls", &clients])
                .args(["--advertise-client-urls", &clients])
                .args(["--listen-peer-urls", &peers])
                .args(["--initial-advertise-peer-urls", &peers])
                .args(["--initial-cluster", &format!("default={peers}")])
        })
    }

    fn api_server(&self) -> Result<Child> {
        let Certificate {
            certificate, key, ..
        } = &self.certificate;
        self.launch("kube-apiserver", "api", |command| {
            command
                .arg(format!(
                    "--etcd-servers=http://127.0.0.1:{}",
                    self.ports.etcd
                ))
                .arg(format!("--secure-port={}", self.ports.api))
                .arg(format!("--tls-cert-file={}", certificate.display()))
                .arg(format!("--tls-private-key-file={}", key.display()))
                .arg(format!("--service-account-issuer={}", self.url()))
                .args([
                    "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1",
                    "--endpoint-reconciler-type=none",
                    "--token-auth-file=tokens.csv",
                    "--service-account-key-file=accounts.key",
                    "--service-account-signing-key-file=accounts.key",
                    "--service-cluster-ip-range=10.0.0.0/24",
                    "--authorization-mode=RBAC",
                    "--kubelet-preferred-address-types=InternalIP",
                    "--audit-policy-file=audit.yaml",
                    "--audit-log-path=audit.log",
                    // Commands go to the node as they come, which speaks no SPDY.
                    "--feature-gates=TranslateStreamCloseWebsocketRequests=false",
                ])
        })
    }

    fn controllers(&self) -> Result<Child> {
        let login = self.kubeconfig("controllers", &self.url(), ADMIN)?;
        let login = login.display();
        self.launch("kube-controller-manager", "controllers", |command| {
            command
                .arg(format!("--kubeconfig={login}"))
                .arg(format!("--authentication-kubeconfig={login}"))
                .arg(format!("--authorization-kubeconfig={login}"))
                .arg(format!("--secure-port={}", self.ports.controllers))
                .arg(format!("--root-ca-file={}", self.authority().display()))
                .args([
                    "--bind-address=127.0.0.1",
                    "--leader-elect=false",
                    // Hundreds of volumes go at the same time.
                    "--kube-api-qps=500",
                    "--kube-api-burst=1000",
                    "--service-account-private-key-file=accounts.key",
                    "--controllers=namespace-controller,resourcequota-controller,\
                     serviceaccount-controller,garbage-collector-controller,\
                     persistentvolumeclaim-protection-controller",
                ])
        })
    }

    fn launch(
        &self,
        program: &str,
        name: &str,
        with: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Result<Child> {
        let log = std::fs::File::create(self.dir.join(format!("{name}.log")))?;
        let mut command = Command::new(programs::directory()?.join(program));
        let child = with(&mut command)
            .current_dir(&self.dir)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .with_context(|| format!("starting {program}"))?;
        std::fs::write(self.dir.join(format!("{name}.pid")), child.id().to_string())?;
        Ok(child)
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        self.kill_api();
        for server in &mut self.servers {
            let _ = server.kill();
            let _ = server.wait();
        }
    }
}

impl Ports {
    fn free() -> Result<Self> {
        Ok(Self {
            api: any_free()?,
            etcd: any_free()?,
            etcd_peers: any_free()?,
            controllers: any_free()?,
        })
    }
}

/// The namespace and the name of an object.
fn names(object: &impl Resource) -> Result<(String, String)> {
    let meta = object.meta();
    let namespace = meta.namespace.clone().context("a namespace")?;
    Ok((namespace, meta.name.clone().context("a name")?))
}

fn guard_of(dir: &Path) -> Result<Child> {
    const SCRIPT: &str = r#"
        for file in "$0"/*.pid; do pid=$(cat "$file") && end KILL; done
        rm -rf "$0""#;
    guard::afterwards(SCRIPT, [dir])
}
