//! The cases that `tests/real/deploy/chart_guide.py` runs in a pod.

use anyhow::{Result, ensure};

use super::World;
use crate::support::api::Api;
use crate::support::python::python;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_local_sandbox_behaves_like_a_pod() -> Result<()> {
    let world = World::create().await?;
    let api = Api::start_with(&world.db.authenticator_url(), &world.machine.settings()).await?;
    let output = python("../tests/sandboxes")?
        .args(["-B", "contract.py"])
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &world.agent.key)
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    Ok(())
}
