//! Keeps other stacks away from a port between choosing it and listening on it.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, TcpListener};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// The ports that a starting stack has reserved, until this value is dropped.
///
/// Each reservation is an abstract Unix socket. Like a port, its name is shared by all users of a
/// network namespace, and is released however the process ends.
#[derive(Debug, Default)]
pub struct Reservations(BTreeMap<u16, UnixDatagram>);

impl Reservations {
    /// Reserves a port. Returns false if another stack has reserved it.
    pub fn add(&mut self, port: u16) -> bool {
        if self.0.contains_key(&port) {
            return true;
        }
        let name = SocketAddr::from_abstract_name(format!("devart-port-{port}"));
        match name.and_then(|it| UnixDatagram::bind_addr(&it)) {
            Ok(socket) => {
                self.0.insert(port, socket);
                true
            }
            // Where such sockets are forbidden, a stack starts without reservations.
            Err(error) => error.kind() != ErrorKind::AddrInUse,
        }
    }

    /// Reserves a port unless it is reserved or in use.
    pub fn add_if_free(&mut self, port: u16) -> bool {
        if self.0.contains_key(&port) {
            return false;
        }
        // In this order: the probe listens for a moment, which could fail another stack's server.
        let is_added = self.add(port) && is_free(port);
        if !is_added {
            self.0.remove(&port);
        }
        is_added
    }
}

/// Whether no process listens on this port of 127.0.0.1.
pub fn is_free(port: u16) -> bool {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()
}
