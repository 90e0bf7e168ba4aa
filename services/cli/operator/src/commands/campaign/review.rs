//! Prints groups of equal changes, and votes on exactly the requests of a printed group.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_api_types::assignment::AssignmentSummary;
use devart_common::output::one_line;
use serde::Deserialize;
use serde_json::{Value, json};

use super::results::{self, Outcome};
use super::selection::{Selected, Selection, quoted};
use super::waits::some_of;
use crate::commands::proposal;
use crate::names;
use crate::remote::{Remote, without_nulls};
use crate::table::{self, counted, plain};

/// The arguments of `devart campaign approve`.
#[derive(Debug, Args)]
pub struct Approve {
    #[command(flatten)]
    selection: Selection,
    /// A group's id from `devart campaign diff`, with the same --repo
    #[arg(required = true, value_name = "GROUP")]
    groups: Vec<String>,
    /// Comment stored with each vote
    #[arg(long, value_parser = comment)]
    comment: Option<String>,
    #[command(flatten)]
    voter: Voter,
    /// Accepted as by the other commands; a group's id needs no confirmation
    #[arg(short, long)]
    yes: bool,
}

/// The arguments of `devart campaign reject`.
#[derive(Debug, Args)]
pub struct Reject {
    #[command(flatten)]
    selection: Selection,
    /// A group's id from `devart campaign diff`, with the same --repo
    group: String,
    /// The reason; later runs do not propose this work again
    #[arg(value_parser = comment)]
    why: String,
    #[command(flatten)]
    voter: Voter,
    /// Accepted as by the other commands; a group's id needs no confirmation
    #[arg(short, long)]
    yes: bool,
}

/// The user who votes.
#[derive(Debug, Args)]
pub struct Voter {
    /// Vote as this user; omit it when you are logged in
    #[arg(long = "as", value_name = "EMAIL", value_parser = names::email)]
    person: Option<String>,
}

#[derive(Deserialize)]
pub struct Group {
    id: String,
    state: String,
    members: Vec<Member>,
    texts: Vec<Text>,
}

#[derive(Deserialize)]
struct Member {
    assignment_id: String,
    repository: String,
    proposal_id: String,
    approval_id: Option<String>,
    made_by: Option<String>,
}

#[derive(Deserialize)]
struct Text {
    kind: String,
    text: String,
    repositories: Vec<String>,
}

pub fn comment(text: &str) -> Result<String, String> {
    names::line(text, 2000)
}

impl Voter {
    pub async fn connect(&self) -> Result<Remote> {
        let remote = Remote::to_vote(self.person.as_deref()).await?;
        remote.announce();
        Ok(remote)
    }
}

/// The groups in the selected repositories. `--state` keeps or drops a group as a whole.
async fn find(
    remote: &Remote,
    it: &Selection,
    found: &Selected,
    id: Option<&str>,
) -> Result<Vec<Value>> {
    let repositories = Some(it.repositories.join(",")).filter(|it| !it.is_empty());
    let filter = json!({"repositories": repositories, "group_id": id});
    let path = format!("{}/changes", found.path);
    let mut response = remote.get_filtered(&path, &filter).await?;
    let mut groups: Vec<Value> = serde_json::from_value(response["items"].take())?;
    let selected = BTreeSet::from_iter(found.rows.iter().map(|it| it.id.to_string()));
    let is_selected = |it: &Value| selected.contains(&plain(&it["assignment_id"]));
    groups.retain(|group| {
        it.states.is_empty()
            || group["members"]
                .as_array()
                .is_some_and(|it| it.iter().all(is_selected))
    });
    Ok(groups)
}

/// The waiting groups with these ids. It fails before any vote if one of them is gone.
pub async fn waiting_groups(remote: &Remote, it: &Selection, ids: &[String]) -> Result<Vec<Group>> {
    let found = it.load(remote).await?;
    let mut groups = Vec::new();
    for id in ids {
        let group = find(remote, it, &found, Some(id)).await?.pop();
        let group = group.with_context(|| format!("--state leaves out the group {id}"))?;
        let group: Group = serde_json::from_value(group)?;
        ensure!(
            group.state == "pending",
            "the group {id} is from a dry run, which proposes nothing. Assign it without --dry-run"
        );
        groups.push(group);
    }
    Ok(groups)
}

pub async fn diff(it: &Selection) -> Result<()> {
    let remote = &Remote::to_read().await?;
    let found = it.load(remote).await?;
    let mut groups = find(remote, it, &found, None).await?;
    for shown in &mut groups {
        let group = Group::deserialize(&*shown)?;
        let mut first = group.first_proposal(remote).await?;
        if !it.format.json {
            group.print(&first);
            group.print_earlier(&found.rows);
            group.print_commands(
                it,
                found.campaign().is_some_and(|it| it.merge_order.is_some()),
            );
        }
        shown["files"] = first["files"].take();
        shown["verification"] = first["verification"].take();
    }
    if it.format.json {
        table::print_json(&groups.into());
    } else if groups.is_empty() {
        say!(
            "No diff waits. To see the states: devart campaign status {}",
            it.shown_name()
        );
    }
    Ok(())
}

pub async fn approve(it: &Approve) -> Result<()> {
    let remote = &it.voter.connect().await?;
    let groups = waiting_groups(remote, &it.selection, &it.groups).await?;
    vote(
        remote,
        &it.selection,
        &groups,
        "approve",
        it.comment.as_deref(),
    )
    .await
}

pub async fn reject(it: &Reject) -> Result<()> {
    let remote = &it.voter.connect().await?;
    let groups = waiting_groups(remote, &it.selection, std::slice::from_ref(&it.group)).await?;
    vote(remote, &it.selection, &groups, "reject", Some(&it.why)).await
}

pub async fn vote(
    remote: &Remote,
    selection: &Selection,
    groups: &[Group],
    decision: &str,
    comment: Option<&str>,
) -> Result<()> {
    let body = without_nulls(json!({"decision": decision, "comment": comment}));
    let (mut outcomes, mut seen) = (Vec::new(), BTreeSet::new());
    for member in groups.iter().flat_map(|it| &it.members) {
        let Some(id) = member.approval_id.as_ref().filter(|id| seen.insert(*id)) else {
            continue;
        };
        let path = format!("/api/approvals/{id}/decision");
        let response = remote.post(&path, &body).await.map(|approval| {
            let message = match approval["status"].as_str() {
                _ if decision == "revise" => "Sent back.",
                Some("APPROVED") => "Approved.",
                Some("REJECTED") => "Rejected.",
                _ => "Vote recorded. It waits for other approvers.",
            };
            json!({"accepted": true, "message": message})
        });
        outcomes.push(Outcome::of(
            &member.assignment_id,
            &member.repository,
            response,
        )?);
    }
    results::print(selection.format, json!({}), &outcomes);
    results::require_success(&outcomes)
}

impl Group {
    /// The proposal whose diff is printed for all.
    pub async fn first_proposal(&self, remote: &Remote) -> Result<Value> {
        let first = self.members.first().context("the group is empty")?;
        let path = format!("/api/proposals/{}", first.proposal_id);
        remote.get(&path).await
    }

    fn print(&self, first: &Value) {
        let count = self.members.len();
        let repositories = counted(count, "repository", "repositories");
        say!("######## {}: {repositories}", self.id);
        for maker in [Some("script"), Some("agent"), Some("both"), None] {
            let members = self.members.iter();
            let members = members.filter(|it| it.made_by.as_deref() == maker);
            let names = Vec::from_iter(members.map(|it| it.repository.as_str())).join(", ");
            if !names.is_empty() {
                let label = maker.map_or("made", proposal::maker);
                say!("{label} in: {}", one_line(&names));
            }
        }
        if count == 1 {
            say!("");
            return proposal::print(first);
        }
        proposal::print_verdict(&first["verification"]);
        for Text {
            kind,
            text,
            repositories,
        } in &self.texts
        {
            let label = match repositories.len() == count {
                true => kind.replace('_', " "),
                false => format!("{} in {}", kind.replace('_', " "), some_of(repositories)),
            };
            proposal::print_text(&label, &text.as_str().into());
        }
        say!(
            "\nthe diff, as in {}:",
            one_line(&plain(&first["issue"]["repository"]))
        );
        proposal::print_files(first);
    }

    fn print_earlier(&self, rows: &[AssignmentSummary]) {
        let is_member = |row: &&AssignmentSummary| {
            self.members
                .iter()
                .any(|it| it.assignment_id == row.id.to_string())
        };
        let earlier = rows.iter().filter(|it| it.view.has_earlier_instructions);
        let names = Vec::from_iter(earlier.filter(is_member).map(|it| it.repository.clone()));
        if !names.is_empty() {
            let names = some_of(&names);
            say!("\nMade with EARLIER INSTRUCTIONS, and not merged without --redo: {names}");
        }
    }

    fn print_commands(&self, it: &Selection, is_merged: bool) {
        if self.state != "pending" {
            return say!("\nThis is a dry run, so nothing waits for approval.\n");
        }
        let (name, id) = (it.shown_name(), &self.id);
        let options = it
            .repositories
            .iter()
            .map(|it| format!(" --repo {}", quoted(it)));
        let options = String::from_iter(options);
        say!("\nApproving pushes this code, which then runs in CI with each repository's secrets.");
        if is_merged {
            say!(
                "A merge order stands, so approving also merges a change whose verdict is \"verified\" \
                 or \"tests changed\"."
            );
        }
        say!("    devart campaign approve {name} {id}{options}");
        say!("    devart campaign revise {name} --group {id}{options} --comment WHAT");
        say!("    devart campaign reject {name} {id}{options} WHY\n");
    }
}
