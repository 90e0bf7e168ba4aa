#![no_main]

use devart_core::properties;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: (&str, &[u8], &str)| properties::signatures(input.0, input.1, input.2));
