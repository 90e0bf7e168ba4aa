//! The types of the HTTP API that the `devart` command reads too. Their doc comments become the
//! descriptions in the OpenAPI document.

pub mod assignment;
pub mod campaign;
pub mod label;
pub mod repository;
pub mod scalar;

/// The status of a task.
pub type TaskStatus = label::Label<devart_core::status::TaskStatus>;

impl TaskStatus {
    pub fn has_ended(self) -> bool {
        self.0.is_final()
    }
}
