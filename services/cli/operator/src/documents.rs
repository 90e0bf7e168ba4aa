//! Files that can be imported as knowledge, and their text.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::html_text;

/// Endings of the files that are read.
const ENDINGS: [&str; 7] = ["md", "markdown", "txt", "text", "html", "htm", "pdf"];

/// A document in a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Document {
    pub title: String,
    pub content: String,
}

/// The documents below a folder, by their paths there, in order. Hidden ones are left out, and so are
/// links to files elsewhere: whoever made the folder may not read them, or have them read by agents.
pub fn find(folder: &Path) -> Result<Vec<PathBuf>> {
    let whole = std::fs::canonicalize(folder);
    let whole = whole.with_context(|| format!("looking for {}", folder.display()))?;
    let is_within =
        |path: &Path| std::fs::canonicalize(path).is_ok_and(|it| it.starts_with(&whole));
    let mut found = Vec::new();
    let mut open = vec![folder.to_owned()];
    while let Some(folder) = open.pop() {
        let entries = std::fs::read_dir(&folder);
        for entry in entries.with_context(|| format!("reading {}", folder.display()))? {
            let entry = entry.context("reading a folder")?;
            let path = entry.path();
            if entry.file_name().as_encoded_bytes().starts_with(b".") {
                continue;
            }
            // Links to folders are not followed: they may lead in a circle.
            if entry.file_type().context("reading a folder")?.is_dir() {
                open.push(path);
            } else if path.is_file()
                && ENDINGS.contains(&ending(&path).as_str())
                && is_within(&path)
            {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Reads a document; its title is the first one in it, or the name of the file.
pub fn read(path: &Path) -> Result<Document> {
    let (title, content) = match ending(path).as_str() {
        "pdf" => (None, pdf_text(path)?),
        "html" | "htm" => {
            let html = text(path)?;
            (html_text::title(&html), html_text::text(&html))
        }
        _ => (None, text(path)?),
    };
    let first = || {
        let mut lines = content.lines();
        let title = lines.find_map(|line| line.strip_prefix("# "))?;
        Some(title.trim().to_owned())
    };
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let title = title.or_else(first).filter(|it| !it.is_empty());
    let title: String = title.unwrap_or_else(|| name.into_owned());
    Ok(Document {
        title: title.chars().take(500).collect(),
        content,
    })
}

fn ending(path: &Path) -> String {
    let ending = path.extension().unwrap_or_default();
    ending.to_string_lossy().to_ascii_lowercase()
}

fn text(path: &Path) -> Result<String> {
    let bytes = std::fs::read(path).context("reading it")?;
    // Postgres holds no U+0000.
    Ok(String::from_utf8_lossy(&bytes).replace('\0', ""))
}

/// By poppler, where that is installed.
fn pdf_text(path: &Path) -> Result<String> {
    let output = Command::new("pdftotext")
        .args(["-q", "-nopgbrk", "-enc", "UTF-8"])
        .arg(path)
        .arg("-")
        .output()
        .context("PDF takes pdftotext: apt-get install poppler-utils")?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        bail!("pdftotext cannot read it: {}", said.trim());
    }
    Ok(String::from_utf8_lossy(&output.stdout).replace('\0', ""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use devart_common::random;

    #[test]
    fn documents_are_found_by_their_endings_and_named_by_their_titles() {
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
        let found = find(&folder).expect("readable");
        let titles: Vec<String> = found
            .iter()
            .map(|path| read(path).expect("readable").title)
            .collect();
        std::fs::remove_dir_all(&folder).expect("removed");
        assert_eq!(titles, ["a", "Two", "Page"]);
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
        let document = read(&file).expect("devart setup --tests brings what reads it");
        std::fs::remove_file(&file).expect("removed");
        assert_eq!(
            document.content.trim(),
            "A worker that dies loses its lease"
        );
    }

    #[test]
    fn a_link_brings_nothing_from_elsewhere() {
        let folder = std::env::temp_dir().join(format!("devart-docs-{}", random::word(8)));
        let docs = folder.join("docs");
        std::fs::create_dir_all(&docs).expect("made");
        for name in ["private.txt", "docs/a.txt"] {
            std::fs::write(folder.join(name), "text").expect("written");
        }
        for (link, original) in [("b.txt", "a.txt"), ("c.txt", "../private.txt")] {
            std::os::unix::fs::symlink(original, docs.join(link)).expect("linked");
        }
        let found = find(&docs).expect("readable");
        std::fs::remove_dir_all(&folder).expect("removed");
        assert_eq!(found, [docs.join("a.txt"), docs.join("b.txt")]);
    }
}
