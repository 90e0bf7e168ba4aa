//! `devart knowledge`: documents that users and agents can search.

mod collection;
mod import;
mod through_api;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use clap::{Args, Subcommand};
use devart_common::{database, output};
use encoding_rs::Encoding;
use sqlx::{Connection, PgConnection};

use crate::lists;
use crate::remote::Remote;
use crate::table::{self, Format};

pub use collection::{Collection, Store};
pub use import::{Imported, import};

/// How long a search waits for its query to be embedded.
const TIMEOUT: Duration = Duration::from_secs(2);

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

/// Runs the command on the database, or through the API.
pub async fn run(command: Knowledge) -> Result<()> {
    if let Knowledge::List(format) = &command
        && lists::DOCUMENTS
            .print(*format, &serde_json::json!({}))
            .await?
    {
        return Ok(());
    }
    let is_read_only = matches!(command, Knowledge::Search(_) | Knowledge::List(_));
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        Knowledge::Import(it) => import::run(db, &it).await?,
        Knowledge::Search(it) => search(db, &it).await?,
        Knowledge::List(_) => list(db).await?,
        Knowledge::Remove(it) => remove(db, &it.source).await?,
    }
    connection.close().await.context("closing the connection")
}

/// Shows the messages of devart's own errors unchanged.
fn refusal(error: sqlx::Error) -> anyhow::Error {
    match error.as_database_error() {
        Some(it) if it.code().as_deref() == Some("22023") => anyhow!("{}", it.message()),
        _ => database::explain(error),
    }
}

#[derive(serde::Serialize, serde::Deserialize, sqlx::FromRow)]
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

async fn search(db: &mut PgConnection, it: &Search) -> Result<()> {
    let query = it.words.join(" ");
    print_found(&find(db, &query, it.results).await?, it.format)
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

async fn find(db: &mut PgConnection, query: &str, results: i32) -> Result<Vec<Found>> {
    let began_at = Instant::now();
    loop {
        let is_ready: bool = sqlx::query_scalar("select devart.prepare_search($1)")
            .bind(query)
            .fetch_one(&mut *db)
            .await
            .map_err(refusal)?;
        if is_ready || began_at.elapsed() > TIMEOUT {
            break;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    sqlx::query_as(
        "select document_id, content, title, headings, highlights, source, trust::text, score,
            text_rank, vector_rank, embedding_model
         from devart.search_knowledge($1, $2)",
    )
    .bind(query)
    .bind(results)
    .fetch_all(db)
    .await
    .map_err(refusal)
}

/// The label after the source of an untrusted document.
fn mark(is_from_outside: bool) -> &'static str {
    match is_from_outside {
        true => " (untrusted input)",
        false => "",
    }
}

#[derive(sqlx::FromRow)]
struct Listed {
    title: String,
    source: Option<String>,
    is_from_outside: bool,
    status: String,
    passages: i64,
    error: Option<String>,
}

async fn list(db: &mut PgConnection) -> Result<()> {
    let documents: Vec<Listed> = sqlx::query_as(
        "select k.title, k.source, k.trust = 'external' as is_from_outside,
            k.status::text as status,
            greatest(1, (
                select count(*) from devart.knowledge_base p where p.chunk_of = k.id)) as passages,
            k.error
         from devart.knowledge_base k where k.chunk_of is null
           and k.project_id = (select devart.current_project())
         order by k.id desc",
    )
    .fetch_all(db)
    .await?;
    for it in documents {
        let source = it.source.unwrap_or_default();
        let mark = mark(it.is_from_outside);
        let error = it.error.map(|it| format!(": {it}")).unwrap_or_default();
        let (status, passages, title) = (it.status, it.passages, it.title);
        let line = format!("{status:<7} {passages:>4} passages  {title}  {source}{mark}{error}");
        say!("{}", output::one_line(&line));
    }
    Ok(())
}

async fn remove(db: &mut PgConnection, source: &str) -> Result<()> {
    let removed: Vec<bool> = sqlx::query_scalar(
        "select devart.delete_knowledge(k.id) from devart.knowledge_base k
         where k.chunk_of is null and (k.source = $1 or k.source ^@ ($1 || '#') and k.metadata ? 'part')
           and k.project_id = (select devart.current_project())",
    )
    .bind(source)
    .fetch_all(db)
    .await?;
    ensure!(
        removed.contains(&true),
        "there is no such document: {source}"
    );
    say!("{source} is deleted");
    Ok(())
}
