//! Manifest checks for which the JSON Schema's own error message would be hard to understand.

use serde_json::Value;

use crate::argument_error::ArgumentError;

/// Requires exactly one of `image` and `repository`.
///
/// # Errors
/// When the manifest has both or neither.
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
    fn manifest_needs_exactly_one_of_image_and_repository() {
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
