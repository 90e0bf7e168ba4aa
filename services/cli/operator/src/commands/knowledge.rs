//! `devart knowledge`: documents that people and agents search in.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use clap::{Args, Subcommand};
use devart_common::progress::Stage;
use devart_common::{database, output};
use serde_json::json;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::documents;

/// How long a search waits until what is asked has a vector.
const PATIENCE: Duration = Duration::from_secs(2);

/// What can be done with knowledge.
#[derive(Debug, Subcommand)]
pub enum Knowledge {
    /// Add the documents of a folder: Markdown, text, HTML, and PDF where poppler-utils is
    /// installed. Again it adds what is new, and replaces what has changed
    Import(Import),
    /// Show the passages that say most about something
    Search(Search),
    /// Show the documents, the newest first
    List,
    /// Delete a document
    Remove(Remove),
}

/// A folder of documents.
#[derive(Debug, Args)]
pub struct Import {
    folder: PathBuf,
    /// What their sources begin with; the folder's name when left out
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
    /// Delete what was imported under this name before and is in the folder no more
    #[arg(long)]
    remove_missing: bool,
    /// Strangers wrote them: agents see them only while they work on something from outside
    #[arg(long)]
    external: bool,
}

/// A question.
#[derive(Debug, Args)]
pub struct Search {
    #[arg(required = true)]
    words: Vec<String>,
    #[arg(short = 'n', long, default_value_t = 5)]
    results: i32,
}

/// A document by its source, as `list` shows it.
#[derive(Debug, Args)]
pub struct Remove {
    source: String,
}

/// How many documents became what.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Imported {
    pub new: usize,
    pub changed: usize,
    pub unchanged: usize,
    pub removed: u64,
}

/// Does it on this installation's database, or without one on that of `DATABASE_URL`.
pub async fn run(command: Knowledge) -> Result<()> {
    let mut connection = super::connect().await?;
    let db = &mut connection;
    match command {
        Knowledge::Import(it) => import_folder(db, &it).await?,
        Knowledge::Search(it) => search(db, &it).await?,
        Knowledge::List => list(db).await?,
        Knowledge::Remove(it) => remove(db, &it.source).await?,
    }
    connection.close().await.context("closing the connection")
}

async fn import_folder(db: &mut PgConnection, it: &Import) -> Result<()> {
    let folder = std::fs::canonicalize(&it.folder);
    let folder = folder.with_context(|| format!("looking for {}", it.folder.display()))?;
    let folders_name = folder.file_name().unwrap_or_default().to_string_lossy();
    let name = it.name.clone().unwrap_or_else(|| folders_name.into_owned());
    let stage = Stage::begin("import");
    let trust = if it.external { "external" } else { "internal" };
    let imported = import(db, &folder, &name, trust, it.remove_missing, &stage).await;
    let told = imported.map(|(done, failed)| {
        let what = format!(
            "{} new, {} changed, {} as they were, {} removed",
            done.new, done.changed, done.unchanged, done.removed
        );
        (failed, what)
    });
    let failed = stage.end(told)?;
    failed.iter().for_each(|why| warn!("  {why}"));
    ensure!(
        failed.is_empty(),
        "{} files were not imported",
        failed.len()
    );
    Ok(())
}

/// Adds the documents of a folder as `name/path`. One that cannot be read or is refused keeps none
/// of the others: gives why, too. trust: external for what strangers wrote, else internal.
pub async fn import(
    db: &mut PgConnection,
    folder: &Path,
    name: &str,
    trust: &str,
    remove_missing: bool,
    stage: &Stage,
) -> Result<(Imported, Vec<String>)> {
    let files = documents::find(folder)?;
    let (mut done, mut failed, mut sources) = (Imported::default(), Vec::new(), Vec::new());
    for (number, file) in files.iter().enumerate() {
        stage.progress(format!("{number} of {} documents", files.len()));
        let path = file.strip_prefix(folder).unwrap_or(file).to_string_lossy();
        let source = format!("{name}/{path}");
        match add(db, file, &source, name, trust).await {
            Ok((true, _)) => done.new += 1,
            Ok((false, true)) => done.changed += 1,
            Ok((false, false)) => done.unchanged += 1,
            Err(error) => failed.push(format!("{path}: {error:#}")),
        }
        sources.push(source);
    }
    if remove_missing {
        done.removed = remove_others(db, &format!("{name}/"), &sources).await?;
    }
    Ok((done, failed))
}

/// Deletes the documents whose sources begin so and are none of these. Each by itself, since it
/// waits for bridges that are storing its vectors, which may wait for those of another.
async fn remove_others(
    db: &mut PgConnection,
    beginning: &str,
    sources: &[String],
) -> sqlx::Result<u64> {
    let ids: Vec<Uuid> = sqlx::query_scalar(
        "select k.id from devart.knowledge_base k
         where k.chunk_of is null and k.source ^@ $1 and k.source <> all ($2)",
    )
    .bind(beginning)
    .bind(sources)
    .fetch_all(&mut *db)
    .await?;
    let mut removed = 0;
    for id in ids {
        let is_removed: bool = sqlx::query_scalar("select devart.delete_knowledge($1)")
            .bind(id)
            .fetch_one(&mut *db)
            .await?;
        removed += u64::from(is_removed);
    }
    Ok(removed)
}

/// Gives whether the document is new, and whether it has changed.
async fn add(
    db: &mut PgConnection,
    file: &Path,
    source: &str,
    name: &str,
    trust: &str,
) -> Result<(bool, bool)> {
    let document = documents::read(file)?;
    let added = sqlx::query_as(
        "select k.created_at = now(), k.updated_at = now()
         from devart.add_knowledge($1, $2, $3, $4, $5::text::devart.task_trust) k",
    )
    .bind(&document.title)
    .bind(&document.content)
    .bind(json!({"collection": name}))
    .bind(source)
    .bind(trust)
    .fetch_one(db)
    .await;
    added.map_err(refusal)
}

/// devart's own words are for people.
fn refusal(error: sqlx::Error) -> anyhow::Error {
    match error.as_database_error() {
        Some(it) if it.code().as_deref() == Some("22023") => anyhow!("{}", it.message()),
        _ => database::explain(error),
    }
}

#[derive(sqlx::FromRow)]
struct Found {
    title: String,
    headings: String,
    highlights: String,
    source: Option<String>,
    is_from_outside: bool,
    score: f64,
    text_rank: Option<i32>,
    vector_rank: Option<i32>,
    embedding_model: Option<String>,
}

async fn search(db: &mut PgConnection, it: &Search) -> Result<()> {
    let query = it.words.join(" ");
    let found = find(db, &query, it.results).await?;
    if found.is_empty() {
        say!("nothing is said about that");
    }
    for passage in &found {
        let place = [&passage.title, &passage.headings];
        let place = place.into_iter().filter(|it| !it.is_empty());
        let place: Vec<&str> = place.map(String::as_str).collect();
        let source = passage.source.as_deref().unwrap_or_default();
        let mark = mark(passage.is_from_outside);
        let line = format!("{}  {source}{mark}", place.join(" > "));
        say!("{}", output::one_line(&line));
        say!("  {}", passage.highlights.replace('\n', "\n  "));
        let rank = |rank: Option<i32>| rank.map_or("-".to_owned(), |it| it.to_string());
        say!(
            "  score {:.4}, by words {}, by meaning {}\n",
            passage.score,
            rank(passage.text_rank),
            rank(passage.vector_rank)
        );
    }
    match found.iter().find_map(|it| it.embedding_model.as_deref()) {
        Some(model) => say!("meanings by {model}"),
        None => say!("by words only: nothing is embedded yet, or its bridge is away"),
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
        if is_ready || began_at.elapsed() > PATIENCE {
            break;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    sqlx::query_as(
        "select title, headings, highlights, source, trust = 'external' as is_from_outside, score,
            text_rank, vector_rank, embedding_model
         from devart.search_knowledge($1, $2)",
    )
    .bind(query)
    .bind(results)
    .fetch_all(db)
    .await
    .map_err(refusal)
}

/// What is said behind the source of what strangers wrote.
fn mark(is_from_outside: bool) -> &'static str {
    match is_from_outside {
        true => " (from outside)",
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
         from devart.knowledge_base k where k.chunk_of is null order by k.id desc",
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
    let removed: Option<bool> = sqlx::query_scalar(
        "select devart.delete_knowledge(k.id) from devart.knowledge_base k
         where k.chunk_of is null and k.source = $1",
    )
    .bind(source)
    .fetch_optional(db)
    .await?;
    ensure!(removed == Some(true), "there is no such document: {source}");
    say!("{source} is deleted");
    Ok(())
}
