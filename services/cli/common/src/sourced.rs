//! Filters out environment variables that came from a sourced `.devart/env`. Otherwise another
//! installation's file would leak its secrets into the next setup, and an outdated file would
//! revert later changes.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use crate::{env_file, ownership};

/// The variable of `.devart/env` that names the clone that it belongs to.
pub const INSTALLATION: &str = "DEVART_INSTALLATION";

/// The variable of `.devart/env` that holds hashes of its other lines, to recognize them later.
pub const SOURCED: &str = "DEVART_SOURCED";

/// Whether a `.devart/env` may have a line of this name.
pub type IsRecorded = fn(&str) -> bool;

type Settings = BTreeMap<String, String>;

/// The value of [`SOURCED`] for these lines.
pub fn mark(lines: &[(String, String)]) -> String {
    let marks: Vec<String> = lines
        .iter()
        .map(|(name, value)| mark_of(name, value))
        .collect();
    marks.join(" ")
}

/// Hashes one assignment. The hash is long enough that a value set by the user is never mistaken
/// for a sourced one.
fn mark_of(name: &str, value: &str) -> String {
    hex::encode(&Sha256::digest(format!("{name}={value}"))[..8])
}

/// The other clone whose `.devart/env` was sourced, if one was.
pub fn other(environment: &Settings, here: &Path) -> Option<PathBuf> {
    let sourced = Path::new(environment.get(INSTALLATION)?);
    (!ownership::is_same(sourced, here)).then(|| sourced.to_owned())
}

/// Returns only the variables that the user set.
pub fn chosen(mut environment: Settings, here: &Path, is_recorded: IsRecorded) -> Settings {
    let Some(marks) = environment.get(SOURCED) else {
        return without_others(environment, here, is_recorded);
    };
    let marks: HashSet<String> = marks.split(' ').map(str::to_owned).collect();
    environment.retain(|name, value| !marks.contains(&mark_of(name, value)));
    environment
}

/// As [`chosen`], for a file from an earlier version, which has no hashes. A value that the other
/// installation has not recorded was set by the user.
fn without_others(mut environment: Settings, here: &Path, is_recorded: IsRecorded) -> Settings {
    let Some(other) = other(&environment, here) else {
        return environment;
    };
    match env_file::read(&other.join(".devart/env")) {
        Ok(theirs) if !theirs.is_empty() => {
            environment.retain(|name, value| theirs.get(name) != Some(value));
        }
        // The other installation's values are unknown, so drop every variable that it may have set.
        _ => environment.retain(|name, _| !is_recorded(name)),
    }
    environment
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random;

    fn settings(entries: &[(&str, &str)]) -> Settings {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        entries.iter().map(owned).collect()
    }

    /// A clone with a record.
    fn installation() -> PathBuf {
        let clone = std::env::temp_dir().join(format!("devart-sourced-{}", random::word(8)));
        std::fs::create_dir_all(clone.join(".devart")).expect("made");
        let record = settings(&[
            ("ADMIN_PASSWORD", "theirs"),
            ("SUPABASE_JWT_SECRET", "theirs"),
            ("TELEGRAM_BOT_TOKEN", "theirs"),
        ]);
        let record: Vec<_> = record.into_iter().collect();
        env_file::write(&clone.join(".devart/env"), "", &record, 0o600).expect("written");
        clone
    }

    fn is_recorded(name: &str) -> bool {
        !name.starts_with("DEVART_") && name != "RUST_LOG"
    }

    fn sourced(clone: &Path) -> Settings {
        let mut environment = settings(&[("DEVART_API_PORT", "9000"), ("RUST_LOG", "debug")]);
        environment.extend(env_file::read(&clone.join(".devart/env")).expect("read"));
        environment.insert(INSTALLATION.to_owned(), clone.display().to_string());
        environment
    }

    #[test]
    fn secrets_of_another_installation_are_ignored() {
        let theirs = installation();
        let left = without_others(sourced(&theirs), Path::new("/here"), is_recorded);
        assert!(!left.values().any(|value| value == "theirs"), "{left:?}");
        assert_eq!(left["DEVART_API_PORT"], "9000");
        // Not even when its record cannot be read any more.
        let environment = sourced(&theirs);
        std::fs::remove_dir_all(&theirs).expect("removed");
        let left = without_others(environment, Path::new("/here"), is_recorded);
        assert!(!left.values().any(|value| value == "theirs"), "{left:?}");
        assert_eq!(left["RUST_LOG"], "debug");
    }

    #[test]
    fn sourced_values_are_not_treated_as_overrides() {
        let lines = [("ADMIN_PASSWORD".to_owned(), "of before".to_owned())];
        let mut environment = Settings::from(lines.clone());
        environment.insert(SOURCED.to_owned(), mark(&lines));
        environment.insert(INSTALLATION.to_owned(), "/here".to_owned());
        let here = Path::new("/here");
        assert!(!chosen(environment.clone(), here, is_recorded).contains_key("ADMIN_PASSWORD"));
        environment.insert("ADMIN_PASSWORD".to_owned(), "by hand".to_owned());
        assert_eq!(
            chosen(environment, here, is_recorded)["ADMIN_PASSWORD"],
            "by hand"
        );
    }

    #[test]
    fn manual_overrides_and_own_recorded_values_are_kept() {
        let theirs = installation();
        let mut environment = sourced(&theirs);
        assert_eq!(
            without_others(environment.clone(), &theirs, is_recorded),
            environment
        );
        environment.insert("ADMIN_PASSWORD".to_owned(), "by hand".to_owned());
        let left = without_others(environment, Path::new("/here"), is_recorded);
        assert_eq!(left["ADMIN_PASSWORD"], "by hand");
        std::fs::remove_dir_all(theirs).expect("removed");
    }
}
