//! Whole installations: the console, guides, upgrades and chaos.

use devart_tests::support;

mod chaos;
mod console;
mod docs;
mod installation;
mod outbox;
mod supabase;
mod upgrade;
