//! The findings of `devart doctor`, and how they are printed.

use anyhow::{Result, bail};

/// A check and its result.
pub struct Check {
    pub what: &'static str,
    pub finding: Finding,
}

/// The result of a check.
pub enum Finding {
    Good(String),
    /// Works, but could be better.
    Hint {
        what: String,
        mend: String,
    },
    Bad {
        what: String,
        mend: String,
    },
}

use Finding::{Bad, Good, Hint};

/// A problem and its fix.
pub fn bad(what: impl Into<String>, mend: impl Into<String>) -> Finding {
    Bad {
        what: what.into(),
        mend: mend.into(),
    }
}

/// Prints the checks. Fails if one of them found a problem.
pub fn report(checks: &[Check]) -> Result<()> {
    for check in checks {
        print(check);
    }
    let broken = checks
        .iter()
        .filter(|check| matches!(check.finding, Bad { .. }))
        .count();
    if broken > 0 {
        bail!("{broken} of {} checks failed", checks.len());
    }
    say!("\nNo problems found.");
    Ok(())
}

fn print(check: &Check) {
    match &check.finding {
        Good(what) => say!("  ok    {:<15} {what}", check.what),
        Hint { what, mend } => say!(
            "  hint  {:<15} {what}\n                        better: {mend}",
            check.what
        ),
        Bad { what, mend } => say!(
            "  BAD   {:<15} {what}\n                        fix:    {mend}",
            check.what
        ),
    }
}
