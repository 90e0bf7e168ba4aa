//! `devart doctor` outside a clone.

use anyhow::Result;
use devart_operator::people;
use devart_operator::target::Target;

use crate::checks::{Check, Finding, bad, report};
use crate::probe::PartHealth;
use crate::{
    default_checks, github_checks, health, model_checks, policy_checks, recovery_check,
    requirements, tool_checks,
};

/// Checks the database of `DATABASE_URL`, its server and its services.
pub async fn run() -> Result<()> {
    let target = Target::find()?;
    check(&target, health::all(&target).await?).await
}

/// As [`run`], with the health of these parts.
pub async fn check(target: &Target, parts: Vec<PartHealth>) -> Result<()> {
    let mut checks = Vec::new();
    for problem in requirements::unmet(&mut target.connect().await?).await? {
        let (what, mend) = (problem.what, problem.fix);
        let finding = match problem.is_fatal {
            true => Finding::Bad { what, mend },
            false => Finding::Hint { what, mend },
        };
        checks.push(Check {
            what: "server",
            finding,
        });
    }
    if parts
        .iter()
        .any(|it| it.name == "migrations" && it.outcome.is_ok())
    {
        checks.extend(recovery_check::run(&mut target.connect().await?).await);
        if !target.is_of_clone() {
            checks.extend(accounts(target).await);
        }
        checks.extend(model_checks::run(&mut target.connect().await?).await);
        checks.extend(policy_checks::run(&mut target.connect().await?).await);
        checks.extend(default_checks::run(&mut target.connect().await?).await);
        checks.extend(github_checks::run(&mut target.connect().await?).await);
        checks.extend(tool_checks::run(&mut target.connect().await?).await);
    }
    for part in parts {
        let fix = match part.name {
            "migrations" => "devart migrate    (on a new database: devart init)",
            _ => "start the service, or read its log for the cause",
        };
        let finding = match part.outcome {
            Ok(what) => Finding::Good(what),
            Err(error) => bad(format!("{error:#}"), fix),
        };
        checks.push(Check {
            what: part.name,
            finding,
        });
    }
    checks.extend(crate::apparmor_check::run());
    report(&checks)
}

/// Points out placeholder accounts, such as those that `devart token` creates.
async fn accounts(target: &Target) -> Vec<Check> {
    let hint = |what, mend| Check {
        what: "accounts",
        finding: Finding::Hint { what, mend },
    };
    let unowned = |email| {
        hint(
            format!("{email} was created by the CLI and belongs to no user"),
            format!("devart user remove {email}    (its tokens stop working)"),
        )
    };
    let found = async { people::placeholders(&mut target.connect().await?).await };
    match found.await {
        Ok(emails) => emails.into_iter().map(unowned).collect(),
        Err(error) => vec![hint(
            format!("not checked: {error:#}"),
            "connect as the database's owner".to_owned(),
        )],
    }
}
