//! Third-party programs with large downloads. Only `make test-real` runs these.

mod deploy;
mod coding_agents;
mod deployment;
mod gateway;
mod llama;
mod rabbitmq;
