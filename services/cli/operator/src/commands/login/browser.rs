//! Logging in with a code that the user confirms in the console.

use std::env;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use reqwest::Method;
use tokio::process::Command;
use url::Url;

use crate::api::{self, Api};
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

/// A failure is ignored, because the address has been printed.
fn open(page: &Url) {
    let variable = |name: &str| env::var(name).ok().filter(|it| !it.is_empty());
    let has_display = variable("DISPLAY").is_some() || variable("WAYLAND_DISPLAY").is_some();
    let program = match variable("BROWSER") {
        Some(program) => program,
        None if cfg!(target_os = "macos") => "open".to_owned(),
        None if has_display => "xdg-open".to_owned(),
        None => return,
    };
    let _ = Command::new(program)
        .arg(page.as_str())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
}
