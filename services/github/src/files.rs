//! Fetches the changed files of a pull request, limited to a size that an agent can read.

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::access::{Access, PAGE};
use crate::pull::Place;
use crate::refusal::Refusal;

/// Limits on the number of stored files and on the total size of their JSON-encoded patches.
const MOST_FILES: usize = 300;
const MOST_BYTES: usize = 512 << 10;

/// Changed files.
#[derive(Debug, PartialEq)]
pub struct Changes {
    pub files: Vec<File>,
    /// Whether any files or patches were omitted.
    pub is_truncated: bool,
}

/// A changed file, as stored in the database.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct File {
    #[serde(rename(deserialize = "filename"))]
    pub path: String,
    #[serde(
        rename(deserialize = "previous_filename"),
        skip_serializing_if = "Option::is_none"
    )]
    pub previous_path: Option<String>,
    pub status: String,
    pub additions: u64,
    pub deletions: u64,
    /// `None` for a binary file or a patch that is too large.
    pub patch: Option<String>,
}

/// Fetches the files that the pull request currently changes.
pub async fn changed(access: &Access, place: &Place) -> Result<Vec<File>, Refusal> {
    let mut files: Vec<File> = Vec::new();
    let path = format!("{}/files", place.path());
    access
        .list(&path, MOST_FILES / PAGE, |page| {
            files.extend(page);
            true
        })
        .await?;
    Ok(files)
}

/// Truncates the files to the limits. `count` is the total number of changed files.
pub fn bounded(mut files: Vec<File>, count: usize) -> Changes {
    files.truncate(MOST_FILES);
    let mut is_truncated = count > files.len();
    // Smallest first, so that one large patch does not displace the others.
    let mut by_size: Vec<&mut File> = files.iter_mut().collect();
    by_size.sort_by_key(|file| file.patch.as_ref().map_or(0, String::len));
    let mut bytes = 0;
    for file in by_size {
        // Postgres text cannot contain NUL.
        file.patch = file.patch.take().map(|it| it.replace('\0', "\u{fffd}"));
        bytes += json!(file.patch).to_string().len();
        if bytes > MOST_BYTES {
            file.patch = None;
        }
        // GitHub also omits large patches.
        let is_text = file.additions + file.deletions > 0;
        is_truncated |= is_text && file.patch.is_none();
    }
    Changes {
        files,
        is_truncated,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, patch: Option<usize>) -> File {
        File {
            path: path.to_owned(),
            previous_path: None,
            status: "modified".to_owned(),
            additions: 1,
            deletions: 0,
            patch: patch.map(|length| "+".repeat(length)),
        }
    }

    fn with_patch(changes: &Changes) -> Vec<&str> {
        let files = changes.files.iter().filter(|file| file.patch.is_some());
        files.map(|file| file.path.as_str()).collect()
    }

    #[test]
    fn large_patch_does_not_displace_smaller_ones() {
        let files = vec![
            file("lock", Some(MOST_BYTES)),
            file("one", Some(10)),
            file("two", Some(20)),
        ];
        let changes = bounded(files, 3);
        assert_eq!(with_patch(&changes), ["one", "two"]);
        assert!(changes.is_truncated);
        let paths: Vec<_> = changes.files.iter().map(|it| it.path.as_str()).collect();
        assert_eq!(paths, ["lock", "one", "two"], "in GitHub's order");
    }

    #[test]
    fn complete_changes_are_not_marked_truncated() {
        let mut image = file("image.png", None);
        image.additions = 0;
        let files = vec![file("one", Some(10)), image];
        assert!(!bounded(files.clone(), 2).is_truncated);
        assert!(bounded(files, 301).is_truncated, "there are more files");
        assert!(bounded(vec![file("large", None)], 1).is_truncated);
    }

    #[test]
    fn stored_file_uses_the_contracts_field_names() {
        let theirs = json!({"filename": "b", "previous_filename": "a", "status": "renamed",
                            "additions": 0, "deletions": 0, "changes": 0, "sha": null});
        let file: File = serde_json::from_value(theirs).expect("a file");
        let ours = json!({"path": "b", "previous_path": "a", "status": "renamed",
                          "additions": 0, "deletions": 0, "patch": null});
        assert_eq!(json!(file), ours);
    }
}
