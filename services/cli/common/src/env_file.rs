//! Files of `export NAME='value'` lines: a shell can source them and we can read them back.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use anyhow::{Context, Result, bail};

pub use crate::dotenv::read;

/// Writes a file atomically, so that neither a reader nor a crash can see a partial file.
pub fn write(path: &Path, comment: &str, entries: &[(String, String)], mode: u32) -> Result<()> {
    require_lines(entries)?;
    let temporary = path.with_extension("new");
    // A leftover temporary file would keep its old mode.
    let _ = std::fs::remove_file(&temporary);
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(&temporary)
        .with_context(|| format!("writing {}", temporary.display()))?;
    file.write_all(render(comment, entries).as_bytes())
        .and_then(|()| file.sync_all())
        .with_context(|| format!("writing {}", temporary.display()))?;
    std::fs::rename(&temporary, path).with_context(|| format!("replacing {}", path.display()))
}

/// Rejects values that cannot be stored on one line. Call it before using the values.
pub fn require_lines(entries: &[(String, String)]) -> Result<()> {
    for (name, value) in entries {
        if value.contains(['\n', '\r', '\0']) {
            bail!("{name} contains a line break, which .devart/env cannot store");
        }
    }
    Ok(())
}

fn render(comment: &str, entries: &[(String, String)]) -> String {
    let mut text = format!("# {comment}\n");
    for (name, value) in entries {
        let export = if is_provider_key(name) { "" } else { "export " };
        text.push_str(&format!("{export}{name}={}\n", quote(value)));
    }
    text
}

/// Whether a variable is a provider's key. These are not exported, so that an agent started from
/// the sourcing shell does not inherit them.
fn is_provider_key(name: &str) -> bool {
    matches!(
        name,
        "OPENAI_API_KEY" | "ANTHROPIC_API_KEY" | "GEMINI_API_KEY"
    ) || (name.starts_with("GATEWAY_PROVIDER_")
        && (name.ends_with("_KEY") || name.ends_with("_HEADERS")))
}

/// Quotes a value with single quotes, in which the shell expands nothing. `shlex` would join
/// several kinds of quotes in one value, which [`read`] does not accept.
pub fn quote(value: &str) -> String {
    format!("'{}'", value.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn parse(text: &str) -> BTreeMap<String, String> {
        crate::dotenv::parse(text).expect("a valid file")
    }

    #[test]
    fn values_round_trip() {
        let entries = vec![
            ("A".to_owned(), "it's $HOME \"x\"".to_owned()),
            ("B".to_owned(), "a=b".to_owned()),
            ("C".to_owned(), r"'${B}' # ^\'".to_owned()),
        ];
        let read = parse(&render("note", &entries));
        assert_eq!(read.into_iter().collect::<Vec<_>>(), entries);
    }

    #[test]
    fn a_value_with_a_line_end_is_refused_by_name() {
        let path = std::env::temp_dir().join(format!("devart-env-{}", crate::random::word(8)));
        let entries = [("ADMIN_EMAIL".to_owned(), "a\nb@example.org".to_owned())];
        let error = write(&path, "note", &entries, 0o600).expect_err("refused");
        assert!(error.to_string().contains("ADMIN_EMAIL"), "{error}");
        assert!(!path.exists());
    }

    #[test]
    fn a_shell_reads_the_same_values() {
        let text = render("note", &[("A".to_owned(), "it's $HOME `x`".to_owned())]);
        let output = std::process::Command::new("sh")
            .arg("-c")
            .arg(format!("{text}printf %s \"$A\""))
            .output()
            .expect("sh runs");
        assert_eq!(String::from_utf8_lossy(&output.stdout), "it's $HOME `x`");
    }

    #[test]
    fn provider_keys_are_read_back_but_not_exported() {
        for (name, is_exported) in [
            ("OPENAI_API_KEY", false),
            ("ANTHROPIC_API_KEY", false),
            ("GATEWAY_PROVIDER_X_KEY", false),
            ("GATEWAY_PROVIDER_X_URL", true),
        ] {
            let text = render("note", &[(name.to_owned(), "value".to_owned())]);
            assert_eq!(text.contains("export "), is_exported, "{name}");
            assert_eq!(parse(&text)[name], "value");
        }
    }

    #[test]
    fn hand_written_lines_without_export_or_quotes_are_understood() {
        let read = parse("# c\nA=1\n\nexport B=\"two\"\n");
        assert_eq!(read.get("A").map(String::as_str), Some("1"));
        assert_eq!(read.get("B").map(String::as_str), Some("two"));
        assert_eq!(read.len(), 2);
    }
}
