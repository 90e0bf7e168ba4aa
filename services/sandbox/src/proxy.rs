//! The egress path of a sandbox: an HTTP proxy that allows only listed destinations. TLS and other
//! protocols use CONNECT.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use devart_kit::sandbox::{Egress, RunnerError};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream, lookup_host};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::discovery::Discovery;
use crate::egress::addresses;
use crate::wire::PROXY;

/// The maximum number of connections per sandbox.
const MOST: usize = 128;

/// The maximum size of a request's headers, in bytes.
const LARGEST_HEAD: usize = 32 * 1024;

/// The timeout for reading the headers, and for connecting to the destination.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The pause after a failed accept.
const PAUSE: Duration = Duration::from_millis(100);

/// Hop-by-hop headers, which are not forwarded. Each connection serves a single host.
const OWN_HEADERS: [&str; 4] = [
    "connection",
    "proxy-authorization",
    "proxy-connection",
    "keep-alive",
];

/// The hosts that mean the sandbox itself, and bypass the proxy.
pub const LOOPBACK: [&str; 4] = ["localhost", "127.0.0.1", "0.0.0.0", "::1"];

/// The first hosts and ports that were refused because they are not listed.
pub type Refused = watch::Sender<BTreeSet<String>>;
const MAX_REFUSED: usize = 20;

/// The variables that point programs at the proxy. Libraries read different ones.
pub fn environment() -> impl Iterator<Item = (&'static str, String)> {
    let names = ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"];
    let proxies = names.map(|name| (name, format!("http://{PROXY}")));
    let exceptions = ["NO_PROXY", "no_proxy"].map(|name| (name, LOOPBACK.join(",")));
    proxies.into_iter().chain(exceptions)
}

/// Takes over a listening socket that a sandbox has sent.
pub fn adopt(listener: OwnedFd) -> io::Result<TcpListener> {
    let listener = std::net::TcpListener::from(listener);
    listener.set_nonblocking(true)?;
    TcpListener::from_std(listener)
}

/// Proxies connections to the destinations that `egress` allows, and to the hosts and ports in
/// `services` whatever their addresses, until dropped. `discovery` also allows every public host.
pub async fn serve(
    listener: TcpListener,
    egress: Egress,
    discovery: Option<Discovery>,
    services: Vec<(String, u16)>,
    refused: Refused,
) {
    let allowed = Arc::new((egress, discovery, services));
    let handle = move |client| {
        let (allowed, refused) = (Arc::clone(&allowed), refused.clone());
        async move { pass(client, &allowed.0, allowed.1.as_ref(), &allowed.2, &refused).await }
    };
    accept(listener, handle).await;
}

/// Connects every client to one host and port, until dropped.
pub async fn forward(listener: TcpListener, service: (String, u16)) {
    let handle = move |mut client: TcpStream| {
        let connecting = TcpStream::connect(service.clone());
        async move { relay(&mut client, &mut connecting.await?).await }
    };
    accept(listener, handle).await;
}

async fn relay(client: &mut TcpStream, server: &mut TcpStream) -> io::Result<()> {
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    copy_bidirectional(client, server).await.map(drop)
}

async fn accept<F>(listener: TcpListener, handle: impl Fn(TcpStream) -> F)
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    let places = Arc::new(Semaphore::new(MOST));
    let mut connections = JoinSet::new();
    while let Ok(place) = Arc::clone(&places).acquire_owned().await {
        while connections.try_join_next().is_some() {}
        // Accept errors are transient: the client is gone, or no file descriptor is free.
        let Ok((client, _)) = listener.accept().await else {
            sleep(PAUSE).await;
            continue;
        };
        let handling = handle(client);
        connections.spawn(async move {
            // A disconnect on either side needs no handling.
            let _ = handling.await;
            drop(place);
        });
    }
}

async fn pass(
    mut client: TcpStream,
    egress: &Egress,
    discovery: Option<&Discovery>,
    services: &[(String, u16)],
    refused: &Refused,
) -> io::Result<()> {
    let asked = timeout(TIMEOUT, read_head(&mut client)).await;
    let Some((head, rest)) = asked.unwrap_or(Ok(None))? else {
        return refuse(client, "400 Bad Request", "this proxy supports only HTTP").await;
    };
    let Some(wish) = Wish::read(&head) else {
        let detail = "this proxy accepts only CONNECT host:port and http://host/ URLs";
        return refuse(client, "400 Bad Request", detail).await;
    };
    let addresses = match wish.addresses(egress, discovery, services).await {
        Ok(addresses) => addresses,
        Err(error) => {
            let status = match error {
                RunnerError::Refused(_) => "403 Forbidden",
                _ => "502 Bad Gateway",
            };
            return refuse(client, status, &error.to_string()).await;
        }
    };
    if addresses.is_empty() {
        let destination = format!(
            "{:.255}:{}",
            wish.host.escape_debug().to_string(),
            wish.port
        );
        refused.send_if_modified(|it| it.len() < MAX_REFUSED && it.insert(destination));
        let detail = format!("this sandbox may not reach {}:{}", wish.host, wish.port);
        return refuse(client, "403 Forbidden", &detail).await;
    }
    let Ok(Ok(mut server)) = timeout(TIMEOUT, TcpStream::connect(&*addresses)).await else {
        let detail = format!("{}:{} is not responding", wish.host, wish.port);
        return refuse(client, "502 Bad Gateway", &detail).await;
    };
    match wish.head {
        Some(head) => server.write_all(head.as_bytes()).await?,
        None => client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?,
    }
    server.write_all(&rest).await?;
    relay(&mut client, &mut server).await
}

/// Reads a request's headers. Also returns any bytes that followed them.
async fn read_head(client: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<(String, Vec<u8>)>> {
    let mut read: Vec<u8> = Vec::new();
    // The headers may arrive byte by byte, and `httparse` would rescan them each time.
    let mut seen = 0;
    loop {
        let end = read[seen..].windows(4).position(|it| it == b"\r\n\r\n");
        if let Some(end) = end {
            let rest = read.split_off(seen + end + 4);
            return Ok(String::from_utf8(read).ok().map(|head| (head, rest)));
        }
        seen = read.len().saturating_sub(3);
        if read.len() > LARGEST_HEAD || client.read_buf(&mut read).await? == 0 {
            return Ok(None);
        }
    }
}

async fn refuse(mut client: TcpStream, status: &str, detail: &str) -> io::Result<()> {
    let length = detail.len() + 1;
    let answer = format!(
        "HTTP/1.1 {status}\r\ncontent-type: text/plain\r\ncontent-length: {length}\r\n\
         connection: close\r\n\r\n{detail}\n"
    );
    client.write_all(answer.as_bytes()).await
}

/// A parsed proxy request.
#[derive(Debug, PartialEq, Eq)]
struct Wish {
    host: String,
    port: u16,
    /// The request line and headers to forward. `None` for a CONNECT tunnel.
    head: Option<String>,
}

impl Wish {
    async fn addresses(
        &self,
        egress: &Egress,
        discovery: Option<&Discovery>,
        services: &[(String, u16)],
    ) -> Result<Vec<SocketAddr>, RunnerError> {
        let destination = (self.host.to_lowercase(), self.port);
        if services.contains(&destination) {
            return Ok(lookup_host(destination).await?.collect());
        }
        let listed = addresses(egress, &self.host, self.port).await?;
        match discovery.filter(|_| listed.is_empty()) {
            Some(discovery) => discovery.addresses(egress, &self.host, self.port).await,
            None => Ok(listed),
        }
    }

    fn read(head: &str) -> Option<Self> {
        let mut headers = vec![httparse::EMPTY_HEADER; head.lines().count()];
        let mut request = httparse::Request::new(&mut headers);
        if request.parse(head.as_bytes()) != Ok(httparse::Status::Complete(head.len())) {
            return None;
        }
        let (method, target, version) = (request.method?, request.path?, request.version?);
        if method == "CONNECT" {
            let (host, port) = authority(target, None)?;
            return Some(Self {
                host,
                port,
                head: None,
            });
        }
        let target = target.strip_prefix("http://")?;
        let end = target.find(['/', '?']).unwrap_or(target.len());
        let (host, port) = authority(&target[..end], Some(80))?;
        let path = match &target[end..] {
            path if path.starts_with('/') => path.to_owned(),
            path => format!("/{path}"),
        };
        let mut head = format!("{method} {path} HTTP/1.{version}\r\n");
        for header in request.headers.iter().filter(|it| is_for_server(it.name)) {
            let value = str::from_utf8(header.value).ok()?;
            head.extend([header.name, ": ", value, "\r\n"]);
        }
        // Disable keep-alive, because the next request may be for another host.
        head.push_str("connection: close\r\n\r\n");
        Some(Self {
            host,
            port,
            head: Some(head),
        })
    }
}

fn is_for_server(name: &str) -> bool {
    !OWN_HEADERS.iter().any(|it| name.eq_ignore_ascii_case(it))
}

fn authority(text: &str, usual_port: Option<u16>) -> Option<(String, u16)> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !port.contains(']') => (host, port.parse().ok()?),
        _ => (text, usual_port?),
    };
    let host = host
        .strip_prefix('[')
        .and_then(|it| it.strip_suffix(']'))
        .unwrap_or(host);
    (!host.is_empty() && !host.contains('@')).then(|| (host.to_owned(), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wish(host: &str, port: u16, head: Option<&str>) -> Option<Wish> {
        Some(Wish {
            host: host.to_owned(),
            port,
            head: head.map(str::to_owned),
        })
    }

    #[test]
    fn request_target_is_parsed_and_proxy_headers_are_removed() {
        let head = "GET http://a.example/b?c HTTP/1.1\r\nHost: a.example\r\n\
                    Proxy-Connection: keep-alive\r\n\r\n";
        let told = "GET /b?c HTTP/1.1\r\nHost: a.example\r\nconnection: close\r\n\r\n";
        assert_eq!(Wish::read(head), wish("a.example", 80, Some(told)));
        let head = "GET http://[::1]:8080 HTTP/1.1\r\n\r\n";
        let told = "GET / HTTP/1.1\r\nconnection: close\r\n\r\n";
        assert_eq!(Wish::read(head), wish("::1", 8080, Some(told)));
        let head = "CONNECT a.example:443 HTTP/1.1\r\n\r\n";
        assert_eq!(Wish::read(head), wish("a.example", 443, None));
    }

    #[tokio::test]
    async fn a_head_is_read_in_whatever_pieces_it_comes() {
        let head = "CONNECT a.example:443 HTTP/1.1\r\nHost: a.example\r\n\r\n";
        for size in [1, 2, 3, 4, 7, 4096] {
            let (mut client, mut proxy) = tokio::io::duplex(size);
            let sending = tokio::spawn(async move {
                // Nobody may be there any more for all of it.
                let _ = client.write_all(format!("{head}more").as_bytes()).await;
            });
            let read = read_head(&mut proxy).await.expect("read");
            let (read, rest) = read.expect("a head");
            assert_eq!(read, head, "{size}");
            assert!(b"more".starts_with(&rest), "{size}: {rest:?}");
            drop(proxy);
            sending.await.expect("sent");
        }
    }

    #[test]
    fn malformed_headers_are_refused() {
        for header in [
            "no colon",
            "Host : a",
            "A: b\r\n folded",
            "A: b\rC: d",
            "A: b\n\nC: d",
        ] {
            let head = format!("GET http://a.example/ HTTP/1.1\r\n{header}\r\n\r\n");
            assert_eq!(Wish::read(&head), None, "{header:?}");
        }
    }

    #[test]
    fn request_without_a_host_is_refused() {
        for first in [
            "GET / HTTP/1.1",
            "CONNECT a.example HTTP/1.1",
            "CONNECT :443 HTTP/1.1",
            "GET http://user@a.example/ HTTP/1.1",
            "GET http://a.example:x/ HTTP/1.1",
            "GET",
        ] {
            assert_eq!(Wish::read(&format!("{first}\r\n\r\n")), None, "{first}");
        }
    }
}
