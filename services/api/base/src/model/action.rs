//! The exact bytes of an action that needs approval.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::ToSchema;

/// Bytes in readable form: a string for text, otherwise an object with the bytes in base64.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::Type, ToSchema)]
#[sqlx(transparent)]
#[schema(value_type = Written)]
pub struct Action(pub Vec<u8>);

/// The JSON representation.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum Written {
    Text(String),
    Bytes(InBase64),
}

/// Binary data.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InBase64 {
    pub base64: String,
}

impl Serialize for Action {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match str::from_utf8(&self.0) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => InBase64 {
                base64: BASE64.encode(&self.0),
            }
            .serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Action {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Written::deserialize(deserializer) {
            Ok(Written::Text(text)) => Ok(Self(text.into_bytes())),
            Ok(Written::Bytes(bytes)) => {
                let decoded = BASE64.decode(bytes.base64);
                decoded
                    .map(Self)
                    .map_err(|_| D::Error::custom("is not valid base64"))
            }
            Err(_) => Err(D::Error::custom(
                "must be a string, or an object with the single string member base64",
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn action_bytes_round_trip() {
        for (bytes, written) in [
            (&b"rm -rf \"x\"\n\0"[..], r#""rm -rf \"x\"\n\u0000""#),
            ("ü🙂".as_bytes(), "\"ü🙂\""),
            (&[0xff, 0x00, 0x80], r#"{"base64":"/wCA"}"#),
        ] {
            let action = Action(bytes.to_vec());
            assert_eq!(serde_json::to_string(&action).expect("JSON"), written);
            assert_eq!(
                serde_json::from_str::<Action>(written).expect("an action"),
                action
            );
        }
    }

    #[test]
    fn action_that_is_neither_text_nor_base64_is_refused() {
        for written in ["7", "null", "{}", r#"{"base64": "?"}"#, r#"["a"]"#] {
            assert!(
                serde_json::from_str::<Action>(written).is_err(),
                "{written}"
            );
        }
    }
}
