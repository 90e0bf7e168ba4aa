//! Load over HTTP that takes little from the machine it measures: one thread, kept connections,
//! requests as plain text.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// How long the last responses may take.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Requests, each sent as soon as its connection is free.
#[derive(Clone)]
pub struct Load {
    /// The connections are spread over them.
    pub servers: Vec<SocketAddr>,
    pub request: Arc<dyn Fn() -> String + Send + Sync>,
    /// What each answer must begin with.
    pub expected: &'static str,
    pub connections: u32,
}

impl Load {
    /// Requests answered per second.
    pub fn measure(&self, length: Duration) -> Result<f64> {
        let (answered, took) = self.count(length)?;
        Ok(answered as f64 / took.as_secs_f64())
    }

    /// How many requests were answered, and in what time.
    pub fn count(&self, length: Duration) -> Result<(u64, Duration)> {
        let load = self.clone();
        std::thread::spawn(move || {
            tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()?
                .block_on(load.run(length))
        })
        .join()
        .map_err(|_| anyhow::anyhow!("the load's thread panicked"))?
    }

    async fn run(&self, length: Duration) -> Result<(u64, Duration)> {
        let servers = self.servers.iter().copied().cycle();
        let connecting = servers
            .take(self.connections as usize)
            .map(TcpStream::connect);
        let connections = try_join_all(connecting).await.context("connecting")?;
        let started = Instant::now();
        let running = connections
            .into_iter()
            .map(|connection| self.repeat(connection, started + length));
        let answered = tokio::time::timeout(length + TIMEOUT, try_join_all(running)).await;
        let answered = answered.context("waiting for a response")??;
        Ok((answered.iter().sum(), started.elapsed()))
    }

    async fn repeat(&self, mut connection: TcpStream, end: Instant) -> Result<u64> {
        connection.set_nodelay(true)?;
        let mut answer = Vec::with_capacity(4096);
        let mut answered = 0;
        while Instant::now() < end {
            connection.write_all((self.request)().as_bytes()).await?;
            read_answer(&mut connection, &mut answer).await?;
            ensure!(
                answer.starts_with(self.expected.as_bytes()),
                "{}",
                String::from_utf8_lossy(&answer)
            );
            answered += 1;
        }
        Ok(answered)
    }
}

/// Reads one response, head and body.
pub async fn read_answer(connection: &mut TcpStream, answer: &mut Vec<u8>) -> Result<()> {
    answer.clear();
    while length_of(answer).is_none_or(|length| answer.len() < length) {
        let read = connection.read_buf(answer).await?;
        ensure!(read > 0, "the connection was closed");
    }
    Ok(())
}

/// How long the whole answer is, once its head is there.
fn length_of(answer: &[u8]) -> Option<usize> {
    let head = answer.windows(4).position(|bytes| bytes == b"\r\n\r\n")?;
    let text = std::str::from_utf8(&answer[..head]).ok()?;
    let body = text.lines().find_map(|line| {
        let (name, value) = line.split_once(':')?;
        let is_length = name.eq_ignore_ascii_case("content-length");
        is_length.then(|| value.trim().parse::<usize>().ok())?
    });
    Some(head + 4 + body.unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_length_comes_from_its_headers() {
        let whole = b"HTTP/1.1 201 Created\r\nContent-Length: 5\r\n\r\nhello";
        assert_eq!(length_of(whole), Some(whole.len()));
        assert_eq!(length_of(&whole[..30]), None);
        assert_eq!(length_of(b"HTTP/1.1 204 No Content\r\n\r\n"), Some(27));
    }
}
