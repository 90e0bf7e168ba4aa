//! Converts YAML to JSON and records the line of each node, so that errors can name their line.
//!
//! `saphyr-parser` parses. The values are built here because `serde-saphyr` reads decimals as
//! floats, which loses digits of amounts of money.

pub mod write;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail, ensure};
use saphyr_parser::{Event, Parser, ScalarStyle, Tag};
use serde_json::{Map, Number, Value};

/// The maximum number of nodes in a document, including those that aliases repeat.
const MOST_PARTS: usize = 200_000;
const MOST_LEVELS: usize = 64;
/// Represents the merge key `<<`, as distinct from a quoted "<<". No YAML text can contain it.
const MERGE: &str = "\0<<";
const NEEDS_QUOTES: &str =
    "a value that starts with {{ needs quotes, as in title_template: \"{{ run.id }}\"";

/// A document, and the line numbers of its nodes.
#[derive(Debug)]
pub struct Document {
    pub value: Value,
    /// The line of each part by its path: `templates.0.key`.
    lines: BTreeMap<String, usize>,
    /// The line of each key by its path. A nested value begins below its key.
    key_lines: BTreeMap<String, usize>,
    /// The top-level keys whose values have an anchor.
    anchored: BTreeSet<String>,
}

impl Document {
    /// Removes top-level keys that are not fields and exist only to hold anchors: `defaults:
    /// &defaults` and, as in Docker Compose, those that start with `x-`.
    pub fn drop_anchor_holders(&mut self, is_field: impl Fn(&str) -> bool) {
        if let Value::Object(members) = &mut self.value {
            let is_holder = |key: &str| key.starts_with("x-") || self.anchored.contains(key);
            members.retain(|key, _| is_field(key) || !is_holder(key));
        }
    }

    /// The line of the key that a path names, or of the nearest key around it. Keys may contain
    /// dots.
    pub fn line_of_key(&self, mut path: &str) -> Option<usize> {
        while !self.key_lines.contains_key(path) {
            path = path.rsplit_once('.')?.0;
        }
        self.key_lines.get(path).copied()
    }

    /// The line of the part that a path names, or of the nearest part around it. An element of a
    /// list may be named by its `key`: `templates.review.condition`.
    pub fn line_of(&self, path: &str) -> Option<usize> {
        let mut place = String::new();
        let mut value = &self.value;
        let mut line = None;
        for step in path
            .split(['.', '['])
            .map(|step| step.trim_end_matches(']'))
        {
            let step = match value {
                Value::Array(items) => numbered(items, step),
                _ => step.to_owned(),
            };
            place = if place.is_empty() {
                step.clone()
            } else {
                format!("{place}.{step}")
            };
            let Some(found) = self.lines.get(&place) else {
                break;
            };
            line = Some(*found);
            value = match value {
                Value::Array(items) => step.parse().ok().and_then(|it: usize| items.get(it)),
                other => other.get(&step),
            }
            .unwrap_or(&Value::Null);
        }
        line
    }
}

fn numbered(items: &[Value], step: &str) -> String {
    let place = items
        .iter()
        .position(|item| item.get("key").is_some_and(|key| key == step));
    place.map_or_else(|| step.to_owned(), |place| place.to_string())
}

/// A list or object that is still being read.
enum Open {
    List(Vec<Value>),
    /// The members so far, and the key whose value comes next.
    Object(Map<String, Value>, Option<String>),
}

struct Reader {
    open: Vec<(Open, usize)>,
    path: Vec<String>,
    lines: BTreeMap<String, usize>,
    key_lines: BTreeMap<String, usize>,
    anchors: BTreeMap<usize, Value>,
    anchored: BTreeSet<String>,
    parts: usize,
    done: Option<Value>,
}

/// Reads a YAML document, which may also be JSON.
///
/// # Errors
/// When the text is not valid YAML, cannot be represented as JSON, or repeats a key. The error
/// names the line.
pub fn read(text: &str) -> Result<Document> {
    let mut reader = Reader {
        open: Vec::new(),
        path: Vec::new(),
        lines: BTreeMap::new(),
        key_lines: BTreeMap::new(),
        anchors: BTreeMap::new(),
        anchored: BTreeSet::new(),
        parts: 0,
        done: None,
    };
    for event in Parser::new_from_str(text) {
        let (event, span) = match event {
            Ok(event) => event,
            Err(error) => {
                let line = error.marker().line();
                bail!("line {line}: {}", hint(text, line).unwrap_or(error.info()));
            }
        };
        let line = span.start.line();
        if let Err(error) = reader.take(event, line) {
            bail!("line {line}: {error}");
        }
    }
    Ok(Document {
        value: reader.done.unwrap_or(Value::Null),
        lines: reader.lines,
        key_lines: reader.key_lines,
        anchored: reader.anchored,
    })
}

/// The usual cause of a syntax error in this line, if it has one.
fn hint(text: &str, line: usize) -> Option<&'static str> {
    // A key without a space after its colon is noticed one line later.
    let before = line.checked_sub(2).and_then(|at| text.lines().nth(at));
    let line = text.lines().nth(line.checked_sub(1)?)?;
    if line.trim_start_matches(' ').starts_with('\t') {
        return Some("YAML is indented with spaces, not tabs");
    }
    if line.starts_with("```") {
        return Some("remove the Markdown code fence (```) around the YAML");
    }
    if before
        .into_iter()
        .chain([line])
        .any(|it| it.contains(":\u{a0}"))
        || line.trim_start_matches(' ').starts_with('\u{a0}')
    {
        return Some("replace the no-break space (U+00A0) with an ordinary space");
    }
    let line = line.trim_start_matches([' ', '-']);
    let value = line
        .split_once(": ")
        .map_or(line, |(_, value)| value.trim_start());
    let value = value.split(" #").next()?;
    match value.chars().next()? {
        _ if value.starts_with("{{") => Some(NEEDS_QUOTES),
        _ if value.starts_with("{%") => Some("a value that starts with {% needs quotes"),
        '@' | '`' | '%' => Some("a value that starts with @, ` or % needs quotes"),
        '"' | '\'' | '[' | '{' => None,
        _ if value.contains(": ") => Some("a value that contains \": \" needs quotes"),
        _ => None,
    }
}

/// Applies a merge key. The mapping's own keys win, then those of earlier mappings in a list.
fn merge(mut members: Map<String, Value>) -> Result<Map<String, Value>> {
    let sources = match members.remove(MERGE) {
        None => Vec::new(),
        Some(Value::Array(sources)) => sources,
        Some(source) => vec![source],
    };
    for source in sources {
        let Value::Object(source) = source else {
            bail!("<< must be followed by a mapping or a list of mappings, such as *defaults");
        };
        for (name, value) in source {
            members.entry(name).or_insert(value);
        }
    }
    Ok(members)
}

impl Reader {
    fn take(&mut self, event: Event, line: usize) -> Result<()> {
        if let Event::SequenceStart(1.., _)
        | Event::MappingStart(1.., _)
        | Event::Scalar(_, _, 1.., _) = event
            && let [(Open::Object(_, Some(name)), _)] = &self.open[..]
        {
            self.anchored.insert(name.clone());
        }
        match event {
            Event::DocumentStart(_) | Event::DocumentEnd | Event::StreamEnd => Ok(()),
            // A file may end with `---`, which starts an empty document.
            Event::Scalar(text, ScalarStyle::Plain, ..)
                if self.done.is_some() && matches!(&*text, "" | "~") =>
            {
                Ok(())
            }
            _ if self.done.is_some() => bail!("the file must contain one document only"),
            Event::SequenceStart(anchor, _) => self.begin(Open::List(Vec::new()), anchor, line),
            Event::MappingStart(anchor, _) => {
                self.begin(Open::Object(Map::new(), None), anchor, line)
            }
            Event::SequenceEnd | Event::MappingEnd => self.end(),
            Event::Alias(anchor) => {
                let value = self.anchors.get(&anchor).cloned();
                let Some(value) = value else {
                    bail!("an alias cannot refer to a node that contains it");
                };
                let repeated = parts(&value);
                self.put(value, repeated, line)
            }
            Event::Scalar(text, style, anchor, tag) => {
                if let Some((Open::Object(members, name @ None), _)) = self.open.last_mut() {
                    ensure!(!members.contains_key(&*text), "{text} is given twice");
                    let parents = self.path.iter().skip(1).map(String::as_str);
                    let path: Vec<&str> = parents.chain([&*text]).collect();
                    self.key_lines.insert(path.join("."), line);
                    let is_merge = text == "<<" && style == ScalarStyle::Plain;
                    ensure!(
                        !(is_merge && members.contains_key(MERGE)),
                        "<< is given twice; merge several mappings as <<: [*a, *b]"
                    );
                    *name = Some(if is_merge {
                        MERGE.to_owned()
                    } else {
                        text.into_owned()
                    });
                    return Ok(());
                }
                let value = scalar(text, style, tag.as_deref())?;
                if anchor > 0 {
                    self.anchors.insert(anchor, value.clone());
                }
                self.put(value, 1, line)
            }
            _ => Ok(()),
        }
    }

    fn begin(&mut self, open: Open, anchor: usize, line: usize) -> Result<()> {
        let is_name = matches!(self.open.last(), Some((Open::Object(_, None), _)));
        // YAML reads `{{ x }}` as a mapping whose key is a mapping.
        ensure!(!(is_name && matches!(open, Open::Object(..))), NEEDS_QUOTES);
        ensure!(!is_name, "a key must be a string");
        ensure!(
            self.open.len() < MOST_LEVELS,
            "it is nested deeper than {MOST_LEVELS} levels"
        );
        self.enter(line);
        self.open.push((open, anchor));
        Ok(())
    }

    fn end(&mut self) -> Result<()> {
        let (value, anchor) = match self.open.pop() {
            Some((Open::List(items), anchor)) => (Value::Array(items), anchor),
            Some((Open::Object(members, _), anchor)) => (Value::Object(merge(members)?), anchor),
            None => return Ok(()),
        };
        if anchor > 0 {
            self.anchors.insert(anchor, value.clone());
        }
        self.path.pop();
        self.add(value, 1)
    }

    fn put(&mut self, value: Value, parts: usize, line: usize) -> Result<()> {
        self.enter(line);
        self.path.pop();
        self.add(value, parts)
    }

    /// Records the path and line of the node that begins here.
    fn enter(&mut self, line: usize) {
        let step = match self.open.last() {
            Some((Open::List(items), _)) => items.len().to_string(),
            Some((Open::Object(_, name), _)) => name.clone().unwrap_or_default(),
            None => String::new(),
        };
        self.path.push(step);
        let path: Vec<&str> = self.path.iter().skip(1).map(String::as_str).collect();
        self.lines.insert(path.join("."), line);
    }

    fn add(&mut self, value: Value, parts: usize) -> Result<()> {
        self.parts += parts;
        ensure!(
            self.parts <= MOST_PARTS,
            "the document is too large, or its aliases expand too much"
        );
        match self.open.last_mut() {
            Some((Open::List(items), _)) => items.push(value),
            Some((Open::Object(members, name), _)) => {
                members.insert(name.take().unwrap_or_default(), value);
            }
            None => self.done = Some(value),
        }
        Ok(())
    }
}

fn parts(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(parts).sum::<usize>(),
        Value::Object(members) => 1 + members.values().map(parts).sum::<usize>(),
        _ => 1,
    }
}

/// Resolves a scalar by the core schema of YAML 1.2: only plain scalars can be anything but a
/// string.
fn scalar(text: Cow<str>, style: ScalarStyle, tag: Option<&Tag>) -> Result<Value> {
    if let Some(tag) = tag {
        // A lone `!` is a tag too, as in `goal: ! git grep old`.
        ensure!(
            tag.to_string() != "!!",
            "YAML reads a leading ! as a tag. Put the value in quotes"
        );
        ensure!(
            tag.is_yaml_core_schema() && tag.suffix == "str",
            "the tag {tag} is not supported"
        );
        return Ok(Value::String(text.into_owned()));
    }
    if style != ScalarStyle::Plain {
        return Ok(Value::String(text.into_owned()));
    }
    Ok(match &*text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => Value::Bool(true),
        "false" | "False" | "FALSE" => Value::Bool(false),
        plain => match serde_json::from_str::<Number>(plain) {
            Ok(number) => Value::Number(number),
            Err(_) => Value::String(text.into_owned()),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn told(text: &str) -> String {
        read(text).expect_err("refused").to_string()
    }

    #[test]
    fn a_document_becomes_json_and_keeps_its_lines() {
        let document = read(
            "name: review  # of a pull request\n\
             templates:\n\
             \x20 - key: plan\n\
             \x20   max_retries: 2\n\
             \x20 - key: review\n\
             \x20   condition: variables.n > 1\n\
             \x20   title_template: |\n\
             \x20     Look\n\
             \x20   needs_approval: true\n\
             \x20   version: '2'\n",
        );
        let document = document.expect("YAML");
        assert_eq!(
            document.value,
            json!({"name": "review", "templates": [
                {"key": "plan", "max_retries": 2},
                {"key": "review", "condition": "variables.n > 1", "title_template": "Look\n",
                 "needs_approval": true, "version": "2"},
            ]})
        );
        assert_eq!(document.line_of("templates.review.condition"), Some(6));
        assert_eq!(document.line_of("templates.1.key"), Some(5));
        assert_eq!(document.line_of("templates.review.title"), Some(5));
        assert_eq!(document.line_of("name"), Some(1));
        assert_eq!(document.line_of("version"), None);
    }

    #[test]
    fn json_is_read_as_it_is() {
        let text = r#"{"a": [1, 0.10, "x", null, {"b": false}]}"#;
        let expected: Value = serde_json::from_str(text).expect("JSON");
        assert_eq!(read(text).expect("YAML").value, expected);
    }

    #[test]
    fn mistakes_have_their_line() {
        assert!(told("a: 1\nb: [").starts_with("line "));
        assert_eq!(told("a: 1\nb: 2\na: 3"), "line 3: a is given twice");
        assert_eq!(
            told("a: !secret x"),
            "line 1: the tag !secret is not supported"
        );
        assert!(told("goal: ! git grep a").ends_with("Put the value in quotes"));
        assert!(told("a: 1\n---\nb: 2").contains("one document only"));
    }

    #[test]
    fn merge_keys_are_applied_and_the_keys_that_hold_them_dropped() {
        let text = "defaults: &d {a: 1, b: 1}\nx-more: {m: &m {b: 2, c: 2}}\nname: &n w\nlist:\n\
                    - {a: 0, <<: *d}\n- {<<: [*m, *d]}\n- {'<<': *n}\n---\n";
        let mut document = read(text).expect("YAML");
        document.drop_anchor_holders(|key| key == "name");
        let list = json!([{"a": 0, "b": 1}, {"a": 1, "b": 2, "c": 2}, {"<<": "w"}]);
        assert_eq!(document.value, json!({"name": "w", "list": list}));
        assert!(told("a: {<<: 1}").contains("<< must be followed by a mapping"));
    }

    #[test]
    fn error_suggests_quotes_for_a_value_that_needs_them() {
        for line in [
            "title: {{ run.id }}",
            "title: {{ run.id }} is done",
            "title: {{ a | default('x') }}: {{ b }}",
            "title: Review: {{ run.id }}",
            "title: {% if a %}b{% endif %}",
            "payload: {id: {{ run.id }}}",
            "files: [{{ item }}]",
        ] {
            let told = told(&format!("name: w\n{line}\nb: 1"));
            assert!(
                told.starts_with("line 2: ") && told.contains("needs quotes"),
                "{line}: {told}"
            );
        }
    }

    #[test]
    fn alias_expansion_is_bounded() {
        let document = read("a: &x [1]\nb: *x").expect("YAML");
        assert_eq!(document.value, json!({"a": [1], "b": [1]}));
        let mut laughs = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_owned();
        for level in 1..10 {
            let before = level - 1;
            let row = vec![format!("*a{before}"); 10].join(", ");
            laughs.push_str(&format!("a{level}: &a{level} [{row}]\n"));
        }
        assert!(told(&laughs).contains("too much"));
        assert!(told(&"[".repeat(100)).contains("nested deeper"));
    }
}
