//! The tests of Kubernetes are a program of their own, so that no other test compiles its client.

use devart_tests::support;

#[path = "mod.rs"]
mod kubernetes;
