//! Slack's limits on blocks.

use serde_json::Value;

pub fn are_valid(blocks: &Value) -> bool {
    blocks
        .as_array()
        .is_some_and(|it| it.len() <= 50 && it.iter().all(is_valid))
}

fn is_valid(block: &Value) -> bool {
    let has_elements = |most: usize| {
        let elements = block["elements"].as_array();
        elements.is_some_and(|it| (1..=most).contains(&it.len()) && it.iter().all(is_valid))
    };
    match block["type"].as_str().unwrap_or_default() {
        "section" => fits(&block["text"]["text"], 3000),
        "actions" => has_elements(25),
        "button" => {
            fits(&block["text"]["text"], 75)
                && fits(&block["action_id"], 255)
                && block.get("value").is_none_or(|it| fits(it, 2000))
                && block.get("url").is_none_or(|it| fits(it, 3000))
        }
        "input" => fits(&block["label"]["text"], 2000),
        "rich_text" | "rich_text_preformatted" => has_elements(usize::MAX),
        "text" => fits(&block["text"], 12_000),
        _ => false,
    }
}

/// Slack refuses empty text, and counts text in its escaped form.
pub fn fits(text: &Value, most: usize) -> bool {
    let lengths = text
        .as_str()
        .unwrap_or_default()
        .chars()
        .map(|it| match it {
            '&' => "&amp;".len(),
            '<' | '>' => "&lt;".len(),
            _ => it.len_utf16(),
        });
    (1..=most).contains(&lengths.sum::<usize>())
}
