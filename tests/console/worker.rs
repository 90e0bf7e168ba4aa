//! The Worker that serves the console at Cloudflare, in Cloudflare's own runtime, which needs no
//! network, before a real API. What is expected of it is in `dashboards/console/worker`.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Result, ensure};
use devart_stack::ports;

use crate::support::api::Api;
use crate::support::wait::ends_within;
use crate::support::{Database, program};

const TIMEOUT: Duration = Duration::from_secs(180);

#[tokio::test]
async fn cloudflare_serves_the_console_and_passes_the_rest_on() -> Result<()> {
    let db = Database::create().await?;
    let realtime = ports::any_free()?;
    let url = format!("http://127.0.0.1:{realtime}");
    let api = Api::start_with(&db.authenticator_url(), &[("REALTIME_URL", &url)]).await?;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../dashboards/console/worker");
    ensure!(
        folder.join("node_modules").exists(),
        "{} has no packages: devart setup --tests",
        folder.display()
    );
    let output = program::node()?
        .arg("--test")
        .current_dir(folder)
        .env("API_URL", &api.url)
        .env("REALTIME_PORT", realtime.to_string())
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = ends_within(TIMEOUT, "the tests of the Worker", output).await?;
    let said = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{said}");
    Ok(())
}
