//! `devart doctor` outside a clone.

use anyhow::Result;
use devart_operator::target::Target;

use crate::checks::{Check, Finding, bad, report};
use crate::{health, requirements};

/// Checks the database of `DATABASE_URL`, its server and its services.
pub async fn run() -> Result<()> {
    let target = Target::find()?;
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
    for part in health::all(&target).await? {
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
    report(&checks)
}
