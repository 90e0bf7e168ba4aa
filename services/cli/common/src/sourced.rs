//! Filters out environment variables that came from a sourced `.devart/env`. Otherwise another
//! installation's file would leak its secrets into the next setup, and an outdated file would
//! revert later changes.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use crate::ownership;

/// The variable of `.devart/env` that names the clone that it belongs to.
pub const INSTALLATION: &str = "DEVART_INSTALLATION";

/// The variable of `.devart/env` that holds hashes of its other lines, to recognize them later.
pub const SOURCED: &str = "DEVART_SOURCED";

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
pub fn chosen(mut environment: Settings) -> Settings {
    let Some(marks) = environment.get(SOURCED) else {
        return environment;
    };
    let marks: HashSet<String> = marks.split(' ').map(str::to_owned).collect();
    environment.retain(|name, value| !marks.contains(&mark_of(name, value)));
    environment
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sourced_values_are_not_treated_as_overrides() {
        let lines = [("ADMIN_PASSWORD".to_owned(), "of before".to_owned())];
        let mut environment = Settings::from(lines.clone());
        environment.insert(SOURCED.to_owned(), mark(&lines));
        environment.insert(INSTALLATION.to_owned(), "/here".to_owned());
        assert!(!chosen(environment.clone()).contains_key("ADMIN_PASSWORD"));
        environment.insert("ADMIN_PASSWORD".to_owned(), "by hand".to_owned());
        assert_eq!(chosen(environment)["ADMIN_PASSWORD"], "by hand");
    }
}
