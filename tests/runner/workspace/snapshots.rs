//! Scans, archives and restores, without a server.

use std::fs::File;

use anyhow::Result;
use devart_snapshot::{
    Archives, Area, DEFAULT_EXCLUDED, Scanner, Secrets, Selection, restore, write_archive,
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::shell;
use crate::support::cli::Folder;

/// Runs `setup` in a new folder, and takes that as the baseline.
fn prepared(setup: &str) -> Result<(Folder, Scanner)> {
    let folder = Folder::new()?;
    shell(&folder.path(""), &format!("mkdir work; cd work; {setup}"))?;
    let selection = Selection::Except(DEFAULT_EXCLUDED.map(str::to_owned).into());
    let mut scanner = Scanner::new(Area::Work, folder.path("work").as_ref(), selection)?;
    scanner.scan()?;
    Ok((folder, scanner))
}

fn changed(folder: &Folder, scanner: &mut Scanner, script: &str) -> Result<String> {
    shell(&folder.path("work"), script)?;
    let changes = scanner.scan()?;
    Ok(Vec::from_iter(changes.files().map(|it| it.0.to_string_lossy())).join(" "))
}

#[test]
fn a_restore_repeats_every_kind_of_change() -> Result<()> {
    let setup = "mkdir -p d/e/node_modules/x k; echo 1 > a; echo 2 > d/e/b; touch k/c; ln -s k l";
    let list = "find . ! -type p -printf '%p %y %m %l\n' -type f -exec cksum {} + | sort | cat -v";
    let ((folder, mut scanner), mut archives) = (prepared(setup)?, Archives::new()?);
    for edit in [
        r"printf 'x\r\n' > a; cp a twin; ln a hard; chmod 755 twin; mkdir empty; mkfifo pipe",
        r"name=$(printf 'a\377'); echo 3 > $name; ln -s $name odd; touch $(printf %0200d 0)",
        "rm -r d; echo file > d; rm l; mkdir l; echo 4 > l/c",
        "mv k moved; ln -s moved k; rm a; mkdir a; echo 5 > a/b; chmod 400 a/b; chmod 500 a",
        "chmod 700 a; rm -r a k d; echo 1 > a; mv moved k; ln -s /nowhere d",
        "git init -q; git add a; git commit -qm a; git branch target/x; git gc -q",
    ] {
        shell(&folder.path("work"), edit)?;
        let changes = scanner.scan()?;
        archives.add(write_archive(
            &changes,
            &[&scanner],
            Value::Null,
            u64::MAX,
            &Secrets::default(),
        )?)?;
        let (other, baseline) = prepared(setup)?;
        baseline.check(&archives.changes)?;
        restore(&archives, &baseline)?;
        assert_eq!(
            shell(&other.path("work"), list)?,
            shell(&folder.path("work"), list)?,
            "{edit}"
        );
    }
    Ok(())
}

#[test]
fn an_edit_is_found_despite_the_same_size_and_time() -> Result<()> {
    let (folder, mut scanner) = prepared("echo 1 > a; touch -d @1 a; sleep 0.1")?;
    assert_eq!(
        changed(&folder, &mut scanner, "echo 2 > a; touch -d @1 a")?,
        "a"
    );
    assert_eq!(changed(&folder, &mut scanner, "touch a")?, "");
    for byte in 0..=255 {
        folder.write("work/a", [byte])?;
        assert!(!scanner.scan()?.is_empty());
    }
    Ok(())
}

#[test]
fn a_file_that_git_tracks_is_never_excluded() -> Result<()> {
    let edit = "cd r/target; echo x | tee -a kept/a later junk";
    let files = "cd r; mkdir -p target/kept; touch target/kept/a $(printf %0200d 0); git add .";
    for init in [
        "git init r",
        "git init r; git -C r config index.version 4",
        "git init --object-format=sha256 r",
        "git init; git init --separate-git-dir=.git/r r; echo 'gitdir: ../.git/r' > r/.git",
    ] {
        let (folder, mut scanner) = prepared(&format!("{init}; {files}; sleep 0.1"))?;
        for (script, expected) in [
            (edit, "r/target/kept/a"),
            ("git -C r add -N target/later", "r/target/later"),
            ("git -C r rm -rf --cached target/kept", ""),
            ("git init target; touch target/a", "target/a"),
            // A split index is not understood, so everything counts as tracked.
            ("git -C r update-index --split-index", "r/target/junk"),
        ] {
            assert_eq!(
                changed(&folder, &mut scanner, script)?,
                expected,
                "{init}: {script}"
            );
        }
    }
    Ok(())
}

#[test]
fn a_bad_archive_is_refused_and_writes_nothing_outside() -> Result<()> {
    let (folder, scanner) = prepared("mkdir ../outside; ln -s ../outside old")?;
    let good = hex::encode(Sha256::digest("x"));
    folder.write(&format!("blobs/{good}"), "x")?;
    folder.write("blobs/bad", "x")?;
    for (path, sha256, cause) in [
        ("../outside/a", good.as_str(), "not a path inside"),
        (&folder.path("outside/a"), &good, "not a path inside"),
        ("old/a", &good, "restoring \"old/a\""),
        ("new/a", &good, "restoring \"new/a\""),
        ("a", "bad", "is damaged"),
        ("a", "missing", "lack the content"),
    ] {
        let manifest = json!({"version": 1, "entries": [
            {"path": "new", "after": {"type": "link", "target": "../outside"}},
            {"path": path, "after": {"type": "file", "mode": 420, "size": 1, "sha256": sha256}},
        ]});
        folder.write("manifest.json", manifest.to_string())?;
        shell(&folder.path(""), "tar czf archive manifest.json blobs/*")?;
        let mut archives = Archives::new()?;
        let added = archives.add(File::open(folder.path("archive"))?);
        let outcome = format!("{:?}", added.and_then(|()| restore(&archives, &scanner)));
        assert!(outcome.contains(cause), "{path}: {outcome}");
        assert_eq!(shell(&folder.path("outside"), "ls -A")?, "");
    }
    Ok(())
}

/// Saves an edit, restores it after another `setup`, and returns the output of `inspect` there.
fn restored(setup: [&str; 2], edit: &str, inspect: &str) -> Result<String> {
    let ((folder, mut scanner), mut archives) = (prepared(setup[0])?, Archives::new()?);
    shell(&folder.path("work"), edit)?;
    let changes = scanner.scan()?;
    archives.add(write_archive(
        &changes,
        &[&scanner],
        Value::Null,
        u64::MAX,
        &Secrets::default(),
    )?)?;
    let (other, baseline) = prepared(setup[1])?;
    restore(&archives, &baseline)?;
    shell(&other.path("work"), inspect)
}

#[test]
fn a_git_configuration_is_saved_unless_it_has_credentials() -> Result<()> {
    for (setting, expected) in [
        ("remote.a.url https://x:old@git.invalid/a", "new"),
        ("http.extraHeader 'Authorization: old'", "new"),
        ("remote.a.url https://git.invalid/old@", "old"),
        ("remote.a.url ssh://git@git.invalid/old", "old"),
    ] {
        let old = format!("git init; git config {setting}");
        let new = old.replace("old", "new");
        for (setup, edit) in [(&*old, "git config user.email b@c"), ("git init", &*old)] {
            let found = restored([setup, &new], edit, "grep -Eo 'old|new' .git/config")?;
            assert_eq!(found, expected, "{setup}; {edit}");
        }
    }
    Ok(())
}

#[test]
fn a_source_stays_newer_than_its_outdated_build() -> Result<()> {
    let edit = "echo 1 > a.o; touch -d @1 a.o; echo 2 > a.c";
    assert_eq!(restored([":", ":"], edit, "find a.* -newer a.o")?, "a.c");
    Ok(())
}

#[test]
fn a_list_of_reftables_is_restored_with_all_its_tables() -> Result<()> {
    let add =
        |it| format!("mkdir -p .git/reftable; cd .git/*; echo {it} | tee -a {it} tables.list");
    let inspect = "cd .git/*; xargs cat < tables.list";
    assert_eq!(
        restored([&add("a"), &add("b")], &add("c"), inspect)?,
        "a\nc"
    );
    Ok(())
}

#[test]
fn a_checkout_is_its_commit_or_else_its_files() -> Result<()> {
    let commit = "export GIT_AUTHOR_DATE=2020-01-01T00:00Z GIT_COMMITTER_DATE=2020-01-01T00:00Z
        git init --template=; touch a; git add a; git commit -m";
    for (setup, is_same) in [
        ("mkdir src; echo $n > src/a", false),
        ("git init; echo $n > a", false),
        ("mkdir inputs .venv; touch a inputs/$n .venv/$n", true),
        (&format!("{commit} $n"), false),
        (&format!("{commit} $n; git pack-refs --all"), false),
        (&format!("{commit} same; echo $n > built"), true),
    ] {
        let checkout = |n| {
            anyhow::Ok(
                prepared(&format!("n={n}; {setup}"))?
                    .1
                    .checkout(&["inputs"], true),
            )
        };
        assert_eq!(checkout(1)? == checkout(2)?, is_same, "{setup}");
    }
    Ok(())
}

#[test]
fn secrets_that_overlap_or_span_two_reads_are_restored_only_with_the_key() -> Result<()> {
    let ((folder, mut scanner), mut archives) = (prepared("true")?, Archives::new()?);
    let edit = "truncate -s 1048570 a; echo https://me:password@a.example me:password >> a";
    shell(&folder.path("work"), edit)?;
    let secrets = Secrets {
        values: vec!["https://me:password@a.example".into(), "me:password".into()],
        key: Some("key".to_owned()),
    };
    let changes = scanner.scan()?;
    archives.add(write_archive(
        &changes,
        &[&scanner],
        Value::Null,
        u64::MAX,
        &secrets,
    )?)?;
    let (other, baseline) = prepared("true")?;
    assert!(restore(&archives, &baseline).is_err());
    assert_eq!(shell(&other.path("work"), "tr -d '\\0*' < a")?, "");
    assert!(archives.unseal("another").is_err());
    assert_eq!(archives.unseal("key")?.len(), 2);
    restore(&archives, &baseline)?;
    shell(
        &other.path("work"),
        &format!("cmp a {}", folder.path("work/a")),
    )?;
    Ok(())
}
