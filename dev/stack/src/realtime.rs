//! What tells browsers of changed rows, as a part of an installation: `devart-realtime`, which the
//! API passes WebSockets on to. Not where `SUPABASE_URL` is set: Supabase has its own.

use anyhow::Result;
use devart_common::env_file;
use devart_common::layout::Layout;

pub use devart_deployment::realtime::{BIND, DATABASE_URL, PART, PREFIX, PROGRAM, ROLE, URL};

/// The setting that chooses Supabase's.
const INSTEAD: &str = "SUPABASE_URL";

/// Whether this installation has one.
pub fn is_part_of(layout: &Layout) -> Result<bool> {
    let recorded = env_file::read(&layout.env_file())?;
    let chosen = layout.env_overrides()?;
    let addresses = [recorded.get(INSTEAD), chosen.get(INSTEAD)];
    Ok(addresses.into_iter().flatten().all(String::is_empty))
}

#[cfg(test)]
mod tests {
    use super::*;
    use devart_common::random;

    #[test]
    fn realtime_runs_unless_supabase_is_configured() {
        let repo = std::env::temp_dir().join(format!("devart-realtime-{}", random::word(8)));
        let layout = Layout { repo };
        std::fs::create_dir_all(layout.home()).expect("made");
        let is_part = || is_part_of(&layout).expect("read");
        assert!(is_part());
        for file in [layout.env_file(), layout.repo.join(".env")] {
            for (url, expected) in [("https://supabase.example.org", false), ("", true)] {
                let line = [(INSTEAD.to_owned(), url.to_owned())];
                env_file::write(&file, "", &line, 0o600).expect("written");
                assert_eq!(is_part(), expected, "{url:?} in {}", file.display());
            }
        }
        std::fs::remove_dir_all(&layout.repo).expect("removed");
    }
}
