//! Determines which clone owns recorded servers and data. A clone may be moved, or copied with its
//! `.devart`, so each record names the clone that it was created for.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Whether a record created for the clone at `recorded` belongs to the one at `here`. It does if
/// they are the same directory, or if `recorded` has no `.devart`, which means that the clone was
/// moved.
pub fn is_ours(recorded: &Path, here: &Path) -> bool {
    // An unreadable directory is not treated as empty.
    is_same(recorded, here) || matches!(recorded.join(".devart").try_exists(), Ok(false))
}

/// Whether two paths refer to the same directory.
pub fn is_same(one: &Path, other: &Path) -> bool {
    let identity = |path: &Path| std::fs::metadata(path).map(|it| (it.dev(), it.ino())).ok();
    one == other || identity(one).is_some_and(|it| Some(it) == identity(other))
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::random;

    fn clone() -> PathBuf {
        let dir = std::env::temp_dir().join(format!("devart-whose-{}", random::word(8)));
        std::fs::create_dir_all(dir.join(".devart")).expect("made");
        dir
    }

    #[test]
    fn moved_clone_keeps_its_identity_and_a_copy_does_not() {
        let (original, copy) = (clone(), clone());
        assert!(is_ours(&original, &original));
        assert!(!is_ours(&original, &copy));
        std::fs::remove_dir_all(&original).expect("removed");
        assert!(is_ours(&original, &copy));
        std::fs::remove_dir_all(&copy).expect("removed");
    }

    #[test]
    fn clone_is_recognized_by_any_path() {
        let (original, link) = (clone(), clone());
        std::fs::remove_dir_all(&link).expect("removed");
        std::os::unix::fs::symlink(&original, &link).expect("linked");
        assert!(is_ours(&link, &original));
        std::fs::remove_file(link).expect("removed");
        std::fs::remove_dir_all(original).expect("removed");
    }
}
