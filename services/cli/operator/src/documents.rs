//! Files that can be imported as knowledge, and their text.

mod csv_file;
mod docx;
mod html;
mod ignored;
mod markup;
mod numerals;
mod table;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, anyhow, bail, ensure};
use devart_common::text_file;
use devart_core::data_urls;
use encoding_rs::{Encoding, UTF_8};

use ignored::Ignored;

/// The extensions of the files that are read.
const EXTENSIONS: [&str; 13] = [
    "md", "markdown", "mdx", "rst", "txt", "text", "html", "htm", "xhtml", "csv", "tsv", "docx",
    "pdf",
];
/// A request is limited to 1 MiB, and JSON escaping can double the size of a text.
const MAX_PART_BYTES: usize = 500 * 1024;
/// The size limit of a text file, or of the XML in a Word file.
const MAX_TEXT_BYTES: u64 = 64 * 1024 * 1024;
const MAX_TITLE_CHARS: usize = 480;
const IGNORED: &str = "ignored by Git, or node_modules; --include-ignored imports it";

/// A document in a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Document {
    pub title: String,
    pub content: String,
}

/// The contents of a folder, sorted by path.
#[derive(Debug, Default)]
pub struct Found {
    pub files: Vec<PathBuf>,
    /// Files and folders that are not imported, each with the reason.
    pub skipped: Vec<(PathBuf, &'static str)>,
}

impl Found {
    /// Whether a path was skipped as ignored, or is in a folder that was.
    pub fn is_ignored(&self, path: &Path) -> bool {
        path.ancestors().any(|it| {
            let entry = (it.to_path_buf(), IGNORED);
            self.skipped.binary_search(&entry).is_ok()
        })
    }
}

/// The documents below a folder. Links to files outside it are skipped, because the folder's author
/// may not be allowed to read those files or to show them to agents.
pub fn find(folder: &Path, include_ignored: bool) -> Result<Found> {
    let root = std::fs::canonicalize(folder);
    let root = root.with_context(|| format!("looking for {}", folder.display()))?;
    ensure!(root.is_dir(), "{} is not a folder", folder.display());
    let ignored = (!include_ignored).then(|| Ignored::below(&root));
    let is_ignored = |path: &Path| {
        let relative = path.strip_prefix(folder).unwrap_or(path);
        ignored.as_ref().is_some_and(|it| it.contains(relative))
    };
    let mut found = Found::default();
    let mut open = vec![folder.to_owned()];
    while let Some(folder) = open.pop() {
        let entries = std::fs::read_dir(&folder);
        for entry in entries.with_context(|| format!("reading {}", folder.display()))? {
            let entry = entry.context("reading a folder")?;
            let is_folder = entry.file_type().context("reading a folder")?.is_dir();
            let path = entry.path();
            match reason_to_skip(&path, is_folder, &root) {
                Some(reason) => found.skipped.push((path, reason)),
                None if is_ignored(&path) => found.skipped.push((path, IGNORED)),
                None if is_folder => open.push(path),
                None => found.files.push(path),
            }
        }
    }
    found.files.sort();
    found.skipped.sort();
    Ok(found)
}

fn reason_to_skip(path: &Path, is_folder: bool, root: &Path) -> Option<&'static str> {
    let name = path.file_name()?.as_encoded_bytes();
    let is_inside = || std::fs::canonicalize(path).is_ok_and(|it| it.starts_with(root));
    Some(match name {
        [b'.', ..] => "hidden",
        _ if is_folder => return None,
        [b'~', b'$', ..] => "a lock file of Office",
        // Such links may form a cycle.
        _ if path.is_dir() => "a link to a folder",
        _ if !is_inside() => "a link that is broken or leads out of the folder",
        _ if !path.is_file() || !EXTENSIONS.contains(&extension(path).as_str()) => {
            "unsupported file type"
        }
        _ => return None,
    })
}

/// Reads a document as Markdown. Its title is the one that it declares, its first heading, or the
/// name of the file. `encoding` is that of a text file which does not declare its own.
pub fn read(path: &Path, encoding: Option<&'static Encoding>) -> Result<Document> {
    let size = std::fs::metadata(path).context("reading it")?.len();
    ensure!(size > 0, "the file is empty");
    let (title, content) = match extension(path).as_str() {
        "pdf" => (None, pdf_text(path)?),
        "docx" => (None, docx::read(path)?),
        extension => {
            ensure!(
                size <= MAX_TEXT_BYTES,
                "the file is larger than 64 MiB; split it"
            );
            let bytes = std::fs::read(path).context("reading it")?;
            from_text(extension, &bytes, encoding)?
        }
    };
    // Postgres cannot store U+0000.
    let content = content.replace('\0', "");
    ensure!(!content.trim().is_empty(), "the file contains no text");
    // The database would not recognize an image that is cut into several parts.
    let content = data_urls::remove(&content);
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let title = title.map(|it| one_line(&it)).filter(|it| !it.is_empty());
    let is_table = matches!(extension(path).as_str(), "csv" | "tsv");
    let title = title
        .as_deref()
        .or_else(|| markup::first_heading(&content).filter(|_| !is_table));
    let title = title
        .unwrap_or(&name)
        .chars()
        .take(MAX_TITLE_CHARS)
        .collect();
    Ok(Document { title, content })
}

fn from_text(
    extension: &str,
    bytes: &[u8],
    encoding: Option<&'static Encoding>,
) -> Result<(Option<String>, String)> {
    if matches!(extension, "html" | "htm" | "xhtml") {
        let text = decode(bytes, html::declared_encoding(bytes), encoding)?;
        return Ok(html::read(&text));
    }
    let text = decode(bytes, None, encoding)?;
    Ok(match extension {
        "md" | "markdown" => markup::markdown(&text),
        "mdx" => markup::mdx(&text),
        "rst" => (None, markup::restructured_text(&text)),
        "csv" | "tsv" => (None, csv_file::read(&text)?),
        _ => (None, text),
    })
}

/// Decodes a file by its byte order mark, else as it declares, else as `--encoding` says.
fn decode(
    bytes: &[u8],
    declared: Option<&'static Encoding>,
    option: Option<&'static Encoding>,
) -> Result<String> {
    if Encoding::for_bom(bytes).is_some() {
        return text_file::decode(bytes, None);
    }
    let (encoding, origin, remedy) = match (declared, option) {
        (Some(it), _) => (it, "it declares", "correct its declaration"),
        (None, Some(it)) => (it, "--encoding is", "import it without --encoding"),
        (None, None) => {
            let text = text_file::decode(bytes, None);
            return text.map_err(|it| anyhow!("{it}, or name its encoding with --encoding"));
        }
    };
    // A single-byte encoding accepts any bytes, and would garble such a file without an error.
    ensure!(
        encoding == UTF_8 || bytes.is_ascii() || str::from_utf8(bytes).is_err(),
        "{origin} {}, but the file is valid UTF-8; {remedy}",
        encoding.name()
    );
    let text = text_file::decode(bytes, Some(encoding));
    text.map_err(|it| anyhow!("{origin} {}, but {it}", encoding.name()))
}

impl Document {
    /// The document in parts that the API accepts, cut between paragraphs where possible.
    pub fn into_parts(self) -> Vec<Document> {
        let mut parts = Vec::new();
        let mut rest = self.content.as_str();
        while !rest.is_empty() {
            let most = &rest[..rest.floor_char_boundary(MAX_PART_BYTES)];
            let gaps = ["\n\n", "\n", " "]
                .into_iter()
                .filter_map(|gap| most.rfind(gap));
            let mut gaps = gaps.filter(|at| most.len() < rest.len() && *at > most.len() / 2);
            let (content, after) = rest.split_at(gaps.next().unwrap_or(most.len()));
            let title = match parts.len() {
                0 => self.title.clone(),
                before => format!("{} (part {})", self.title, before + 1),
            };
            let content = content.to_owned();
            parts.push(Document { title, content });
            rest = after.trim_start();
        }
        parts
    }
}

fn extension(path: &Path) -> String {
    let extension = path.extension().unwrap_or_default();
    extension.to_string_lossy().to_ascii_lowercase()
}

fn one_line(text: &str) -> String {
    text.replace('\0', "")
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

fn pdf_text(path: &Path) -> Result<String> {
    let output = Command::new("pdftotext")
        .args(["-nopgbrk", "-enc", "UTF-8"])
        .arg(path)
        .arg("-")
        .output()
        .context("reading PDF files needs pdftotext: apt-get install poppler-utils")?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(
            !said.contains("password"),
            "the PDF is protected by a password"
        );
        bail!(
            "the PDF is damaged: {}",
            said.lines().next().unwrap_or_default()
        );
    }
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    ensure!(
        !text.trim().is_empty(),
        "the PDF has no text layer, as in a scan; add one with an OCR program such as ocrmypdf"
    );
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use devart_common::random;

    #[test]
    fn documents_are_found_by_extension_and_named_by_title() {
        let folder = std::env::temp_dir().join(format!("devart-docs-{}", random::word(8)));
        std::fs::create_dir_all(folder.join("b/.hidden")).expect("made");
        for (name, text) in [
            ("b/two.MD", "intro\n# Two\ntext"),
            ("a.txt", "plain"),
            ("page.html", "<title>Page</title><p>text"),
            ("b/.hidden/no.md", "no"),
            ("program.rs", "no"),
        ] {
            std::fs::write(folder.join(name), text).expect("written");
        }
        let found = find(&folder, false).expect("readable");
        let skipped = [
            (folder.join("b/.hidden"), "hidden"),
            (folder.join("program.rs"), "unsupported file type"),
        ];
        assert_eq!(found.skipped, skipped);
        let titles: Vec<String> = found
            .files
            .iter()
            .map(|path| read(path, None).expect("readable").title)
            .collect();
        std::fs::remove_dir_all(&folder).expect("removed");
        assert_eq!(titles, ["a", "Two", "Page"]);
    }

    #[test]
    fn a_page_is_read_in_the_encoding_that_it_declares() {
        for start in [
            "<meta charset=windows-1251>",
            "<!-- charset=utf-8 --><script>1</script><META CHARSET = 'cp1251'>",
            r#"<meta http-equiv="Content-Type" content="text/html; charset=windows-1251">"#,
            r#"<?xml version="1.0" encoding="windows-1251"?>"#,
        ] {
            let page = [start.as_bytes(), b"<p>\xe4\xe0"].concat();
            for option in [None, Some(encoding_rs::WINDOWS_1252)] {
                assert_eq!(from_text("html", &page, option).expect(start).1, "да");
            }
        }
    }

    #[test]
    fn a_file_that_contradicts_its_encoding_is_refused() {
        let western = Some(encoding_rs::WINDOWS_1252);
        for (page, option, cause) in [
            (&b"Geb\xfchr"[..], None, "name its encoding with --encoding"),
            ("Gebühr".as_bytes(), western, "import it without --encoding"),
            ("<meta charset=latin1>ü".as_bytes(), None, "correct its"),
            (b"<meta charset=utf-8>\xfc", western, "declares UTF-8, but"),
        ] {
            let refusal = from_text("html", page, option).expect_err(cause);
            assert!(refusal.to_string().contains(cause), "{refusal}");
        }
        let marked = from_text("txt", "\u{feff}Gebühr".as_bytes(), western);
        assert_eq!(marked.expect("text").1, "Gebühr");
    }

    /// One page with one line.
    const PDF: &str = "%PDF-1.4
1 0 obj <</Type /Catalog /Pages 2 0 R>> endobj
2 0 obj <</Type /Pages /Kids [3 0 R] /Count 1>> endobj
3 0 obj <</Type /Page /Parent 2 0 R /MediaBox [0 0 400 100] /Contents 4 0 R
  /Resources <</Font <</F 5 0 R>>>>>> endobj
4 0 obj <</Length 59>> stream
BT /F 12 Tf 10 50 Td (A worker that dies loses its lease) Tj ET
endstream endobj
5 0 obj <</Type /Font /Subtype /Type1 /BaseFont /Helvetica>> endobj
trailer <</Root 1 0 R>>
%%EOF
";

    #[test]
    fn the_text_of_a_pdf_is_read() {
        let file = std::env::temp_dir().join(format!("devart-{}.pdf", random::word(8)));
        std::fs::write(&file, PDF).expect("written");
        let document = read(&file, None).expect("devart setup --tests brings what reads it");
        std::fs::remove_file(&file).expect("removed");
        assert_eq!(
            document.content.trim(),
            "A worker that dies loses its lease"
        );
    }

    #[test]
    fn a_file_without_text_is_refused_with_the_cause() {
        for (extension, bytes, cause) in [
            ("pdf", PDF.replace("Tj", "  "), "no text layer"),
            ("pdf", "%PDF-1.4".to_owned(), "damaged"),
            ("pdf", String::new(), "is empty"),
            ("md", " \n".to_owned(), "contains no text"),
            ("docx", "no zip".to_owned(), "not a Word document"),
        ] {
            let file = std::env::temp_dir().join(format!("devart-{}.{extension}", random::word(8)));
            std::fs::write(&file, bytes).expect("written");
            let refusal = read(&file, None).expect_err(cause).to_string();
            std::fs::remove_file(&file).expect("removed");
            assert!(refusal.contains(cause), "{refusal}");
        }
    }

    #[test]
    fn an_image_that_is_larger_than_a_part_is_left_out() {
        let file = std::env::temp_dir().join(format!("devart-{}.md", random::word(8)));
        let data = "A".repeat(2 * MAX_PART_BYTES);
        std::fs::write(&file, format!("![Sales](data:image/png;base64,{data})")).expect("written");
        let document = read(&file, None).expect("readable");
        std::fs::remove_file(&file).expect("removed");
        assert_eq!(document.content, "Sales");
    }

    #[test]
    fn a_long_document_is_cut_into_parts_and_loses_nothing() {
        for (unit, gap) in [("A paragraph.\n\n", "\n\n"), ("退", "")] {
            let content = unit.repeat(3_000_000 / unit.len());
            let title = "Book".to_owned();
            let parts = Document {
                title,
                content: content.clone(),
            }
            .into_parts();
            assert_eq!((parts.len(), &*parts[2].title), (6, "Book (part 3)"));
            let parts: Vec<String> = parts.into_iter().map(|it| it.content).collect();
            assert!(parts.iter().all(|it| it.len() <= MAX_PART_BYTES));
            assert!(parts.join(gap) == content);
        }
    }

    #[test]
    fn symlink_imports_nothing_from_outside_the_folder() {
        let folder = std::env::temp_dir().join(format!("devart-docs-{}", random::word(8)));
        let docs = folder.join("docs");
        std::fs::create_dir_all(&docs).expect("made");
        for name in ["private.txt", "docs/a.txt"] {
            std::fs::write(folder.join(name), "text").expect("written");
        }
        for (link, original) in [("b.txt", "a.txt"), ("c.txt", "../private.txt")] {
            std::os::unix::fs::symlink(original, docs.join(link)).expect("linked");
        }
        let found = find(&docs, false).expect("readable");
        std::fs::remove_dir_all(&folder).expect("removed");
        assert_eq!(found.files, [docs.join("a.txt"), docs.join("b.txt")]);
    }
}
