//! The vectors in a response of embeddings, which are many times larger than their text.

use serde_json::Value;

/// Empties the vectors of OpenAI's and Gemini's responses. Everything else stays.
pub fn remove(part: &mut Value) {
    match part {
        Value::Array(items) if items.first().is_some_and(Value::is_number) => items.clear(),
        Value::Array(items) => items.iter_mut().for_each(remove),
        Value::Object(members) => {
            // With `encoding_format: base64`, a vector is a string.
            if let Some(Value::String(base64)) = members.get_mut("embedding") {
                base64.clear();
            }
            members.values_mut().for_each(remove);
        }
        _ => (),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn vectors_are_emptied_in_every_format() {
        let responses = |numbers: Value, base64: &str| {
            json!([
                {"data": [{"index": 0, "embedding": numbers}], "usage": {"prompt_tokens": 1}},
                {"data": [{"object": "embedding", "embedding": base64}]},
                {"embedding": {"values": numbers}},
                {"embeddings": [{"values": numbers}]},
            ])
        };
        let mut all = responses(json!([0.5, -1]), "AAAAPw==");
        remove(&mut all);
        assert_eq!(all, responses(json!([]), ""));
    }
}
