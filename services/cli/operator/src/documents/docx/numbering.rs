//! Word's automatic numbers. A file stores only the rules, so they are counted here.

use std::collections::{HashMap, HashSet};
use std::iter::successors;

use roxmltree::{Document, Node};

use super::xml::{attribute, child, is, value};
use crate::documents::numerals;

const LEVELS: usize = 9;
/// A damaged file can have styles that are based on each other.
const MAX_STYLE_DEPTH: usize = 20;
const MAX_PATTERN_BYTES: usize = 255;

type ById<'a> = HashMap<&'a str, Node<'a, 'a>>;

/// The lists of a document, and how far each has counted.
pub struct Numbering<'a> {
    styles: ById<'a>,
    lists: ById<'a>,
    definitions: ById<'a>,
    /// By definition: its lists continue each other, unless one overrides the start.
    counts: HashMap<&'a str, [Option<i64>; LEVELS]>,
    /// The lists and levels that have had a paragraph.
    started: HashSet<(String, usize)>,
}

impl<'a> Numbering<'a> {
    /// From `numbering.xml` and `styles.xml`.
    pub fn new(numbering: &'a Document<'a>, styles: &'a Document<'a>) -> Self {
        let by_id = |document: &'a Document<'a>, name, id| {
            let nodes = document
                .root_element()
                .children()
                .filter(|it| is(*it, name));
            nodes
                .filter_map(|it| Some((attribute(it, id)?, it)))
                .collect()
        };
        Self {
            styles: by_id(styles, "style", "styleId"),
            lists: by_id(numbering, "num", "numId"),
            definitions: by_id(numbering, "abstractNum", "abstractNumId"),
            counts: HashMap::new(),
            started: HashSet::new(),
        }
    }

    /// Counts the next paragraph, and returns its number if it has one, such as `2.2` or `(a)`.
    pub fn count(&mut self, paragraph: Node) -> Option<String> {
        let style = value(child(paragraph, "pPr")?, "pStyle");
        let first = style.and_then(|it| self.styles.get(it));
        let styles = successors(first, |it| self.styles.get(value(**it, "basedOn")?));
        let styles: Vec<Node> = styles.take(MAX_STYLE_DEPTH).copied().collect();
        let inherited = |name| {
            property(paragraph, name).or_else(|| styles.iter().find_map(|it| property(*it, name)))
        };
        let id = inherited("numId")?;
        let list = self.list(id)?;
        let of_style =
            || (0..LEVELS).find(|it| style.is_some() && list.rule(*it, "pStyle") == style);
        let own_level = property(paragraph, "ilvl").and_then(|it| it.parse().ok());
        let level = own_level
            .or_else(of_style)
            .or_else(|| inherited("ilvl")?.parse().ok());
        let level = level.unwrap_or(0).min(LEVELS - 1);

        let counts = self
            .counts
            .entry(attribute(list.definition, "abstractNumId")?)
            .or_default();
        if self.started.insert((id.to_owned(), level)) && list.own_start(level).is_some() {
            counts[level] = None;
        }
        for (at, count) in counts.iter_mut().enumerate() {
            if at <= level {
                *count =
                    Some(count.map_or_else(|| list.start(at), |it| it + i64::from(at == level)));
            } else if list.restarts(at, level) {
                *count = None;
            }
        }
        list.label(level, counts)
    }

    fn list(&self, id: &str) -> Option<List<'a>> {
        let definition_of = |id: &str| {
            self.definitions
                .get(value(*self.lists.get(id)?, "abstractNumId")?)
        };
        let own = definition_of(id)?;
        let style = value(*own, "numStyleLink").and_then(|it| self.styles.get(it));
        let linked = style.and_then(|it| definition_of(property(*it, "numId")?));
        Some(List {
            overrides: *self.lists.get(id)?,
            definition: *linked.unwrap_or(own),
        })
    }
}

/// A numbering property of a paragraph or style.
fn property<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    value(child(child(node, "pPr")?, "numPr")?, name)
}

struct List<'a> {
    overrides: Node<'a, 'a>,
    definition: Node<'a, 'a>,
}

impl<'a> List<'a> {
    fn level(&self, level: usize) -> Option<Node<'a, 'a>> {
        let own = at_level(self.overrides, level).and_then(|it| child(it, "lvl"));
        own.or_else(|| at_level(self.definition, level))
    }

    fn rule(&self, level: usize, name: &str) -> Option<&'a str> {
        value(self.level(level)?, name)
    }

    fn own_start(&self, level: usize) -> Option<&'a str> {
        value(at_level(self.overrides, level)?, "startOverride")
    }

    fn start(&self, level: usize) -> i64 {
        let start = self.own_start(level).or_else(|| self.rule(level, "start"));
        start
            .and_then(|it| it.parse::<i32>().ok())
            .unwrap_or(0)
            .into()
    }

    fn restarts(&self, level: usize, after: usize) -> bool {
        let limit = self
            .rule(level, "lvlRestart")
            .and_then(|it| it.parse().ok());
        after < limit.unwrap_or(level)
    }

    fn label(&self, level: usize, counts: &[Option<i64>]) -> Option<String> {
        if self.rule(level, "numFmt") == Some("bullet") {
            return None;
        }
        // Legal numbering shows the first section of Article II as 2.1.
        let is_legal = child(self.level(level)?, "isLgl").is_some()
            && !matches!(self.rule(level, "isLgl"), Some("0" | "false" | "off"));
        let pattern = self.rule(level, "lvlText")?;
        let mut label = pattern[..pattern.floor_char_boundary(MAX_PATTERN_BYTES)].to_owned();
        for (at, count) in counts.iter().take(level + 1).enumerate() {
            let count = (*count)?;
            let number = match self.rule(at, "numFmt").unwrap_or_default() {
                "none" => String::new(),
                "decimalZero" => format!("{count:02}"),
                _ if is_legal => count.to_string(),
                "lowerLetter" => numerals::repeated_letters(count),
                "upperLetter" => numerals::repeated_letters(count).to_uppercase(),
                "lowerRoman" => numerals::roman(count),
                "upperRoman" => numerals::roman(count).to_uppercase(),
                _ => count.to_string(),
            };
            label = label.replace(&format!("%{}", at + 1), &number);
        }
        Some(label)
    }
}

fn at_level<'a>(node: Node<'a, 'a>, level: usize) -> Option<Node<'a, 'a>> {
    node.children()
        .find(|it| attribute(*it, "ilvl").and_then(|it| it.parse().ok()) == Some(level))
}
