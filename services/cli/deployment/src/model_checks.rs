//! The model checks of `devart doctor`.

use devart_common::{output, shell};
use sqlx::PgConnection;

use crate::checks::{Check, Finding, bad};

const BROKEN: &str = "select name::text, last_error from devart.model_status
    where health in ('failing', 'no_provider') and status <> 'DISABLED' order by name";

const DIFFERENT: &str = "select is_override, string_agg(distinct model, ', ')
    from devart_private.model_price_differences() group by 1 order by 1";

const RETIRED: &str = "select name::text, retirement from devart.model_status
    where retirement is not null and status <> 'DISABLED' order by name";

const GUESSED: &str = "select name::text, price_warning from devart.model_status
    where price_warning is not null and status <> 'DISABLED' order by name";

/// The catalog's age in days. It is the median, so that a few custom entries do not make the
/// catalog look new.
const AGE: &str = "select current_date - percentile_disc(0.5) within group (order by as_of)
    from devart.model_catalog";
const MOST_DAYS: i32 = 60;

/// Finds models that do not work or are retired, and prices that may be out of date.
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
                shell::quote(&name)
            ),
        )
    });
    let retired: Vec<(String, String)> = sqlx::query_as(RETIRED).fetch_all(&mut *db).await?;
    let retired = retired.into_iter().map(|(name, notice)| Finding::Hint {
        what: format!("{name}: {}", output::one_line(&notice)),
        mend: format!(
            "devart model add {} --upstream MODEL    (with a current model)",
            shell::quote(&name)
        ),
    });
    let guessed: Vec<(String, String)> = sqlx::query_as(GUESSED).fetch_all(&mut *db).await?;
    let guessed = guessed.into_iter().map(|(name, warning)| Finding::Hint {
        what: format!("{name}: {}", output::one_line(&warning)),
        mend: format!(
            "devart model add {} --input-price USD --output-price USD",
            shell::quote(&name)
        ),
    });
    let days: Option<i32> = sqlx::query_scalar(AGE).fetch_one(&mut *db).await?;
    let old = days.filter(|it| *it > MOST_DAYS).map(|days| Finding::Hint {
        what: format!("the price catalog is {days} days old"),
        mend: "devart model update-prices --url    (downloads current prices)".to_owned(),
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
    let prices = guessed.chain(old).chain(different);
    Ok(broken.chain(retired).chain(prices).collect())
}
