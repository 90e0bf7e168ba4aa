//! The input and output files of tasks.

use devart_api_base::model::file::TaskFile;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// The files of a task, by kind and name.
#[derive(Debug, Serialize, ToSchema)]
pub struct TaskFiles {
    pub items: Vec<TaskFile>,
}

/// The name of an uploaded file.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct FileName {
    /// At most 255 bytes. An input file's name can have 255 characters, and is shortened to fit. Only
    /// the name of an output file may contain slashes.
    pub name: String,
}
