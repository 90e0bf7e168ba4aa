//! Pages follow tables as they change: the real service on a real database, and pages that speak its
//! protocol by themselves. With the client of Supabase: `supabase_js.rs`.

mod conversation;
mod docs;
mod door;
mod filters;
mod fixtures;
mod interruptions;
mod many;
mod projects;
mod rights;
mod supabase_js;
mod tokens;

use fixtures::*;
