//! Logging in with a code that the user confirms in the console.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use reqwest::Method;
use url::Url;

use crate::api::{self, Api};
use crate::browser::open;
use crate::remote::Refusal;
use crate::session::Session;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Slightly less than the lifetime of a code.
const TIMEOUT: Duration = Duration::from_secs(590);

/// Waits for the confirmation. None if the API is too old for this, or has no console.
pub(super) async fn login(url: &str, opens_browser: bool) -> Result<Option<Session>> {
    let response = Api::new(url, "")?
        .send(Method::POST, "/auth/v1/device", None)
        .await?;
    if response.0 == 404 {
        return Ok(None);
    }
    let login = Refusal::check(response)?;
    let code = api::text(&login, "user_code")?;
    let page = format!("{url}/login/device");
    warn!("Open {page} and confirm the code {code}");
    if opens_browser {
        open(&Url::parse_with_params(
            &page,
            [("user_code", code.as_str())],
        )?);
    }
    wait(url, &api::text(&login, "device_code")?)
        .await
        .map(Some)
}

async fn wait(url: &str, device_code: &str) -> Result<Session> {
    let started = Instant::now();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let is_late = started.elapsed() > TIMEOUT;
        match Session::of_device(url, device_code).await {
            Ok(Some(session)) => return Ok(session),
            Err(error) if is_late || Refusal::is_final(&error) => return Err(error),
            Ok(None) if is_late => bail!("the code was not confirmed within ten minutes"),
            _ => {}
        }
    }
}
