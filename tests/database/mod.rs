//! The schema and the extension: migrations, settings, native functions and input checks.

mod argument_errors;
mod audit;
mod compiled_statements;
pub mod hostile_values;
mod kept_settings;
mod migrate;
mod native;
mod native_errors;
mod native_looks;
mod native_source;
mod plain_arrays;
mod planner_switches;
mod pooler;
mod readable_json;
mod rows_by_hand;
mod schema_lints;
mod setting_defaults;
mod settings;
mod sql_enums;
mod stale_statistics;
mod time_ranges;
mod urls;
