//! Keeps images, audio and files out of traces. Each protocol and framework wraps them differently,
//! often as JSON inside a string, so they are recognized by their base64 instead of their position.

/// The shortest base64 run that is treated as binary. It is longer than hashes, ids and most paths.
const SHORTEST: usize = 256;

/// The base64 prefixes of PNG, JPEG, GIF and WebP, which identify an image even in a shorter run.
const IMAGES: [&str; 4] = ["iVBORw0KGgo", "/9j/4", "R0lGOD", "UklGR"];

/// The first `longest` characters of the text, with `[binary]` in place of base64.
pub fn omit(text: &str, longest: usize) -> String {
    let is_separator = |it: char| !it.is_ascii_alphanumeric() && !"+/=-_".contains(it);
    let parts = text.split_inclusive(is_separator).flat_map(|part| {
        let word = part.trim_end_matches(is_separator);
        let shown = if is_binary(word) { "[binary]" } else { word };
        [shown, &part[word.len()..]]
    });
    parts.flat_map(str::chars).take(longest).collect()
}

fn is_binary(word: &str) -> bool {
    let has_both_cases = || word.contains(char::is_uppercase) && word.contains(char::is_lowercase);
    (word.len() >= SHORTEST && has_both_cases()) || IMAGES.iter().any(|it| word.starts_with(it))
}
