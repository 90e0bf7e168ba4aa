//! Words and meanings together find more than either alone: devart's own documents, and questions
//! about them with the documents that answer them (judged.json).

use std::collections::HashSet;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::layout::cache_dir;
use devart_operator::documents;
use devart_stack::setup::embedding_model;
use serde::Deserialize;

use super::{database, until_embedded_within, until_prepared};
use crate::support::Database;
use crate::support::openai::Embedder;

/// How much of a list counts.
const DEPTH: usize = 10;

#[derive(Deserialize)]
struct Judged {
    query: String,
    relevant: HashSet<String>,
}

#[derive(sqlx::FromRow)]
struct Found {
    source: String,
    text_rank: Option<i32>,
    vector_rank: Option<i32>,
}

async fn add_documents(db: &Database) -> Result<()> {
    // The pages that the questions were labelled for. They stay fixed, so only search moves the score.
    let pages = Path::new(env!("CARGO_MANIFEST_DIR")).join("knowledge/judged.tar.gz");
    let folder = std::env::temp_dir().join(format!("devart-judged-{}", uuid::Uuid::now_v7()));
    std::fs::create_dir(&folder)?;
    let mut tar = std::process::Command::new("tar");
    let unpacked = tar.arg("-xzf").arg(pages).arg("-C").arg(&folder).status()?;
    anyhow::ensure!(unpacked.success(), "unpacking the pages");
    for file in documents::find(&folder, false)?.files {
        let document = documents::read(&file, None)?;
        let name = file.file_stem().context("a name")?.to_string_lossy();
        sqlx::query("select devart.add_knowledge($1, $2, source => $3)")
            .bind(document.title)
            .bind(document.content)
            .bind(name)
            .execute(&db.owner)
            .await?;
    }
    Ok(std::fs::remove_dir_all(folder)?)
}

/// The normalised discounted cumulative gain of documents in this order, each where it comes first.
fn gain<'a>(sources: impl Iterator<Item = &'a str>, relevant: &HashSet<String>) -> f64 {
    let mut seen = HashSet::new();
    let documents = sources.filter(|source| seen.insert(*source)).take(DEPTH);
    let discount = |rank: usize| 1.0 / (rank as f64 + 2.0).log2();
    let found = documents.enumerate();
    let found = found.filter(|(_, source)| relevant.contains(*source));
    let gained: f64 = found.map(|(rank, _)| discount(rank)).sum();
    gained / (0..relevant.len()).map(discount).sum::<f64>()
}

/// By one of the halves alone.
fn ranked(found: &[Found], rank: impl Fn(&Found) -> Option<i32>) -> Vec<&str> {
    let mut ranked: Vec<_> = found
        .iter()
        .filter_map(|it| Some((rank(it)?, it.source.as_str())))
        .collect();
    ranked.sort_unstable();
    ranked.into_iter().map(|(_, source)| source).collect()
}

/// Past the capturing of a test's output: it is wanted when the test passes, too.
fn say(line: &str) -> std::io::Result<()> {
    writeln!(std::io::stderr(), "knowledge: {line}")
}

#[tokio::test]
#[cfg_attr(no_model, ignore = "needs the embedding model")]
async fn hybrid_search_beats_keyword_and_vector_search() -> Result<()> {
    let model = cache_dir()?.join(embedding_model::FOLDER);
    let db = database().await?;
    add_documents(&db).await?;
    let folder = model.display().to_string();
    let _bridge = Embedder::start_with(&db, &[("OPENAI_MODEL_DIR", &folder)]).await?;
    until_embedded_within(Duration::from_secs(900), &db).await;
    let judged: Vec<Judged> = serde_json::from_str(include_str!("judged.json"))?;
    let mut sums = [0.0; 3];
    for Judged { query, relevant } in &judged {
        until_prepared(&db, query).await;
        let found: Vec<Found> = sqlx::query_as(
            "select source, text_rank, vector_rank from devart.search_knowledge($1, 100)",
        )
        .bind(query)
        .fetch_all(&db.owner)
        .await?;
        let gains = [
            gain(found.iter().map(|it| it.source.as_str()), relevant),
            gain(ranked(&found, |it| it.text_rank).into_iter(), relevant),
            gain(ranked(&found, |it| it.vector_rank).into_iter(), relevant),
        ];
        println!("{:.2} {:.2} {:.2}  {query}", gains[0], gains[1], gains[2]);
        sums.iter_mut()
            .zip(gains)
            .for_each(|(sum, gain)| *sum += gain);
    }
    let [together, words, meanings] = sums.map(|sum| sum / judged.len() as f64);
    say(&format!(
        "nDCG@{DEPTH}: together {together:.3}, words {words:.3}, meanings {meanings:.3}"
    ))?;
    assert!(together > words && together > meanings);
    Ok(())
}
