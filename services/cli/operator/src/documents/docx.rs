//! The text of a Word document, with its headings, lists and tables as Markdown.

mod numbering;
mod xml;

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use devart_common::text_file;
use roxmltree::{Document, Node, NodeId};
use zip::ZipArchive;

use super::{MAX_TEXT_BYTES, table};
use numbering::Numbering;
use xml::{attribute, child, is};

const NOT_WORD: &str = "it is not a Word document, or is protected by a password";

/// The names of styles by their ids. Word translates the ids but not the names.
type Styles = BTreeMap<String, String>;

/// The automatic numbers of paragraphs.
type Numbers = HashMap<NodeId, String>;

/// The text of a file, with tracked changes applied.
pub fn read(path: &Path) -> Result<String> {
    let mut archive = ZipArchive::new(File::open(path).context("reading it")?).context(NOT_WORD)?;
    let body = member(&mut archive, "word/document.xml")?;
    let body = body
        .or(member(&mut archive, "word/document2.xml")?)
        .context(NOT_WORD)?;
    let styles = member(&mut archive, "word/styles.xml")?;
    let styles = parse(styles.as_deref().unwrap_or("<styles/>"))?;
    let lists = member(&mut archive, "word/numbering.xml")?;
    let lists = parse(lists.as_deref().unwrap_or("<numbering/>"))?;
    let mut text = markdown(&body, &styles, &lists)?;
    for notes in ["word/footnotes.xml", "word/endnotes.xml"] {
        if let Some(notes) = member(&mut archive, notes)? {
            text += &markdown(&notes, &styles, &lists)?;
        }
    }
    Ok(text.trim().to_owned())
}

fn member(archive: &mut ZipArchive<File>, name: &str) -> Result<Option<String>> {
    let Ok(member) = archive.by_name(name) else {
        return Ok(None);
    };
    let mut bytes = Vec::new();
    let read = member.take(MAX_TEXT_BYTES + 1).read_to_end(&mut bytes);
    let size = read.context("the Word document is damaged")?;
    ensure!(
        size as u64 <= MAX_TEXT_BYTES,
        "its text is larger than 64 MiB; split it"
    );
    text_file::decode(&bytes, None).map(Some)
}

fn parse(xml: &str) -> Result<Document<'_>> {
    Document::parse(xml).context("the Word document is damaged")
}

fn style_names(document: &Document) -> Styles {
    let styles = document.descendants().filter(|it| is(*it, "style"));
    let names = styles.filter_map(|style| {
        let name = attribute(child(style, "name")?, "val")?;
        Some((attribute(style, "styleId")?.to_owned(), name.to_lowercase()))
    });
    names.collect()
}

fn markdown(xml: &str, styles: &Document, lists: &Document) -> Result<String> {
    let document = parse(xml)?;
    let numbers = numbers(&document, Numbering::new(lists, styles));
    let styles = style_names(styles);
    let is_block = |node: Node| is(node, "p") || is(node, "tbl");
    let blocks = document.descendants().filter(|it| is_block(*it));
    let blocks = blocks.filter(|it| !it.ancestors().skip(1).any(is_block));
    let blocks = blocks.map(|block| match is(block, "tbl") {
        true => table::markdown(&rows(block, &numbers)),
        false => paragraph(block, &styles, &numbers),
    });
    let blocks = blocks.filter(|it| !it.trim().is_empty());
    Ok(blocks.map(|it| format!("{}\n\n", it.trim_end())).collect())
}

fn paragraph(node: Node, styles: &Styles, numbers: &Numbers) -> String {
    let property = |name| child(child(node, "pPr")?, name);
    let id = property("pStyle")
        .and_then(|it| attribute(it, "val"))
        .unwrap_or_default();
    let style = styles.get(id).cloned().unwrap_or_else(|| id.to_lowercase());
    let level = match style.strip_prefix("heading") {
        Some(level) => level.trim().parse::<usize>().ok(),
        None => (style == "title").then_some(1),
    };
    let text = text(node, numbers);
    match level {
        _ if text.trim().is_empty() => String::new(),
        Some(level) => format!(
            "{} {}",
            "#".repeat(level.clamp(1, 6)),
            super::one_line(&text)
        ),
        None if numbers.contains_key(&node.id()) => text.trim().to_owned(),
        None if property("numPr").is_some() || style.starts_with("list") => {
            format!("- {}", text.trim())
        }
        None => text.trim().to_owned(),
    }
}

/// A cell that is merged downward has its text in each of its rows.
fn rows(table: Node, numbers: &Numbers) -> Vec<Vec<String>> {
    let mut rows: Vec<Vec<String>> = Vec::new();
    for row in parts(table, "tr") {
        let count = |it: Option<Node>| attribute(it?, "val")?.parse::<usize>().ok();
        let skipped = child(row, "trPr").and_then(|it| count(child(it, "gridBefore")));
        let mut cells = vec![String::new(); skipped.unwrap_or(0).min(63)];
        for cell in parts(row, "tc") {
            let property = |name| child(child(cell, "tcPr")?, name);
            let above = rows.last().and_then(|it| it.get(cells.len()));
            let merge = property("vMerge").filter(|it| attribute(*it, "val") != Some("restart"));
            let end = cells.len() + count(property("gridSpan")).unwrap_or(1).clamp(1, 63);
            cells.push(
                merge
                    .and(above)
                    .cloned()
                    .unwrap_or_else(|| text(cell, numbers)),
            );
            cells.resize(end, String::new());
        }
        rows.push(cells);
    }
    rows
}

/// The rows of a table or the cells of a row, without those of tables inside it.
fn parts<'a, 'x>(whole: Node<'a, 'x>, name: &'static str) -> impl Iterator<Item = Node<'a, 'x>> {
    let owner = move |part: Node<'a, 'x>| {
        part.ancestors()
            .find(|it| it.tag_name() == whole.tag_name())
    };
    whole
        .descendants()
        .filter(move |it| is(*it, name) && owner(*it) == Some(whole))
}

fn text(node: Node, numbers: &Numbers) -> String {
    let mut text = String::new();
    for it in node.descendants().filter(|it| is_shown(*it)) {
        text += match it.tag_name().name() {
            "t" => it.text().unwrap_or_default(),
            "tab" => " ",
            "noBreakHyphen" => "-",
            "br" | "cr" | "p" => "\n",
            _ => "",
        };
        if let Some(number) = numbers.get(&it.id()) {
            text.extend([number.trim(), " "]);
        }
    }
    text
}

/// A text box is stored twice, and moved text also at its old place.
fn is_shown(node: Node) -> bool {
    !node
        .ancestors()
        .any(|it| is(it, "Fallback") || is(it, "moveFrom") || is(it, "pPr"))
}

fn numbers(document: &Document, mut numbering: Numbering) -> Numbers {
    let is_deleted = |paragraph| {
        let mark = child(paragraph, "pPr").and_then(|it| child(it, "rPr"));
        mark.is_some_and(|it| child(it, "del").or(child(it, "moveFrom")).is_some())
    };
    let paragraphs = document
        .descendants()
        .filter(|it| is(*it, "p") && is_shown(*it) && !is_deleted(*it));
    paragraphs
        .filter_map(|it| Some((it.id(), numbering.count(it)?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use zip::write::{SimpleFileOptions, ZipWriter};

    use super::*;

    const STYLES: &str = r#"<w:styles xmlns:w="w">
        <w:style w:styleId="berschrift1"><w:name w:val="heading 1"/></w:style></w:styles>"#;
    const BODY: &str = r#"<w:document xmlns:w="w"><w:body>
        <w:p><w:pPr><w:pStyle w:val="berschrift1"/></w:pPr><w:r><w:t>Gebühren</w:t></w:r></w:p>
        <w:p><w:r><w:t>Re</w:t></w:r><w:del><w:r><w:delText>no</w:delText></w:r></w:del>
            <w:ins><w:r><w:t>funds &amp; fees</w:t></w:r></w:ins></w:p>
        <w:p><w:pPr><w:numPr/></w:pPr><w:r><w:t>item</w:t></w:r></w:p>
        <w:tbl><w:tr><w:tc><w:p><w:r><w:t>a</w:t></w:r></w:p></w:tc>
            <w:tc><w:p><w:r><w:t>b</w:t></w:r></w:p></w:tc></w:tr></w:tbl>
        </w:body></w:document>"#;

    #[test]
    fn clauses_keep_their_automatic_numbers() -> Result<()> {
        let styles = r#"<styles>
            <style styleId="Base"><pPr><numPr><numId val="1"/></numPr></pPr></style>
            <style styleId="Heading1"><basedOn val="Base"/></style></styles>"#;
        let lists = r#"<numbering><abstractNum abstractNumId="0">
            <lvl ilvl="0"><start val="1"/><numFmt val="upperRoman"/><lvlText val="Art. %1"/></lvl>
            <lvl ilvl="1"><start val="1"/><isLgl/><lvlText val="%1.%2"/></lvl>
            <lvl ilvl="2"><start val="1"/><numFmt val="lowerLetter"/><lvlText val="(%3)"/></lvl>
            <lvl ilvl="3"><numFmt val="bullet"/><lvlText val="o"/></lvl></abstractNum>
            <abstractNum abstractNumId="1"><numStyleLink val="Base"/></abstractNum>
            <num numId="1"><abstractNumId val="0"/></num>
            <num numId="2"><abstractNumId val="0"/>
                <lvlOverride ilvl="2"><startOverride val="27"/></lvlOverride></num>
            <num numId="3"><abstractNumId val="1"/></num></numbering>"#;
        let paragraph = |properties: &str| format!("<p><pPr>{properties}</pPr><t>x</t></p>");
        let item = |list: u8, level: u8| {
            paragraph(&format!(
                "<numPr><ilvl val='{level}'/><numId val='{list}'/></numPr>"
            ))
        };
        let heading = paragraph("<pStyle val='Heading1'/>");
        let deleted = "<p><pPr><pStyle val='Heading1'/><rPr><del/></rPr></pPr></p>";
        let (body, expected): (String, Vec<&str>) = [
            (heading.clone(), "# Art. I x"),
            (item(1, 1), "1.1 x"),
            (heading + deleted, "# Art. II x"),
            (
                format!("<tbl><tr><tc>{}</tc></tr></tbl>", item(1, 1)),
                "| 2.1 x |\n| --- |",
            ),
            (item(1, 1), "2.2 x"),
            (item(1, 2), "(a) x"),
            (item(1, 3), "- x"),
            (item(2, 2), "(aa) x"),
            (item(2, 2), "(bb) x"),
            (item(3, 1), "2.3 x"),
        ]
        .into_iter()
        .unzip();
        let text = markdown(
            &format!("<body>{body}</body>"),
            &parse(styles)?,
            &parse(lists)?,
        )?;
        assert_eq!(text.trim(), expected.join("\n\n"));
        Ok(())
    }

    #[test]
    fn a_cell_that_is_merged_downward_has_its_value_in_each_row() -> Result<()> {
        let cell = |properties: &str, text: &str| {
            format!("<tc><tcPr>{properties}</tcPr><p><t>{text}</t></p></tc>")
        };
        let rows = [
            cell("", "a") + &cell("<vMerge val='restart'/>", "EU") + &cell("", "1"),
            cell("", "b") + &cell("<vMerge/>", "") + &cell("", "2"),
            "<trPr><gridBefore val='1'/></trPr>".to_owned()
                + &cell("<vMerge val='continue'/>", "")
                + &cell("", "3"),
            cell("", "d") + &cell("<vMerge val='restart'/>", "") + &cell("", "4"),
        ];
        let table = format!("<tbl><tr>{}</tr></tbl>", rows.join("</tr><tr>"));
        let found = super::rows(parse(&table)?.root_element(), &Numbers::default());
        let found = Vec::from_iter(found.iter().map(|it| it.join(",").replace('\n', "")));
        assert_eq!(found, ["a,EU,1", "b,EU,2", ",EU,3", "d,,4"]);
        Ok(())
    }

    #[test]
    fn a_word_document_keeps_its_headings_lists_and_tables() -> Result<()> {
        let name = format!("devart-{}.docx", devart_common::random::word(8));
        let path = std::env::temp_dir().join(name);
        let mut archive = ZipWriter::new(File::create(&path)?);
        for (name, xml) in [("word/document.xml", BODY), ("word/styles.xml", STYLES)] {
            archive.start_file(name, SimpleFileOptions::default())?;
            archive.write_all(xml.as_bytes())?;
        }
        archive.finish()?;
        let read = read(&path);
        std::fs::remove_file(&path)?;
        let expected = "# Gebühren\n\nRefunds & fees\n\n- item\n\n| a | b |\n| --- | --- |";
        assert_eq!(read?, expected);
        Ok(())
    }
}
