//! Gateways under load: their rate in each turn, and the CPU time that a call takes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Result;

use super::client::{CHAT, request};
use super::servers::Server;
use crate::cpu;
use crate::http_load::Load;

pub const CLIENTS: u32 = 64;

pub struct Contender {
    pub name: &'static str,
    /// Calls per second in each turn.
    pub rates: Vec<f64>,
    load: Load,
    /// The processes of Postgres, of the gateways, and of the provider.
    pids: [Vec<u32>; 3],
    cpu_ms: [f64; 3],
    calls: u64,
}

impl Contender {
    /// The clients are spread over the gateways, and each call uses the next of the keys.
    pub fn new(
        name: &'static str,
        gateways: &[&Server],
        keys: &[String],
        provider: &Server,
        postmaster: u32,
    ) -> Self {
        let (keys, next) = (keys.to_vec(), AtomicUsize::new(0));
        let call = move || {
            let key = &keys[next.fetch_add(1, Ordering::Relaxed) % keys.len()];
            let body = request(CHAT, 4, "");
            format!(
                "POST {CHAT} HTTP/1.1\r\nhost: 127.0.0.1\r\nauthorization: Bearer {key}\r\n\
                 content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
        };
        Self {
            name,
            rates: Vec::new(),
            load: Load {
                servers: gateways.iter().map(|it| it.address).collect(),
                request: Arc::new(call),
                expected: "HTTP/1.1 200",
                connections: CLIENTS,
            },
            pids: [
                vec![postmaster],
                gateways.iter().map(|it| it.child.id()).collect(),
                vec![provider.child.id()],
            ],
            cpu_ms: [0.0; 3],
            calls: 0,
        }
    }

    /// Opens the gateways' connections and fills their plan caches.
    pub fn warm_up(&self) -> Result<()> {
        self.load.measure(Duration::from_millis(1500)).map(drop)
    }

    pub fn take_turn(&mut self, length: Duration) -> Result<()> {
        for (total, pids) in self.cpu_ms.iter_mut().zip(&self.pids) {
            *total -= cpu::used_ms(pids)?;
        }
        let (calls, took) = self.load.count(length)?;
        for (total, pids) in self.cpu_ms.iter_mut().zip(&self.pids) {
            *total += cpu::used_ms(pids)?;
        }
        self.calls += calls;
        self.rates.push(calls as f64 / took.as_secs_f64());
        Ok(())
    }

    pub fn text(&self) -> String {
        let rate = self.rates.iter().sum::<f64>() / self.rates.len() as f64;
        let [postgres, gateway, provider] = self.cpu_ms.map(|ms| ms / self.calls as f64);
        format!(
            "{rate:.0} calls/s; CPU per call: Postgres {postgres:.2} ms, gateway {gateway:.2} ms, \
             mock provider {provider:.2} ms"
        )
    }
}
