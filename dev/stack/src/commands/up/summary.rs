//! What `devart up` prints once everything works.

use std::path::Path;

use crate::gateway;
use crate::ports::Ports;
use crate::secrets::Secrets;
use devart_common::layout::Layout;
use devart_common::shell;

/// As a shell takes it, whatever the path has in it.
fn quoted(path: &Path) -> String {
    shell::quote(&path.display().to_string())
}

/// Prints addresses, login, and where the rest is.
pub fn print(layout: &Layout, ports: &Ports, secrets: &Secrets) {
    let api = ports.api;
    let gateway = ports.of(gateway::PART).unwrap_or_default();
    say!(
        "
devart is up.

  Console    http://127.0.0.1:{api}
  login      {}  password {}
  API        http://127.0.0.1:{api}/api    (documentation: http://127.0.0.1:{api}/api/docs)
  Gateway    http://127.0.0.1:{gateway}/v1  model `mock` is a mock; add a real one: devart model add
  Postgres   127.0.0.1:{}  database devart  user devart
  RabbitMQ   127.0.0.1:{}  agents log in with their id and key

  All addresses and secrets:   . {}
  Health, logs, stop:          devart status, devart logs api -f, devart down
  The devart command:          {}",
        secrets.admin.email,
        secrets.admin.password,
        ports.postgres,
        ports.rabbitmq.clients,
        quoted(&layout.env_file()),
        quoted(&layout.home().join("bin/devart")),
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_command_can_be_sourced_with_any_path() {
        let dir =
            std::env::temp_dir().join(format!("it's a $HOME {}", devart_common::random::word(8)));
        std::fs::create_dir(&dir).expect("made");
        let file = dir.join("env");
        std::fs::write(&file, "printf %s sourced").expect("written");
        let output = std::process::Command::new("sh")
            .arg("-c")
            .arg(format!(". {}", quoted(&file)))
            .output()
            .expect("sh runs");
        std::fs::remove_dir_all(dir).expect("removed");
        assert_eq!(String::from_utf8_lossy(&output.stdout), "sourced");
        assert_eq!(quoted(Path::new("/a/b-c.d")), "/a/b-c.d");
    }
}
