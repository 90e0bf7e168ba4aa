//! Cost reports.

use devart_api_base::model::day::Day;
use devart_api_base::model::scalar::Usd;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use sqlx::FromRow;
use time::Date;
use time::format_description::well_known::Iso8601;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The grouping and filters of a report.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ReportFilter {
    /// Any of `project`, `user`, `key`, `model`, `month` and `day`, and either `customer` or one
    /// `tag:NAME`, separated by commas. Defaults to `project`.
    #[param(example = "project,model")]
    pub by: Option<String>,
    /// Only this month, in UTC.
    #[serde(default, deserialize_with = "first_of_month")]
    #[param(value_type = Option<String>, example = "2027-01")]
    pub month: Option<Day>,
    /// The first day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub since: Option<Day>,
    /// The last day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub until: Option<Day>,
    /// For billing users and admins of the installation, for whom it is the default when grouping
    /// by project.
    pub all_projects: Option<bool>,
    /// Return all rows at once. Spending between two pages can move a row from one to the other.
    pub whole: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<i64>,
}

fn first_of_month<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Day>, D::Error> {
    let month = String::deserialize(deserializer)?;
    match Date::parse(&format!("{month}-01"), &Iso8601::DATE) {
        Ok(day) if month.len() == 7 && day.year() >= 1970 => Ok(Some(Day(day))),
        _ => Err(D::Error::custom("must be a month such as 2027-01")),
    }
}

impl ReportFilter {
    /// The groups as given. The database checks them.
    pub fn groups(&self) -> Vec<&str> {
        let by = self.by.as_deref().unwrap_or("project");
        by.split(',').map(str::trim).collect()
    }

    /// The fields of a [`ReportRow`] that this report fills.
    pub fn columns(&self) -> Vec<&str> {
        let mut columns = Vec::new();
        for group in self.groups() {
            let fields = match group {
                "user" => vec!["user_id", "email"],
                "key" => vec!["key_id", "key"],
                tag if tag.starts_with("tag:") => vec!["tag"],
                other => vec![other],
            };
            if !columns.contains(&fields[0]) {
                columns.extend(fields);
            }
        }
        columns.extend(["calls", "spent_usd"]);
        columns
    }
}

/// A page of a cost report.
#[derive(Debug, Serialize, ToSchema)]
// Generated clients know it by this name.
#[schema(as = Page_ReportRow)]
pub struct CostReport {
    #[schema(value_type = Vec<ReportRow>)]
    pub items: Vec<Box<RawValue>>,
    /// Pass it as `cursor` for the next page; null on the last one.
    pub next_cursor: Option<String>,
    /// The one project that the report covers; null if it covers all.
    pub only_project: Option<String>,
}

/// A row of a cost report. A field is null if the report is not grouped by it, or if the spending
/// had no user, key, customer or tag.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ReportRow {
    #[serde(skip)]
    pub place: i64,
    pub project: Option<String>,
    /// The owner of the personal key, or the user who created the task or its ancestor.
    pub user_id: Option<Uuid>,
    /// Shown to admins, billing users and that user.
    pub email: Option<String>,
    pub key_id: Option<Uuid>,
    pub key: Option<String>,
    /// The name of the model or other service.
    pub model: Option<String>,
    #[schema(example = "2027-01")]
    pub month: Option<String>,
    #[schema(format = Date, example = "2027-01-31")]
    pub day: Option<String>,
    /// The value of the tag that the report is grouped by.
    pub tag: Option<String>,
    pub customer: Option<String>,
    /// How many calls were settled.
    pub calls: i64,
    pub spent_usd: Usd,
}
