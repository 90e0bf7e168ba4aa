//! Formats an approval request and its outcome as a message.

use devart_core::status::ApprovalStatus as Status;
use rust_decimal::Decimal;
use serde::Deserialize;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::replay_question::{Answer, ReplayQuestion};
use crate::text::Text;
use crate::wording::{minute, usd};

/// The maximum length of a description, payload or reason, in characters. The database uses the
/// same limit to compute `is_whole`.
const LONGEST_EXCERPT: usize = 400;

/// The limit for the action of an open approval. The database sends no more than this.
const LONGEST_ACTION: usize = 1000;

/// The limits for the summary of an open approval. The first with which the message fits applies.
const SUMMARY_LIMITS: [usize; 5] = [2500, 2000, 1500, 1000, 500];

/// The limit for notes and capabilities, and for all fields of a decided approval.
const SHORT_EXCERPT: usize = 200;

/// A message drops evidence until it is this short, in UTF-16 units. Telegram allows 4,096.
const LONGEST_WITH_EVIDENCE: usize = 3800;

/// The database's summary of an approval (sql/idempotent/approvals/approval_summaries.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct Question {
    /// The ID that the message's buttons carry.
    pub question_id: Uuid,
    pub subject: String,
    pub subject_id: Uuid,
    pub status: Status,
    /// Whether it still takes votes.
    pub is_open: bool,
    pub quorum: u32,
    /// The number of approving votes.
    pub votes: u32,
    /// The users who decided it.
    pub voters: Vec<Uuid>,
    /// Their email addresses, which are shown instead of ids if they are given.
    pub voter_names: Option<String>,
    /// The project's name, unless it is `default`.
    pub project: Option<String>,
    #[serde(with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
    pub title: Option<String>,
    /// Whether it may contain untrusted input.
    #[serde(default)]
    pub is_from_outside: bool,
    pub description: Option<String>,
    /// JSON, possibly truncated.
    pub payload: Option<String>,
    /// The reason for a budget request.
    pub reason: Option<String>,
    /// The cost, or the budget shortfall.
    pub usd: Option<Decimal>,
    pub service: Option<String>,
    /// The task's required capabilities.
    pub capabilities: Option<String>,
    /// The agent's summary of its action, or the reasons and messages of the policies that ask.
    pub summary: Option<String>,
    /// The exact action that the agent wants to perform.
    pub action: Option<String>,
    /// Present if it would publish a change to a repository, whose diff a message cannot show.
    pub proposal_id: Option<Uuid>,
    /// Present if it is decided by an answer with a name.
    pub replay_question: Option<ReplayQuestion>,
    /// Whether a message can show the whole request exactly.
    #[serde(default)]
    pub is_whole: bool,
    /// A more specific decision than the status, such as `revise`.
    pub decision: Option<String>,
    /// The approver's note on the decision.
    pub note: Option<String>,
    /// Whether the requester approved their own request.
    #[serde(default)]
    pub is_own_request: bool,
    /// Whether further pending approvals are not shown.
    #[serde(default)]
    pub has_more: bool,
}

impl Question {
    /// Describes the request and its current status.
    pub fn describe(&self) -> Text {
        let limits = SUMMARY_LIMITS.into_iter().filter(|_| self.is_open);
        let longest = limits.map(|most| self.with_summary(most)).find(fits);
        longest.unwrap_or_else(|| self.with_summary(SHORT_EXCERPT))
    }

    fn with_summary(&self, of_summary: usize) -> Text {
        let text = match &self.replay_question {
            Some(question) => self.with_evidence(question),
            None => self.what(self.headline(), of_summary),
        };
        let text = match (&self.usd, &self.service) {
            (Some(amount), Some(service)) => text
                .plain("\n")
                .code(&usd(*amount))
                .plain(" USD of ")
                .bold(service),
            (Some(amount), None) => text.plain("\nit costs ").code(&usd(*amount)).plain(" USD"),
            _ => text,
        };
        let text = self.standing(text.plain("\n"));
        match &self.note {
            Some(note) => text.plain(": ").excerpt(note, SHORT_EXCERPT),
            None => text,
        }
    }

    /// The named answers that a button may give. Approving needs the whole request to be shown.
    pub fn answers(&self) -> impl Iterator<Item = &Answer> {
        let all = self.replay_question.iter().flat_map(|it| &it.answers);
        let approves = |it: &Answer| it.decision.as_deref() == Some("approve");
        all.filter(move |it| self.is_open && (self.is_whole || !approves(it)))
    }

    fn with_evidence(&self, question: &ReplayQuestion) -> Text {
        let start = self.about(self.headline());
        if !self.is_open {
            return start;
        }
        let with = |count: usize| {
            let text = question.add_evidence(start.clone(), count);
            // The action of the other kind only repeats the evidence.
            let call = self.action.as_ref().filter(|_| question.kind == "repeats");
            question.add_answers(call.into_iter().fold(text, |text, call| {
                let label = text.plain("\n").bold("The new call").plain("\n");
                label.quote(call, LONGEST_ACTION)
            }))
        };
        let mut longest_first = (1..=question.evidence.len()).rev().map(with);
        longest_first.find(fits).unwrap_or_else(|| with(0))
    }

    fn headline(&self) -> Text {
        let (sign, words) = match self.subject.as_str() {
            "task" => ("❓ ", "May this task run?"),
            "budget" => ("💰 ", "Approve a budget increase for this task?"),
            "allowance" => ("💰 ", "Raise this member's budget?"),
            "grant" => ("🔁 ", "Approve such actions from now on?"),
            "item" => ("📦 ", "Allow all users to install this?"),
            _ if self.proposal_id.is_some() => ("❓ ", "Publish this change on GitHub?"),
            _ => ("❓ ", "Approve this action?"),
        };
        let sign = match self.status {
            Status::Pending => sign,
            Status::Approved | Status::Rejected if self.replay_question.is_some() => "☑️ ",
            Status::Approved => "✅ ",
            Status::Rejected => "❌ ",
            Status::Expired => "⌛ ",
        };
        let words = self.replay_question.as_ref().map_or(words, |it| &it.text);
        let text = Text::default().plain(sign).excerpt(words, LONGEST_EXCERPT);
        let text = text.plain("\n");
        let text = match &self.project {
            Some(project) => text.plain("project ").bold(project).plain("\n"),
            None => text,
        };
        match self.is_from_outside {
            true => text.plain("⚠️ untrusted input: read with care\n"),
            false => text,
        }
    }

    fn about(&self, text: Text) -> Text {
        let text = match &self.title {
            Some(title) => text.bold(title).plain("\ntask "),
            None => text.plain(format!("{} ", self.subject)),
        };
        text.code(&self.subject_id.to_string())
    }

    fn what(&self, text: Text, of_summary: usize) -> Text {
        let text = self.about(text);
        let (most, of_action) = match self.is_open {
            true => (LONGEST_EXCERPT, LONGEST_ACTION),
            false => (SHORT_EXCERPT, SHORT_EXCERPT),
        };
        let text = [
            (&self.reason, most),
            (&self.description, most),
            (&self.payload, most),
            (&self.summary, of_summary),
            (&self.action, of_action),
        ]
        .into_iter()
        .filter_map(|(words, most)| Some((words.as_ref()?, most)))
        .filter(|(words, _)| !words.trim().is_empty())
        .fold(text, |text, (words, most)| {
            text.plain("\n").quote(words, most)
        });
        match &self.capabilities {
            Some(names) => text
                .plain("\nfor agents with ")
                .excerpt(names, SHORT_EXCERPT),
            None => text,
        }
    }

    fn standing(&self, text: Text) -> Text {
        let decided = self.replay_question.as_ref().zip(self.decision.as_ref());
        if let Some(answer) = decided.and_then(|(question, it)| question.answer_for(it)) {
            return self.by_whom(text.bold(&answer.label).plain(", answered by"));
        }
        match self.status {
            Status::Pending => {
                let until = self.expires_at.map(minute);
                let until = until.map_or(String::new(), |at| format!(", until {at} UTC"));
                let (votes, quorum) = (self.votes, self.quorum);
                text.plain(format!("{votes} of {quorum} votes{until}"))
            }
            Status::Approved if self.is_own_request => self.by_whom(text.plain("self-approved by")),
            Status::Approved => self.by_whom(text.plain("approved by")),
            Status::Rejected if self.decision.as_deref() == Some("revise") => {
                self.by_whom(text.plain("sent back by"))
            }
            Status::Rejected => self.by_whom(text.plain("rejected by")),
            Status::Expired => text.plain("closed: decided elsewhere, changed or expired"),
        }
    }

    fn by_whom(&self, text: Text) -> Text {
        if let Some(names) = &self.voter_names {
            return text.plain(" ").excerpt(names, LONGEST_EXCERPT);
        }
        self.voters
            .iter()
            .take(20)
            .fold(text, |text, voter| match voter.is_nil() {
                true => text.plain(" an operator"),
                false => text.plain(" ").code(&format!("user:{voter}")),
            })
    }
}

fn fits(text: &Text) -> bool {
    text.markdown().encode_utf16().count() <= LONGEST_WITH_EVIDENCE
}
