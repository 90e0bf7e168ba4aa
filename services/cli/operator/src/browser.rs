//! Opens a page in the user's browser.

use std::env;
use std::process::Stdio;

use tokio::process::Command;
use url::Url;

/// Opens the page. A failure is ignored, because the address has been printed.
pub fn open(page: &Url) {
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
