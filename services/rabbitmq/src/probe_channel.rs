//! A channel for requests that close it when they fail, such as passive declares.
//!
//! lapin keeps a closed channel's error under its number, and fails the next channel with that
//! number. Each failure therefore uses up a number, so this channel has its own connection, which
//! is replaced before the numbers run out.

use std::time::Duration;

use lapin::uri::AMQPUri;
use lapin::{Channel, Connection, ConnectionProperties};
use tokio::time::timeout;

const NAME: &str = "devart-rabbitmq queues";
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Serves one request at a time.
pub struct ProbeChannel {
    address: AMQPUri,
    connection: Option<Connection>,
    /// `None` while it is in use, and after a failed request.
    channel: Option<Channel>,
    /// The number of the last channel of this connection.
    last_number: u16,
}

impl ProbeChannel {
    pub fn to(address: AMQPUri) -> Self {
        Self {
            address,
            connection: None,
            channel: None,
            last_number: 0,
        }
    }

    /// Takes the channel. The caller puts it back if it is still open.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable.
    pub async fn take(&mut self) -> lapin::Result<Channel> {
        let is_open = |it: &Channel| it.status().connected();
        if let Some(channel) = self.channel.take().filter(is_open) {
            return Ok(channel);
        }
        let channel = self.connection().await?.create_channel().await?;
        self.last_number = channel.id();
        Ok(channel)
    }

    /// Keeps the channel for the next request.
    pub fn put_back(&mut self, channel: Channel) {
        self.channel = Some(channel);
    }

    async fn connection(&mut self) -> lapin::Result<&Connection> {
        let last_number = self.last_number;
        let is_usable = |it: &Connection| {
            it.status().connected() && last_number < it.configuration().channel_max()
        };
        let connection = match self.connection.take() {
            Some(connection) if is_usable(&connection) => connection,
            worn_out => {
                worn_out.into_iter().for_each(close);
                self.last_number = 0;
                let properties = ConnectionProperties::default().with_connection_name(NAME.into());
                Connection::connect_uri(self.address.clone(), properties).await?
            }
        };
        Ok(self.connection.insert(connection))
    }
}

/// Closes a connection in the background.
fn close(connection: Connection) {
    tokio::spawn(async move {
        let _ = timeout(CLOSE_TIMEOUT, connection.close(200, "done".into())).await;
    });
}
