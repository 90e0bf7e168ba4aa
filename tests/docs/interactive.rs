//! The guides whose reader types a password, copies an id or presses Ctrl-C. Each test starts the
//! services and runs its namesake in `interactive/test_guides.py`.

use std::time::Duration;

use anyhow::{Result, ensure};
use devart_stack::ports;
use serde_json::json;

use crate::support::api::Api;
use crate::support::caller::JWT_SECRET;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::python::python;
use crate::support::wait::ends_within;
use crate::support::{Database, program};

const TESTS: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/docs/interactive/test_guides.py"
);
const TIMEOUT: Duration = Duration::from_secs(900);

async fn follow(guide: &str) -> Result<()> {
    let db = Database::create().await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(ports::any_free()?).await?;
    let gateway = Gateway::start(&db, &provider.url).await?;
    let postgrest = format!("http://127.0.0.1:{}", ports::any_free()?);
    let variables = [
        ("GATEWAY_URL", gateway.url.as_str()),
        ("API_POSTGREST_URL", postgrest.as_str()),
    ];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let mut test = python("sdk")?;
    test.args(["-m", "pytest", "-q", "-p", "no:cacheprovider"])
        .arg(format!("{TESTS}::test_{guide}"))
        .envs(variables)
        .env("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
        .env("API_URL", &api.url)
        .env("DATABASE_URL", db.url())
        .env("PGRST_DB_URI", db.authenticator_url())
        .env("SUPABASE_JWT_SECRET", JWT_SECRET)
        .env("DEVART", program::path("devart")?)
        .env("PSQL", db.cluster().postgres().bin("psql"));
    let output = ends_within(TIMEOUT, guide, test.output()).await?;
    let printed = [output.stderr, output.stdout].concat();
    let printed = String::from_utf8_lossy(&printed);
    ensure!(output.status.success(), "{printed}");
    Ok(())
}

#[tokio::test]
async fn cli() -> Result<()> {
    follow("cli").await
}

#[tokio::test]
async fn logs() -> Result<()> {
    follow("logs").await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn runner() -> Result<()> {
    follow("runner").await
}

#[tokio::test]
async fn supabase_clients() -> Result<()> {
    follow("supabase_clients").await
}

#[tokio::test]
async fn typescript() -> Result<()> {
    follow("typescript").await
}
