//! One connection to a tool server: a child process, or a session over HTTP.

use std::collections::HashMap;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rmcp::RoleClient;
use rmcp::model::{
    CallToolRequest, CallToolRequestParams, CallToolResult, CancelledNotificationParam,
    ClientConfig, ClientRequest, Implementation, ProtocolVersion, ServerResult, Tool,
};
use rmcp::service::{
    ClientLifecycleMode, ClientServiceExt, PeerRequestOptions, RunningService, ServiceError,
};
use rmcp::transport::StreamableHttpClientTransport;
use rmcp::transport::async_rw::AsyncRwTransport;
use rmcp::transport::streamable_http_client::StreamableHttpClientTransportConfig;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::{Child, ChildStderr, Command};

use super::config_file::ServerConfig;
use super::http::{Http, LARGEST_MESSAGE};
use super::oauth::Account;

/// The only variables of the gateway that a child process inherits. `npx` and `uvx` need them.
const INHERITED: [&str; 4] = ["PATH", "HOME", "LANG", "TMPDIR"];

/// How long a server may take to accept a cancellation.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a server may take to replace a session that it has ended. The library's five seconds
/// are too short for a busy server, and a timeout leaves a call's outcome unknown.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

const LONGEST_LOG_LINE: u64 = 64 * 1024;

/// A session with a tool server. Dropping it closes the connection and ends the process.
pub struct Session {
    pub client: RunningService<RoleClient, ClientConfig>,
    /// The tools as the server listed them for this session.
    pub tools: Arc<[Tool]>,
    pub account: Option<Arc<Account>>,
    _process: Option<ProcessGroup>,
}

impl Session {
    /// Opens a session. Tries the older handshake first, because some older servers exit on an
    /// unknown request.
    pub async fn open(name: &str, config: &Arc<ServerConfig>, http: Option<&Http>) -> Result<Self> {
        if let Some(problem) = &config.problem {
            bail!("{problem}");
        }
        let open = |lifecycle| Self::open_with(name, config, http, lifecycle);
        match open(ClientLifecycleMode::Initialize).await {
            Ok(session) => Ok(session),
            Err(error) => {
                let preferred_versions = vec![ProtocolVersion::V_2026_07_28];
                let newer = open(ClientLifecycleMode::Discover { preferred_versions });
                newer.await.map_err(|_| error)
            }
        }
    }

    /// Calls a tool. If `stop` resolves first, sends the server a cancellation with its reason.
    /// Dropping the request would also send one, but not before the session is closed.
    pub async fn call(
        &self,
        params: CallToolRequestParams,
        stop: impl Future<Output = String>,
    ) -> Result<CallToolResult, ServiceError> {
        let request = ClientRequest::CallToolRequest(CallToolRequest::new(params));
        let options = PeerRequestOptions::no_options();
        let sent = self
            .client
            .send_cancellable_request(request, options)
            .await?;
        let id = Some(sent.id.clone());
        let mut response = std::pin::pin!(sent.await_response());
        let reason = tokio::select! {
            biased;
            result = &mut response => return tool_result(result?),
            reason = stop => Some(reason),
        };
        let notice = CancelledNotificationParam::new(id, reason.clone());
        let _ = tokio::time::timeout(CANCEL_TIMEOUT, self.client.notify_cancelled(notice)).await;
        Err(ServiceError::Cancelled { reason })
    }

    async fn open_with(
        name: &str,
        config: &Arc<ServerConfig>,
        http: Option<&Http>,
        lifecycle: ClientLifecycleMode,
    ) -> Result<Self> {
        let mut info = ClientConfig::default();
        info.client_info = Implementation::new("devart-gateway", env!("CARGO_PKG_VERSION"));
        info.protocol_version = ProtocolVersion::V_2025_11_25;
        let (client, _process) = if let Some(http) = http {
            let transport =
                StreamableHttpClientTransport::with_client(http.clone(), over_http(config)?);
            (info.serve_with_lifecycle(transport, lifecycle).await?, None)
        } else {
            let mut process = ProcessGroup::start(config)?;
            let child = &mut process.0;
            let pipes = child.stdout.take().zip(child.stdin.take());
            let ((output, input), errors) = pipes.zip(child.stderr.take()).expect("piped");
            tokio::spawn(log_lines(name.to_owned(), Arc::clone(config), errors));
            let transport = AsyncRwTransport::new_client(output, input);
            let transport = transport.with_max_line_length(LARGEST_MESSAGE);
            let Ok(client) = info.serve_with_lifecycle(transport, lifecycle).await else {
                bail!("its command exited or does not speak MCP; the gateway's log has its output");
            };
            (client, Some(process))
        };
        Ok(Self {
            client,
            tools: Arc::default(),
            account: None,
            _process,
        })
    }
}

/// Extracts a tool's result. `rmcp` parses a result without content as another variant.
fn tool_result(result: ServerResult) -> Result<CallToolResult, ServiceError> {
    match result {
        ServerResult::CallToolResult(result) => Ok(result),
        ServerResult::EmptyResult(_) | ServerResult::TaskAckResult(_) => {
            Ok(CallToolResult::default())
        }
        ServerResult::CustomResult(it)
            if it.0.as_object().is_some_and(|it| it.keys().eq(["_meta"])) =>
        {
            Ok(CallToolResult::default())
        }
        _ => Err(ServiceError::UnexpectedResponse),
    }
}

fn over_http(config: &ServerConfig) -> Result<StreamableHttpClientTransportConfig> {
    let mut headers = HashMap::new();
    for (name, value) in &config.headers {
        let header = name
            .parse()
            .ok()
            .zip(value.trim().as_bytes().try_into().ok());
        headers.extend([header.with_context(|| format!("its header {name} is not valid"))?]);
    }
    let url = config.url.as_deref().unwrap_or_default();
    Ok(StreamableHttpClientTransportConfig::with_uri(url)
        .custom_headers(headers)
        .session_recovery_timeout(RECOVERY_TIMEOUT))
}

/// A child and its descendants, since launchers such as `npx` start the server as a child.
struct ProcessGroup(Child);

impl ProcessGroup {
    fn start(config: &ServerConfig) -> Result<Self> {
        let program = config.command.as_deref().unwrap_or_default();
        let inherited = INHERITED.map(|name| Some((name, std::env::var_os(name)?)));
        let child = Command::new(program)
            .args(&config.args)
            .current_dir(config.cwd.as_deref().unwrap_or("."))
            .env_clear()
            .envs(inherited.into_iter().flatten())
            .envs(&config.env)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn();
        match child {
            Ok(child) => Ok(Self(child)),
            Err(error) => bail!("cannot start {program}: {error}"),
        }
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(id) = self.0.id() {
            let _ = killpg(Pid::from_raw(id.cast_signed()), Signal::SIGTERM);
        }
    }
}

async fn log_lines(server: String, config: Arc<ServerConfig>, errors: ChildStderr) {
    let (mut errors, mut line) = (BufReader::new(errors), Vec::new());
    while let Ok(1..) = (&mut errors)
        .take(LONGEST_LOG_LINE)
        .read_until(b'\n', &mut line)
        .await
    {
        let text = config.secrets.redact(&String::from_utf8_lossy(&line));
        tracing::info!(server, "{}", text.trim_end());
        line.clear();
    }
}
