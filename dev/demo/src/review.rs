//! The main job: a pull request starts a workflow. Its agent is killed in the middle, another one
//! goes on without paying again, and when a person has agreed the pull request has its review.

use anyhow::{Context, Result, bail, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_operator::commands::workflow::follow;
use serde_json::{Value, json};

use super::agent::ExampleAgent;
use super::delivery::{self, Delivery, REPOSITORY};
use super::lossy_proxy::LossyProxy;
use super::pull_request::PullRequest;
use super::registered::{self, Registered};
use super::run::{Run, task_of};
use super::steps::{Steps, quoted};
use super::workflow;

/// The service that the review is charged to.
const SERVICE: &str = "openai-gpt";

/// What the example agent can do and the tasks ask for.
const CAPABILITY: &str = "code-review";

/// The workflow, in the clone.
const WORKFLOW: &str = "agents/examples/code_review/workflow.yaml";

/// Whose answer the agent does not live to see: that the summary is kept and paid.
const PAID: &str = "/steps/write/complete";

/// Everybody who takes part.
struct Cast<'a> {
    layout: &'a Layout,
    admin: &'a Api,
    supervisor: &'a Api,
    service: String,
    /// None where devart speaks to GitHub itself, which knows nothing of it.
    pull_request: Option<PullRequest>,
    steps: &'a Steps,
}

/// Runs it once, and prints each step.
pub async fn run(layout: &Layout, admin: &Api, supervisor: &Api) -> Result<()> {
    let steps = &Steps::begin(
        "Crash recovery: an agent is killed while reviewing a pull request, and another one \
         finishes.",
    );
    let installation = Installation::open(layout)?;
    let service = ensure_service(admin, steps).await?;
    apply_workflow(layout, admin, steps).await?;
    let delivery = delivery::fresh()?;
    let cast = Cast {
        layout,
        admin,
        supervisor,
        service,
        pull_request: PullRequest::open(layout, &installation, &delivery).await?,
        steps,
    };
    let secret = delivery::secret(&installation)?;
    let app = delivery::installation(cast.pull_request.is_some())?;
    app.send(admin, secret).await?;
    let task = deliver(&cast, &delivery, secret).await?;
    let mut run = Run::of_task(admin, &task, steps)?;
    killed_in_the_middle(&cast, &mut run).await?;
    to_a_yes(&cast, &mut run).await?;
    say!("");
    let id = run.id.parse().context("the run's id is invalid")?;
    follow::show(&admin.into(), id, false).await
}

/// The demo's service, made when it is not there; gives its id.
async fn ensure_service(api: &Api, steps: &Steps) -> Result<String> {
    let known = api
        .find("/api/services", |it| it["name"] == SERVICE)
        .await?;
    if let Some(service) = known {
        steps.say(&format!("service {SERVICE} already exists"));
        return text(&service, "id");
    }
    let body = json!({
        "name": SERVICE,
        "description": "Example of a metered model service",
        "budget_usd": 100,
        "period": "month",
    });
    let service = api
        .post("/api/services", &body)
        .await
        .context("creating the service")?;
    steps.say(&format!(
        "service {SERVICE} created with a budget of 100 USD a month"
    ));
    text(&service, "id")
}

/// Creates the workflow of the example, and lets pull requests of the demo's repository start it.
async fn apply_workflow(layout: &Layout, api: &Api, steps: &Steps) -> Result<()> {
    let workflow = workflow::apply(layout, api, WORKFLOW, steps).await?;
    let rule = json!({"repository": REPOSITORY, "workflow": text(&workflow, "name")?});
    api.post("/api/github/rules", &rule).await?;
    steps.say(&format!("pull requests of {REPOSITORY} start it"));
    Ok(())
}

/// Posts the pull request as GitHub would; gives the first task that it became.
async fn deliver(cast: &Cast<'_>, delivery: &Delivery, secret: &str) -> Result<Value> {
    cast.steps.say(&format!(
        "GitHub delivers pull_request.opened: {} (signed, delivery {})",
        delivery.subject, delivery.id
    ));
    let answer = delivery.send(cast.admin, secret).await;
    let answer = answer.context("delivering the pull request")?;
    ensure!(
        answer["status"] == "accepted",
        "the delivery was not accepted: {answer}"
    );
    let path = format!("/api/tasks/{}", text(&answer, "task_id")?);
    let task = cast.admin.get(&path).await.context("reading the task")?;
    let (title, priority) = (text(&task, "title")?, text(&task, "priority")?);
    if priority != "CRITICAL" || !title.starts_with("Code Review") {
        bail!(
            "the pull request became \"{title}\" ({priority}), not a CRITICAL \"Code Review\" task"
        );
    }
    cast.steps
        .say(&format!("task appears: {priority} \"{title}\""));
    Ok(task)
}

/// An agent that finds the API at this address.
async fn start_agent(
    cast: &Cast<'_>,
    name: &str,
    api_url: &str,
) -> Result<(Registered, ExampleAgent)> {
    let agent = registered::register(cast.admin, name, CAPABILITY, cast.steps);
    let agent = agent.await?;
    let environment = [
        ("DEVART_SERVICE_ID", cast.service.as_str()),
        ("DEVART_API_URL", api_url),
    ];
    let process =
        ExampleAgent::start(cast.layout, cast.admin, &agent, "code_review", &environment)?;
    Ok((agent, process))
}

/// The agent dies before it hears that the summary, for which it has paid, is kept.
async fn killed_in_the_middle(cast: &Cast<'_>, run: &mut Run<'_>) -> Result<()> {
    let answer = LossyProxy::of(&cast.admin.url, PAID).await?;
    let (agent, mut process) = start_agent(cast, "demo-unlucky-reviewer", &answer.url).await?;
    let task_id = run
        .follow(&mut process, async |run| {
            Ok(task_of(run, "summary").filter(|_| answer.is_waited_for()))
        })
        .await?;
    process.kill().await?;
    let path = format!("/api/tasks/{task_id}/steps");
    let step = cast.admin.get(&path).await?["items"][0].take();
    ensure!(step["status"] == "DONE", "it has saved no step: {step}");
    cast.steps.say(&format!(
        "kill -9: {} dies during the summary task, after paying {} USD for the step {}",
        agent.name, step["cost_usd"], step["key"]
    ));
    // Else it would come back when its lease ends, within a minute.
    let path = format!("/api/agents/{}/activation", agent.id);
    cast.admin.put(&path, &json!({"active": false})).await?;
    cast.steps
        .say("the agent is deactivated and its task is requeued");
    Ok(())
}

/// Another agent goes on, and gives the review when a person has agreed.
async fn to_a_yes(cast: &Cast<'_>, run: &mut Run<'_>) -> Result<()> {
    let (_, mut process) = start_agent(cast, "demo-reviewer", &cast.admin.url).await?;
    let finished = finish(cast, run, &mut process).await;
    process.stop().await;
    finished
}

async fn finish(cast: &Cast<'_>, run: &mut Run<'_>, process: &mut ExampleAgent) -> Result<()> {
    let asked = run
        .follow(process, async |run| match task_of(run, "feedback") {
            Some(task_id) => approval_for(cast, &task_id).await,
            None => Ok(None),
        })
        .await?;
    let saved = process.said_of("not paid again");
    let saved = saved.context("the second attempt has paid again")?;
    cast.steps.say(&format!("the second agent logs: {saved}"));
    let action = text(&asked, "action")?;
    cast.steps.say(&format!(
        "approval is requested to publish exactly this:\n{}",
        quoted(&action)
    ));
    let path = format!("/api/approvals/{}/decision", text(&asked, "id")?);
    let yes = json!({"decision": "approve"});
    let decided = cast.supervisor.post(&path, &yes).await?;
    cast.steps.say(&format!(
        "a supervisor approves the review: it is {}",
        text(&decided, "status")?
    ));
    run.follow(process, async |run| {
        Ok((run["status"] == "COMPLETED").then_some(()))
    })
    .await?;
    cast.steps.say("the run is COMPLETED");
    match &cast.pull_request {
        Some(pull_request) => show(pull_request, &action, cast.steps).await,
        None => {
            cast.steps
                .say("GitHub has no such pull request, so nothing is written there");
            Ok(())
        }
    }
}

/// What the pull request has now: exactly what was approved, once, and a check that has ended.
async fn show(pull_request: &PullRequest, approved: &str, steps: &Steps) -> Result<()> {
    let seen = pull_request.reviewed().await?;
    let [review] = &seen.reviews[..] else {
        bail!("expected exactly one review on the pull request: {seen:?}");
    };
    // Behind it is what the bridge knows it by.
    let body = review.body.split("<!--").next().unwrap_or_default().trim();
    // People were shown it further in.
    let flat = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let approved = flat(approved);
    let is_approved = |said: &str| approved.contains(&flat(said));
    ensure!(
        is_approved(body) && review.comments.iter().all(|it| is_approved(&it.body)),
        "the pull request has another review: {seen:?}"
    );
    steps.say(&format!(
        "the pull request has this review, once:\n{}",
        quoted(body)
    ));
    for remark in &review.comments {
        steps.say(&format!(
            "at line {} of {}: {}",
            remark.line, remark.path, remark.body
        ));
    }
    for check in &seen.checks {
        steps.say(&format!(
            "its check {} has ended: {}, {}",
            check.name,
            check
                .conclusion
                .as_deref()
                .unwrap_or("without a conclusion"),
            check.title.as_deref().unwrap_or_default()
        ));
    }
    Ok(())
}

async fn approval_for(cast: &Cast<'_>, task_id: &str) -> Result<Option<Value>> {
    let path = "/api/approvals?status=PENDING&limit=200";
    let pending = cast.supervisor.get(path).await?;
    let items = pending["items"].as_array();
    let mut items = items.context("the approvals have no items")?.iter();
    Ok(items.find(|it| it["subject_id"] == task_id).cloned())
}
