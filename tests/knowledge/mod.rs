//! Knowledge: documents, their vectors by the real bridge, and searches.

mod api;
mod documents;
mod fixtures;
mod import;
mod judged;
mod model_choice;
mod money;
mod official_client;
mod repeated_calls;
mod search;

use fixtures::*;
