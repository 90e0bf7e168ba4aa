//! Accepts client connections and enforces connection limits and timeouts.
//!
//! Each connection takes a slot (`Place`), limited in total and per address. A client that gets no
//! slot joins a small overflow queue (`SideDoor`), which serves only health probes and drops its
//! oldest connection when full. Probes therefore work while every slot is taken.

mod header_errors;
mod lingering;
mod permit;
mod tls;
mod tracked_body;
mod write_timeout;

use std::collections::{HashMap, VecDeque};
use std::convert::Infallible;
use std::error::Error;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::{HeaderMap, Request};
use axum::response::Response;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{HttpService, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::AbortHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tower::Service;

use header_errors::{HeaderErrors, Words};
use lingering::Lingering;
use permit::WithPermit;
pub use tls::Tls;
use tracked_body::TrackedBody;
use write_timeout::WriteTimeout;

/// File descriptors reserved for database connections, logs and libraries.
const OTHER_DESCRIPTORS: usize = 200;

/// The maximum number of overflow connections.
const SIDE_DOOR: usize = 32;

/// The handshake and header timeout of an overflow connection.
const SIDE_DOOR_TIMEOUT: Duration = Duration::from_secs(2);

/// The read buffer size. A request's headers must fit in it.
const BUFFER_BYTES: usize = 64 * 1024;

/// The pause after a failed accept, which usually means that no file descriptor is left.
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(100);

/// Accepts connections until shutdown, then waits for the open ones to finish.
pub async fn serve(
    listener: TcpListener,
    handlers: Handlers,
    places: Arc<Places>,
    times: Times,
    shutdown: CancellationToken,
) {
    let connections = TaskTracker::new();
    let side_door = SideDoor::default();
    while let Some(accepted) = shutdown.run_until_cancelled(listener.accept()).await {
        let (stream, peer) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "could not accept a connection: {error}");
                tokio::time::sleep(PAUSE_AFTER_ERROR).await;
                continue;
            }
        };
        let connection = Connection {
            peer,
            handlers: handlers.clone(),
            place: places.take(peer.ip()),
            times,
            shutdown: shutdown.clone(),
        };
        let is_at_side_door = connection.place.is_none();
        let task = connections.spawn(connection.serve(stream));
        if is_at_side_door {
            metrics::counter!("devart_http_connections_refused_total").increment(1);
            side_door.let_in(task.abort_handle());
        }
    }
    drop(listener);
    connections.close();
    connections.wait().await;
}

/// The handlers and TLS settings of a server.
#[derive(Clone)]
pub struct Handlers {
    /// Serves connections that have a slot.
    pub router: Router,
    /// The response on overflow connections, except for health probes.
    pub turned_away: fn() -> Response,
    /// Used for all connections. `None` means plain HTTP.
    pub tls: Option<Tls>,
    /// The response to a request whose headers cannot be parsed.
    pub unreadable: Words,
}

impl Handlers {
    async fn answer(
        &mut self,
        request: Request<Incoming>,
        peer: SocketAddr,
        at_side_door: bool,
    ) -> Result<Response, Infallible> {
        if at_side_door && !is_probe(request.uri().path()) {
            return Ok((self.turned_away)());
        }
        let (head, body) = request.into_parts();
        let (body, end) = TrackedBody::new(body);
        let mut request = Request::from_parts(head, Body::new(body));
        request.extensions_mut().insert(ConnectInfo(peer));
        let mut answer = self.router.call(request).await?;
        end.announce(&mut answer);
        Ok(answer)
    }
}

/// Timeouts for slow clients.
#[derive(Debug, Clone, Copy)]
pub struct Times {
    /// The timeout for the TLS handshake.
    pub handshake: Duration,
    /// The timeout for the first request's headers.
    pub head: Duration,
    /// The timeout for the headers of each later request.
    pub idle: Duration,
    /// The timeout for the client to accept a write.
    pub write: Duration,
}

impl Times {
    fn at_side_door(self) -> Self {
        Self {
            handshake: self.handshake.min(SIDE_DOOR_TIMEOUT),
            head: self.head.min(SIDE_DOOR_TIMEOUT),
            ..self
        }
    }
}

/// Connection slots, limited in total and per address.
pub struct Places {
    most: usize,
    most_per_address: usize,
    taken: Mutex<Taken>,
}

#[derive(Default)]
struct Taken {
    all: usize,
    by_address: HashMap<IpAddr, usize>,
}

impl Places {
    /// Creates the slots. Both limits are capped by the number of available file descriptors.
    pub fn new(most: usize, most_per_address: usize, descriptors: usize) -> Self {
        let room = descriptors
            .saturating_sub(OTHER_DESCRIPTORS + SIDE_DOOR)
            .max(1);
        let most = most.min(room);
        Self {
            most,
            most_per_address: most_per_address.min(most),
            taken: Mutex::default(),
        }
    }

    /// The number of slots in use.
    pub fn taken(&self) -> usize {
        self.lock().all
    }

    /// Takes a slot for a client at this address, if one is free.
    pub fn take(self: &Arc<Self>, address: IpAddr) -> Option<Place> {
        let address = network_of(address);
        let mut taken = self.lock();
        let of_address = taken.by_address.get(&address).copied().unwrap_or(0);
        if taken.all >= self.most || of_address >= self.most_per_address {
            return None;
        }
        taken.all += 1;
        taken.by_address.insert(address, of_address + 1);
        Some(Place {
            places: Arc::clone(self),
            address,
        })
    }

    fn give_back(&self, address: IpAddr) {
        let mut taken = self.lock();
        taken.all -= 1;
        if let Some(count) = taken.by_address.get_mut(&address) {
            *count -= 1;
            if *count == 0 {
                taken.by_address.remove(&address);
            }
        }
    }

    /// Ignores poisoning, because the counts are consistent between any two statements.
    fn lock(&self) -> MutexGuard<'_, Taken> {
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The address that limits are keyed by. An IPv6 client controls its whole /64.
pub fn network_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => IpAddr::V6(Ipv6Addr::from_bits(
            address.to_bits() & !u128::from(u64::MAX),
        )),
        address => address,
    }
}

/// The client address that our proxy appended to `X-Forwarded-For`. Earlier entries come from the
/// caller and are untrusted.
pub fn forwarded_for(headers: &HeaderMap) -> Option<IpAddr> {
    let last = headers.get_all("x-forwarded-for").iter().next_back()?;
    last.to_str().ok()?.rsplit(',').next()?.trim().parse().ok()
}

/// A connection slot, released on drop.
pub struct Place {
    places: Arc<Places>,
    address: IpAddr,
}

impl Drop for Place {
    fn drop(&mut self) {
        self.places.give_back(self.address);
    }
}

/// The overflow connections, oldest first.
#[derive(Default)]
struct SideDoor(Mutex<VecDeque<AbortHandle>>);

impl SideDoor {
    fn let_in(&self, connection: AbortHandle) {
        let mut waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.retain(|connection| !connection.is_finished());
        if waiting.len() >= SIDE_DOOR
            && let Some(eldest) = waiting.pop_front()
        {
            eldest.abort();
        }
        waiting.push_back(connection);
    }
}

struct Connection {
    peer: SocketAddr,
    handlers: Handlers,
    /// `None` for an overflow connection.
    place: Option<Place>,
    times: Times,
    shutdown: CancellationToken,
}

impl Connection {
    async fn serve(mut self, stream: TcpStream) {
        let place = self.place.take();
        let at_side_door = place.is_none();
        let times = match at_side_door {
            true => self.times.at_side_door(),
            false => self.times,
        };
        // Disable Nagle's algorithm, so that a response's body does not wait for its headers' ACK.
        let _ = stream.set_nodelay(true);
        let stream = Lingering::new(WriteTimeout::new(stream, times.write));
        let stream = WithPermit::new(stream, place);
        let Some(tls) = &self.handlers.tls else {
            return self.answer(stream, times, at_side_door).await;
        };
        let shaken = tls.shake_hands(stream, times.handshake);
        if let Some(Some(stream)) = self.shutdown.run_until_cancelled(shaken).await {
            self.answer(stream, times, at_side_door).await;
        }
    }

    /// Serves the requests on the stream until it closes or is upgraded.
    async fn answer<S>(&self, stream: S, times: Times, at_side_door: bool)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let stream = HeaderErrors::new(stream, self.handlers.unreadable);
        let heard = CancellationToken::new();
        let (handlers, peer, hears) = (self.handlers.clone(), self.peer, heard.clone());
        let answer = service_fn(move |request: Request<Incoming>| {
            hears.cancel();
            let mut handlers = handlers.clone();
            async move { handlers.answer(request, peer, at_side_door).await }
        });
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(times.idle)
            .keep_alive(!at_side_door)
            .max_buf_size(BUFFER_BYTES)
            // The buffer limit alone would allow headers of twice this size.
            .max_header_size(BUFFER_BYTES)
            .serve_connection(TokioIo::new(stream), answer)
            .with_upgrades();
        until_it_ends(connection, times.head, &heard, &self.shutdown).await;
    }
}

/// Serves the connection until it ends. Closes it if `heard` is not signalled within `head`.
async fn until_it_ends<I, S>(
    connection: http1::UpgradeableConnection<TokioIo<I>, S>,
    head: Duration,
    heard: &CancellationToken,
    shutdown: &CancellationToken,
) where
    I: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    S: HttpService<Incoming, ResBody = Body>,
    S::Error: Into<Box<dyn Error + Send + Sync>>,
{
    let mut connection = pin!(connection);
    let mut silence = pin!(tokio::time::sleep(head));
    let (mut may_be_silent, mut is_stopping) = (false, false);
    loop {
        tokio::select! {
            ended = connection.as_mut() => {
                if let Err(error) = ended {
                    tracing::debug!(%error, "a connection ended: {error}");
                }
                return;
            }
            () = &mut silence, if !may_be_silent => {
                if !heard.is_cancelled() {
                    metrics::counter!("devart_http_silent_clients_cut_total").increment(1);
                    return;
                }
                may_be_silent = true;
            }
            () = shutdown.cancelled(), if !is_stopping => {
                connection.as_mut().graceful_shutdown();
                is_stopping = true;
            }
        }
    }
}

/// Whether a path is a health or metrics endpoint. These are served even when all other requests
/// are rejected.
pub fn is_probe(path: &str) -> bool {
    matches!(path, "/healthz" | "/readyz" | "/metrics")
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderValue, StatusCode, header};
    use axum::response::IntoResponse;
    use hyper::upgrade::Upgraded;
    use tokio::io::AsyncWriteExt;
    use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

    use super::*;

    fn places(most: usize, per_address: usize) -> Arc<Places> {
        Arc::new(Places::new(most, per_address, 100_000))
    }

    fn address(last: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, last])
    }

    #[test]
    fn connections_are_limited_per_address() {
        let places = places(3, 2);
        let held: Vec<_> = (0..3).map(|_| places.take(address(1))).collect();
        assert_eq!(held.iter().flatten().count(), 2);
        let other = places.take(address(2));
        assert!(other.is_some());
        assert!(places.take(address(3)).is_none(), "all three are taken");
        drop(other);
        assert!(places.take(address(3)).is_some());
        drop(held);
        assert_eq!(places.taken(), 0);
        assert!(places.lock().by_address.is_empty());
    }

    #[test]
    fn connection_limit_fits_the_file_descriptor_limit() {
        let few = Places::new(1_000, 1_000, OTHER_DESCRIPTORS + SIDE_DOOR + 2);
        let places = Arc::new(few);
        let held: Vec<_> = (0..4).map(|_| places.take(address(1))).collect();
        assert_eq!(held.iter().flatten().count(), 2);
    }

    #[test]
    fn a_network_of_ipv6_counts_as_one_address() {
        let of = |text: &str| network_of(text.parse().expect("an address"));
        assert_eq!(of("2001:db8:0:1::1"), of("2001:db8:0:1:ffff::2"));
        assert_ne!(of("2001:db8:0:1::1"), of("2001:db8:0:2::1"));
        assert_eq!(of("::ffff:192.0.2.1"), address(1));
    }

    /// Switches protocols and hands the stream over.
    async fn upgrade(sender: UnboundedSender<Upgraded>, mut request: Request<Body>) -> Response {
        let upgraded = hyper::upgrade::on(&mut request);
        tokio::spawn(async move {
            let _ = sender.send(upgraded.await.expect("upgraded"));
        });
        let mut answer = StatusCode::SWITCHING_PROTOCOLS.into_response();
        let protocol = HeaderValue::from_static("echo");
        answer.headers_mut().insert(header::UPGRADE, protocol);
        let upgrade = HeaderValue::from_static("upgrade");
        answer.headers_mut().insert(header::CONNECTION, upgrade);
        answer
    }

    #[tokio::test]
    async fn upgraded_connection_keeps_its_slot() {
        let (sender, mut upgraded) = unbounded_channel();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("bound");
        let places = places(8, 8);
        let handlers = Handlers {
            router: Router::new().fallback(move |request| upgrade(sender.clone(), request)),
            turned_away: || StatusCode::SERVICE_UNAVAILABLE.into_response(),
            tls: None,
            unreadable: IntoResponse::into_response,
        };
        let second = Duration::from_secs(1);
        let times = Times {
            handshake: second,
            head: second,
            idle: second,
            write: second,
        };
        let stop = CancellationToken::new();
        let server = serve(listener, handlers, Arc::clone(&places), times, stop.clone());
        let server = tokio::spawn(server);
        let mut client = TcpStream::connect(address).await.expect("connected");
        let head = b"GET / HTTP/1.1\r\nhost: h\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n";
        client.write_all(head).await.expect("sent");
        let stream = upgraded.recv().await.expect("a stream");
        stop.cancel();
        server.await.expect("HTTP is over");
        assert_eq!(places.taken(), 1);
        drop(stream);
        assert_eq!(places.taken(), 0);
    }

    #[tokio::test]
    async fn oldest_overflow_connection_is_evicted() {
        let door = SideDoor::default();
        let eldest = tokio::spawn(std::future::pending::<()>());
        door.let_in(eldest.abort_handle());
        for _ in 0..SIDE_DOOR {
            assert!(!eldest.is_finished());
            door.let_in(tokio::spawn(std::future::pending::<()>()).abort_handle());
        }
        assert!(eldest.await.expect_err("aborted").is_cancelled());
    }
}
