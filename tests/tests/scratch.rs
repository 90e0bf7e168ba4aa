#![allow(unused)]
use devart_tests::support;
#[path=".."] mod t {
 pub mod workflows; pub mod runner; pub mod tools;
 pub mod gateway;
 mod cli { mod through_api; }
 mod access { mod privileges; mod hostile_search_path; }
 mod database { mod schema_lints; }
 mod docs { mod guides; }
 mod real { mod aider; mod coding_agents; }
}
use t::*;
