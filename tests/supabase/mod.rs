//! devart beside Supabase: what `supabase/` holds, and a database whose accounts belong to Supabase
//! Auth.

mod accounts;
mod files;
mod js;
mod realtime;
mod rest;
