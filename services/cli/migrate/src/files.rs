//! The files of `sql/`, compiled into the program, and the list of those that must not change.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use include_dir::{Dir, include_dir};
use sha2::{Digest, Sha256};

use crate::order::Order;

static SQL: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../../sql");
const ORDER: &str = include_str!("../../../../sql/idempotent/order.txt");

/// The script that runs before the first file. Among other things, it creates the table that
/// records applied files.
pub(super) const PREPARATION: &str = include_str!("../../../../sql/prepare.sql");

/// The script that makes `devart_owner` the owner of everything. A dump has no owners for the
/// extension's functions, and the incremental files that follow a restore must be able to call them.
pub const OWNERSHIP: &str = include_str!("../../../../sql/idempotent/privileges/ownership.sql");

/// One file of `sql/`.
#[derive(Debug, Clone, Copy)]
pub struct SqlFile {
    /// The path below `sql/incremental/` or `sql/idempotent/`.
    pub name: &'static str,
    /// Its text.
    pub text: &'static str,
}

impl SqlFile {
    /// Whether this incremental file drops objects of the idempotent files. It runs in their
    /// transaction, so that nothing is missing before its replacement exists.
    pub(super) fn has_drops(&self) -> bool {
        self.name.ends_with(".drops.sql")
    }

    /// SHA-256 of the text in lowercase hex.
    pub fn sha256(&self) -> String {
        hex::encode(Sha256::digest(self.text.as_bytes()))
    }
}

/// The files of `sql/incremental/`, in the order of their names.
pub(super) fn incremental() -> Result<Vec<SqlFile>> {
    let mut files = files("incremental")?;
    files.sort_by_key(|file| file.name);
    Ok(files)
}

/// The files of `sql/idempotent/`, in the order of its `order.txt`.
pub(super) fn idempotent() -> Result<Order> {
    Order::parse(ORDER, files("idempotent")?)
}

/// The SQL files at any depth below one directory of `sql/`.
fn files(directory: &str) -> Result<Vec<SqlFile>> {
    let mut folders = Vec::from_iter(SQL.get_dir(directory));
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        folders.extend(folder.dirs());
        for file in folder.files() {
            if file.path().extension().is_none_or(|it| it != "sql") {
                continue;
            }
            let name = file.path().strip_prefix(directory)?.to_str();
            let name = name.context("a file name under sql/ is not UTF-8")?;
            let text = file
                .contents_utf8()
                .with_context(|| format!("sql/{directory}/{name} is not UTF-8"))?;
            files.push(SqlFile { name, text });
        }
    }
    Ok(files)
}

/// The released files, as a map from name to SHA-256. Fails if the list is missing, because any
/// file could then change unnoticed.
pub(super) fn frozen() -> Result<BTreeMap<&'static str, &'static str>> {
    frozen_of(&SQL)
}

fn frozen_of<'a>(sql: &'a Dir<'a>) -> Result<BTreeMap<&'a str, &'a str>> {
    let text = sql
        .get_file("frozen.txt")
        .and_then(|file| file.contents_utf8())
        .context("sql/frozen.txt, the list of released files, is missing")?;
    parse_frozen(text)
}

fn parse_frozen(text: &str) -> Result<BTreeMap<&str, &str>> {
    let lines = text
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            let (sha256, name) = line
                .split_once(char::is_whitespace)
                .with_context(|| format!("sql/frozen.txt: \"{line}\" is not \"sha256  name\""))?;
            Ok((name.trim(), sha256))
        })
        .collect()
}

/// Fails if a released file was changed or removed, or a new file sorts before a released one.
pub(super) fn require_frozen(files: &[SqlFile], frozen: &BTreeMap<&str, &str>) -> Result<()> {
    for (name, sha256) in frozen {
        match files.iter().find(|file| file.name == *name) {
            None => bail!("sql/incremental/{name} is released (sql/frozen.txt) but missing"),
            Some(file) if file.sha256() != *sha256 => {
                bail!(
                    "sql/incremental/{name} is released (sql/frozen.txt) and must not change; put the change into a new file instead"
                )
            }
            Some(_) => {}
        }
    }
    let newest = frozen.keys().next_back();
    let late = files
        .iter()
        .find(|file| Some(&file.name) < newest && !frozen.contains_key(file.name));
    if let Some(file) = late {
        bail!(
            "sql/incremental/{} comes before files that are released (sql/frozen.txt), which databases \
             have already; give it the next free number",
            file.name
        );
    }
    Ok(())
}

/// All of `sql/` as one script, in the order in which `migrate` applies it.
pub fn script() -> Result<String> {
    let mut script = String::from(
        "-- The whole schema of devart in one file, for a Supabase project or any Postgres that has pg_devart.\n\
         -- Generated by `devart schema` from sql/; do not edit.\n\n\
         create extension if not exists pg_devart;\n",
    );
    script.push_str(PREPARATION);
    script.push('\n');
    let mut once = incremental()?;
    once.sort_by_key(SqlFile::has_drops);
    for file in once {
        let record = format!(
            "insert into devart_private.migrations (name, sha256) values ('{}', '{}');\n",
            file.name,
            file.sha256()
        );
        script.push_str(&section("incremental", &file, &record));
    }
    for file in idempotent()?.files() {
        script.push_str(&section("idempotent", file, ""));
    }
    Ok(script)
}

/// Wraps a file in its own transaction, because some files switch to the owner's role until the
/// transaction ends.
fn section(directory: &str, file: &SqlFile, record: &str) -> String {
    format!(
        "\n-- ---- sql/{directory}/{} ----\n\nbegin;\n{}\nreset role;\n{record}commit;\n",
        file.name,
        file.text.trim_end()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: SqlFile = SqlFile {
        name: "0001_a.sql",
        text: "select 1",
    };
    const SECOND: SqlFile = SqlFile {
        name: "0002_b.sql",
        text: "select 2",
    };

    #[test]
    fn a_changed_or_missing_released_file_is_refused() {
        let line = format!("# released\n{}  0001_a.sql\n", FIRST.sha256());
        let frozen = parse_frozen(&line).expect("parsed");
        assert!(require_frozen(&[FIRST], &frozen).is_ok());
        assert!(require_frozen(&[SECOND], &frozen).is_err());
        assert!(
            require_frozen(
                &[SqlFile {
                    name: FIRST.name,
                    text: "select 3"
                }],
                &frozen
            )
            .is_err()
        );
    }

    #[test]
    fn a_file_that_is_put_among_released_ones_is_refused() {
        let line = format!("{}  {}\n", SECOND.sha256(), SECOND.name);
        let frozen = parse_frozen(&line).expect("parsed");
        let error = require_frozen(&[FIRST, SECOND], &frozen).expect_err("refused");
        assert!(error.to_string().contains(FIRST.name), "{error}");
        let new = SqlFile {
            name: "0003_c.sql",
            text: "select 3",
        };
        assert!(require_frozen(&[SECOND, new], &frozen).is_ok());
    }

    #[test]
    fn without_the_list_of_released_files_nothing_is_migrated() {
        static NOTHING: Dir<'_> = Dir::new("", &[]);
        let error = frozen_of(&NOTHING).expect_err("refused");
        assert!(error.to_string().contains("frozen.txt"), "{error}");
    }

    #[test]
    fn the_released_files_of_this_checkout_are_unchanged() {
        let frozen = frozen().expect("frozen.txt");
        assert!(frozen.contains_key("0001_roles.sql"), "{frozen:?}");
        require_frozen(&incremental().expect("files"), &frozen).expect("unchanged");
    }

    #[test]
    fn incremental_files_come_in_the_order_of_their_numbers() {
        let files = incremental().expect("files");
        assert!(files.is_sorted_by_key(|file| file.name));
    }
}
