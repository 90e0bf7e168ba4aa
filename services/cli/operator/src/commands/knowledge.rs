//! `devart knowledge`: documents that users and agents can search.

mod collection;
mod import;

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::{Args, Subcommand};
use devart_common::output;
use encoding_rs::Encoding;
use serde::Deserialize;
use serde_json::json;

use crate::remote::Remote;
use crate::table::{self, Column, Format};

pub use collection::{Collection, Store};
pub use import::{Imported, import};

const COLUMNS: &[Column] = &[
    ("STATUS", "status"),
    ("TRUST", "trust"),
    ("PASSAGES", "passages"),
    ("TITLE", "title"),
    ("SOURCE", "source"),
    ("ERROR", "error"),
];

/// The subcommands of `devart knowledge`.
#[derive(Debug, Subcommand)]
pub enum Knowledge {
    /// Add the documents of a folder: Markdown, MDX, reStructuredText, text, HTML, CSV, Word
    /// (.docx), and PDF where poppler-utils is installed. A later import updates them
    Import(Import),
    /// Show the passages most relevant to a query
    Search(Search),
    /// Show the documents, the newest first
    List(Format),
    /// Delete a document
    Remove(Remove),
}

/// A folder of documents.
#[derive(Debug, Args)]
pub struct Import {
    folder: PathBuf,
    /// Prefix of the documents' sources; by default the folder's name, preceded by its parent's if
    /// another folder was imported under that name
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
    /// Delete documents imported under this name that are no longer in the folder
    #[arg(long)]
    remove_missing: bool,
    /// Also import node_modules and the files that Git ignores
    #[arg(long)]
    include_ignored: bool,
    /// Mark the documents as untrusted input: agents see them only while working on an untrusted
    /// task
    #[arg(long)]
    external: bool,
    /// Encoding of the text files, such as windows-1252 or shift_jis; by default UTF-8. A byte
    /// order mark or an HTML page's own declaration takes precedence
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    encoding: Option<&'static Encoding>,
}

fn encoding(label: &str) -> Result<&'static Encoding> {
    Encoding::for_label_no_replacement(label.as_bytes())
        .context("unknown encoding; use a name such as windows-1252, shift_jis or utf-16le")
}

/// A search query.
#[derive(Debug, Args)]
pub struct Search {
    #[arg(required = true)]
    words: Vec<String>,
    #[arg(short = 'n', long, default_value_t = 5)]
    results: i32,
    #[command(flatten)]
    format: Format,
}

/// A document by its source, as `list` shows it.
#[derive(Debug, Args)]
pub struct Remove {
    source: String,
}

/// Runs the command.
pub async fn run(command: Knowledge) -> Result<()> {
    let is_read_only = matches!(command, Knowledge::Search(_) | Knowledge::List(_));
    let remote = &Remote::to_operate(is_read_only).await?;
    match command {
        Knowledge::Import(it) => import::run(&Store::open(remote).await?, &it).await?,
        Knowledge::Search(it) => {
            let body = json!({"query": it.words.join(" "), "max_results": it.results});
            let found = remote.post("/api/knowledge/search", &body).await?;
            print_found(&Vec::deserialize(&found["items"])?, it.format)?;
        }
        Knowledge::List(format) => {
            let advice = "No documents. Add some: devart knowledge import FOLDER";
            format.list(remote.all(collection::DOCUMENTS).await?, COLUMNS, advice);
        }
        Knowledge::Remove(Remove { source }) => {
            let is_removed = Store::open(remote).await?.remove(&source).await?;
            ensure!(is_removed, "there is no such document: {source}");
            say!("{source} is deleted");
        }
    }
    Ok(())
}

#[derive(serde::Serialize, Deserialize)]
struct Found {
    document_id: uuid::Uuid,
    content: String,
    title: String,
    headings: String,
    highlights: String,
    source: Option<String>,
    trust: String,
    score: f64,
    text_rank: Option<i32>,
    vector_rank: Option<i32>,
    embedding_model: Option<String>,
}

fn print_found(found: &[Found], format: Format) -> Result<()> {
    if format.json {
        table::print_json(&serde_json::to_value(found)?);
        return Ok(());
    }
    if found.is_empty() {
        say!("no results");
    }
    for passage in found {
        let place = [&passage.title, &passage.headings];
        let place = place.into_iter().filter(|it| !it.is_empty());
        let place: Vec<&str> = place.map(String::as_str).collect();
        let source = passage.source.as_deref().unwrap_or_default();
        let mark = mark(passage.trust == "external");
        let line = format!("{}  {source}{mark}", place.join(" > "));
        say!("{}", output::one_line(&line));
        say!("  {}", passage.highlights.replace('\n', "\n  "));
        let rank = |rank: Option<i32>| rank.map_or("-".to_owned(), |it| it.to_string());
        say!(
            "  score {:.4}, keyword rank {}, semantic rank {}\n",
            passage.score,
            rank(passage.text_rank),
            rank(passage.vector_rank)
        );
    }
    match found.iter().find_map(|it| it.embedding_model.as_deref()) {
        Some(model) => say!("semantic search by {model}"),
        None => {
            say!("keyword search only: nothing is embedded yet, or the embedding bridge is down")
        }
    }
    Ok(())
}

/// The label after the source of an untrusted document.
fn mark(is_from_outside: bool) -> &'static str {
    match is_from_outside {
        true => " (untrusted input)",
        false => "",
    }
}
