//! A connection to a walsender. The workspace's drivers cannot open one, because they support
//! neither the `replication` parameter nor bidirectional COPY.

use std::io;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use axum::body::Bytes;
use bytes::{BufMut, BytesMut};
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::{COPY_OUT_RESPONSE_TAG, ErrorResponseBody, Message};
use postgres_protocol::message::frontend;
use rustls::pki_types::ServerName;
use secrecy::ExposeSecret;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::TlsConnector;

use super::address::Address;
use super::tls::{self, Mode};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The read buffer size.
const READ_BYTES: usize = 64 * 1024;

/// CopyBothResponse, which has the same layout as CopyOutResponse.
const COPY_BOTH_RESPONSE_TAG: u8 = b'W';

/// Session settings that fix the text format of values.
const SETTINGS: &str = "-c datestyle=ISO -c intervalstyle=postgres -c timezone=UTC \
                        -c extra_float_digits=1 -c bytea_output=hex";

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

/// An error response from Postgres.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    pub sqlstate: String,
    pub message: String,
}

/// A session that can read the WAL.
pub struct Connection {
    stream: Box<dyn Stream>,
    incoming: BytesMut,
    outgoing: BytesMut,
}

impl Connection {
    /// Connects and logs in.
    ///
    /// # Errors
    /// [`Refusal`] for a Postgres error, or a network error.
    pub async fn open(address: &Address) -> anyhow::Result<Self> {
        let opened = tokio::time::timeout(CONNECT_TIMEOUT, Self::open_slowly(address));
        opened.await.context("the database is not responding")?
    }

    async fn open_slowly(address: &Address) -> anyhow::Result<Self> {
        let mut connection = Self {
            stream: connect(address).await?,
            incoming: BytesMut::new(),
            outgoing: BytesMut::new(),
        };
        let parameters = [
            ("user", address.user.as_str()),
            ("database", &address.database),
            ("replication", "database"),
            ("application_name", "devart-realtime"),
            ("client_encoding", "UTF8"),
            ("options", SETTINGS),
        ];
        frontend::startup_message(parameters, &mut connection.outgoing)?;
        connection.flush().await?;
        connection.log_in(address).await?;
        connection.finish().await?;
        Ok(connection)
    }

    async fn log_in(&mut self, address: &Address) -> anyhow::Result<()> {
        let password = address.password.expose_secret().as_bytes();
        loop {
            match self.message().await? {
                Message::AuthenticationOk => return Ok(()),
                Message::AuthenticationCleartextPassword => {
                    frontend::password_message(password, &mut self.outgoing)?;
                }
                Message::AuthenticationMd5Password(body) => {
                    let hash = md5_hash(address.user.as_bytes(), password, body.salt());
                    frontend::password_message(hash.as_bytes(), &mut self.outgoing)?;
                }
                Message::AuthenticationSasl(body) => {
                    let mechanisms: Vec<&str> = body.mechanisms().collect()?;
                    ensure!(
                        mechanisms.contains(&SCRAM_SHA_256),
                        "the database requested an unsupported authentication method"
                    );
                    self.prove(password).await?;
                }
                _ => bail!("the database requested an unsupported authentication method"),
            }
            self.flush().await?;
        }
    }

    /// Performs SCRAM authentication (RFC 5802), which also verifies the server.
    async fn prove(&mut self, password: &[u8]) -> anyhow::Result<()> {
        let mut proof = ScramSha256::new(password, ChannelBinding::unsupported());
        frontend::sasl_initial_response(SCRAM_SHA_256, proof.message(), &mut self.outgoing)?;
        self.flush().await?;
        let Message::AuthenticationSaslContinue(body) = self.message().await? else {
            bail!("the database aborted authentication");
        };
        proof.update(body.data())?;
        frontend::sasl_response(proof.message(), &mut self.outgoing)?;
        self.flush().await?;
        let Message::AuthenticationSaslFinal(body) = self.message().await? else {
            bail!("the database aborted authentication");
        };
        Ok(proof.finish(body.data())?)
    }

    /// Runs a command and discards its result.
    ///
    /// # Errors
    /// [`Refusal`] for a Postgres error, or a network error.
    pub async fn run(&mut self, command: &str) -> anyhow::Result<()> {
        frontend::query(command, &mut self.outgoing)?;
        self.flush().await?;
        self.finish().await
    }

    /// Skips messages until the server is ready for the next command.
    async fn finish(&mut self) -> anyhow::Result<()> {
        while !matches!(self.message().await?, Message::ReadyForQuery(_)) {}
        Ok(())
    }

    /// Starts a bidirectional COPY.
    ///
    /// # Errors
    /// [`Refusal`] for a Postgres error, or a network error.
    pub async fn begin_copy(&mut self, command: &str) -> anyhow::Result<()> {
        frontend::query(command, &mut self.outgoing)?;
        self.flush().await?;
        while !matches!(self.message().await?, Message::CopyOutResponse(_)) {}
        Ok(())
    }

    /// Waits for the next CopyData message.
    ///
    /// # Errors
    /// [`Refusal`] for a Postgres error. Also fails on a network error or at the end of the COPY.
    pub async fn receive(&mut self) -> anyhow::Result<Bytes> {
        loop {
            match self.message().await? {
                Message::CopyData(body) => return Ok(body.into_bytes()),
                Message::CopyDone | Message::ReadyForQuery(_) => {
                    bail!("the database ended the replication")
                }
                _ => {}
            }
        }
    }

    /// Returns the next CopyData message if it is already buffered.
    ///
    /// # Errors
    /// As for [`Self::receive`].
    pub fn receive_now(&mut self) -> anyhow::Result<Option<Bytes>> {
        while let Some(message) = self.parse()? {
            if let Message::CopyData(body) = message {
                return Ok(Some(body.into_bytes()));
            }
        }
        Ok(None)
    }

    /// Sends a CopyData message to the server.
    ///
    /// # Errors
    /// On a network error.
    pub async fn send(&mut self, piece: &[u8]) -> io::Result<()> {
        let length = u32::try_from(piece.len() + 4).map_err(io::Error::other)?;
        self.outgoing.put_u8(b'd');
        self.outgoing.put_u32(length);
        self.outgoing.put_slice(piece);
        self.flush().await
    }

    async fn message(&mut self) -> anyhow::Result<Message> {
        loop {
            if let Some(message) = self.parse()? {
                return Ok(message);
            }
            self.incoming.reserve(READ_BYTES);
            let read = self.stream.read_buf(&mut self.incoming).await?;
            ensure!(read > 0, "the database closed the connection");
        }
    }

    fn parse(&mut self) -> anyhow::Result<Option<Message>> {
        if self.incoming.first() == Some(&COPY_BOTH_RESPONSE_TAG) {
            self.incoming[0] = COPY_OUT_RESPONSE_TAG;
        }
        match Message::parse(&mut self.incoming)? {
            Some(Message::ErrorResponse(body)) => Err(refusal(&body).into()),
            message => Ok(message),
        }
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.stream.write_all_buf(&mut self.outgoing).await?;
        self.stream.flush().await
    }
}

async fn connect(address: &Address) -> anyhow::Result<Box<dyn Stream>> {
    if let Some(socket) = address.socket() {
        return Ok(Box::new(UnixStream::connect(socket).await?));
    }
    let mut stream = TcpStream::connect((address.host.as_str(), address.port)).await?;
    stream.set_nodelay(true)?;
    if address.tls.mode == Mode::Off {
        return Ok(Box::new(stream));
    }
    let mut request = BytesMut::new();
    frontend::ssl_request(&mut request);
    stream.write_all(&request).await?;
    if stream.read_u8().await? != b'S' {
        ensure!(
            address.tls.mode == Mode::Prefer,
            "the database does not support TLS, which sslmode requires"
        );
        return Ok(Box::new(stream));
    }
    let connector = TlsConnector::from(Arc::new(tls::configuration(&address.tls)?));
    let name = ServerName::try_from(address.host.clone())?;
    Ok(Box::new(connector.connect(name, stream).await?))
}

fn refusal(body: &ErrorResponseBody) -> Refusal {
    let (mut sqlstate, mut message) = (String::new(), String::new());
    let mut fields = body.fields();
    while let Ok(Some(field)) = fields.next() {
        let value = || String::from_utf8_lossy(field.value_bytes()).into_owned();
        match field.type_() {
            b'C' => sqlstate = value(),
            b'M' => message = value(),
            _ => {}
        }
    }
    Refusal { sqlstate, message }
}
