//! Third-party programs with large downloads. Only `make test-real` runs these.

mod aider;
mod chromium;
mod coding_agents;
mod deploy;
mod deployment;
mod evidence;
mod first_files;
mod frameworks;
mod gateway;
mod issues;
mod llama;
mod mcp;
mod nextjs;
mod phoenix;
mod rabbitmq;
mod repositories;
mod reviews;
mod sandboxed_agents;
mod verdicts;
