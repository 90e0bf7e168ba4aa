//! A pull request of the mock, and GitHub's rules for its reviews.

use serde_json::Value;

use super::lines;
use super::seen::{Comment, LineComment, Review, visible};
use super::world::{Asked, Reply, unfit};

/// The default files of a pull request.
const EXAMPLE: &str = include_str!("example.json");

/// GitHub does not publish how many comments in one request it throttles. Its clients stay at 40.
const MOST_COMMENTS: usize = 40;

pub struct Pull {
    /// Oldest first. Empty until a delivery names the pull request.
    pub commits: Vec<String>,
    pub files: Vec<Value>,
    pub comments: Vec<Comment>,
    pub reviews: Vec<Review>,
}

impl Default for Pull {
    fn default() -> Self {
        Self {
            commits: Vec::new(),
            files: serde_json::from_str(EXAMPLE).unwrap_or_default(),
            comments: Vec::new(),
            reviews: Vec::new(),
        }
    }
}

impl Pull {
    pub fn review(&self, id: u64, head: &str, asked: &Asked) -> Result<Review, Reply> {
        let (event, source) = (asked.text("event"), asked.text("body"));
        if let Some(refusal) = unfit(&source) {
            return Err(refusal);
        }
        let commit_id = asked.body["commit_id"].as_str().unwrap_or(head).to_owned();
        let comments = asked.body["comments"].clone();
        let mut comments: Vec<LineComment> = serde_json::from_value(comments).unwrap_or_default();
        if comments.len() > MOST_COMMENTS {
            return Err(Reply::refusal(
                403,
                "You have exceeded a secondary rate limit.",
            ));
        }
        for it in &mut comments {
            if !lines::shows(patch(&self.files, &it.path), &it.side, it.line) {
                return Err(Reply::invalid("Line could not be resolved"));
            }
            it.current_line = Some(it.line);
        }
        Ok(Review {
            event,
            body: visible(&source),
            commit_id,
            comments,
            dismissal: None,
            id,
            source,
        })
    }

    pub fn dismiss(&mut self, id: &str, name: &str, asked: &Asked) -> Reply {
        let Some(review) = self.reviews.iter_mut().find(|it| it.id.to_string() == id) else {
            return Reply::refusal(404, "Not Found");
        };
        if let state @ ("COMMENTED" | "DISMISSED") = review.state() {
            let state = state.to_lowercase();
            return Reply::invalid(&format!("Can not dismiss a {state} pull request review"));
        }
        review.dismissal = Some(asked.text("message"));
        Reply::new(200, review.json(name))
    }

    /// Replaces the diff. A comment moves with its line, or becomes outdated.
    pub fn change(&mut self, files: Vec<Value>) {
        for it in self.reviews.iter_mut().flat_map(|it| &mut it.comments) {
            let (before, after) = (patch(&self.files, &it.path), patch(&files, &it.path));
            let follow = |line| lines::follow(before, after, &it.side, line);
            it.current_line = it.current_line.and_then(follow);
        }
        self.files = files;
    }
}

fn patch<'a>(files: &'a [Value], path: &str) -> &'a str {
    let file = files.iter().find(|it| it["filename"] == path);
    file.and_then(|it| it["patch"].as_str()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_example_shows_the_lines_that_its_patches_count() {
        let files: Vec<Value> = serde_json::from_str(EXAMPLE).expect("files");
        for file in &files {
            let patch = file["patch"].as_str().expect("a patch");
            let count = |mark| patch.lines().filter(|it| it.starts_with(mark)).count();
            assert_eq!(file["additions"], json!(count('+')));
            assert_eq!(file["deletions"], json!(count('-')));
        }
        let settings = files[1]["patch"].as_str().expect("a patch");
        assert!(lines::shows(settings, "RIGHT", 7), "the password");
    }
}
