//! The mock provider, the gateway, nginx and LiteLLM, each as a process on the loopback interface.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::run_as::run;
use devart_kit::{descriptors, http_client};
use devart_stack::ports;
use devart_tests::wait::within;
use serde_json::json;

use crate::cluster::BenchCluster;

pub const LITELLM_KEY: &str = "sk-a-key-of-the-benchmark-that-is-long-enough";

/// A running server; dropping it ends it.
pub struct Server {
    pub child: Child,
    pub address: SocketAddr,
    pub url: String,
}

impl Server {
    pub async fn mock_provider() -> Result<Self> {
        // Inherited: it and this process hold a thousand connections each.
        descriptors::raise_limit();
        let (port, mut command) = (ports::any_free()?, own_program("devart")?);
        command.args(["stand-in", "mock-provider", "--port", &port.to_string()]);
        Self::start(command, port, "/served").await
    }

    pub async fn gateway(
        cluster: &BenchCluster,
        provider: &Self,
        mcp_config: Option<&Path>,
    ) -> Result<Self> {
        Self::gateway_at(cluster, &provider.url, mcp_config).await
    }

    pub async fn gateway_at(
        cluster: &BenchCluster,
        provider_url: &str,
        mcp_config: Option<&Path>,
    ) -> Result<Self> {
        let (port, mut command) = (ports::any_free()?, own_program("devart-gateway")?);
        command
            .env("GATEWAY_BIND", format!("127.0.0.1:{port}"))
            .env("GATEWAY_DATABASE_URL", cluster.gateway_url())
            .env("GATEWAY_MAX_CONNECTIONS", "16384")
            .envs(mcp_config.map(|path| ("GATEWAY_MCP_CONFIG", path)))
            .env("GATEWAY_PROVIDER_GOOGLE_URL", provider_url)
            .env("GATEWAY_PROVIDER_GOOGLE_KIND", "gemini")
            .env("GATEWAY_PROVIDER_MOCK_URL", provider_url);
        Self::start(command, port, "/readyz").await
    }

    /// Debian's package is unpacked into `.devart/peers`, since installing it would start a server.
    pub async fn nginx(provider_url: &str) -> Result<Self> {
        let repo = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let dir = Layout { repo }.home().join("peers/nginx");
        let program = dir.join("usr/sbin/nginx");
        if !program.exists() {
            std::fs::create_dir_all(&dir)?;
            let unpack = "apt-get download nginx && dpkg -x nginx_*.deb . && rm nginx_*.deb";
            run(Command::new("sh").args(["-c", unpack]).current_dir(&dir))
                .context("downloading nginx")?;
        }
        let (port, mut command) = (ports::any_free()?, Command::new(program));
        let config = include_str!("../../../nginx.conf")
            .replace("PROVIDER", provider_url.trim_start_matches("http://"))
            .replace("PORT", &port.to_string());
        std::fs::write(dir.join("nginx.conf"), config)?;
        command
            .args(["-e", "stderr", "-c", "nginx.conf", "-p"])
            .arg(dir);
        Self::start(command, port, "/ready").await
    }

    /// Without a database: it enforces no budget and records nothing.
    pub async fn litellm(program: &Path, provider_url: &str, rust_first: bool) -> Result<Self> {
        let model = |name: &str, model: &str, base: String| {
            let parameters = json!({"model": model, "api_base": base, "api_key": "none"});
            json!({"model_name": name, "litellm_params": parameters})
        };
        let config = json!({
            "model_list": [
                model("bench", "openai/gpt-4o", format!("{provider_url}/v1")),
                model("bench-messages", "anthropic/claude-sonnet-4-5", provider_url.to_owned()),
            ],
            "general_settings": {"master_key": LITELLM_KEY},
        });
        let port = ports::any_free()?;
        // JSON is YAML.
        let file = std::env::temp_dir().join(format!("devart-bench-litellm-{port}.yaml"));
        std::fs::write(&file, config.to_string())?;
        let mut command = Command::new(program);
        command
            .args([
                "--host",
                "127.0.0.1",
                "--port",
                &port.to_string(),
                "--config",
            ])
            .arg(&file)
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .envs(rust_first.then_some(("LITELLM_RUST_FIRST", "true")))
            .env("LITELLM_OFFLINE_MODE", "true")
            .env("LITELLM_LOCAL_MODEL_COST_MAP", "true");
        let server = Self::start(command, port, "/health/liveliness").await;
        std::fs::remove_file(file)?;
        server
    }

    async fn start(mut command: Command, port: u16, probe: &str) -> Result<Self> {
        let name = command.get_program().display().to_string();
        let child = command.stdout(Stdio::null()).spawn();
        let mut server = Self {
            child: child.with_context(|| format!("starting {name}"))?,
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            url: format!("http://127.0.0.1:{port}"),
        };
        let client = http_client::local().build()?;
        within(
            Duration::from_secs(300),
            &format!("{name} answers"),
            async || {
                let ended = server.child.try_wait().expect("it is our child");
                assert!(ended.is_none(), "{name} ended: {ended:?}");
                let response = client.get(format!("{}{probe}", server.url)).send().await;
                response.ok()?.error_for_status().ok()
            },
        )
        .await;
        Ok(server)
    }
}

fn own_program(name: &str) -> Result<Command> {
    let mut command = Command::new(std::env::current_exe()?.with_file_name(name));
    command.env_clear();
    Ok(command)
}

impl Drop for Server {
    fn drop(&mut self) {
        // SAFETY: the child is ours and was not waited for. With SIGTERM LiteLLM ends its workers.
        unsafe { libc::kill(self.child.id() as i32, libc::SIGTERM) };
        let _ = self.child.wait();
    }
}
