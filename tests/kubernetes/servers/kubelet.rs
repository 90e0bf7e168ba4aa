//! What a node answers to the API server: commands in containers, by WebSocket, and their logs.

use std::io::{self, SeekFrom};
use std::net::Ipv4Addr;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::{SinkExt, StreamExt};
use reqwest::Url;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncSeekExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::ChildStdin;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::Role;
use tokio_util::task::AbortOnDropHandle;

use super::container::Container;
use super::node::Inner;
use devart_tests::certificate::Certificate;

/// The protocol of commands: the first byte of each message says what it is.
const PROTOCOL: &str = "v5.channel.k8s.io";
const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;
const CLOSE: u8 = 255;

type Connection = BufReader<TlsStream<TcpStream>>;

/// Answers until the handle is dropped; gives the port.
pub async fn serve(
    certificate: &Certificate,
    node: Arc<Inner>,
) -> Result<(u16, AbortOnDropHandle<()>)> {
    let chain = CertificateDer::from_pem_file(&certificate.certificate)?;
    let key = PrivateKeyDer::from_pem_file(&certificate.key)?;
    let config =
        ServerConfig::builder_with_provider(devart_kit::http_client::ring_provider().into())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth();
    let tls = TlsAcceptor::from(Arc::new(config.with_single_cert(vec![chain], key)?));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let port = listener.local_addr()?.port();
    let serving = tokio::spawn(async move {
        while let Ok((connection, _)) = listener.accept().await {
            let (tls, node) = (tls.clone(), Arc::clone(&node));
            tokio::spawn(async move {
                let connection = BufReader::new(tls.accept(connection).await?);
                answer(connection, &node).await
            });
        }
    });
    Ok((port, AbortOnDropHandle::new(serving)))
}

async fn answer(mut connection: Connection, node: &Inner) -> Result<()> {
    let head = read_head(&mut connection).await?;
    let target = head[0]
        .split(' ')
        .nth(1)
        .context("a request has a target")?;
    let url = Url::parse(&format!("https://node{target}"))?;
    let path: Vec<&str> = url.path_segments().context("a path")?.collect();
    match path[..] {
        ["exec", namespace, pod, _] => {
            let command = asked(&url, "command");
            let cell = node.container(namespace, pod).await?;
            let container = cell.get().context("it has started")?;
            run(upgrade(connection, &head).await?, container, &command).await
        }
        ["containerLogs", namespace, pod, _] => {
            let cell = node.container(namespace, pod).await?;
            let container = cell.get().context("it has started")?;
            let follows = asked(&url, "follow") == ["true"];
            send_log(connection, container, follows).await
        }
        _ => bail!("a node answers no {path:?} here"),
    }
}

/// The values of a parameter.
fn asked(url: &Url, name: &str) -> Vec<String> {
    let values = url.query_pairs().filter(|it| it.0 == name);
    values.map(|(_, value)| value.into_owned()).collect()
}

async fn read_head(connection: &mut Connection) -> Result<Vec<String>> {
    let mut head = Vec::new();
    loop {
        let mut line = String::new();
        connection.read_line(&mut line).await?;
        match line.trim_end() {
            "" => return Ok(head),
            line => head.push(line.to_owned()),
        }
    }
}

async fn upgrade(
    mut connection: Connection,
    head: &[String],
) -> Result<WebSocketStream<Connection>> {
    let accept = accept_key(head).context("a key")?;
    let answer = format!(
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Accept: {accept}\r\nSec-WebSocket-Protocol: {PROTOCOL}\r\n\r\n"
    );
    connection.write_all(answer.as_bytes()).await?;
    connection.flush().await?;
    Ok(WebSocketStream::from_raw_socket(connection, Role::Server, None).await)
}

fn accept_key(head: &[String]) -> Option<String> {
    let mut headers = head.iter().filter_map(|it| it.split_once(": "));
    let (_, key) = headers.find(|(name, _)| name.eq_ignore_ascii_case("sec-websocket-key"))?;
    Some(derive_accept_key(key.as_bytes()))
}

/// Carries what a command reads and writes. Whoever hangs up leaves it running.
async fn run(
    socket: WebSocketStream<Connection>,
    container: &Container,
    command: &[String],
) -> Result<()> {
    let mut child = container.exec(command)?;
    let (mut to_caller, mut from_caller) = socket.split();
    let (stdin, fed) = feed(child.stdin.take().context("its input")?);
    let mut stdin = Some(stdin);
    let (pieces, mut written) = mpsc::channel(16);
    let stdout = child.stdout.take().context("its output")?;
    let stderr = child.stderr.take().context("its errors")?;
    tokio::spawn(read(STDOUT, stdout, pieces.clone()));
    tokio::spawn(read(STDERR, stderr, pieces));
    let mut is_heard = true;
    loop {
        tokio::select! {
            piece = written.recv() => match piece {
                Some(piece) if is_heard => is_heard = to_caller.send(piece).await.is_ok(),
                Some(_) => {}
                None => break,
            },
            message = from_caller.next(), if is_heard => {
                is_heard = message.and_then(Result::ok).is_some_and(|it| hear(&it, &mut stdin));
            }
        }
    }
    drop(stdin);
    // containerd never reports the end of a command that has left much of its input unread.
    fed.await?.context("its input was not read")?;
    let mut status = vec![STATUS];
    status.extend(told(child.wait().await?).to_string().into_bytes());
    to_caller.send(Message::binary(status)).await?;
    to_caller.close().await?;
    Ok(())
}

/// Passes on what the caller writes to the command; gives whether the caller is still there.
fn hear(message: &Message, stdin: &mut Option<mpsc::UnboundedSender<Vec<u8>>>) -> bool {
    let Message::Binary(bytes) = message else {
        return !message.is_close();
    };
    match **bytes {
        [CLOSE, STDIN] => *stdin = None,
        [STDIN, ref written @ ..] => {
            if let Some(stdin) = stdin {
                let _ = stdin.send(written.to_vec());
            }
        }
        _ => {}
    }
    true
}

/// Who waits for a command to read must not keep it from writing.
fn feed(mut stdin: ChildStdin) -> (mpsc::UnboundedSender<Vec<u8>>, JoinHandle<io::Result<()>>) {
    let (sender, mut pieces) = mpsc::unbounded_channel::<Vec<u8>>();
    let fed = tokio::spawn(async move {
        while let Some(piece) = pieces.recv().await {
            stdin.write_all(&piece).await?;
        }
        Ok(())
    });
    (sender, fed)
}

async fn read(channel: u8, mut written: impl AsyncRead + Unpin, pieces: mpsc::Sender<Message>) {
    let mut buffer = vec![0; 16 * 1024];
    while let Ok(length @ 1..) = written.read(&mut buffer).await {
        let piece = [&[channel], &buffer[..length]].concat();
        if pieces.send(Message::binary(piece)).await.is_err() {
            return;
        }
    }
}

/// How a command ended, in Kubernetes' words.
fn told(status: ExitStatus) -> Value {
    let code = status.code().or(status.signal().map(|it| 128 + it));
    match code {
        Some(0) => json!({"metadata": {}, "status": "Success"}),
        code => json!({
            "metadata": {}, "status": "Failure", "reason": "NonZeroExitCode",
            "details": {"causes": [{
                "reason": "ExitCode", "message": code.unwrap_or(1).to_string(),
            }]},
        }),
    }
}

async fn send_log(mut connection: Connection, container: &Container, follows: bool) -> Result<()> {
    let head = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n";
    connection.write_all(head).await?;
    let mut log = tokio::fs::File::open(&container.log).await?;
    log.seek(SeekFrom::Start(0)).await?;
    loop {
        let mut piece = Vec::new();
        log.read_to_end(&mut piece).await?;
        connection.write_all(&piece).await?;
        connection.flush().await?;
        if !follows || container.has_ended().await {
            connection.shutdown().await?;
            return Ok(());
        }
        sleep(Duration::from_millis(50)).await;
    }
}
