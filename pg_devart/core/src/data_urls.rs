//! Removes the files that a document embeds as base64 data URLs. An image leaves its alternative
//! text.

use std::collections::HashSet;

/// Shorter data is probably an example. `devart.add_knowledge` has the same number.
const MIN_DATA_BYTES: usize = 64;

/// How far from a URL its markup can be. The limit keeps the time linear.
const MAX_MARKUP_BYTES: usize = 2000;

/// Returns the text without its data URLs.
pub fn remove(text: &str) -> String {
    let mut kept = String::new();
    let mut labels = HashSet::new();
    let mut rest = text;
    while let Some((before, after)) = split_at_url(rest) {
        let (far, near) = before.split_at(before.len() - tail(before).len());
        kept += far;
        let (before, alternative, after) = match definition(near, after) {
            Some((before, label, after)) => {
                labels.insert(label.to_lowercase());
                (before, "", after)
            }
            None => link(near, after)
                .or_else(|| img_tag(near, after))
                .unwrap_or((near, "", after)),
        };
        kept.extend([before, alternative]);
        rest = after;
    }
    let kept = without_references(&(kept + rest), &labels);
    if kept.trim().is_empty() && !text.trim().is_empty() {
        // A document needs some text to be found by its title.
        return "(embedded file)".to_owned();
    }
    kept
}

/// The text before some markup, the part of it that matters, and the text after it.
type Found<'t> = Option<(&'t str, &'t str, &'t str)>;

/// The text before and after the first data URL.
fn split_at_url(text: &str) -> Option<(&str, &str)> {
    let is_type = |it: char| it.is_ascii_alphanumeric() || "/+-.;=*".contains(it);
    let is_data = |it: char| it.is_ascii_alphanumeric() || "+/=%".contains(it);
    text.match_indices(";base64,").find_map(|(at, mark)| {
        let before = text[..at].trim_end_matches(is_type).strip_suffix("data:")?;
        let data = &text[at + mark.len()..];
        let after = data.trim_start_matches(is_data);
        (data.len() - after.len() >= MIN_DATA_BYTES).then_some((before, after))
    })
}

/// `[label]: <URL>`, as Google Docs writes it.
fn definition<'t>(before: &'t str, after: &'t str) -> Found<'t> {
    let start = before.trim_end_matches('<').trim_end().strip_suffix("]:")?;
    let (before, label) = start.rsplit_once('[')?;
    Some((before, label, after.trim_start_matches('>')))
}

/// `![text](URL "title")`, or a link.
fn link<'t>(before: &'t str, after: &'t str) -> Found<'t> {
    let start = before.trim_end_matches('<').strip_suffix("](")?;
    let (before, text) = start.rsplit_once('[')?;
    let end = head(after).lines().next()?.find(')')?;
    Some((
        before.strip_suffix('!').unwrap_or(before),
        text,
        &after[end + 1..],
    ))
}

/// `<img src="URL" alt="text">`.
fn img_tag<'t>(before: &'t str, after: &'t str) -> Found<'t> {
    let (before, attributes) = before
        .rsplit_once("<img")
        .filter(|(_, it)| !it.contains('>'))?;
    let end = head(after).find('>')?;
    let text = [attributes, &after[..end]].into_iter().find_map(|it| {
        let value = it.split_once("alt=")?.1;
        match value.chars().next()? {
            quote @ ('"' | '\'') => value[1..].split(quote).next(),
            _ => value.split_whitespace().next(),
        }
    });
    Some((before, text.unwrap_or_default(), &after[end + 1..]))
}

/// Replaces each `![text][label]` of these labels with its text.
fn without_references(text: &str, labels: &HashSet<String>) -> String {
    let mut parts = text.split("![");
    let mut kept = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let replaced = part.split_once(']').and_then(|(text, rest)| {
            let (label, after) = rest.strip_prefix('[')?.split_once(']')?;
            labels
                .contains(&label.to_lowercase())
                .then_some([text, after])
        });
        kept.extend(replaced.unwrap_or(["![", part]));
    }
    kept
}

fn head(text: &str) -> &str {
    &text[..text.floor_char_boundary(MAX_MARKUP_BYTES)]
}

fn tail(text: &str) -> &str {
    &text[text.floor_char_boundary(text.len().saturating_sub(MAX_MARKUP_BYTES))..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_embedded_image_leaves_its_alternative_text() {
        let url = format!("data:image/png;base64,{}==", "iVB+R/0K".repeat(7500));
        for (text, expected) in [
            ("a ![Gebühr](URL) b ![](<URL> \"title\").", "a Gebühr b ."),
            (
                "![Chart][Image1] ![b][c]\n\n[image1]: <URL>\n",
                "Chart ![b][c]\n\n\n",
            ),
            (
                "<img alt='A b' src='URL'>, <img src=\"URL\" alt=\"C\"/>",
                "A b, C",
            ),
            ("[![Logo](URL)](/home)", "[Logo](/home)"),
            (
                ".. image:: URL\n   :alt: Chart",
                ".. image:: \n   :alt: Chart",
            ),
            ("photo: URL\nname: Ada", "photo: \nname: Ada"),
            ("![open](URL\n(kept)", "![open](\n(kept)"),
        ] {
            assert_eq!(remove(&text.replace("URL", &url)), expected);
        }
    }

    #[test]
    fn examples_and_other_images_stay() {
        let text = "Send `data:image/png;base64,iVBOR...` as ![this](a.png) shows.";
        assert_eq!(remove(text), text);
    }
}
