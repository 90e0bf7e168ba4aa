//! What the JSON Schema of an agent's manifest would say in words that nobody understands.

use serde_json::Value;

use crate::argument_error::ArgumentError;

/// Refuses an agent whose program is nowhere, or in two places.
///
/// # Errors
/// `image must be given, or repository, and not both`.
pub fn check_program(manifest: &Value) -> Result<(), ArgumentError> {
    match manifest.get("image").is_some() == manifest.get("repository").is_some() {
        true => Err(ArgumentError::new(
            "image",
            "or repository must be given, but not both",
        )),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_program_is_in_one_place() {
        for (manifest, is_right) in [
            (json!({}), false),
            (json!({"image": "i"}), true),
            (json!({"repository": {}}), true),
            (json!({"image": "i", "repository": {}}), false),
        ] {
            assert_eq!(check_program(&manifest).is_ok(), is_right, "{manifest}");
        }
    }
}
