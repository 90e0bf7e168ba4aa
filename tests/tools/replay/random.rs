//! Random crashes, failures, deploys, decisions and changes of policies.

use devart_tests::in_two_sizes;

use super::by_code::email;
use super::*;
use crate::support::dice::{self, Dice};
use crate::tools::policies::set_policies;

/// Replaces the policies with one that denies an email before a lookup, and perhaps one that asks.
async fn change_policies(world: &World, dice: &mut Dice) -> Result<()> {
    let mut policies = super::policies::look_up_first();
    let tools = [["*"], ["send_email"], ["*/delete_all"], ["none"]][dice.roll(4) as usize];
    policies["asks"] =
        json!({"tools": tools, "require": "tool is endingwith 'look_up'", "else": "ask"});
    Ok(set_policies(&world.db, policies).await?)
}

/// Runs a task to its end. Returns how often a user let a repeated call of each tool run.
/// With policies, the model first tries to send the email without the lookup.
async fn play(
    attempt: &mut Attempt<'_>,
    dice: &mut Dice,
    has_policies: bool,
) -> Result<HashMap<String, u64>> {
    let (mut allowed, mut faults) = (HashMap::new(), 4);
    let (route, never_matches) = (ROUTES[dice.roll(3) as usize], dice.roll(4) == 0);
    let plan = match has_policies {
        true => format!("{}\n{PLAN}", PLAN.lines().nth(1).context("the email")?),
        false => PLAN.to_owned(),
    };
    let mut deployed = Conversation::new(&plan);
    for _ in 0..30 {
        if never_matches || faults > 0 && dice.roll(4) == 0 {
            deployed = Conversation::new(&format!("It is {}.\n{plan}", Uuid::now_v7()));
        }
        let mut talk = Conversation {
            route,
            is_streamed: dice.roll(2) == 0,
            ..deployed.clone()
        };
        'attempt: loop {
            let response = talk.ask(attempt).await?;
            let fault = if faults > 0 { dice.roll(14) } else { 4 };
            if fault < 4 {
                faults -= 1;
                if fault == 0
                    && !attempt.uses_server
                    && let Some(tool) = &response.tool
                {
                    attempt.begin(tool, &response.arguments).await?;
                }
                if attempt.status().await? == "IN_PROGRESS" {
                    match fault {
                        0 | 1 => attempt.crash().await?,
                        _ => attempt.fail(fault == 2).await?,
                    }
                    break;
                }
            }
            let Some(tool) = &response.tool else {
                queue::complete(&attempt.world.db.owner, &attempt.claim).await?;
                if attempt.status().await? != "DONE" {
                    // An approved call was left out, since the model has reworded it.
                    let request = attempt.pending().await?;
                    assert_eq!(request["detail"]["changed"][0]["kind"], "unmade");
                    attempt.vote("reject").await?;
                    assert_eq!(attempt.status().await?, "DONE");
                }
                return Ok(allowed);
            };
            while attempt.status().await? != "IN_PROGRESS"
                || !attempt.act(&mut talk, &response).await?
            {
                let (status, request) = (attempt.status().await?, attempt.pending().await?);
                if status == "FAILED" {
                    return Ok(allowed);
                }
                let is_second_run = request["subject"] == "step";
                let approves = is_second_run || dice.roll(3) > 0;
                if approves && (is_second_run || request["detail"]["repeats"].is_array()) {
                    *allowed.entry(tool.clone()).or_default() += 1;
                }
                if has_policies && dice.roll(3) == 0 {
                    change_policies(attempt.world, dice).await?;
                }
                attempt
                    .vote(if approves { "approve" } else { "reject" })
                    .await?;
                if status != "IN_PROGRESS" {
                    attempt.next().await?;
                    break 'attempt;
                }
            }
        }
    }
    anyhow::bail!("the task did not end in 30 attempts")
}

/// Runs a handler that sends two emails itself, in any order. Each has a new uuid in some attempts.
/// Returns how often a user let a repeated call run.
async fn play_code(attempt: &mut Attempt<'_>, dice: &mut Dice) -> Result<u64> {
    let (mut allowed, mut faults) = (0, 3);
    let mut emails = ["ada", "bob"].map(|to| (to, email(to)));
    'attempt: for _ in 0..30 {
        for (to, arguments) in &mut emails {
            if dice.roll(3) > 0 {
                *arguments = email(to);
            }
            if attempt.call("send_email", arguments).await?.is_none() {
                let runs_again = allowed < 2 && dice.roll(3) == 0;
                allowed += u64::from(runs_again);
                attempt
                    .decide(if runs_again {
                        "run_again"
                    } else {
                        "use_earlier"
                    })
                    .await?;
                continue 'attempt;
            }
        }
        if faults == 0 {
            queue::complete(&attempt.world.db.owner, &attempt.claim).await?;
            assert_eq!(attempt.status().await?, "DONE");
            return Ok(allowed);
        }
        faults -= 1;
        emails.rotate_left(dice.roll(2) as usize);
        match dice.roll(3) {
            0 => attempt.crash().await?,
            fault => attempt.fail(fault == 1).await?,
        }
    }
    anyhow::bail!("the task did not end in 30 attempts")
}

in_two_sizes!(
    no_effect_repeats_without_a_decision_and_every_task_ends,
    6,
    12
);
async fn no_effect_repeats_without_a_decision_and_every_task_ends(tasks: usize) -> Result<()> {
    let world = start().await?;
    let mut dice = Dice::new(dice::seed("replay")?);
    for _ in 0..tasks / 2 {
        let mut attempt = Attempt::first(&world, false).await?;
        let allowed = play_code(&mut attempt, &mut dice).await?;
        assert_eq!(attempt.counts().await?[1], 2 + allowed);
    }
    for task in 0..tasks + tasks / 2 {
        let has_policies = task >= tasks;
        if has_policies {
            change_policies(&world, &mut dice).await?;
        }
        let mut attempt = Attempt::first(&world, dice.roll(3) == 0).await?;
        attempt.wait = [None, Some(0), Some(600)][dice.roll(3) as usize];
        let allowed = play(&mut attempt, &mut dice, has_policies).await?;
        let counts = attempt.counts().await?;
        for (tool, at) in [("send_email", 1), ("delete_all", 3)] {
            let most = 1 + allowed.get(tool).unwrap_or(&0);
            assert!(counts[at].as_u64() <= Some(most), "{counts}, {allowed:?}");
        }
        // A user can reject what a policy asks about.
        assert!(has_policies || counts[1] != 0);
        world.db.maintain().await?;
    }
    let unapproved = "select count(*) from devart.tool_calls c
        where tool = 'delete_all' and replay_of is null
          and outcome in ('running', 'succeeded', 'unknown') and not exists (
            select from devart.approvals a where subject_id = c.task_id and status = 'APPROVED'
              and convert_from(action, 'UTF8') = concat(server || '/', tool, ' ', arguments))";
    assert_eq!(world.value(unapproved).await?, 0);
    let uncounted = "select count(*) - coalesce((select used from devart.policy_totals()), 0)
        from devart.tool_calls where tool = 'send_email' and replay_of is null
          and outcome in ('running', 'succeeded', 'unknown')
          and created_at > (select min(created_at) from devart.policies)";
    assert_eq!(world.value(uncounted).await?, 0);
    let sent = "select count(*) from devart.tool_calls
        where server = 'mail' and outcome = 'succeeded' and replay_of is null";
    assert_eq!(world.value(sent).await?, world.received().len());
    Ok(())
}
