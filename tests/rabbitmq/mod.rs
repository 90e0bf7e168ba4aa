//! Tasks over RabbitMQ, with a real broker, the real bridge and the real API.

mod deletions;
mod fixtures;
mod harm;
mod invitations;
mod lanes;
mod logins;
mod outages;
mod outcomes;
mod tls;

use fixtures::*;
