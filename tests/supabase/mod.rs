//! devart beside Supabase: what `supabase/` holds, and a database whose accounts belong to Supabase
//! Auth.

mod js;
mod accounts;
mod files;
mod realtime;
