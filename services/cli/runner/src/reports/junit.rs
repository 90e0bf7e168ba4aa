//! JUnit XML, as pytest, Maven, Gradle, Vitest and Node.js write it.

use anyhow::{Result, ensure};
use devart_core::coding::test_results::Outcome;
use roxmltree::{Document, Node};

use super::Reader;

pub(super) fn read(reader: &mut Reader, module: &str, text: &str) -> Result<()> {
    // Some programs copy the escapes of colored output into their XML.
    let text = text.replace(
        |it: char| it < ' ' && !it.is_ascii_whitespace() || it == '\x0c',
        "",
    );
    let document = Document::parse(&text)?;
    let root = document.root_element().tag_name().name();
    ensure!(
        root.starts_with("testsuite"),
        "it has <{root:.50}> instead of <testsuites>"
    );
    let mut named = 0;
    for case in document
        .descendants()
        .filter(|it| it.has_tag_name("testcase"))
    {
        let suites = case.ancestors().filter(|it| it.has_tag_name("testsuite"));
        let mut parts = Vec::from_iter(suites.filter_map(|it| it.attribute("name")));
        // pytest has the file in the class's name.
        let file = case.attribute("file");
        let is_pytests = parts.last() == Some(&"pytest");
        parts.extend(file.filter(|_| !is_pytests));
        parts.push(module);
        parts.reverse();
        parts.extend(case.attribute("classname"));
        // pytest and Node.js give these names to everything.
        parts.retain(|it| !matches!(*it, "pytest" | "test"));
        parts.extend(case.attribute("name"));
        // Maven's <flakyFailure> is an earlier try of a test that has passed.
        let child = |names: &[&str]| {
            case.children()
                .find(|it| names.contains(&it.tag_name().name()))
        };
        match (child(&["failure", "error"]), child(&["skipped"])) {
            (_, Some(skipped)) if skipped.attribute("type") == Some("todo") => {
                reader.add(&parts, Outcome::Skipped, "todo");
            }
            (Some(failure), _) => {
                named += 1;
                reader.add(&parts, Outcome::Failed, message(failure));
            }
            (None, Some(skipped)) => reader.add(&parts, Outcome::Skipped, message(skipped)),
            (None, None) => reader.add(&parts, Outcome::Passed, ""),
        }
    }
    let comments = document.descendants().filter(Node::is_comment);
    let counts = comments.filter_map(|it| match it.text()?.trim().split_once(' ')? {
        ("fail" | "cancelled", count) => count.parse::<u32>().ok(),
        _ => None,
    });
    if let Some(counted) = counts.reduce(u32::saturating_add) {
        let node = reader.node.get_or_insert_default();
        node.counted = node.counted.saturating_add(counted);
        node.named += named;
    }
    Ok(())
}

fn message<'a>(node: Node<'a, '_>) -> &'a str {
    // For an error in a module, pytest has the cause only in the text.
    let given = node
        .attribute("message")
        .filter(|it| !it.is_empty() && !it.starts_with("collection "));
    given.or(node.text()).unwrap_or_default()
}
