//! The agent's last message, as readers on GitHub need it.

use std::path::Path;

use serde_json::Value;

/// Makes the paths of the checkout relative, and turns a link to `cart.py:12` into `cart.py#L12`.
pub fn with_relative_paths(text: &str, checkout: &Path) -> String {
    let root = format!("{}/", checkout.display());
    let text = text.replace(&format!("file://{root}"), &root);
    let mut parts = text.split(&root);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_link = result.trim_end_matches('<').ends_with("](");
        result += &with_line_anchor(part)
            .filter(|_| is_link)
            .unwrap_or_else(|| part.to_owned());
    }
    result
}

/// `text` begins with the target of a link.
fn with_line_anchor(text: &str) -> Option<String> {
    let (target, rest) = text.split_at(text.find([')', '>'])?);
    let (path, place) = target.split_once(':')?;
    let line: u32 = place.split([':', '-']).next()?.parse().ok()?;
    Some(format!("{path}#L{line}{rest}"))
}

/// Whether it ends with `{"comment": ...}`.
pub fn has_reply(text: &str) -> bool {
    let text = text.trim_end().trim_end_matches('`');
    text.rmatch_indices('{').any(|(start, _)| {
        serde_json::from_str::<Value>(&text[start..]).is_ok_and(|it| it["comment"].is_object())
    })
}

#[cfg(test)]
mod tests {
    use super::{has_reply, with_relative_paths};

    #[test]
    fn paths_of_the_checkout_become_relative() {
        let text = "[a](/t/work/a.py:12:3), [b](file:///t/work/b.py), [c](</t/work/c d.py:4-9>), \
            (/t/work/e.py:5) /t/workshop/f";
        assert_eq!(
            with_relative_paths(text, "/t/work".as_ref()),
            "[a](a.py#L12), [b](b.py), [c](<c d.py#L4>), (e.py:5) /t/workshop/f"
        );
    }

    #[test]
    fn only_a_final_comment_is_a_reply() {
        assert!(has_reply(
            "Hm.\n```json\n{\"comment\": {\"body\": \"Why {x}?\"}}\n```\n"
        ));
        assert!(!has_reply("It now returns {\"comment\": {}} as well."));
    }
}
