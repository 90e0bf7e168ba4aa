//! Streams of `/v1/chat/completions`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use memchr::memmem::Finder;
use serde_json::{Value, json};

use super::{Assembler, Event, Object, Output, merge, overwrite, raise, take_object, take_objects};
use crate::sse;

/// A completion that is being assembled.
#[derive(Default)]
pub struct Completion {
    head: Object,
    usage: Object,
    choices: BTreeMap<u64, Object>,
    /// The last parsed chunk, before and after its content.
    frame: [Vec<u8>; 2],
    /// The choice to which that chunk added text, if it added nothing else.
    text_choice: Option<u64>,
}

impl Assembler for Completion {
    /// The fast path for a chunk that differs from the previous one only in its text, as most do.
    fn push_text(&mut self, data: &str, output: &mut Output) -> bool {
        let Some((head, text, tail)) = split_at_content(data) else {
            self.frame = Default::default();
            return false;
        };
        let tail = sse::around_padding(tail.as_bytes()).concat();
        if self.frame == [head.as_bytes(), &tail]
            && let Some(choice) = self.text_choice.and_then(|it| self.choices.get_mut(&it))
            && let Some(Value::String(content)) = choice
                .get_mut("message")
                .and_then(|it| it.get_mut("content"))
        {
            content.push_str(&text);
            output.count_bytes(text.len());
            return true;
        }
        (self.frame, self.text_choice) = ([head.into(), tail], None);
        false
    }

    fn push(&mut self, mut chunk: Object, output: &mut Output) -> Event {
        let choices = take_objects(&mut chunk, "choices");
        let has_usage = chunk.get("usage").is_some_and(Value::is_object);
        let is_only_usage = has_usage && choices.is_empty();
        self.text_choice = match &choices[..] {
            [choice] => index_if_only_text(choice),
            _ => None,
        };
        raise(&mut self.usage, take_object(&mut chunk, "usage"));
        overwrite(&mut self.head, chunk);
        for mut choice in choices {
            raise(&mut self.usage, take_object(&mut choice, "usage"));
            let index = choice.get("index").and_then(Value::as_u64);
            let whole = self.choices.entry(index.unwrap_or(0)).or_default();
            let delta = Value::from(take_object(&mut choice, "delta"));
            output.count(&delta);
            let logprobs = choice.remove_entry("logprobs");
            let growing = logprobs.into_iter().chain([("message".to_owned(), delta)]);
            merge(whole, growing.collect());
            overwrite(whole, choice);
        }
        match is_only_usage {
            true => Event::OnlyUsage,
            false => Event::Other,
        }
    }

    fn is_whole(&self) -> bool {
        let is_finished =
            |choice: &Object| choice.get("finish_reason").is_some_and(Value::is_string);
        !self.choices.is_empty() && self.choices.values().all(is_finished)
    }

    fn finish(mut self: Box<Self>) -> String {
        for choice in self.choices.values_mut() {
            let mut message = take_object(choice, "message");
            message.entry("role").or_insert("assistant".into());
            message.entry("content").or_insert(Value::Null);
            for call in tool_calls(&mut message) {
                call.remove("index");
            }
            choice.insert("message".to_owned(), message.into());
        }
        if !self.usage.is_empty() {
            self.head.insert("usage".to_owned(), self.usage.into());
        }
        self.head.remove("obfuscation");
        let mut completion = Value::from(self.head);
        completion["object"] = "chat.completion".into();
        completion["choices"] = self.choices.into_values().collect();
        completion.to_string()
    }
}

/// Splits a chunk into the text before, the value of, and the text after its only member `content`,
/// if that is a string.
fn split_at_content(data: &str) -> Option<(&str, String, &str)> {
    static NAME: LazyLock<Finder> = LazyLock::new(|| Finder::new(r#""content":"#));
    let (head, rest) = data.split_at(NAME.find(data.as_bytes())? + NAME.needle().len());
    let mut values = serde_json::Deserializer::from_str(rest).into_iter();
    let text = values.next()?.ok()?;
    let tail = &rest[values.byte_offset()..];
    NAME.find(tail.as_bytes())
        .is_none()
        .then_some((head, text, tail))
}

fn index_if_only_text(choice: &Object) -> Option<u64> {
    let delta = choice.get("delta")?.as_object()?;
    let mut others = delta
        .iter()
        .filter(|it| it.0 != "content" && it.0 != "role");
    let is_only_text = delta.get("content")?.is_string()
        && others.all(|it| it.1.is_null())
        && choice.get("logprobs").is_none_or(Value::is_null);
    choice.get("index")?.as_u64().filter(|_| is_only_text)
}

fn tool_calls(message: &mut Object) -> impl Iterator<Item = &mut Object> {
    let calls = message.get_mut("tool_calls").and_then(Value::as_array_mut);
    calls.into_iter().flatten().filter_map(Value::as_object_mut)
}

/// Converts a completion to a stream. Each choice gets one chunk with the message and one with the
/// finish reason.
pub fn as_stream(mut completion: Object, wants_usage: bool) -> String {
    let choices = take_objects(&mut completion, "choices");
    let usage = completion.remove("usage");
    let mut chunk = Value::from(completion);
    chunk["object"] = "chat.completion.chunk".into();
    let mut stream = String::new();
    for mut choice in choices {
        let mut message = take_object(&mut choice, "message");
        for (index, call) in tool_calls(&mut message).enumerate() {
            call.insert("index".to_owned(), index.into());
        }
        let index = choice.get("index");
        chunk["choices"] = json!([{"index": index, "delta": message, "finish_reason": null}]);
        sse::write(&mut stream, &chunk);
        choice.insert("delta".to_owned(), json!({}));
        chunk["choices"] = json!([choice]);
        sse::write(&mut stream, &chunk);
    }
    if let Some(usage) = usage.filter(|_| wants_usage) {
        chunk["choices"] = json!([]);
        chunk["usage"] = usage;
        sse::write(&mut stream, &chunk);
    }
    stream + "data: [DONE]\n\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoint::Endpoint;
    use crate::wire::Reply;

    #[test]
    fn chunks_that_are_not_parsed_give_the_same_response() {
        let choices = [
            r#""index":0,"delta":{"content":TEXT}"#,
            r#""index":1,"delta":{"role":"assistant","content": TEXT},"logprobs":null"#,
            r#""index":0,"delta":{"content":TEXT,"reasoning":"hm"}"#,
            r#""index":0,"delta":{"content":TEXT},"logprobs":{"tokens":["a"]}"#,
            r#""index":0,"content":TEXT,"delta":{"content":"same"}"#,
            r#""index":0,"delta":{"content":TEXT}},{"index":1,"delta":{"refusal":"no"}"#,
        ];
        let mut reply = Reply::new(Endpoint::Chat);
        let (mut parsed, mut output) = (Box::<Completion>::default(), Output::default());
        for choice in choices {
            for (at, text) in [r#""a""#, r#""\u00e9\n\"""#, r#""""#, "null", r#""b""#]
                .iter()
                .enumerate()
            {
                let chunk = format!(r#"{{"choices":[{{{choice}}}],"obfuscation":"{at}"}}"#);
                let chunk = chunk.replace("TEXT", text);
                reply.push(&chunk);
                parsed.push(serde_json::from_str(&chunk).expect("JSON"), &mut output);
            }
        }
        assert_eq!(reply.output.tokens(), output.tokens());
        assert_eq!(reply.finish(), parsed.finish());
    }
}
