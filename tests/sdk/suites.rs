//! Each suite of Python tests as a test of its own, so that a failure names its behaviour.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_tests::in_two_sizes;

use super::surroundings::Surroundings;
use super::{agents, python};
use crate::support::broker::Broker;
use crate::support::budget::audit;
use crate::support::wait::ends_within;

const TIMEOUT: Duration = Duration::from_secs(600);

/// Makes a test of each suite: files of one folder of `agents`.
macro_rules! suites {
    ($($name:ident: $folder:literal [$($file:literal),+])+) => {
        /// The folder and the files of each suite.
        const SUITES: &[(&str, &[&str])] = &[$(($folder, &[$($file),+])),+];

        $(
            #[tokio::test]
            async fn $name() -> Result<()> {
                passes($folder, &[$($file),+], &[]).await
            }
        )+
    };
}

suites! {
    the_sdk_claims_creates_and_reports:
        "sdk" ["tests/test_access.py", "tests/test_claim.py", "tests/test_create.py", "tests/test_report.py"]
    the_sdk_works_until_it_is_told_to_stop:
        "sdk" ["tests/test_handler.py", "tests/test_run.py"]
    the_sdk_completes_tasks_in_batches:
        "sdk" ["tests/test_batches.py"]
    the_sdk_stops_at_signals:
        "sdk" ["tests/test_signals.py"]
    the_sdk_keeps_leases_by_heartbeats:
        "sdk" ["tests/test_heartbeat.py"]
    the_sdk_retries_after_lost_responses:
        "sdk" ["tests/test_failing_network.py", "tests/test_lost_claims.py"]
    the_sdk_retries_responses_that_are_not_from_devart:
        "sdk" ["tests/test_verdicts.py"]
    the_sdk_isolates_task_failures:
        "sdk" ["tests/test_innocent_tasks.py", "tests/test_lost_leases.py"]
    the_sdk_stops_and_closes_when_it_is_told_to:
        "sdk" ["tests/test_stopping.py"]
    the_sdk_works_in_other_processes:
        "sdk" ["tests/test_processes.py"]
    the_sdk_works_on_an_event_loop:
        "sdk" ["tests/test_async_agent.py"]
    the_sdk_checks_arguments_and_values_where_they_are_given:
        "sdk" ["tests/test_arguments.py", "tests/test_json_form.py"]
    the_sdk_takes_tasks_by_message:
        "sdk" ["tests/test_consume.py"]
    the_sdk_connects_again_to_a_lost_broker:
        "sdk" ["tests/test_broker_login.py", "tests/test_invitations.py", "tests/test_rabbitmq.py"]
    the_sdk_restricts_untrusted_work:
        "sdk" ["tests/test_outside_work.py"]
    the_sdk_searches_in_knowledge:
        "sdk" ["tests/test_knowledge.py"]
    the_sdk_requests_approval_before_it_acts:
        "sdk" ["tests/test_approvals.py"]
    the_sdk_reads_and_reviews_pull_requests:
        "sdk" ["tests/test_reviews.py", "tests/test_proposals.py"]
    the_sdk_runs_commands_in_sandboxes:
        "sdk" ["tests/test_sandboxes.py"]
    the_sdk_records_and_replays_files:
        "sdk" ["tests/test_workspace_files.py", "tests/test_workspaces.py", "tests/test_sandbox_workspaces.py"]
    the_sdk_reserves_and_settles_money:
        "sdk" ["tests/test_charge.py", "tests/test_spend.py", "tests/test_spend_in_coroutines.py"]
    the_sdk_spends_the_money_of_a_task:
        "sdk" ["tests/test_forked_spenders.py", "tests/test_spend_for_a_task.py"]
    the_sdk_reports_spend_however_a_block_ends:
        "sdk" ["tests/test_ends_of_a_block.py", "tests/test_killed_spenders.py"]
    the_sdk_extends_holds_and_defers_services:
        "sdk" ["tests/test_extend_and_defer.py", "tests/test_money_of_a_task.py", "tests/test_task_threads.py"]
    the_sdk_saves_steps_and_suspends_waiting_tasks:
        "sdk" ["tests/test_steps.py", "tests/test_killed_steps.py", "tests/test_kept_results.py", "tests/test_step_names.py", "tests/test_children.py", "tests/test_step_requests.py"]
    the_sdk_works_with_the_openai_and_anthropic_packages:
        "sdk" ["tests/test_model_clients.py", "tests/test_gateway_errors.py", "tests/test_proxies.py"]
    the_sdk_takes_service_names_and_replays_steps_exactly:
        "sdk" ["tests/test_service_names.py", "tests/test_step_order.py"]
    the_sdk_calls_models_through_the_gateway:
        "sdk" ["tests/test_gateway.py"]
    the_sdk_records_and_replays_tool_calls:
        "sdk" ["tests/test_tools.py", "tests/test_parallel_steps.py"]
    the_sdk_preserves_a_wrapped_tools_behavior:
        "sdk" ["tests/test_tool_waits.py", "tests/test_tool_contexts.py", "tests/test_tool_annotations.py", "tests/test_tool_methods.py", "tests/test_tool_state.py", "tests/test_child_keys.py"]
    the_sdk_runs_a_handler_against_a_record:
        "sdk" ["tests/test_recorded.py"]
    the_sdk_serves_applications:
        "sdk" ["tests/test_application.py", "tests/test_streams.py", "tests/test_conversations.py", "tests/test_model_input.py"]
    the_sdk_writes_task_logs:
        "sdk" ["tests/test_task_logs.py"]
    the_sdk_detects_stops:
        "sdk" ["tests/test_should_stop.py"]
    the_sdk_bounds_its_calls_and_refuses_an_older_server:
        "sdk" ["tests/test_deadline.py", "tests/test_server_version.py"]
    the_sdk_passes_traces_on:
        "sdk" ["tests/test_tracing.py"]
    the_sdk_parses_responses_and_errors_exactly:
        "sdk" ["tests/test_errors.py", "tests/test_retries.py", "tests/test_exact_json.py", "tests/test_models.py"]
    the_modules_of_the_sdk_import_in_one_direction:
        "sdk" ["tests/test_imports.py"]
    the_example_of_code_review_passes_its_tests:
        "examples/code_review" ["test_review.py", "test_parts.py"]
    the_example_of_research_passes_its_tests:
        "examples/research" ["test_research.py", "test_parts.py"]
    the_example_of_a_pipeline_passes_its_tests:
        "examples/pipeline" ["test_pipeline.py"]
    the_template_installs_as_its_readme_says:
        "sdk" ["tests/test_template_readme.py"]
    the_template_passes_its_tests:
        "template" ["test_agent.py"]
}

const RANDOM_WORKSPACES: &str = "tests/test_random_workspaces.py";

in_two_sizes!(
    workspace_files_equal_those_of_an_uninterrupted_run,
    "1",
    "3"
);

async fn workspace_files_equal_those_of_an_uninterrupted_run(seeds: &str) -> Result<()> {
    const SEEDS: &str = "DEVART_TEST_WORKSPACE_SEEDS";
    let seeds = std::env::var(SEEDS).unwrap_or_else(|_| seeds.to_owned());
    passes("sdk", &[RANDOM_WORKSPACES], &[(SEEDS, seeds.as_str())]).await
}

/// Runs Python tests. One that is skipped counts as failed: here nothing is missing.
async fn passes(folder: &str, files: &[&str], settings: &[(&str, &str)]) -> Result<()> {
    let surroundings = Surroundings::shared().await?;
    // Several work at the same time on queues of the same names.
    let broker = Broker::shared().await?;
    let mut suite = python(folder)?;
    suite
        .args(["-m", "pytest", "-q", "-rs", "-p", "no:cacheprovider"])
        .args(files)
        .env_remove("RABBITMQ_URL")
        // Ours need no plugin, and loading those of other tests takes two thirds of a start.
        .env("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
        .envs(settings.iter().copied())
        .envs(surroundings.variables(&broker));
    // One that hangs is killed with its future, and says which it was.
    let what = format!("{folder} {files:?} ends");
    let output = ends_within(TIMEOUT, &what, suite.output()).await?;
    // The summary of failures goes last, where a truncated log still shows it.
    let said = [&output.stderr[..], &output.stdout[..]].concat();
    let said = String::from_utf8_lossy(&said);
    ensure!(output.status.success(), "{folder}: {said}");
    ensure!(!said.contains("skipped"), "{folder} skipped a test: {said}");
    let connections = surroundings.connections().await?;
    audit(&connections).await;
    let stuck: Vec<String> =
        sqlx::query_scalar("select format('%s, %s: %s', title, status, problem) from devart.stuck")
            .fetch_all(&connections)
            .await?;
    ensure!(stuck.is_empty(), "nothing moves these on: {stuck:?}");
    Ok(())
}

#[test]
fn every_file_of_python_tests_belongs_to_one_suite() -> Result<()> {
    let listed: Vec<String> = SUITES
        .iter()
        .flat_map(|(folder, files)| files.iter().map(move |file| format!("{folder}/{file}")))
        .chain([format!("sdk/{RANDOM_WORKSPACES}")])
        .collect();
    let in_suites: BTreeSet<String> = listed.iter().cloned().collect();
    assert_eq!(listed.len(), in_suites.len(), "a file is in two suites");
    let mut found = BTreeSet::new();
    test_files(&agents(), &mut found)?;
    assert_eq!(found, in_suites);
    Ok(())
}

/// Adds the files that pytest would collect below a folder, by their paths in `agents`.
fn test_files(folder: &Path, found: &mut BTreeSet<String>) -> Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().context("a name")?.to_string_lossy();
        if path.is_dir() && !name.starts_with('.') {
            test_files(&path, found)?;
        } else if name.starts_with("test_") && name.ends_with(".py") {
            let within = path.strip_prefix(agents())?;
            found.insert(within.to_string_lossy().into_owned());
        }
    }
    Ok(())
}
