//! The cells of one assignment in a campaign's table.

use devart_api_types::campaign::{CampaignAssignment, CampaignTests};
use devart_core::coding::state::State;
use devart_core::coding::verification::Verdict;
use devart_core::coding::view::View;
use serde_json::{Value, json};

use crate::table::counted;

pub fn cells(row: &CampaignAssignment) -> Value {
    let (it, view) = (&row.summary, &row.summary.view);
    let mark = match view.has_earlier_instructions {
        true => " (earlier instructions)",
        false => "",
    };
    json!({
        "key": row.key, "repository": it.repository, "state": words(view.shown_state) + mark,
        "goal": row.goal.as_ref().map(|it| it.replace('_', " ")), "verdict": verdict(row),
        "tests": row.tests.as_ref().map(counts), "made_by": row.made_by, "size": size([view]),
        "cost_usd": Some(it.cost_usd).filter(|it| !it.0.is_zero()), "id": it.id,
        "pull_request": it.pull_request.as_ref().map(|it| &it.url),
    })
}

fn verdict(row: &CampaignAssignment) -> Option<String> {
    let verdict = row.summary.view.verdict?;
    let edits_tests = row.edited_tests > 0 && verdict != Verdict::TestsChanged;
    let marks = [
        Some(verdict.in_words()),
        row.is_flaky.then_some("flaky"),
        edits_tests.then_some("edits tests"),
        row.changes_workflows.then_some("edits workflows"),
    ];
    Some(Vec::from_iter(marks.into_iter().flatten()).join(", "))
}

fn counts(tests: &CampaignTests) -> String {
    let others = [
        (tests.failed, "failed"),
        (tests.skipped, "skipped"),
        (tests.missing, "missing"),
    ];
    let others = others.into_iter().filter(|(count, _)| *count > 0);
    let all = [(tests.passed, "passed")].into_iter().chain(others);
    Vec::from_iter(all.map(|(count, word)| format!("{count} {word}"))).join(", ")
}

/// The size of these assignments' changes together, if any has one.
pub fn size<'a>(views: impl IntoIterator<Item = &'a View>) -> Option<String> {
    let sizes = views.into_iter();
    let sizes = sizes.filter_map(|it| Some([it.files?, it.additions?, it.deletions?]));
    let [files, added, deleted] = sizes.reduce(|a, b| [0, 1, 2].map(|at| a[at] + b[at]))?;
    let files = counted(files.try_into().ok()?, "file", "files");
    Some(format!("{files}, +{added} -{deleted}"))
}

pub fn words(state: State) -> String {
    match state {
        State::Publishing => "waiting to be published".to_owned(),
        _ => state.as_str().replace('_', " "),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::commands::assign::instructions::joined;

    /// A row as the API returns it, with these members replaced.
    pub fn row(changes: Value) -> CampaignAssignment {
        let (id, no) = (uuid::Uuid::nil(), json!({"is_offered": false}));
        let plain = json!({
            "id": id, "run_id": id, "key": "k", "repository": "a/b", "host": "github", "status": "WAITING",
            "state": "queued", "shown_state": "queued", "cost_usd": 0, "edited_tests": 0,
            "actions": {"ready": no, "update": no, "merge": no, "redo": no, "close": no, "message": no},
            "has_earlier_instructions": false, "is_verified": false, "has_no_new_failures": false,
            "changes_workflows": false, "is_flaky": false, "has_waiting_diff": false,
            "has_preview": false, "waits_for_budget": false, "has_voted": false,
        });
        serde_json::from_value(joined(plain, changes)).expect("a row")
    }

    #[test]
    fn the_verdict_comes_before_its_marks() {
        for (changes, verdict) in [
            (
                json!({"verdict": "verified", "edited_tests": 1}),
                "verified, edits tests",
            ),
            (
                json!({"verdict": "tests_changed", "edited_tests": 1}),
                "tests changed",
            ),
            (
                json!({"verdict": "unproven", "is_flaky": true}),
                "unproven, flaky",
            ),
            (json!({"verdict": "no_new_failures"}), "no new failures"),
        ] {
            assert_eq!(cells(&row(changes))["verdict"], verdict);
        }
    }
}
