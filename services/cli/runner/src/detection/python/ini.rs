//! Reads an INI file as Python's `configparser` does.

use std::collections::BTreeMap;

/// The lines of each value, by section and key.
pub type Ini = BTreeMap<String, BTreeMap<String, Vec<String>>>;

/// Leaves out comments, and lines that it does not understand.
pub fn parse(text: &str) -> Ini {
    let (mut ini, mut section, mut key) = (Ini::new(), "", "");
    let (text, mut key_indent) = (text.replace("\\\n", " "), 0);
    for line in text.lines() {
        let indent = line.len() - line.trim_start().len();
        let mut value = line.split(" #").next().unwrap_or_default().trim();
        if value.is_empty() || value.starts_with(['#', ';']) {
            continue;
        }
        if key.is_empty() || indent <= key_indent {
            if let Some(name) = value.strip_prefix('[') {
                (section, key) = (name.trim_end_matches(']'), "");
                continue;
            }
            let (name, rest) = value.split_once(['=', ':']).unwrap_or_default();
            (key, value, key_indent) = (name.trim(), rest.trim(), indent);
        }
        let lines = ini.entry(section.into()).or_default().entry(key.into());
        let lines = lines.or_default();
        lines.extend((!value.is_empty()).then(|| value.to_owned()));
    }
    ini
}
