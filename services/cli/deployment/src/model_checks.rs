//! What `devart doctor` checks about models.

use devart_common::{env_file, output};
use sqlx::PgConnection;

use crate::checks::{Check, Finding, bad};

const BROKEN: &str = "select name::text, last_error from devart.model_status
    where health in ('failing', 'no_provider') and status <> 'DISABLED' order by name";

const DIFFERENT: &str = "select is_override, string_agg(distinct model, ', ')
    from devart_private.model_price_differences() group by 1 order by 1";

/// Finds models that do not work, and prices that differ from the catalog's.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let findings = problems(db).await.unwrap_or_else(|error| {
        vec![Finding::Hint {
            what: format!("not checked: {error}"),
            mend: "devart migrate    (and connect as the database's owner)".to_owned(),
        }]
    });
    findings
        .into_iter()
        .map(|finding| Check {
            what: "models",
            finding,
        })
        .collect()
}

async fn problems(db: &mut PgConnection) -> sqlx::Result<Vec<Finding>> {
    let broken: Vec<(String, String)> = sqlx::query_as(BROKEN).fetch_all(&mut *db).await?;
    let broken = broken.into_iter().map(|(name, error)| {
        bad(
            format!("{name}: {}", output::one_line(&error)),
            format!(
                "devart model test {}    (after fixing the cause)",
                env_file::quote(&name)
            ),
        )
    });
    let different: Vec<(bool, String)> = sqlx::query_as(DIFFERENT).fetch_all(db).await?;
    let different = different.into_iter().map(|(is_override, names)| {
        let (prices, option) = match is_override {
            true => ("price overrides", " --dry-run    (to compare them)"),
            false => ("prices", ""),
        };
        Finding::Hint {
            what: format!("the {prices} of {names} differ from the catalog's"),
            mend: format!("devart model update-prices{option}"),
        }
    });
    Ok(broken.chain(different).collect())
}
