//! Authentication of HTTP requests.

pub mod session;
pub mod task_access;
pub mod task_token;

pub use session::KeyCheckedLater;
pub use session::Session;
pub use task_access::TaskAccess;
