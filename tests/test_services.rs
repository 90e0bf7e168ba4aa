//! The gateway, the bridges, the command line and the SDKs.

use devart_tests::support;

mod applications;
mod cli;
mod gateway;
mod github;
mod knowledge;
mod mcp;
mod network;
mod rabbitmq;
mod real;
mod runner;
mod sandboxes;
mod sdk;
mod slack;
mod telegram;
mod tools;
mod traces;
mod webhooks;
