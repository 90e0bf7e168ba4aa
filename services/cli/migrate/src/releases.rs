//! Finds the release that a database belongs to from the migrations that it has.

use anyhow::Result;

use crate::files;

/// Each frozen version of the extension and the last incremental file written for it, oldest first.
const RELEASES: &[(&str, &str)] = &[
    ("0.1.0", "0027_money_limit.sql"),
    ("0.2.0", "0063_numbers_and_arrays.sql"),
    ("0.3.0", "0489_void_raises.sql"),
    ("0.4.0", "0560_fewer_task_indexes.sql"),
    ("0.5.0", "0710_planned_calls.sql"),
    ("0.6.0", "0785_cheaper_heartbeats.sql"),
    ("0.7.0", "0835_tool_connections.sql"),
    ("0.8.0", "0880_named_answers.sql"),
    ("0.9.0", "0975_github_grants.sql"),
    ("0.10.0", "1010_context_windows.sql"),
    ("0.11.0", "1120_weak_signs.sql"),
    ("0.12.0", "1330_equal_changes.drops.sql"),
];

/// Returns the release that added the newest migration named in `dumped`, the rows of
/// `devart_private.migrations` as text. Returns `None` if that migration is not frozen yet.
pub fn release_of(dumped: &str) -> Result<Option<&'static str>> {
    let files = files::incremental()?;
    let newest = files.iter().rfind(|file| dumped.contains(file.name));
    let release = newest.and_then(|file| RELEASES.iter().find(|(_, last)| file.name <= *last));
    Ok(release.map(|(version, _)| *version))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_frozen_release_is_listed() -> Result<()> {
        let frozen = files::frozen()?;
        assert_eq!(RELEASES.last().map(|it| &it.1), frozen.keys().next_back());
        Ok(())
    }

    #[test]
    fn newest_migration_decides_the_release() -> Result<()> {
        let dumped = "0785_cheaper_heartbeats.sql\tab\n0025_grafana.sql\tcd\n";
        assert_eq!(release_of(dumped)?, Some("0.6.0"));
        let interrupted = format!("{dumped}0790_replay_questions.sql\tef\n");
        assert_eq!(release_of(&interrupted)?, Some("0.7.0"));
        Ok(())
    }
}
