//! A calendar day in a query string.

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use time::Date;
use time::format_description::well_known::Iso8601;
use utoipa::ToSchema;

/// A date in UTC, such as `2026-01-31`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, sqlx::Type, ToSchema)]
#[sqlx(transparent)]
#[schema(value_type = String, format = Date, example = "2026-01-31")]
pub struct Day(pub Date);

impl<'de> Deserialize<'de> for Day {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        match Date::parse(&text, &Iso8601::DATE) {
            Ok(day) if (1970..3000).contains(&day.year()) => Ok(Self(day)),
            _ => Err(D::Error::custom(
                "must be a day from 1970-01-01 to 2999-12-31",
            )),
        }
    }
}
