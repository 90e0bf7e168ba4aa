//! The message text of each kind of alert.

use rust_decimal::Decimal;
use time::OffsetDateTime;
use time::UtcOffset;

use crate::alert::{
    Alert, BudgetAlert, DeferralAlert, FailedRun, Kind, Outliers, PausedSchedule, Reminder,
    SandboxAlert, SandboxKind, Scope, SilentRunner, Starvation, StopAlert, StopKind, StopScope,
};
use crate::text::Text;

/// The maximum length of a reason, in characters.
const LONGEST_REASON: usize = 1000;

/// The maximum length of a task kind, in characters.
const LONGEST_KIND: usize = 200;

/// Formats an alert.
pub fn of(alert: &Alert) -> Text {
    match alert {
        Alert::Budget(alert) => of_budget(alert),
        Alert::Stop(alert) => of_stop(alert),
        Alert::Reminder(reminder) => of_reminder(reminder),
        Alert::Deferral(alert) => of_deferral(alert),
        Alert::Starvation(starvation) => of_starvation(starvation),
        Alert::Run(run) => of_failed_run(run),
        Alert::Schedule(schedule) => of_paused_schedule(schedule),
        Alert::Outliers(outliers) => of_outliers(outliers),
        Alert::Sandbox(sandbox) => of_sandbox(sandbox),
        Alert::Runner(runner) => of_silent_runner(runner),
        Alert::Message(message) => Text::default()
            .plain("⚠️ ")
            .excerpt(message, LONGEST_REASON),
        Alert::Provider(failing) => Text::default()
            .plain("⚠️ The provider ")
            .bold(&failing.provider)
            .plain(" is failing. A call to ")
            .bold(&failing.service)
            .plain(" ended with: ")
            .code(&failing.error),
        Alert::Unpriced(usage) => Text::default()
            .plain("⚠️ ")
            .bold(&usage.service)
            .plain(" has no price for ")
            .code(&usage.unit)
            .plain(", so its calls are only partly priced. Set a price for that unit."),
    }
}

/// Formats a deferral: the service, period, actor and reason.
fn of_deferral(alert: &DeferralAlert) -> Text {
    let (since, until) = (minute(alert.since), minute(alert.until));
    let text = Text::default()
        .plain("⏳ ")
        .bold(&alert.service)
        .plain(format!(
            " is rate-limited from {since} until {until} UTC\nby "
        ))
        .code(actor(&alert.actor).as_str());
    match &alert.reason {
        Some(reason) => text.plain("\n").excerpt(reason, LONGEST_REASON),
        None => text,
    }
}

/// Appends a task's title, with a warning if it is untrusted input.
fn titled(text: Text, title: &str, is_from_outside: bool) -> Text {
    let text = text.bold(title);
    match is_from_outside {
        true => text.plain(" (untrusted input)"),
        false => text,
    }
}

/// Formats the number of pending approvals and the oldest one.
fn of_reminder(reminder: &Reminder) -> Text {
    let count = match reminder.waiting {
        1 => "1 approval pending".to_owned(),
        waiting => format!("{waiting} approvals pending"),
    };
    let text = Text::default().plain(format!(
        "⏰ {count} since {} UTC: ",
        minute(reminder.oldest_at)
    ));
    match &reminder.title {
        Some(title) => titled(text, title, reminder.is_from_outside),
        None => text.plain(reminder.subject.as_str()),
    }
}

/// Formats the capabilities that no online agent has.
fn of_starvation(starvation: &Starvation) -> Text {
    let since = minute(starvation.since);
    let text = Text::default().plain(format!("🏜️ Tasks have been queued since {since} UTC"));
    match starvation.capabilities.is_empty() {
        true => text.plain(", and no online agent takes tasks that require no capability"),
        false => text
            .plain(", and no online agent has ")
            .excerpt(&starvation.capabilities.join(", "), LONGEST_REASON),
    }
}

fn of_failed_run(run: &FailedRun) -> Text {
    let text = Text::default()
        .plain("❌ A run of ")
        .bold(&run.workflow)
        .plain(" has failed");
    let text = match &run.reason {
        Some(reason) => text.plain("\n").excerpt(reason, LONGEST_REASON),
        None => text,
    };
    text.plain("\nits run ")
        .code(&run.run_id.to_string())
        .plain(" can be retried; completed tasks are kept")
}

fn of_paused_schedule(schedule: &PausedSchedule) -> Text {
    Text::default()
        .plain("⏸️ The schedule ")
        .bold(&schedule.schedule)
        .plain(" of ")
        .bold(&schedule.workflow)
        .plain(" was paused automatically\n")
        .excerpt(&schedule.reason, LONGEST_REASON)
}

/// Formats the most expensive outlier and the number of others.
fn of_outliers(outliers: &Outliers) -> Text {
    let text = Text::default().plain("💸 ");
    let text = match &outliers.title {
        Some(title) => titled(text, title, outliers.is_from_outside),
        None => text.code(&outliers.task_id.to_string()),
    };
    let text = text
        .plain(" has cost ")
        .code(&usd(outliers.cost_usd))
        .plain(" USD, where ")
        .excerpt(&outliers.task_kind, LONGEST_KIND)
        .plain(" usually costs ")
        .code(&usd(outliers.usual_usd));
    match outliers.tasks {
        0 | 1 => text,
        tasks => text.plain(format!("\nand {} more outliers", tasks - 1)),
    }
}

fn of_sandbox(alert: &SandboxAlert) -> Text {
    let (sign, what) = match alert.kind {
        SandboxKind::Suspended => ("⏸️ ", " is suspended; its files stay"),
        SandboxKind::Lost => ("❌ ", " is lost"),
    };
    let text = Text::default()
        .plain(sign)
        .plain("A sandbox of ")
        .bold(&alert.agent)
        .plain(what);
    let text = match &alert.reason {
        Some(reason) => text.plain("\n").excerpt(reason, LONGEST_REASON),
        None => text,
    };
    text.plain("\nit is ").code(&alert.sandbox_id.to_string())
}

fn of_silent_runner(silent: &SilentRunner) -> Text {
    Text::default()
        .plain("❌ The sandbox runner (")
        .plain(silent.runner.as_str())
        .plain(format!(
            ") has not reported since {} UTC",
            minute(silent.since)
        ))
        .plain("\nits sandboxes are not being monitored")
}

fn actor(stored: &str) -> String {
    match stored.strip_prefix("role:") {
        Some("devart_gateway") => "the gateway".to_owned(),
        Some(role) => format!("database user {role}"),
        None => stored.to_owned(),
    }
}

/// Formats a stop or resume: its target, actor, reason and effect.
fn of_stop(alert: &StopAlert) -> Text {
    let text = stop_headline(alert)
        .plain("\nby ")
        .code(actor(&alert.actor).as_str());
    let text = match &alert.reason {
        Some(reason) => text.plain("\n").excerpt(reason, LONGEST_REASON),
        None => text,
    };
    match alert.kind {
        StopKind::Stopped => text.plain("\nrunning tasks may finish; no new work starts"),
        StopKind::Resumed => text,
    }
}

fn stop_headline(alert: &StopAlert) -> Text {
    let (sign, what) = match alert.kind {
        StopKind::Stopped => (
            "⛔ ",
            if alert.scope == StopScope::All {
                "stopped"
            } else {
                "paused"
            },
        ),
        StopKind::Resumed => ("▶️ ", "resumed"),
    };
    let text = Text::default().plain(sign);
    let text = match (&alert.name, alert.scope_id) {
        (Some(name), None) => text.plain("The project ").bold(name).plain(" is "),
        (Some(name), _) => text
            .plain(format!("The {} ", alert.scope.name()))
            .bold(name)
            .plain(" is "),
        (None, Some(id)) => text
            .plain(format!("The {} ", alert.scope.name()))
            .code(&id.to_string())
            .plain(" is "),
        (None, None) => text.plain("Everything is "),
    };
    text.plain(what)
}

/// Formats a budget alert: the event, amounts, window and effect.
fn of_budget(alert: &BudgetAlert) -> Text {
    let text = figures(headline(alert), alert);
    let text = text.plain(format!("\n{}", window(alert)));
    match alert.kind {
        Kind::BudgetThreshold => text,
        Kind::ServiceSuspended => {
            let text = last_spender(text, alert.agent.as_deref());
            consequence(text, alert.substitute.as_deref())
        }
    }
}

fn last_spender(text: Text, agent: Option<&str>) -> Text {
    match agent {
        Some(name) => text.plain("\nlast charge by ").bold(name),
        None => text,
    }
}

fn headline(alert: &BudgetAlert) -> Text {
    match (alert.kind, alert.threshold_percent) {
        (Kind::ServiceSuspended, _) => {
            subject(alert, "⛔ ").plain(" is suspended: its budget is spent")
        }
        (Kind::BudgetThreshold, Some(100)) => {
            subject(alert, "⛔ ").plain(" has used up its budget")
        }
        (Kind::BudgetThreshold, Some(percent)) => {
            subject(alert, "⚠️ ").plain(format!(" has spent {percent} % of its budget"))
        }
        (Kind::BudgetThreshold, None) => subject(alert, "⚠️ ").plain(" spends its budget"),
    }
}

fn subject(alert: &BudgetAlert, sign: &str) -> Text {
    let text = Text::default().plain(sign);
    match (&alert.service, alert.scope) {
        (Some(name), Scope::Service) => text.bold(name),
        (_, Scope::Total) => text.bold("The installation"),
        (_, scope) => {
            let text = text.plain(format!("The {} ", scope.name()));
            match &alert.name {
                Some(name) => text.bold(name),
                None => text.code(&alert.scope_id.to_string()),
            }
        }
    }
}

fn figures(text: Text, alert: &BudgetAlert) -> Text {
    text.plain("\nspent ")
        .code(&usd(alert.spent_usd))
        .plain(" of ")
        .code(&usd(alert.budget_usd))
        .plain(" USD")
}

/// Formats the budget window in UTC, since chats have no time zone.
fn window(alert: &BudgetAlert) -> String {
    let start = minute(alert.window_start);
    match alert.window_end {
        Some(end) => format!("from {start} to {} UTC", minute(end)),
        None => format!("since {start} UTC"),
    }
}

fn consequence(text: Text, substitute: Option<&str>) -> Text {
    match substitute {
        Some(name) => text
            .plain("\nfrom now on ")
            .bold(name)
            .plain(" is charged instead"),
        None => text.plain("\nthere is no fallback: tasks that need it wait for budget"),
    }
}

/// Formats an amount with at least two decimals, and more if it has them.
pub fn usd(amount: Decimal) -> String {
    let mut amount = amount.normalize();
    if amount.scale() < 2 {
        amount.rescale(2);
    }
    amount.to_string()
}

/// A time in UTC, to the minute.
pub fn minute(at: OffsetDateTime) -> String {
    let at = at.to_offset(UtcOffset::UTC);
    format!("{} {:02}:{:02}", at.date(), at.hour(), at.minute())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::alert::examples::{agent, service};

    /// Telegram's limit, the lowest of all destinations.
    const LONGEST_MESSAGE: usize = 4096;

    #[test]
    fn threshold_alert_names_the_budget_amounts_and_time() {
        assert_eq!(
            of_budget(&service(json!({}))).to_string(),
            "⚠️ gpt-4.1 has spent 80 % of its budget\nspent 0.85 of 1.00 USD\nfrom 2026-01-01 00:00 to 2026-01-02 00:00 UTC"
        );
    }

    #[test]
    fn markdown_escapes_everything_except_markup() {
        assert_eq!(
            of_budget(&service(json!({}))).markdown(),
            "⚠️ *gpt\\-4\\.1* has spent 80 % of its budget\nspent `0.85` of `1.00` USD\n\
             from 2026\\-01\\-01 00:00 to 2026\\-01\\-02 00:00 UTC"
        );
    }

    #[test]
    fn suspension_names_the_fallback() {
        let alone = json!({"kind": "service_suspended", "threshold_percent": null});
        let text = of_budget(&service(alone)).to_string();
        assert!(text.starts_with("⛔ gpt-4.1 is suspended"), "{text}");
        assert!(text.ends_with("wait for budget"), "{text}");
        let helped = json!({"kind": "service_suspended", "substitute": "local"});
        let text = of_budget(&service(helped)).to_string();
        assert!(
            text.ends_with("from now on local is charged instead"),
            "{text}"
        );
    }

    #[test]
    fn suspension_names_the_agent_that_caused_it() {
        let told = json!({"kind": "service_suspended", "agent": "reviewer"});
        let text = of_budget(&service(told)).to_string();
        assert!(text.contains("\nlast charge by reviewer\n"), "{text}");
    }

    #[test]
    fn another_scope_is_named_by_its_id_and_its_window_may_have_no_end() {
        assert_eq!(
            of_budget(&agent(100)).to_string(),
            "⛔ The agent 01890000-0000-7000-8000-000000000001 has used up its budget\n\
             spent 12.345678 of 10.00 USD\nsince 2026-01-01 00:00 UTC"
        );
    }

    #[test]
    fn every_alert_fits_into_a_message_whatever_the_names() {
        let name = "🙂.".repeat(10_000);
        let alert = service(
            json!({"kind": "service_suspended", "service": name, "substitute": name, "agent": name}),
        );
        assert!(of_budget(&alert).markdown().encode_utf16().count() < LONGEST_MESSAGE);
    }

    #[test]
    fn starvation_alert_describes_the_missing_agent() {
        let text = |capabilities| {
            let alert = json!({
                "kind": "tasks_starve", "capabilities": capabilities,
                "since": "2026-01-01T00:00:00+00:00",
            });
            of(&serde_json::from_value(alert).expect("an alert")).to_string()
        };
        let since = "🏜️ Tasks have been queued since 2026-01-01 00:00 UTC, and no";
        assert_eq!(
            text(json!([])),
            format!("{since} online agent takes tasks that require no capability")
        );
        assert_eq!(
            text(json!(["a.b", "c"])),
            format!("{since} online agent has a.b, c")
        );
    }

    #[test]
    fn failure_alert_names_the_workflows() {
        let text = |alert| of(&serde_json::from_value(alert).expect("an alert")).to_string();
        let run = json!({
            "kind": "run_failed", "run_id": "01890000-0000-7000-8000-000000000001",
            "workflow": "nightly", "reason": "report failed: no disk",
        });
        assert_eq!(
            text(run),
            "❌ A run of nightly has failed\nreport failed: no disk\n\
             its run 01890000-0000-7000-8000-000000000001 can be retried; completed tasks are kept"
        );
        let schedule = json!({
            "kind": "schedule_paused", "schedule": "at 3", "workflow": "nightly",
            "reason": "5 runs in a row have failed",
        });
        let told =
            "⏸️ The schedule at 3 of nightly was paused automatically\n5 runs in a row have failed";
        assert_eq!(text(schedule), told);
    }

    #[test]
    fn outlier_alert_names_the_task_and_the_usual_cost() {
        let text = |tasks: u32, title: Option<&str>| {
            let alert = json!({
                "kind": "costly_tasks", "task_kind": "code-review", "tasks": tasks, "title": title,
                "task_id": "01890000-0000-7000-8000-000000000001", "cost_usd": 12.5,
                "usual_usd": 0.8,
            });
            let alert = serde_json::from_str(&alert.to_string()).expect("an alert");
            of(&alert).to_string()
        };
        let cost = "has cost 12.50 USD, where code-review usually costs 0.80";
        assert_eq!(text(1, Some("A review")), format!("💸 A review {cost}"));
        let three = text(3, None);
        assert!(three.starts_with("💸 01890000-"), "{three}");
        assert!(three.ends_with("\nand 2 more outliers"), "{three}");
    }

    fn stop(kind: &str, scope: &str, name: Option<&str>, reason: Option<&str>) -> Text {
        let payload = json!({
            "kind": kind, "scope": scope, "name": name, "reason": reason, "actor": "role:postgres",
            "scope_id": (scope != "all").then_some("01890000-0000-7000-8000-000000000001"),
        });
        of(&serde_json::from_value(payload).expect("an alert"))
    }

    #[test]
    fn stop_alert_names_the_scope_user_and_reason() {
        assert_eq!(
            stop("stopped", "all", None, Some("spends\u{202E}too much")).to_string(),
            "⛔ Everything is stopped\nby database user postgres\nspends too much\n\
             running tasks may finish; no new work starts"
        );
        assert_eq!(
            stop("resumed", "agent", Some("coder"), None).to_string(),
            "▶️ The agent coder is resumed\nby database user postgres"
        );
        let run = stop("stopped", "run", None, None).to_string();
        let start = "⛔ The run 01890000-0000-7000-8000-000000000001 is paused\n";
        assert!(run.starts_with(start), "{run}");
    }

    #[test]
    fn a_reminder_says_how_many_wait_and_names_the_oldest() {
        let reminder = |waiting: u32, title: Option<&str>| {
            let payload = json!({
                "kind": "approvals_waiting", "waiting": waiting, "subject": "publish",
                "oldest_at": "2026-01-01T00:00:00+00:00", "title": title,
            });
            of(&serde_json::from_value(payload).expect("an alert")).to_string()
        };
        let one = reminder(1, Some("risky"));
        assert_eq!(
            one,
            "⏰ 1 approval pending since 2026-01-01 00:00 UTC: risky"
        );
        let outside = json!({
            "kind": "approvals_waiting", "waiting": 1, "subject": "task", "title": "risky",
            "oldest_at": "2026-01-01T00:00:00+00:00", "is_from_outside": true,
        });
        let outside = of(&serde_json::from_value(outside).expect("an alert")).to_string();
        assert!(outside.ends_with(": risky (untrusted input)"), "{outside}");
        let many = reminder(7, None);
        assert!(many.starts_with("⏰ 7 approvals pending since "), "{many}");
        assert!(many.ends_with(": publish"), "{many}");
    }

    #[test]
    fn a_long_deferral_says_which_service_since_when_and_why() {
        let payload = json!({
            "kind": "service_deferred", "service": "model", "reason": "429", "actor": "agent:7",
            "since": "2026-01-01T00:00:00+00:00", "until": "2026-01-01T01:00:00+00:00",
        });
        let text = of(&serde_json::from_value(payload).expect("an alert")).to_string();
        assert_eq!(
            text,
            "⏳ model is rate-limited from 2026-01-01 00:00 until 2026-01-01 01:00 UTC\n\
             by agent:7\n429"
        );
    }

    #[test]
    fn sandbox_alert_gives_the_reason_it_is_not_running() {
        let told = |payload: serde_json::Value| {
            of(&serde_json::from_value(payload).expect("an alert")).to_string()
        };
        let sandbox = json!({
            "kind": "sandbox_suspended", "sandbox_id": "01890000-0000-7000-8000-000000000000",
            "agent": "tester", "reason": "budget exceeded",
        });
        assert_eq!(
            told(sandbox),
            "⏸️ A sandbox of tester is suspended; its files stay\nbudget exceeded\n\
             it is 01890000-0000-7000-8000-000000000000"
        );
        let runner = json!({
            "kind": "sandbox_runner_silent", "runner": "kubernetes",
            "since": "2026-01-01T00:00:00+00:00",
        });
        assert_eq!(
            told(runner),
            "❌ The sandbox runner (kubernetes) has not reported since 2026-01-01 00:00 UTC\n\
             its sandboxes are not being monitored"
        );
    }

    #[test]
    fn a_stop_fits_into_a_message_whatever_its_reason() {
        for letter in ["🙂", "."] {
            let (name, reason) = (letter.repeat(200), letter.repeat(LONGEST_REASON));
            let text = stop("stopped", "task", Some(&name), Some(&reason)).markdown();
            assert!(text.encode_utf16().count() < LONGEST_MESSAGE, "{letter}");
        }
    }
}
