//! The user message of a request, and the part of it that differs from another.

use serde_json::Value;

use super::{lenient, words};

/// The words that are shown before the first difference.
const LEAD: usize = 8;
const LONGEST_EXCERPT: usize = 200;

/// The text of a request's last user message, in the format of any API. `None` if it is not JSON.
pub fn user_message(request: &str) -> Option<String> {
    let request = lenient::parse(request);
    let members = request.as_object()?;
    let list = ["messages", "input", "contents"].map(|it| members.get(it));
    let list = list.into_iter().flatten().next().unwrap_or(&Value::Null);
    let newest_first = || lenient::items(list).iter().rev();
    let content = newest_first().find_map(|it| it.get("content").filter(|_| it["role"] == "user"));
    // Gemini's role is optional.
    let is_users = |it: &Value| it.get("role").is_none_or(|role| role == "user");
    let parts = || newest_first().find_map(|it| it.get("parts").filter(|_| is_users(it)));
    let content = content.or_else(parts).unwrap_or(list);
    let lines = match content {
        Value::String(_) => words::lines(content),
        _ => lenient::items(content)
            .iter()
            .flat_map(|it| words::lines(&it["text"]))
            .collect(),
    };
    Some(lines.join(" "))
}

/// Whether a request's last user message contains that of an earlier request, as whole words.
pub fn contains_message(request: &str, earlier: &str) -> bool {
    let [own, earlier] =
        [request, earlier].map(|it| words::as_words(&user_message(it).unwrap_or_default()));
    earlier != " " && own.contains(&earlier)
}

/// An excerpt of a text that begins shortly before it first differs from another.
pub fn differing_part(text: &str, other: Option<&str>) -> String {
    let same = other.filter(|it| *it != text).map_or(0, |other| {
        let pairs = text.split(' ').zip(other.split(' '));
        pairs.take_while(|(own, other)| own == other).count()
    });
    let skipped = same.saturating_sub(LEAD);
    let rest = text.splitn(skipped + 1, ' ').last().unwrap_or_default();
    let lead = if skipped > 0 { "... " } else { "" };
    let excerpt = rest.chars().take(LONGEST_EXCERPT);
    lead.chars().chain(excerpt).collect()
}
