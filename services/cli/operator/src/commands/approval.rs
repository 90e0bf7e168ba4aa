//! `devart inbox`, `approve`, `reject`, `revise` and `delegate`: list and decide the items that
//! wait for a user.

pub mod answers;
mod of_task;
mod policies;
mod through_api;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use devart_kit::invisible::is_invisible;
use sqlx::types::Decimal;
use sqlx::{Connection, PgConnection};
use time::OffsetDateTime;
use uuid::Uuid;

use self::answers::ReplayQuestion;
use self::policies::Policies;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::Format;
use crate::{lists, names, people};

/// The user who votes.
#[derive(Debug, Args)]
pub struct Voter {
    /// Vote as this user, subject to all approval rules, instead of as an operator
    #[arg(long = "as", value_name = "EMAIL", value_parser = names::email)]
    person: Option<String>,
}

/// The arguments of `devart inbox`.
#[derive(Debug, Args)]
pub struct Inbox {
    /// Show one approval in full. A task or an assignment stands for the approval that it waits for
    #[arg(conflicts_with = "json")]
    id: Option<GivenId>,
    #[command(flatten)]
    format: Format,
}

/// The request to approve.
#[derive(Debug, Args)]
pub struct Approve {
    /// Approval ID or its last 8 characters
    #[arg(required_unless_present = "task", conflicts_with = "task")]
    id: Option<GivenId>,
    /// Decide the one pending approval of this task
    #[arg(long, value_name = "ID")]
    task: Option<GivenId>,
    /// For a budget request: approve this many dollars instead
    #[arg(long, value_name = "USD")]
    amount: Option<Decimal>,
    /// Comment stored with the vote
    #[arg(long, value_parser = comment)]
    comment: Option<String>,
    #[command(flatten)]
    voter: Voter,
}

/// The request to reject or send back for changes.
#[derive(Debug, Args)]
pub struct Refuse {
    // With --task, clap puts the reason here. Its `allow_missing_positional` would avoid that, but
    // misreads `ID --as EMAIL WHY` and `ID -- WHY`.
    /// Approval ID or its last 8 characters
    #[arg(required_unless_present = "task")]
    id: Option<String>,
    /// Reason shown to the requester
    #[arg(value_parser = comment, required_unless_present = "task")]
    why: Option<String>,
    /// Decide the one pending approval of this task
    #[arg(long, value_name = "ID")]
    task: Option<GivenId>,
    #[command(flatten)]
    voter: Voter,
}

/// The current and the new approver.
#[derive(Debug, Args)]
pub struct Delegate {
    id: GivenId,
    /// The new approver
    #[arg(value_parser = names::email)]
    to: String,
    /// The current approver; omit it when you are logged in
    #[arg(long = "as", value_name = "EMAIL", value_parser = names::email)]
    person: Option<String>,
}

struct Decision<'a> {
    approval: &'a GivenId,
    /// The decision's name in `devart.decide_approval`.
    name: &'a str,
    comment: Option<&'a str>,
    delegate_to: Option<Uuid>,
    amount: Option<Decimal>,
}

/// The two forms of a command that takes an approval or `--task`, and then `rest`.
pub fn usage(command: &str, rest: &str) -> String {
    let start = format!("devart {command} [OPTIONS]");
    format!("{start} <ID>{rest}\n       {start} --task <ID>{rest}")
}

fn comment(text: &str) -> Result<String, String> {
    names::line(text, 2000)
}

#[derive(Default, sqlx::FromRow)]
struct Waiting {
    id: Uuid,
    subject: String,
    subject_id: Uuid,
    is_from_outside: bool,
    title: Option<String>,
    summary: Option<String>,
    /// The tool call that it is about, in one line.
    call: Option<String>,
    /// Read only for the approval that is shown in full.
    #[sqlx(skip)]
    policies: Policies,
    /// The arguments of its tool call, if the action omits defaults. Read as `policies` is.
    full_arguments: Option<String>,
    #[sqlx(json(nullable))]
    replay_question: Option<ReplayQuestion>,
    /// The change that it would publish. Read as `policies` is.
    #[sqlx(skip)]
    proposal: Option<serde_json::Value>,
    action: Option<Vec<u8>>,
    cost_usd: Option<Decimal>,
    detail: Option<String>,
    description: Option<String>,
    payload: Option<String>,
    required_capabilities: Option<Vec<String>>,
    service: Option<String>,
    estimated_cost_usd: Option<Decimal>,
    preconditions: Vec<String>,
    votes: i32,
    quorum: i32,
    expires_at: Option<OffsetDateTime>,
}

// Does not use `devart.inbox`, where a thousand failed tasks may come before the approvals.
const WAITING: &str = "
    select a.id, a.subject::text, a.subject_id,
           devart.approval_trust(a) = 'external' as is_from_outside, about.title::text, a.summary,
           devart_private.call_in_words(a) as call, (
               select c.full_arguments from devart.tool_calls c
               where c.id = (a.detail ->> 'tool_call_id')::uuid and $1 is not null) as full_arguments,
           devart_private.replay_question(a, true) as replay_question,
           a.action, coalesce(a.cost_usd, (a.detail ->> 'needed_usd')::numeric) as cost_usd,
           jsonb_pretty(devart.readable_json(a.detail)) as detail,
           a.preconditions, a.quorum, a.expires_at, t.description::text,
           t.required_capabilities::text[] as required_capabilities,
           t.estimated_cost_usd::numeric, s.name::text as service,
           jsonb_pretty(devart.readable_json(t.payload)) as payload, (
               select count(*)::int from devart.approval_votes v
               where v.approval_id = a.id and v.approve) as votes
    from devart.approvals a
    left join devart.tasks about on about.id = a.subject_id
    left join devart.tasks t on t.id = a.subject_id and a.action is null
    left join devart.service_registry s on s.id = t.service_id
    where a.status = 'PENDING' and ($1 is null and a.project_id = (select devart.current_project())
                                    and not devart_private.waits_behind(a)
        or $1 in (a.id, a.subject_id) or a.subject_id in (
            select u.task_id from devart_private.issue_turns u
            join devart.tasks c on c.id = u.task_id where c.parent_task_id = $1))
    order by a.id";

const PROPOSAL: &str = "
    select devart.proposal(p.id) from devart.approvals a
    join devart_private.proposals p on p.task_id = a.subject_id and p.approval_id = a.id
    where a.id = $1";

/// An inbox item other than an approval.
#[derive(sqlx::FromRow)]
struct Trouble {
    id: Uuid,
    kind: String,
    is_from_outside: bool,
    title: Option<String>,
    why: Option<String>,
}

const TROUBLES: &str = "
    select id, kind, coalesce(trust = 'external', false) as is_from_outside, title,
           devart_private.error_summary(why) as why
    from devart.inbox($2, 1000)
    where kind <> 'approval' and ($1 is null or id = $1)";

/// Shows the inbox: approvals first, then the other items, oldest first.
pub async fn inbox(it: &Inbox) -> Result<()> {
    if it.format.json {
        let filter = serde_json::json!({"limit": 1000});
        return lists::INBOX.print(it.format, &filter).await.map(drop);
    }
    let kinds = ["approval", "task", "run", "service", "agent"];
    if let Some(remote) = Remote::instead_of_database(true)? {
        return through_api::inbox(&remote, it.id.as_ref(), &kinds).await;
    }
    let mut connection = super::connect().await?;
    let id = match &it.id {
        Some(id) => Some(id.resolve(&mut connection, &kinds).await?),
        None => None,
    };
    let mut waiting: Vec<Waiting> = sqlx::query_as(WAITING)
        .bind(id)
        .fetch_all(&mut connection)
        .await
        .context("listing pending approvals")?;
    if let ([one], Some(_)) = (&mut waiting[..], id) {
        one.policies = policies::from_database(&mut connection, one.id).await?;
        let proposal = sqlx::query_scalar(PROPOSAL)
            .bind(one.id)
            .fetch_optional(&mut connection);
        one.proposal = proposal.await.context("reading the proposal")?;
    }
    // The cursor is the id minus one, so that the page starts with the requested item.
    let before = id.map(|id| Uuid::from_u128(id.as_u128().saturating_sub(1)));
    let troubles: Vec<Trouble> = sqlx::query_as(TROUBLES)
        .bind(id)
        .bind(before)
        .fetch_all(&mut connection)
        .await
        .context("listing failed and stuck tasks")?;
    print_inbox(&waiting, &troubles, id.is_some());
    crate::coverage::note_limit(waiting.len() + troubles.len(), 1000);
    close(connection).await
}

fn print_inbox(waiting: &[Waiting], troubles: &[Trouble], in_full: bool) {
    match (waiting, in_full) {
        ([], false) if troubles.is_empty() => say!("The inbox is empty."),
        ([], true) if troubles.is_empty() => say!("Nothing in the inbox is about that id."),
        ([one], true) => one.show(),
        (all, _) => all.iter().for_each(Waiting::list),
    }
    troubles.iter().for_each(Trouble::list);
}

/// Votes to approve.
pub async fn approve(it: &Approve) -> Result<()> {
    let approval = match &it.task {
        Some(task) => of_task::pending(task).await?,
        None => it.id.clone().context("give an approval id or --task")?,
    };
    let decision = Decision {
        approval: &approval,
        name: "approve",
        comment: it.comment.as_deref(),
        amount: it.amount,
        delegate_to: None,
    };
    decide(&decision, it.voter.person.as_deref()).await
}

/// Votes to reject.
pub async fn reject(it: &Refuse) -> Result<()> {
    refuse(it, "reject").await
}

/// Requests changes, with a comment that describes them.
pub async fn revise(it: &Refuse) -> Result<()> {
    refuse(it, "revise").await
}

/// Exits with 2, as clap does for the arguments that it checks itself.
fn usage_error(message: String) -> ! {
    clap::Error::raw(clap::error::ErrorKind::InvalidValue, message + "\n").exit()
}

async fn refuse(it: &Refuse, name: &'static str) -> Result<()> {
    let (approval, why) = match (&it.task, &it.id, &it.why) {
        (None, Some(id), Some(why)) => {
            let parsed = id.parse::<GivenId>().unwrap_or_else(|cause| {
                usage_error(format!("invalid approval id {id:?}: {cause}"))
            });
            (parsed, why.clone())
        }
        (Some(task), Some(why), None) => {
            let why = comment(why)
                .unwrap_or_else(|cause| usage_error(format!("invalid reason: {cause}")));
            (of_task::pending(task).await?, why)
        }
        (Some(_), Some(_), Some(_)) => {
            usage_error("with --task, give only the reason, in quotes, and no approval id".into())
        }
        _ => usage_error(format!(
            "the reason is missing. Run `devart {name} --task ID WHY`"
        )),
    };
    let decision = Decision {
        approval: &approval,
        name,
        comment: Some(&why),
        amount: None,
        delegate_to: None,
    };
    decide(&decision, it.voter.person.as_deref()).await
}

/// Delegates a user's vote to another user.
pub async fn delegate(it: &Delegate) -> Result<()> {
    let to = match Remote::instead_of_database(true)? {
        Some(remote) => remote.user(&it.to).await?,
        None => {
            ensure!(
                it.person.is_some(),
                "name the current approver with --as EMAIL"
            );
            let mut connection = super::connect().await?;
            let to = people::account(&mut connection, &it.to).await?;
            close(connection).await?;
            to
        }
    };
    let decision = Decision {
        approval: &it.id,
        name: "delegate",
        comment: None,
        delegate_to: Some(to),
        amount: None,
    };
    decide(&decision, it.person.as_deref()).await
}

async fn decide(decision: &Decision<'_>, person: Option<&str>) -> Result<()> {
    if let Some(remote) = Remote::instead_of_database(false)? {
        return through_api::decide(&remote, decision, person).await;
    }
    let mut connection = super::connect_to_change().await?;
    let approval_id = decision
        .approval
        .resolve(&mut connection, &["approval"])
        .await?;
    if answers::needs_confirming(decision)
        && let Some(question) = answers::from_database(&mut connection, approval_id).await?
    {
        question.confirm(approval_id, decision.name)?;
    }
    let mut transaction = connection.begin().await.context("beginning")?;
    if let Some(email) = person {
        let person = people::account(&mut transaction, email).await?;
        act_as(&mut transaction, person).await?;
    }
    let (status, votes, quorum, is_own): (String, i64, i32, bool) = sqlx::query_as(
        "select d.status::text, (
             select count(*) from devart.approval_votes v where v.approval_id = d.id and v.approve
         ), d.quorum, d.is_own_request
         from unnest(array[case when $5::numeric is null
             then devart.decide_approval($1, $2, $3, delegate_to => $4)
             else devart.approve_budget($1, $5, $3) end]) d",
    )
    .bind(approval_id)
    .bind(decision.name)
    .bind(decision.comment)
    .bind(decision.delegate_to)
    .bind(decision.amount)
    .fetch_one(&mut *transaction)
    .await
    .map_err(refusal)?;
    transaction.commit().await.map_err(refusal)?;
    // The statement's snapshot does not include this vote.
    let progress = format!("{} of {quorum}", votes + 1);
    print_outcome(decision, &status, is_own, &progress);
    close(connection).await
}

fn print_outcome(decision: &Decision<'_>, status: &str, is_own: bool, progress: &str) {
    match (decision.name, status) {
        ("delegate", _) => say!("Delegated."),
        ("revise", _) => say!("Sent back."),
        ("stop", _) => say!("The task is cancelled."),
        ("same_work_everywhere", "REJECTED") => say!("Answered for all tasks with this change."),
        ("same_work" | "other_work" | "use_earlier", "APPROVED" | "REJECTED") => say!("Answered."),
        (_, "APPROVED") if is_own => say!("Approved, as their own request."),
        (_, "APPROVED") => say!("Approved."),
        (_, "REJECTED") => say!("Rejected."),
        _ => say!("Vote recorded: {progress}."),
    }
}

/// Acts as this user for the rest of the transaction, as the API would.
async fn act_as(connection: &mut PgConnection, person: Uuid) -> Result<()> {
    let claims = serde_json::json!({"sub": person, "role": "authenticated"});
    sqlx::query(
        "select set_config('request.jwt.claims', $1, true), set_config('role', 'authenticated', true)",
    )
    .bind(claims.to_string())
    .execute(connection)
    .await
    .context("acting as the user")?;
    Ok(())
}

/// Reduces a database error to its message.
fn refusal(error: sqlx::Error) -> anyhow::Error {
    match error.as_database_error() {
        Some(refusal) => anyhow!("{}", refusal.message()),
        None => error.into(),
    }
}

async fn close(connection: PgConnection) -> Result<()> {
    connection.close().await.context("closing the connection")
}

impl Trouble {
    /// Prints a two-line summary.
    fn list(&self) {
        let what = match self.kind.as_str() {
            "task" | "run" => "failed permanently",
            "schedule" => "has paused itself",
            "stop" => "is in force",
            "question" => "is open; see `devart task answer`",
            _ => "is waiting for an agent with the required capabilities",
        };
        let kind = if self.kind == "starved" {
            "task"
        } else {
            &self.kind
        };
        say!("{} {kind} {what}{}", self.id, origin(self.is_from_outside));
        let texts = [self.title.as_deref(), self.why.as_deref()];
        let texts: Vec<String> = texts
            .iter()
            .flatten()
            .map(|it| shown(it.as_bytes()))
            .collect();
        say!("    {}", shortened(&texts.join(": ")));
    }
}

impl Waiting {
    /// Prints a summary of two lines, or three for a tool call.
    fn list(&self) {
        let until = self.expires_at.map_or_else(String::new, |at| {
            format!(
                ", until {} {:02}:{:02} UTC",
                at.date(),
                at.hour(),
                at.minute()
            )
        });
        let (votes, quorum) = (self.votes, self.quorum);
        let origin = origin(self.is_from_outside);
        let amount = self
            .cost_usd
            .filter(|usd| self.subject == "budget" && !usd.is_zero());
        let amount = amount.map_or_else(String::new, |usd| format!(" of ${}", usd.normalize()));
        say!(
            "{} {}{amount}, {votes} of {quorum}{until}{origin}",
            self.id,
            self.subject
        );
        if let Some(call) = &self.call {
            say!("    {}", shown(call.as_bytes()));
        }
        say!("    {}", shortened(&self.what()));
    }

    fn what(&self) -> String {
        if let Some(question) = &self.replay_question {
            let title = self.title.as_deref().unwrap_or_default();
            return shown(format!("{title}: {}", question.text).as_bytes());
        }
        let texts = [self.title.as_deref(), self.summary.as_deref()];
        let texts = texts.into_iter().flatten().map(str::as_bytes);
        let all: Vec<String> = texts.chain(self.action.as_deref()).map(shown).collect();
        all.join(": ")
    }

    /// Prints the approval in full, including every byte of its action.
    fn show(&self) {
        self.list();
        say!("    about {}", self.subject_id);
        if let Some(question) = &self.replay_question {
            question.print_evidence();
            // The action of the other kind only repeats the evidence.
            if let Some(call) = self.action.as_ref().filter(|_| question.kind == "repeats") {
                say!("\nThe new call:\n    {}", shown(call));
            }
            self.print_defaults();
            return question.print_answers(self.id);
        }
        if let Some(cost) = &self.cost_usd {
            say!("    it costs {cost} USD");
        }
        for condition in &self.preconditions {
            say!("    only if {}", shown(condition.as_bytes()));
        }
        self.policies.print();
        if let Some(proposal) = &self.proposal {
            say!("");
            super::proposal::print(proposal);
            say!("\n{}", self.summary.as_deref().unwrap_or_default());
            self.print_decisions();
            return say!("devart revise {} WHAT", self.id);
        }
        for (name, text) in self.texts() {
            say!("\n{name}:\n{}", shown(text.as_bytes()));
        }
        if let Some(action) = &self.action {
            say!("\n{}", shown(action));
        }
        self.print_defaults();
        self.print_decisions();
    }

    fn print_decisions(&self) {
        say!("\ndevart approve {}", self.id);
        say!("devart reject {} WHY", self.id);
    }

    fn print_defaults(&self) {
        if let Some(arguments) = &self.full_arguments {
            say!("\nthe arguments with their defaults:");
            say!("{}", shown(arguments.as_bytes()));
        }
    }

    /// The full texts of the approval, which the list truncates.
    fn texts(&self) -> Vec<(&'static str, String)> {
        let cost = self.estimated_cost_usd.map(|cost| format!("{cost} USD"));
        let capabilities = self.required_capabilities.as_ref();
        let capabilities = capabilities.map(|names| names.join("\n"));
        [
            ("title", self.title.clone()),
            ("summary", self.summary.clone()),
            ("asked", self.detail.clone()),
            ("description", self.description.clone()),
            ("payload", self.payload.clone()),
            ("for agents with", capabilities),
            ("paid from", self.service.clone()),
            ("estimated at", cost),
        ]
        .into_iter()
        .filter_map(|(name, text)| Some((name, text.filter(|text| !text.is_empty())?)))
        .collect()
    }
}

/// The label for an item that has untrusted input.
fn origin(is_from_outside: bool) -> &'static str {
    match is_from_outside {
        true => ", UNTRUSTED INPUT",
        false => "",
    }
}

/// Shows UTF-8 as text with invisible characters escaped, and other bytes as hexadecimal.
fn shown(bytes: &[u8]) -> String {
    let Ok(text) = str::from_utf8(bytes) else {
        return bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    };
    text.chars()
        .map(|it| match it != '\n' && is_invisible(it) {
            true => it.escape_unicode().to_string(),
            false => it.to_string(),
        })
        .collect()
}

fn shortened(text: &str) -> String {
    let line = text.replace('\n', " ");
    match line.chars().nth(150) {
        Some(_) => line.chars().take(149).chain(['…']).collect(),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_shows_every_character_of_an_action() {
        assert_eq!(shown("rm -rf /\n".as_bytes()), "rm -rf /\n");
        assert_eq!(
            shown("a\u{1b}[2Kb\u{202E}c\u{200B}\t".as_bytes()),
            "a\\u{1b}[2Kb\\u{202e}c\\u{200b}\\u{9}"
        );
        assert_eq!(
            shown("\u{AD}\u{3164}\u{E0061}".as_bytes()),
            "\\u{ad}\\u{3164}\\u{e0061}"
        );
        assert_eq!(shown(&[0xff, 0x00]), "ff00");
    }
}
