//! The runner's agent: the owner of `DEVART_API_KEY`, or an agent that the runner registers itself.

use std::fs::{DirBuilder, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_common::{random, say};
use devart_kit::version::OlderServer;
use sha2::{Digest, Sha256};

use crate::api::Api;

/// Returns a client whose key the API has accepted.
pub async fn connect(
    url: &str,
    project: Option<&str>,
    capabilities: &[String],
    program: &str,
    register: impl AsyncFnOnce(&str, &[String]) -> Result<String>,
) -> Result<Api> {
    if let Some(key) = variable("DEVART_API_KEY") {
        let api = Api::new(url, &key)?;
        let checked = check(&api, project, capabilities).await;
        return name_key(checked, "using DEVART_API_KEY").map(|()| api);
    }
    let place = project.map_or_else(|| url.to_owned(), |name| format!("{url}/p/{name}"));
    let file = key_file(&place, capabilities, program)?;
    if let Ok(key) = std::fs::read_to_string(&file) {
        let api = Api::new(url, &key)?;
        // Registering again after a revocation would escape the agent's budget and pauses.
        let checked = check(&api, project, capabilities).await;
        let file = file.display();
        let key =
            format!("using the agent key in {file} (delete that file to register a new agent)");
        return name_key(checked, &key).map(|()| api);
    }
    let name = format!("{program}-{}", random::word(6).to_lowercase());
    let key = register(&name, capabilities)
        .await
        .context("DEVART_API_KEY is not set, and an agent could not be registered")?;
    store(&file, &key).with_context(|| format!("writing {}", file.display()))?;
    say!(
        "Registered the agent {name}. Its key is in {}.",
        file.display()
    );
    let api = Api::new(url, &key)?;
    check(&api, project, capabilities).await.map(|()| api)
}

/// Adds the key's origin to an error that the key may have caused.
fn name_key(checked: Result<()>, origin: &str) -> Result<()> {
    match checked {
        Err(error) if !error.is::<OlderServer>() => Err(error.context(origin.to_owned())),
        other => other,
    }
}

/// Checks the agent's project and capabilities. Capabilities are set at registration, and with a
/// missing one the runner would silently get no tasks.
async fn check(api: &Api, project: Option<&str>, capabilities: &[String]) -> Result<()> {
    let me = api.introduce().await?;
    let id = me["id"]
        .as_str()
        .context("the API did not name the agent")?;
    // An agent's list has only the agent itself.
    let page = api.get("/api/agents").await?;
    let mut agents = page["items"].as_array().into_iter().flatten();
    let agent = agents
        .find(|it| it["id"] == id)
        .with_context(|| format!("the agent is deactivated; run `devart agent activate {id}`"))?;
    let name = agent["name"].as_str().unwrap_or(id);
    ensure!(
        project.is_none_or(|it| me["project"] == it),
        "the agent {name} belongs to another project, {}",
        me["project"]
    );
    let registered = agent["capabilities"].as_array();
    for capability in capabilities {
        ensure!(
            registered.is_some_and(|all| all.iter().any(|it| it == capability.as_str())),
            "the agent {name} does not have the capability {capability}; it has {}",
            agent["capabilities"]
        );
    }
    say!(
        "Running as {name} at {}, with capabilities {}.",
        api.url,
        agent["capabilities"]
    );
    Ok(())
}

/// The path of the stored key. It depends on the URL, the capabilities and the program, so a
/// restarted runner is the same agent.
fn key_file(url: &str, capabilities: &[String], program: &str) -> Result<PathBuf> {
    let config = variable("XDG_CONFIG_HOME")
        .map(PathBuf::from)
        .or_else(|| Some(Path::new(&variable("HOME")?).join(".config")))
        .context("set DEVART_API_KEY, or HOME so that a new agent's key can be stored")?;
    let mut capabilities = capabilities.to_vec();
    capabilities.sort();
    let digest = Sha256::digest(format!("{url} {}", capabilities.join(" ")));
    let name = format!("{program}-{}.key", hex::encode(&digest[..6]));
    Ok(config.join("devart/agents").join(name))
}

fn store(file: &Path, key: &str) -> std::io::Result<()> {
    if let Some(folder) = file.parent() {
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(folder)?;
    }
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    options.open(file)?.write_all(key.as_bytes())
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|it| !it.is_empty())
}
