//! What holds whatever texts strangers send. The tests below draw them, the targets in `tests/fuzz/` let
//! a fuzzer find them; it is compiled for these alone.

use serde_json::Value;

use crate::argument_error::ArgumentError;
use crate::json::MAX_TASK_BYTES;
use crate::signature::{self, Verifier};
use crate::{api_key, template};

/// What is taken for an API key is a whole one and has its id in it.
pub fn api_keys(text: &str) {
    if let Ok(key) = api_key::parse(text) {
        assert_eq!(text.len(), 56);
        assert_eq!(key.key_id, text[4..16]);
    }
}

/// Only the sender's own signature counts, whether the body comes whole or in parts.
pub fn signatures(secret: &str, body: &[u8], header: &str) {
    let signed = signature::sign(secret, body);
    for header in [header, &signed] {
        let is_right = header.starts_with("sha256=") && header.eq_ignore_ascii_case(&signed);
        let expected = is_right && !secret.is_empty();
        assert_eq!(signature::verify(secret, body, header), expected);
        assert_eq!(verifies_in_parts(secret, body, header), expected);
    }
}

fn verifies_in_parts(secret: &str, body: &[u8], header: &str) -> bool {
    let Some(mut verifier) = Verifier::new([secret], header) else {
        return false;
    };
    body.chunks(3).for_each(|part| verifier.update(part));
    verifier.verifies()
}

/// A template gives no more than a payload may have, and itself where it has no placeholder. What
/// is wrong with one is told in short. `variables` is JSON.
pub fn templates(template: &str, variables: &str) {
    let variables: Value = serde_json::from_str(variables).unwrap_or_default();
    match template::render(template, &variables) {
        Ok(rendered) => {
            assert!(rendered.len() <= MAX_TASK_BYTES);
            assert!(template.contains("{{") || rendered == template);
        }
        Err(error) => {
            let told = ArgumentError::from(error).to_string();
            assert!(told.chars().count() < 200, "{told}");
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    const TEMPLATES: &str = r"(\{\{ ?(variables\.)?(a|b|b\.[01]|b\.1\.c|\.|x)? ?\}\}|[{}é ]){0,9}";
    const VARIABLES: &str = r#"{"a": "{{ b }}", "b": [1.50, {"c": null}], "": {"": "é"}}"#;

    /// A key of which one character is another one.
    fn spoiled_keys() -> impl Strategy<Value = String> {
        (0..56_usize, any::<char>()).prop_map(|(spoiled, other)| {
            let key = crate::api_key::generate();
            let characters = key.chars().enumerate();
            characters
                .map(|(at, character)| if at == spoiled { other } else { character })
                .collect()
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn only_well_formed_api_keys_parse(
            text in prop_oneof![spoiled_keys(), "dv[as]_\\w{12}_\\w{32}_\\w{6}"],
        ) {
            super::api_keys(&text);
        }

        #[test]
        fn only_the_senders_signature_verifies(
            secret in "\\PC{0,3}",
            body in prop::collection::vec(any::<u8>(), 0..20),
            header in "(sha256=)?([0-9a-fA-F]{64}|\\PC{0,9})",
        ) {
            super::signatures(&secret, &body, &header);
        }

        #[test]
        fn a_template_gives_a_bounded_text_or_a_short_reason(template in TEMPLATES) {
            super::templates(&template, VARIABLES);
        }
    }
}
