#![no_main]

use devart_kit::properties;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: (&str, &str)| properties::tokens(input.0, input.1));
