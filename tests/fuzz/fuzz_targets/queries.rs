#![no_main]

use devart_api::properties;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|query: &str| properties::queries(query));
