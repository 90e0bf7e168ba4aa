//! `devart github`: rules for events, received deliveries, and the setup of a GitHub App.

mod app;
mod issues;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use devart_common::output;
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::json;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use url::form_urlencoded::byte_serialize;
use uuid::Uuid;

use crate::names;
use crate::remote::{Remote, without_nulls};
use crate::table::{self, Format, plain};

const RULES: &str = "/api/github/rules";
const DELIVERIES: &str = "/api/webhooks/deliveries";

/// The subcommands of `devart github`.
#[derive(Debug, Subcommand)]
pub enum Github {
    /// Manage the rules that turn repository events into tasks or runs; lists them by default
    Rules {
        #[command(subcommand)]
        command: Option<Rules>,
        #[command(flatten)]
        format: Format,
    },
    /// List the issues that agents have worked on, with each repository's merges and costs
    Issues(issues::Issues),
    /// List webhook deliveries and their outcomes, newest first
    Deliveries {
        /// Maximum number of deliveries
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(i32).range(1..=1000))]
        limit: i32,
        #[command(flatten)]
        format: Format,
    },
    /// Ask GitHub to redeliver a webhook
    Redeliver {
        /// Delivery ID, as shown by `deliveries` and by GitHub
        #[arg(value_parser = names::name)]
        delivery_id: String,
    },
    /// Print a link that creates a preconfigured GitHub App, with instructions
    AppManifest(app::AppManifest),
}

/// The subcommands of `devart github rules`.
#[derive(Debug, Subcommand)]
pub enum Rules {
    /// Set a rule, replacing the one for the same repositories and event
    Set(SetRule),
    /// Remove a rule
    Remove {
        /// Repository pattern, as shown by `rules`
        #[arg(value_parser = names::name)]
        repository: String,
        /// The rule's event, as shown by `rules`
        #[arg(long, default_value = PULL_REQUEST, value_parser = names::name)]
        event: String,
    },
}

/// The default event of a rule.
const PULL_REQUEST: &str = "pull_request";
const WORK: &str = "work";

/// A rule.
#[derive(Debug, Args)]
pub struct SetRule {
    /// owner/name, owner/* or *; the most specific rule applies
    #[arg(value_parser = names::name)]
    repository: String,
    /// work, to turn labelled issues into pull requests, or an event such as push or issues.opened
    #[arg(long, default_value = PULL_REQUEST, value_parser = names::name)]
    event: String,
    /// Start this workflow
    #[arg(
        long,
        value_parser = names::name,
        required_unless_present = "capabilities",
        conflicts_with = "capabilities"
    )]
    workflow: Option<String>,
    /// Create a task that requires this capability; may be repeated
    #[arg(long = "capability", value_parser = names::name)]
    capabilities: Vec<String>,
    /// Priority of the task, or of the workflow's task templates that set none (medium for work)
    #[arg(long, default_value = "critical", default_value_if("event", WORK, "medium"), value_parser = ["critical", "high", "medium", "low"])]
    priority: String,
    /// Trust authors with push access: agents need no approval for external actions on their behalf
    #[arg(long)]
    trusted: bool,
    /// With --event work: the label that starts work on an issue [default: devart]
    #[arg(long)]
    label: Option<String>,
    /// With --event work: the most that each turn may spend
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// With --event work: publish changes without approval, so CI runs code that no user has read
    #[arg(long)]
    no_approval: bool,
    /// With --event work: open pull requests ready for review, unless their commands did not verify them
    #[arg(long)]
    ready: bool,
    /// With --event work: let the project's supervisors and admins start work with `devart assign`
    #[arg(long)]
    assignable: bool,
    /// With --event work: let the project's supervisors and admins merge assignments' pull requests
    #[arg(long)]
    mergeable: bool,
    /// With --event work: let assignments without untrusted input change .github/workflows
    #[arg(long)]
    allow_workflows: bool,
    /// With --event work: the branch to change, instead of the default branch
    #[arg(long, value_name = "BRANCH")]
    base: Option<String>,
    /// With --event work: text to put before devart/ in the name of each new branch, such as bots/
    #[arg(long, value_name = "PREFIX")]
    branch_prefix: Option<String>,
    /// With --event work: a private repository that turns may fetch as a submodule; may be repeated
    #[arg(long = "submodule", value_name = "OWNER/NAME", value_parser = names::name)]
    submodules: Vec<String>,
    /// For pull requests: give the reviewing agent a checkout of the repository
    #[arg(long)]
    checkout: bool,
}

/// Runs the command.
pub async fn run(command: Github) -> Result<()> {
    match command {
        Github::Rules { command, format } => rules(command, format).await,
        Github::Issues(it) => issues::list(&it).await,
        Github::Deliveries { limit, format } => deliveries(limit, format).await,
        Github::Redeliver { delivery_id } => redeliver(&delivery_id).await,
        Github::AppManifest(it) => app::show(&it),
    }
}

pub(super) async fn rules(command: Option<Rules>, format: Format) -> Result<()> {
    let remote = &Remote::to_operate(command.is_none()).await?;
    match command {
        None => list_rules(remote, format).await,
        Some(Rules::Set(it)) => set_rule(remote, &it).await,
        Some(Rules::Remove { repository, event }) => remove_rule(remote, &repository, &event).await,
    }
}

#[derive(Deserialize)]
struct Rule {
    repository: String,
    event: String,
    workflow: Option<String>,
    required_capabilities: Option<Vec<String>>,
    priority: String,
    trust: String,
    label: Option<String>,
    budget_usd: Option<Decimal>,
    needs_approval: bool,
    ready: bool,
    assignable: bool,
    mergeable: bool,
    allows_workflows: bool,
    base: Option<String>,
    branch_prefix: Option<String>,
    submodules: Vec<String>,
    checkout: bool,
}

impl Rule {
    fn line(&self) -> String {
        let capabilities = self.required_capabilities.as_deref().unwrap_or_default();
        let what = match &self.workflow {
            Some(workflow) => format!("{} run of {workflow}", self.priority),
            None => format!("{} task for {}", self.priority, capabilities.join(", ")),
        };
        let mut line = format!(
            "{}  {}  {what}  {}",
            self.repository, self.event, self.trust
        );
        if self.event == WORK {
            line.extend(self.label.as_ref().map(|it| format!("  label {it}")));
            line.extend(
                self.budget_usd
                    .map(|it| format!("  ${} a turn", it.normalize())),
            );
            line += if self.needs_approval {
                "  needs approval"
            } else {
                "  no approval"
            };
        }
        line.extend(self.ready.then_some("  ready for review"));
        line.extend(self.assignable.then_some("  assignable"));
        line.extend(self.mergeable.then_some("  mergeable"));
        line.extend(self.allows_workflows.then_some("  allows workflows"));
        line.extend(self.base.iter().map(|it| format!("  base {it}")));
        line.extend(self.branch_prefix.iter().map(|it| format!("  prefix {it}")));
        line.extend(self.submodules.iter().map(|it| format!("  submodule {it}")));
        line.extend(self.checkout.then_some("  with a checkout"));
        output::one_line(&line)
    }
}

async fn list_rules(remote: &Remote, format: Format) -> Result<()> {
    let mut rules = remote.all(RULES).await?;
    rules.sort_by_key(|it| (plain(&it["repository"]).to_lowercase(), plain(&it["event"])));
    if format.json {
        table::print_json(&rules.into());
        return Ok(());
    }
    if rules.is_empty() {
        say!("There are no rules: each pull request becomes a task for an agent with code-review.");
    }
    for rule in rules {
        say!("{}", Rule::deserialize(rule)?.line());
    }
    Ok(())
}

async fn set_rule(remote: &Remote, it: &SetRule) -> Result<()> {
    let body = without_nulls(json!({
        "repository": it.repository,
        "event": it.event,
        "workflow": it.workflow,
        "required_capabilities": it.workflow.is_none().then_some(&it.capabilities),
        "priority": it.priority.to_uppercase(),
        "trust": if it.trusted { "internal" } else { "external" },
        "label": it.label,
        "budget_usd": it.budget.map(table::number),
        "needs_approval": !it.no_approval,
        "checkout": it.checkout,
        "submodules": it.submodules,
        "ready": it.ready,
        "assignable": it.assignable,
        "mergeable": it.mergeable,
        "allows_workflows": it.allow_workflows,
        "base": it.base,
        "branch_prefix": it.branch_prefix,
    }));
    let rule = Rule::deserialize(remote.post(RULES, &body).await?)?;
    say!("{}", rule.line());
    Ok(())
}

async fn remove_rule(remote: &Remote, repository: &str, event: &str) -> Result<()> {
    let rules = remote.all(RULES).await?;
    let rule = rules.iter().find(|it| {
        plain(&it["repository"]).eq_ignore_ascii_case(repository) && it["event"] == event
    });
    let rule = rule.with_context(|| format!("there is no rule for {event} of {repository}"))?;
    remote
        .delete(&format!("{RULES}/{}", plain(&rule["id"])))
        .await?;
    say!("There is no rule for {event} of {repository} any more.");
    Ok(())
}

#[derive(Deserialize)]
struct Delivery {
    delivery_id: String,
    event: String,
    action: Option<String>,
    repository: Option<String>,
    pull_number: Option<i32>,
    status: String,
    reason: Option<String>,
    task_id: Option<Uuid>,
    #[serde(with = "time::serde::rfc3339")]
    received_at: OffsetDateTime,
}

impl Delivery {
    /// One line with the delivery's time, id, event, repository and outcome.
    fn line(&self) -> String {
        let at = self.received_at.replace_nanosecond(0).ok();
        let at = at.and_then(|at| at.format(&Rfc3339).ok());
        let action = self.action.as_ref().map(|action| format!(" {action}"));
        let number = self.pull_number.map(|number| format!("#{number}"));
        let task = self.task_id.map(|id| format!(": task {id}"));
        let reason = self.reason.as_ref().map(|reason| format!(": {reason}"));
        let line = format!(
            "{}  {}  {}{}  {}{}  {}{}{}",
            at.unwrap_or_default(),
            self.delivery_id,
            self.event,
            action.unwrap_or_default(),
            self.repository.as_deref().unwrap_or("-"),
            number.unwrap_or_default(),
            self.status,
            task.unwrap_or_default(),
            reason.unwrap_or_default(),
        );
        output::one_line(&line)
    }
}

async fn deliveries(limit: i32, format: Format) -> Result<()> {
    let remote = Remote::to_operate(true).await?;
    let deliveries = remote.list(DELIVERIES, &json!({"limit": limit})).await?;
    if format.json {
        table::print_json(&deliveries.into());
        return Ok(());
    }
    if deliveries.is_empty() {
        say!("No deliveries yet. The App's settings on GitHub list attempted deliveries.");
    }
    for delivery in deliveries {
        say!("{}", Delivery::deserialize(delivery)?.line());
    }
    Ok(())
}

async fn redeliver(delivery_id: &str) -> Result<()> {
    let remote = Remote::to_operate(false).await?;
    let id: String = byte_serialize(delivery_id.as_bytes()).collect();
    remote
        .post_empty(&format!("{DELIVERIES}/{id}/redelivery"))
        .await?;
    say!("Requested redelivery of {delivery_id}.");
    Ok(())
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use time::Duration;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(subcommand)]
        _command: Github,
    }

    fn is_accepted(line: &str) -> bool {
        Program::try_parse_from(line.split(' ')).is_ok()
    }

    #[test]
    fn a_rule_starts_a_workflow_or_makes_a_task() {
        assert!(is_accepted("github rules"));
        assert!(is_accepted("github rules set acme/* --workflow reviews"));
        assert!(is_accepted(
            "github rules set acme/* --event push --workflow a"
        ));
        let task = "github rules set * --capability rust --capability sql --priority low";
        assert!(is_accepted(task));
        assert!(!is_accepted("github rules set acme/*"));
        assert!(!is_accepted(&format!("{task} --workflow reviews")));
        assert!(!is_accepted("github rules remove"));
        assert!(!is_accepted("github redeliver"));
    }

    #[test]
    fn a_delivery_is_one_line_whatever_is_in_it() {
        let mut delivery = Delivery {
            delivery_id: "72d3162e".to_owned(),
            event: "pull_request".to_owned(),
            action: Some("opened".to_owned()),
            repository: Some("acme/app".to_owned()),
            pull_number: Some(7),
            status: "accepted".to_owned(),
            reason: None,
            task_id: Some(Uuid::nil()),
            received_at: OffsetDateTime::UNIX_EPOCH + Duration::milliseconds(500),
        };
        let task = Uuid::nil();
        let begin = "1970-01-01T00:00:00Z  72d3162e  pull_request opened  acme/app#7";
        assert_eq!(delivery.line(), format!("{begin}  accepted: task {task}"));
        delivery.status = "ignored".to_owned();
        delivery.task_id = None;
        delivery.reason = Some("a\nb".to_owned());
        assert_eq!(delivery.line(), format!("{begin}  ignored: a b"));
    }
}
