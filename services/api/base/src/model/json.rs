//! JSON supplied by clients. It is passed on as raw text and never parsed into a tree, so it uses
//! no extra memory and its numbers and keys stay unchanged.

use devart_core::json;
use serde::de::Error;
use serde::de::{Deserialize, Deserializer};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use sqlx::types::Json;

/// The input or result of a task.
pub type TaskJson = GivenJson<{ json::MAX_TASK_BYTES }>;

/// JSON with the lower size limit for details.
pub type SmallJson = GivenJson<{ json::MAX_DETAIL_BYTES }>;

/// JSON of at most `MOST` bytes, checked so that every client can parse it (docs/design/api.md).
#[derive(Debug, Clone)]
pub struct GivenJson<const MOST: usize>(Box<RawValue>);

impl<const MOST: usize> GivenJson<MOST> {
    /// Returns the JSON as a query parameter.
    pub fn argument(&self) -> Json<&RawValue> {
        Json(&self.0)
    }

    /// The text as the client sent it.
    pub fn text(&self) -> &str {
        self.0.get()
    }

    /// An object without members.
    pub fn empty_object() -> Self {
        let text = "{}".to_owned();
        Self(RawValue::from_string(text).expect("an empty object is JSON"))
    }
}

impl<'de, const MOST: usize> Deserialize<'de> for GivenJson<MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let given = Box::<RawValue>::deserialize(deserializer)?;
        json::check_text(given.get(), MOST).map_err(D::Error::custom)?;
        Ok(Self(given))
    }
}

impl<const MOST: usize> Serialize for GivenJson<MOST> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

/// Text that must be stored even if it has characters that Postgres rejects, such as a task's
/// error. U+0000 is replaced with ␀, and an unpaired surrogate with �.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StorableText(pub String);

impl<'de> Deserialize<'de> for StorableText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let given = Box::<RawValue>::deserialize(deserializer)?;
        let text = json::storable_text(given.get());
        text.map(Self)
            .ok_or_else(|| D::Error::custom("invalid type: expected a string"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn given(text: &str) -> Result<String, String> {
        serde_json::from_str::<SmallJson>(text)
            .map(|json| json.0.get().to_owned())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn json_is_passed_on_as_it_came() {
        for text in [r#"{"a": 1.50, "a": 2e1}"#, "null", r#""\ud83d\ude00""#] {
            assert_eq!(given(text).as_deref(), Ok(text));
        }
    }

    #[test]
    fn unportable_json_is_refused_with_the_reason() {
        for (text, reason) in [
            ("[".repeat(200) + &"]".repeat(200), "nested deeper"),
            ("1e131071".to_owned(), "400 characters"),
            (format!("[{}]", ["1e300"; 60].join(",")), "16 KiB"),
            (
                r#"{"$serde_json::private::Number": "5"}"#.to_owned(),
                "$serde_json",
            ),
            (r#""\u0000""#.to_owned(), "U+0000"),
            (r#""\udc00""#.to_owned(), "surrogate"),
        ] {
            let refused = given(&text).expect_err("it is refused");
            assert!(refused.contains(reason), "{text}: {refused}");
        }
    }

    #[test]
    fn a_text_is_made_storable() {
        let text: StorableText = serde_json::from_str(r#""a\u0000\ud800""#).expect("a text");
        assert_eq!(text.0, "a\u{2400}\u{FFFD}");
        assert!(serde_json::from_str::<StorableText>("7").is_err());
    }
}
