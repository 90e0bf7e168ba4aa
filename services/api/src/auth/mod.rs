//! Who is asking, as HTTP says it.

pub mod session;
mod signed_in;
pub mod task_access;
pub mod task_token;

pub use session::{KeyCheckedLater, Session};
pub use signed_in::SignedIn;
pub use task_access::TaskAccess;
