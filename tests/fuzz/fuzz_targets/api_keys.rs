#![no_main]

use devart_core::properties;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| properties::api_keys(text));
