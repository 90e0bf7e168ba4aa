#![no_main]

use devart_core::properties;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: (&str, &str)| properties::templates(input.0, input.1));
