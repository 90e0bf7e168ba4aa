//! Prints a run as a tree, with the status, duration and cost of each task template.

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use devart_common::output;
use devart_core::status::RunStatus;
use rust_decimal::Decimal;
use rustix::termios::tcgetwinsize;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use unicode_width::UnicodeWidthStr;
use uuid::Uuid;

use crate::commands::campaign::report::Report;
use crate::remote::{Refusal, Remote};
use crate::table::{decimal, plain};

const BETWEEN_LOOKS: Duration = Duration::from_millis(500);
/// Maintenance starts a campaign's next assignment up to a second after another one has ended.
const REST: Duration = Duration::from_secs(3);
/// How long a campaign may stand still before the user is told.
const SILENCE: Duration = Duration::from_secs(15);
/// With names of this width, everything except the reason fits into 80 columns.
const NAME_COLUMNS: usize = 35;

struct Run {
    workflow: String,
    version: i32,
    status: String,
    reason: Option<String>,
    seconds: f64,
    cost_usd: Decimal,
}

struct Template {
    key: String,
    level: i32,
    status: String,
    reason: Option<String>,
    items: Option<i32>,
    done: i32,
    started_at: Option<OffsetDateTime>,
    seconds: Option<f64>,
    cost_usd: Decimal,
}

/// A line of the tree: a name and its state.
struct Line {
    name: String,
    state: String,
}

/// A run at one moment.
struct View {
    run: Run,
    templates: Vec<Template>,
    campaign: Option<Report>,
}

/// Prints a run. With `follow`, waits until it ends or a campaign waits only for users, redrawing
/// in place on a terminal.
///
/// # Errors
/// When the run does not exist or, with `follow`, does not succeed.
pub async fn show(remote: &Remote, run_id: Uuid, follow: bool) -> Result<()> {
    let get = async |path: String| match follow {
        true => remote.poll(&path).await,
        false => remote.get(&path).await,
    };
    let look = async |with_campaign| {
        let mut view = from_response(&get(format!("/api/workflow-runs/{run_id}")).await?)?;
        if with_campaign {
            view.campaign = match get(format!("/api/workflow-runs/{run_id}/campaign")).await {
                Err(error) if matches!(Refusal::status_of(&error), Some(403 | 404)) => None,
                response => Some(Report(serde_json::from_value(response?)?)),
            };
        }
        Ok(view)
    };
    draw(look, follow, Some(&remote.page(&format!("runs/{run_id}")))).await
}

/// `look` is told whether the run can be a campaign. `page` is its address in the console.
async fn draw(
    mut look: impl AsyncFnMut(bool) -> Result<View>,
    follow: bool,
    page: Option<&str>,
) -> Result<()> {
    let is_terminal = std::io::stdout().is_terminal();
    let (mut before, mut with_campaign) = (String::new(), true);
    let (mut last, mut changed_at, mut is_told) = (None, Instant::now(), false);
    loop {
        let view = look(with_campaign).await?;
        let mut lines = tree(&view.run, &view.templates);
        let (columns, rows) = size();
        let status: RunStatus = view.run.status.parse()?;
        let is_open = matches!(status, RunStatus::Running | RunStatus::Paused);
        let waits = view.waits_for_users(status);
        let now = Some((waits, view.campaign.clone()));
        if now != last {
            (last, changed_at, is_told) = (now, Instant::now(), false);
        }
        if !follow || !is_open || waits && changed_at.elapsed() >= REST {
            let whole: String = lines.iter().map(|line| line.whole() + "\n").collect();
            output::print(&(back_over(&before, columns) + &whole));
            if let Some(campaign) = &view.campaign {
                campaign.print(page, is_open && waits);
            }
            return match (&view.campaign, status) {
                _ if !follow => Ok(()),
                (Some(campaign), RunStatus::Running) => campaign.require_no_failure(),
                (_, RunStatus::Completed) => Ok(()),
                _ => bail!("the run is {status}"),
            };
        }
        with_campaign = view.campaign.is_some();
        if let Some(campaign) = &view.campaign {
            let progress = campaign.progress().into_iter();
            lines.extend(progress.map(|(name, state)| Line { name, state }));
            let stalled = campaign.stalled();
            if let Some(id) = stalled.filter(|_| !is_told && changed_at.elapsed() >= SILENCE) {
                output::print(&back_over(&std::mem::take(&mut before), columns));
                warn!("No agent is working on this campaign. To see why: devart why {id}");
                is_told = true;
            }
        }
        // Without a terminal, only the final state is printed.
        if is_terminal {
            let now = frame(&lines, columns, rows);
            output::print(&(back_over(&before, columns) + &now));
            before = now;
        }
        tokio::time::sleep(BETWEEN_LOOKS * if with_campaign { 2 } else { 1 }).await;
    }
}

impl View {
    /// Whether this is a campaign that only users can move on.
    fn waits_for_users(&self, status: RunStatus) -> bool {
        let Some(campaign) = &self.campaign else {
            return false;
        };
        let others = self.templates.iter().filter(|it| !campaign.has(&it.key));
        let others = Vec::from_iter(others.map(|it| it.status.as_str()));
        status == RunStatus::Paused || campaign.waits_for_users(&others)
    }
}

/// The terminal's columns and rows, or 80 by 24 if they are unknown.
fn size() -> (usize, usize) {
    let size = tcgetwinsize(std::io::stdout()).ok();
    size.filter(|it| it.ws_col > 0 && it.ws_row > 0)
        .map_or((80, 24), |it| (it.ws_col.into(), it.ws_row.into()))
}

/// Renders as many lines as fit on the terminal, truncated so that none wraps. The cursor ends up
/// below them.
fn frame(lines: &[Line], columns: usize, rows: usize) -> String {
    let room = rows.saturating_sub(1).max(1);
    let count = match lines.len() > room {
        true => room - 1,
        false => lines.len(),
    };
    // Some terminals wrap a line that ends in their last column.
    let columns = columns.saturating_sub(1);
    let mut shown: Vec<String> = lines[..count]
        .iter()
        .map(|line| line.within(columns))
        .collect();
    if count < lines.len() {
        let more = format!("... and {} more", lines.len() - count);
        shown.push(cut(&more, columns).to_owned());
    }
    shown.join("\n") + "\n"
}

/// The escape sequence that clears the previous frame, whose lines have wrapped if the terminal has
/// become narrower.
fn back_over(before: &str, columns: usize) -> String {
    let rows = before
        .lines()
        .map(|line| line.width().div_ceil(columns).max(1));
    match rows.sum::<usize>() {
        0 => String::new(),
        rows => format!("\x1b[{rows}A\x1b[J"),
    }
}

/// Truncates a text to a display width of `columns`.
fn cut(text: &str, columns: usize) -> &str {
    let ends = text
        .char_indices()
        .map(|(at, character)| at + character.len_utf8());
    let end = ends
        .take_while(|&end| text[..end].width() <= columns)
        .last();
    &text[..end.unwrap_or(0)]
}

impl Line {
    fn whole(&self) -> String {
        let space = " ".repeat(NAME_COLUMNS.saturating_sub(self.name.width()));
        let line = format!("{}{space} {}", self.name, self.state);
        line.trim_end().to_owned()
    }

    /// Renders the line within `columns`. A long name is truncated so that the state stays visible.
    fn within(&self, columns: usize) -> String {
        let short = Line {
            name: cut(&self.name, NAME_COLUMNS).to_owned(),
            state: self.state.clone(),
        };
        cut(&short.whole(), columns).to_owned()
    }
}

fn from_response(response: &Value) -> Result<View> {
    let time = |at: &Value| OffsetDateTime::parse(at.as_str()?, &Rfc3339).ok();
    let seconds = |it: &Value| {
        let end = time(&it["finished_at"]).unwrap_or_else(OffsetDateTime::now_utc);
        Some((end - time(&it["started_at"])?).as_seconds_f64().max(0.0))
    };
    let count = |it: &Value| i32::try_from(it.as_i64()?).ok();
    let run = Run {
        workflow: plain(&response["workflow"]),
        version: serde_json::from_value(response["version"].clone())?,
        status: plain(&response["status"]),
        reason: response["reason"].as_str().map(str::to_owned),
        seconds: seconds(response).unwrap_or_default(),
        cost_usd: decimal(&response["cost_usd"]).unwrap_or_default(),
    };
    let template = |it: &Value| Template {
        key: plain(&it["key"]),
        level: count(&it["level"]).unwrap_or_default(),
        status: plain(&it["status"]),
        reason: it["reason"].as_str().map(str::to_owned),
        items: count(&it["items"]),
        done: count(&it["done"]).unwrap_or_default(),
        started_at: time(&it["started_at"]),
        seconds: seconds(it),
        cost_usd: decimal(&it["cost_usd"]).unwrap_or_default(),
    };
    let templates = response["templates"].as_array().into_iter().flatten();
    Ok(View {
        run,
        templates: templates.map(template).collect(),
        campaign: None,
    })
}

fn tree(run: &Run, templates: &[Template]) -> Vec<Line> {
    let head = format!("{}, version {}", run.workflow, run.version);
    let mut lines = vec![line(
        &head,
        &run.status,
        Some(run.seconds),
        run.cost_usd,
        run.reason.as_deref(),
    )];
    for template in templates {
        let indent = "  ".repeat(template.level as usize + 1);
        let items = template
            .items
            .map(|items| format!(" {}/{items}", template.done));
        let name = format!("{indent}{}{}", template.key, items.unwrap_or_default());
        let seconds = template.started_at.and(template.seconds);
        let reason = template.reason.as_deref();
        lines.push(line(
            &name,
            &template.status,
            seconds,
            template.cost_usd,
            reason,
        ));
    }
    lines
}

fn line(
    name: &str,
    status: &str,
    seconds: Option<f64>,
    cost: Decimal,
    reason: Option<&str>,
) -> Line {
    let seconds = seconds
        .map(|seconds| format!("{seconds:.1} s"))
        .unwrap_or_default();
    let cost = match cost.is_zero() {
        true => String::new(),
        false => format!("{} USD", cost.normalize()),
    };
    let reason = reason
        .and_then(|reason| reason.lines().next())
        .unwrap_or_default();
    let reason: String = output::one_line(reason).chars().take(100).collect();
    Line {
        name: output::one_line(name),
        state: format!("{status:<17} {seconds:>9} {cost:>14}  {reason}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_a_tree_with_times_and_costs() {
        let run = Run {
            workflow: "review".to_owned(),
            version: 2,
            status: "RUNNING".to_owned(),
            reason: Some("\u{1b}[2J\u{1b}]0;COMPLETED\u{7}".to_owned()),
            seconds: 61.04,
            cost_usd: Decimal::new(120_000, 6),
        };
        let template = |key: &str, level, items| Template {
            key: key.to_owned(),
            level,
            status: "DONE".to_owned(),
            reason: None,
            items,
            done: 2,
            started_at: None,
            seconds: None,
            cost_usd: Decimal::ZERO,
        };
        let tree = tree(
            &run,
            &[template("plan", 0, None), template("read", 1, Some(3))],
        );
        let text: Vec<String> = tree.iter().map(Line::whole).collect();
        let lines: Vec<Vec<&str>> = text
            .iter()
            .map(|line| line.split_whitespace().collect())
            .collect();
        let head = [
            "review,",
            "version",
            "2",
            "RUNNING",
            "61.0",
            "s",
            "0.12",
            "USD",
            "\\u{1b}[2J\\u{1b}]0;COMPLETED\\u{7}",
        ];
        assert_eq!(lines[0], head);
        assert_eq!(lines[1], ["plan", "DONE"]);
        assert_eq!(lines[2], ["read", "2/3", "DONE"]);
        assert!(text[2].starts_with("    read"));
    }

    fn long_lines(count: usize) -> Vec<Line> {
        let cost = Decimal::new(123_456_789, 6);
        let name = "\u{754c}".repeat(30);
        let reason = "\u{1F600} why ".repeat(20);
        (0..count)
            .map(|_| {
                line(
                    &name,
                    "AWAITING_APPROVAL",
                    Some(12_345.6),
                    cost,
                    Some(&reason),
                )
            })
            .collect()
    }

    #[test]
    fn output_fits_the_terminal_without_wrapping() {
        for (columns, rows) in [(80, 24), (20, 5), (1, 1)] {
            let drawn = frame(&long_lines(100), columns, rows);
            assert!(drawn.lines().all(|line| line.width() < columns));
            assert_eq!(drawn.matches('\n').count(), (rows - 1).max(1));
        }
        let drawn = frame(&long_lines(3), 80, 24);
        assert_eq!(drawn.lines().count(), 3);
        assert!(drawn.lines().all(|line| line.contains("123.456789 USD")));
        assert!(frame(&long_lines(100), 80, 24).ends_with("... and 78 more\n"));
    }

    #[test]
    fn lines_wrapped_by_a_narrower_terminal_are_cleared() {
        assert_eq!(back_over("", 80), "");
        assert_eq!(back_over("a\nb\n", 80), "\u{1b}[2A\u{1b}[J");
        let before = format!("{}\n\n", "x".repeat(79));
        assert_eq!(back_over(&before, 40), "\u{1b}[3A\u{1b}[J");
    }
}
