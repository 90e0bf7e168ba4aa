//! The paths and environment inside a sandbox, which are the same for every runner.

use uuid::Uuid;

/// The working directory and home directory.
pub const WORK: &str = "/work";

/// An in-memory directory for the sandbox's credentials.
pub const IDENTITY: &str = "/run/devart";

/// The token that the program in the sandbox authenticates with.
pub const TOKEN_FILE: &str = "/run/devart/token";

/// A shell script that writes its input to the file `$1`. The write is atomic, because a program
/// that waits for the token may read it at any time.
pub const DELIVER: &str = r#"umask 077; cat >"$1.new" && mv -f "$1.new" "$1""#;

/// The environment variables of every program in a sandbox.
pub fn environment(id: Uuid) -> [(&'static str, String); 5] {
    [
        ("DEVART_SANDBOX_ID", id.to_string()),
        ("DEVART_SANDBOX_TOKEN_FILE", TOKEN_FILE.to_owned()),
        ("HOME", WORK.to_owned()),
        ("LANG", "C.UTF-8".to_owned()),
        ("TMPDIR", "/tmp".to_owned()),
    ]
}
