//! `devart campaign merge`, now or as a standing order.

use anyhow::{Result, ensure};
use clap::Args;
use devart_common::output::one_line;
use serde_json::{Value, json};

use super::actions::{self, Action};
use crate::remote::{Remote, without_nulls};
use crate::table::{self, counted, plain};

/// The arguments of `devart campaign merge`.
#[derive(Debug, Args)]
pub struct Merge {
    #[command(flatten)]
    action: Action,
    /// Keep merging each approved pull request when it becomes ready, if its verdict is
    /// "verified" or "tests changed"
    #[arg(long, conflicts_with_all = ["repositories", "states"])]
    when_ready: bool,
    /// End the order of --when-ready
    #[arg(long, conflicts_with_all = ["repositories", "states", "when_ready", "method"])]
    stop: bool,
    /// How to merge [default: squash, if the repository allows it]
    #[arg(long, value_parser = ["squash", "merge", "rebase"])]
    method: Option<String>,
}

pub async fn run(it: &Merge) -> Result<()> {
    if !it.when_ready && !it.stop {
        return actions::on_pull_requests(&it.action, "merge", it.method.as_deref()).await;
    }
    let remote = &Remote::to_change().await?;
    let selection = &it.action.selection;
    let (found, name) = (selection.load(remote).await?, selection.shown_name());
    ensure!(
        !found.is_assignment(),
        "--when-ready and --stop need a campaign's name. To merge this assignment now: devart \
         campaign merge {name}"
    );
    let path = format!("{}/merge-order", found.path);
    let send = async |is_dry_run: bool| {
        let body = json!({"method": it.method, "stop": it.stop, "dry_run": is_dry_run});
        remote.post(&path, &without_nulls(body)).await
    };
    let asks = it.when_ready && !it.action.yes;
    if asks {
        never(&send(true).await?)
            .iter()
            .for_each(|it| warn!("{it}"));
        let open = found.rows.iter().filter(|it| it.has_open_pull()).count();
        actions::ask(&format!(
            "Mark the approved pull requests of {name} whose verdict is \"verified\" or \"tests \
             changed\" as ready, update them and merge them, from now on? {} open.",
            counted(open, "is", "are")
        ))?;
    }
    let response = send(false).await?;
    if selection.format.json {
        table::print_json(&response);
    } else if it.stop {
        say!("No order stands, so pull requests are merged only on request.");
    } else {
        never(&response)
            .iter()
            .filter(|_| !asks)
            .for_each(|it| say!("{it}"));
        say!("Each pull request is merged when it is ready. Approving a diff now also merges it.");
        say!("To follow it: devart campaign status {name}");
        say!("To end the order: devart campaign merge {name} --stop");
    }
    Ok(())
}

/// The lines about the pull requests that the order leaves to users.
fn never(response: &Value) -> Vec<String> {
    let line = |it: &Value| {
        let [repository, reason] = ["repository", "reason"].map(|name| plain(&it[name]));
        one_line(&format!("The order never merges {repository}: {reason}"))
    };
    let rows = response["never"].as_array().into_iter().flatten();
    rows.map(line).collect()
}
