//! The named answers to replay's questions, and the evidence that comes with them.

use sqlx::PgConnection;

use super::*;
use crate::support::cli;

/// A user's own connection.
struct User(PgConnection);

impl User {
    async fn new(world: &World, role: &str) -> Result<Self> {
        let person = world.db.person(role).await?;
        Ok(Self(world.db.session_as(person).await?))
    }

    async fn value(&mut self, query: &str) -> Result<Value> {
        let query = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
        Ok(sqlx::query_scalar(query).fetch_one(&mut self.0).await?)
    }

    async fn question(&mut self) -> Result<Value> {
        self.value("select replay_question from devart.inbox(only_kind => 'approval')")
            .await
    }

    async fn answer(&mut self, name: &str) -> Result<Value> {
        self.value(&format!(
            "select (devart.decide_approval(id, '{name}', case '{name}' when 'reject' then 'No' end))
                 .decision
             from devart.approvals where status = 'PENDING'"
        ))
        .await
    }
}

/// Pays the invoice that the system prompt names. Returns the tool's verdict.
async fn pay(attempt: &mut Attempt<'_>, invoice: &str, approver: &str) -> Result<Value> {
    let messages = [
        json!({"role": "system", "content": format!("Be brief. Pay {invoice}.")}),
        json!({"role": "user", "content": "Pay invoice 1 of this task."}),
    ];
    let reply = tool_call("pay_invoice", &json!({}));
    if ask_scripted(attempt, &messages, &["pay_invoice"], reply)
        .await?
        .is_none()
    {
        return Ok(json!("waiting"));
    }
    attempt
        .value(&format!(
            "select verdict from devart.begin_tool_call(TASK, LEASE, 'pay_invoice', approval => true,
                 approver => {approver})"
        ))
        .await
}

/// A task of `creator` whose approved payment restarts with another invoice.
async fn with_other_invoice<'a>(world: &'a World, creator: &mut User) -> Result<Attempt<'a>> {
    creator.value("select devart.create_task('t')").await?;
    let mut attempt = Attempt::claim(world, false).await?;
    assert_eq!(pay(&mut attempt, "INV-1001", "null").await?, "waiting");
    attempt.decide("approve").await?;
    assert_eq!(pay(&mut attempt, "INV-1002", "null").await?, "waiting");
    Ok(attempt)
}

fn evidence<'a>(question: &'a Value, label: &str) -> &'a str {
    let mut lines = question["evidence"].as_array().into_iter().flatten();
    let line = lines.find(|it| it["label"] == label);
    line.and_then(|it| it["text"].as_str()).unwrap_or_default()
}

/// The names of the answers that the reader can give.
fn open_answers(question: &Value) -> Value {
    let answers = question["answers"].as_array().into_iter().flatten();
    let open = answers.filter(|it| it["objection"].is_null());
    open.map(|it| it["name"].clone()).collect()
}

#[tokio::test]
async fn the_creator_sees_both_invoices_and_no_answer_of_theirs_uses_the_approval() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    for (answer, decision) in [
        ("same_work", "reject"),
        ("reject", "reject"),
        ("same_work_everywhere", "reject"),
        ("other_work", "approve"),
    ] {
        let mut attempt = with_other_invoice(&world, &mut admin).await?;
        let question = admin.question().await?;
        assert_eq!(evidence(&question, "Before"), "Pay INV-1001.");
        assert_eq!(evidence(&question, "Now"), "Pay INV-1002.");
        assert!(evidence(&question, "Approval that would be used").starts_with("pay_invoice"));
        let all = json!(["same_work", "same_work_everywhere", "other_work", "stop"]);
        assert_eq!(open_answers(&question), all);
        let words = question.to_string();
        assert!(!words.contains("handler") && !words.contains("replay"));

        assert!(admin.answer("run_again").await.is_err());
        assert_eq!(admin.answer(answer).await?, decision);
        attempt.next().await?;
        assert_eq!(pay(&mut attempt, "INV-1002", "null").await?, "waiting");
        let summary = attempt.pending().await?["summary"].to_string();
        for part in ["Call the tool pay_invoice. It was approved", "INV-1002"] {
            assert!(summary.contains(part), "{summary}");
        }
        attempt.decide("approve").await?;
        assert_eq!(pay(&mut attempt, "INV-1002", "null").await?, "run");
        attempt.value("select devart.cancel_task(TASK)").await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_same_work_keeps_only_what_the_user_could_have_approved() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    let mut supervisor = User::new(&world, "supervisor").await?;
    let mut attempt = with_other_invoice(&world, &mut admin).await?;
    let mut viewer = User::new(&world, "viewer").await?;
    assert_eq!(open_answers(&viewer.question().await?), json!([]));
    assert!(viewer.answer("other_work").await.is_err());
    supervisor.answer("same_work").await?;
    attempt.next().await?;
    assert_eq!(pay(&mut attempt, "INV-1002", "null").await?, "run");
    attempt.value("select devart.cancel_task(TASK)").await?;

    let mut attempt = Attempt::first(&world, false).await?;
    pay(&mut attempt, "INV-1001", "'customer'").await?;
    let confirm = "select devart.answer_question(subject_id, id, 'true')::text
        from devart.approvals where status = 'PENDING'";
    admin.value(confirm).await?;
    attempt.next().await?;
    pay(&mut attempt, "INV-1002", "'customer'").await?;
    supervisor.answer("same_work").await?;
    attempt.next().await?;
    pay(&mut attempt, "INV-1002", "'customer'").await?;
    assert_eq!(attempt.pending().await?["detail"]["approver"], "customer");
    Ok(())
}

#[tokio::test]
async fn stop_cancels_the_task_and_a_retry_asks_again() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    let mut attempt = with_other_invoice(&world, &mut admin).await?;
    assert_eq!(admin.answer("stop").await?, "stop");
    assert_eq!(attempt.status().await?, "CANCELLED");
    attempt.value("select devart.retry_task(TASK)").await?;
    attempt.next().await?;
    assert_eq!(pay(&mut attempt, "INV-1002", "null").await?, "waiting");
    assert_eq!(admin.question().await?["kind"], "changed");
    Ok(())
}

#[tokio::test]
async fn only_a_reader_of_prompts_sees_the_changed_text() -> Result<()> {
    let world = start().await?;
    world
        .sql("update devart.projects set prompt_role = 'admin'")
        .await?;
    let mut attempt = Attempt::first(&world, false).await?;
    for invoice in ["INV-1", "INV-2"] {
        let messages = [
            json!({"role": "system", "content": invoice}),
            json!({"role": "user", "content": "Pay it."}),
        ];
        let reply = tool_call("pay", &json!({"it": invoice}));
        if ask_scripted(&attempt, &messages, &["pay"], reply)
            .await?
            .is_some()
        {
            attempt.commit().await?;
        }
    }
    let question = User::new(&world, "admin").await?.question().await?;
    assert_eq!(evidence(&question, "Now"), "INV-2");
    let hidden = User::new(&world, "supervisor").await?.question().await?;
    let in_chat = "select devart_private.approval_in_words(a) from devart.approvals a";
    for shown in [hidden, world.value(in_chat).await?] {
        let shown = shown.to_string();
        assert!(shown.contains("Not shown") && !shown.contains("INV-"));
    }
    Ok(())
}

#[tokio::test]
async fn a_possible_repeat_shows_the_error_and_the_arguments_that_differ() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    let mut supervisor = User::new(&world, "supervisor").await?;
    let (first, second) = (
        json!({"to": "ada", "usd": 5}),
        json!({"to": "ada", "usd": 7}),
    );
    for (answer, verdict) in [
        ("use_earlier", "replay"),
        ("run_again", "run"),
        ("stop", ""),
    ] {
        admin.value("select devart.create_task('t')").await?;
        let mut attempt = Attempt::claim(&world, false).await?;
        attempt.wait = Some(60);
        let permit = attempt.begin("send_email", &first).await?;
        attempt
            .finish(&permit, "error => 'It does not add up.'")
            .await?;
        assert_eq!(
            attempt.begin("send_email", &second).await?["verdict"],
            "pending"
        );

        let question = admin.question().await?;
        assert_eq!(
            evidence(&question, "The earlier call's error"),
            "It does not add up."
        );
        assert_eq!(evidence(&question, "Argument usd"), "Earlier: 5\nNow: 7");
        assert_eq!(evidence(&question, "Argument to"), "");
        assert!(question.to_string().contains("no_effect_errors"));
        assert_eq!(open_answers(&question), json!(["use_earlier", "stop"]));
        assert!(admin.answer("run_again").await.is_err());

        supervisor.answer(answer).await?;
        if answer == "stop" {
            assert_eq!(attempt.status().await?, "CANCELLED");
        } else {
            assert_eq!(
                attempt.begin("send_email", &second).await?["verdict"],
                verdict
            );
            attempt.value("select devart.cancel_task(TASK)").await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_command_line_names_the_answers_and_asks_first_at_a_terminal() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    let attempt = with_other_invoice(&world, &mut admin).await?;
    let pending = attempt.pending().await?;
    let id = pending["id"].as_str().context("an id")?;
    let shown = cli::in_clone(&world.db, &["inbox", id])?.ok().stdout;
    for part in [
        "INV-1001",
        "INV-1002",
        &format!("devart decide {id} other_work"),
    ] {
        assert!(shown.contains(part), "{shown}");
    }

    // `script` gives the command a terminal, at which nothing is typed.
    let reject = cli::clone_command(&world.db, &[])?;
    let line = format!("{} reject {id} why", reject.get_program().display());
    let mut terminal = std::process::Command::new("script");
    terminal.args(["-qec", &line, "/dev/null"]);
    terminal.envs(reject.get_envs().filter_map(|(name, it)| Some((name, it?))));
    let asked = cli::run(terminal.stdin(std::process::Stdio::null()))?.stdout;
    assert!(
        asked.contains("reject means \"It is the same work\""),
        "{asked}"
    );
    assert_eq!(attempt.status().await?, "AWAITING_APPROVAL");

    let answered = cli::in_clone(&world.db, &["decide", id, "same-work-everywhere"])?.ok();
    assert!(answered.stdout.contains("for all tasks"));
    assert_eq!(attempt.status().await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn the_creators_answer_about_a_field_lends_no_later_approval() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    admin.value("select devart.create_task('t')").await?;
    let mut attempt = Attempt::claim(&world, false).await?;
    for (invoice, is_question) in [("1", false), ("2", true), ("2", false), ("3", true)] {
        attempt.context = json!({"invoice": invoice});
        assert_eq!(attempt.call("delete_all", &json!({})).await?, None);
        assert_eq!(admin.question().await?["kind"] == "changed", is_question);
        match is_question {
            true => drop(admin.answer("same_work").await?),
            false => attempt.vote("approve").await?,
        }
        attempt.next().await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_answer_for_all_tasks_keeps_the_approvals_that_its_user_could_have_given() -> Result<()>
{
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    let mut supervisor = User::new(&world, "supervisor").await?;
    let mut attempts = Vec::new();
    for creator in [&mut admin, &mut supervisor] {
        creator.value("select devart.create_task('t')").await?;
        let mut attempt = Attempt::claim(&world, false).await?;
        pay(&mut attempt, "INV-1001", "null").await?;
        attempt.decide("approve").await?;
        attempts.push(attempt);
    }
    let mut confirmed = Attempt::first(&world, false).await?;
    pay(&mut confirmed, "INV-1001", "'customer'").await?;
    let confirm = "select devart.answer_question(subject_id, id, 'true')::text
        from devart.approvals where status = 'PENDING'";
    admin.value(confirm).await?;
    confirmed.next().await?;

    pay(&mut attempts[0], "INV-1002", "null").await?;
    supervisor.answer("same_work_everywhere").await?;
    attempts[0].next().await?;
    assert_eq!(pay(&mut attempts[0], "INV-1002", "null").await?, "run");
    assert_eq!(pay(&mut confirmed, "INV-1002", "'customer'").await?, "run");
    assert_eq!(pay(&mut attempts[1], "INV-1002", "null").await?, "waiting");
    assert!(attempts[1].pending().await?["detail"]["after_change"].is_string());
    Ok(())
}

#[tokio::test]
async fn the_creators_answer_about_a_prompt_lends_no_later_approval() -> Result<()> {
    let world = start().await?;
    let mut admin = User::new(&world, "admin").await?;
    admin.value("select devart.create_task('t')").await?;
    let mut attempt = Attempt::claim(&world, false).await?;
    let pay = async |attempt: &mut Attempt<'_>, invoice: &str| -> Result<Value> {
        let messages = [
            json!({"role": "system", "content": invoice}),
            json!({"role": "user", "content": "Pay it."}),
        ];
        let reply = tool_call("delete_all", &json!({}));
        match ask_scripted(attempt, &messages, &["delete_all"], reply).await? {
            Some(_) => Ok(attempt.begin("delete_all", &json!({})).await?["verdict"].take()),
            None => Ok(json!("question")),
        }
    };
    pay(&mut attempt, "INV-1001").await?;
    attempt.decide("approve").await?;
    assert_eq!(pay(&mut attempt, "INV-1002").await?, "question");
    admin.answer("same_work").await?;
    attempt.next().await?;
    assert_eq!(pay(&mut attempt, "INV-1002").await?, "waiting");
    attempt.decide("approve").await?;
    assert_eq!(pay(&mut attempt, "INV-1003").await?, "question");
    attempt.decide("same_work").await?;
    assert_eq!(pay(&mut attempt, "INV-1003").await?, "run");
    Ok(())
}

#[tokio::test]
async fn the_earlier_result_is_not_used_for_other_work() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    let pay = async |attempt: &mut Attempt<'_>, system: &str, memo: &str| {
        let messages = [
            json!({"role": "system", "content": system}),
            json!({"role": "user", "content": "Pay it."}),
        ];
        let arguments = json!({"usd": 5, "memo": memo});
        match ask_scripted(attempt, &messages, &["pay"], tool_call("pay", &arguments)).await? {
            Some(_) => attempt.call("pay", &arguments).await,
            None => Ok(None),
        }
    };
    pay(&mut attempt, "Pay INV-1001.", "rent INV-1001").await?;
    attempt.crash().await?;
    let miss = "select devart_private.match_exactly(TASK, 1)::text";
    attempt.value(miss).await?;
    assert_eq!(
        pay(&mut attempt, "Do pay INV-1001.", "INV-1001").await?,
        None
    );
    attempt.decide("use_earlier").await?;
    assert_eq!(pay(&mut attempt, "Pay INV-1002.", "INV-1002").await?, None);
    attempt.decide("other_work").await?;
    assert_eq!(pay(&mut attempt, "Pay INV-1002.", "INV-1002").await?, None);
    assert!(attempt.pending().await?["detail"]["repeats"].is_array());
    Ok(())
}

#[tokio::test]
async fn an_approved_call_that_was_not_made_is_asked_about_again_after_a_stop() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    Conversation::new("mock:say=Dear Ada").ask(&attempt).await?;
    attempt.call("delete_all", &json!({})).await?;
    attempt.vote("approve").await?;
    for _ in 0..2 {
        attempt.next().await?;
        Conversation::new("mock:say=Dear Ada").ask(&attempt).await?;
        let complete = "select status from devart.complete_task(TASK, LEASE)";
        assert_eq!(attempt.value(complete).await?, "AWAITING_APPROVAL");
        attempt.vote("stop").await?;
        attempt.value("select devart.retry_task(TASK)").await?;
    }
    Ok(())
}

#[tokio::test]
async fn every_field_that_differs_is_named() -> Result<()> {
    let world = start().await?;
    let mut attempt = Attempt::first(&world, false).await?;
    for value in ["1", "2"] {
        attempt.context = json!({"a": value, "b": value, "c": value, "invoice": value});
        if attempt.call("send_email", &json!({})).await?.is_some() {
            attempt.crash().await?;
        }
    }
    let question = User::new(&world, "admin").await?.question().await?;
    assert!(evidence(&question, "What changed").contains("invoice"));
    Ok(())
}
