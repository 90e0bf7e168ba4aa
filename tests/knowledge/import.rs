//! A folder becomes knowledge, again and again.

use std::path::Path;

use anyhow::{Context, Result};
use devart_common::progress::Stage;
use devart_common::random;
use devart_operator::api::Api as Client;
use devart_operator::commands::knowledge::{Collection, Imported, Store, import};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, in_clone};

async fn once(client: &Client, folder: &Path, trust: &str) -> Result<(Imported, Vec<String>)> {
    let remote = client.into();
    let store = Store::open(&remote).await?;
    let stage = Stage::begin("import");
    let collection = Collection {
        name: "wiki",
        folder,
        trust,
        encoding: None,
    };
    import(&store, &collection, true, false, &stage).await
}

#[tokio::test]
async fn an_import_adds_what_is_new_and_removes_what_is_gone() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let client = Client::new(
        &api.url,
        &db.person("admin").await?.token().context("a token")?,
    )?;
    let folder = std::env::temp_dir().join(format!("devart-import-{}", random::word(8)));
    std::fs::create_dir_all(folder.join("sub"))?;
    std::fs::write(folder.join("a.md"), "# A\ntext")?;
    std::fs::write(folder.join("sub/b.html"), "<h1>B</h1><p>text")?;
    std::fs::write(folder.join("empty.txt"), "")?;
    let (first, failed) = once(&client, &folder, "internal").await?;
    assert_eq!((first.new, first.changed, first.unchanged), (2, 0, 0));
    assert!(
        failed.len() == 1 && failed[0].starts_with("empty.txt: the file is empty"),
        "{failed:?}"
    );
    std::fs::remove_file(folder.join("empty.txt"))?;
    std::fs::write(folder.join("a.md"), "# A\nother text")?;
    std::fs::remove_file(folder.join("sub/b.html"))?;
    std::fs::write(folder.join("c.txt"), "new")?;
    let (second, failed) = once(&client, &folder, "internal").await?;
    let (third, _) = once(&client, &folder, "internal").await?;
    let (fourth, _) = once(&client, &folder, "external").await?;
    std::fs::remove_dir_all(&folder)?;
    assert_eq!((second.new, second.changed, second.unchanged), (1, 1, 0));
    assert_eq!((second.removed, failed.len()), (1, 0));
    assert_eq!((third.unchanged, third.removed), (2, 0));
    // What strangers wrote is no more trusted for having been there before.
    assert_eq!((fourth.changed, fourth.unchanged), (2, 0));
    let sources: Vec<String> = sqlx::query_scalar(
        "select source from devart.knowledge_base where trust = 'external' order by 1",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(sources, ["wiki/a.md", "wiki/c.txt"]);
    Ok(())
}

async fn stored(db: &Database) -> Result<Vec<String>> {
    let sql = "select source || ' = ' || title from devart.knowledge_base where chunk_of is null
               order by source collate \"C\"";
    Ok(sqlx::query_scalar(sql).fetch_all(&db.owner).await?)
}

#[tokio::test]
async fn two_folders_of_the_same_name_keep_their_own_documents() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    folder.write("shop/wiki/README.md", "# Shop")?;
    folder.write("shop/wiki/returns.md", "# Returns")?;
    folder.write("blog/wiki/README.md", "# Blog")?;
    let import = |name: &str| {
        in_clone(
            &db,
            &[
                "knowledge",
                "import",
                &folder.path(name),
                "--remove-missing",
            ],
        )
    };
    import("shop/wiki")?.ok();
    assert!(import("blog/wiki")?.ok().stderr.contains("blog-wiki"));
    for name in ["shop/wiki", "blog/wiki", "shop/wiki"] {
        import(name)?.ok();
        let expected = [
            "blog-wiki/README.md = Blog",
            "wiki/README.md = Shop",
            "wiki/returns.md = Returns",
        ];
        assert_eq!(stored(&db).await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn each_file_is_imported_skipped_or_refused_by_name() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    folder.write("a.md", b"---\r\ntitle: Geb\xfchr\r\n---\r\nText")?;
    folder.write("b.rst", "Guide\n=====\n\ntext")?;
    folder.write("c.mdx", "import A from './a'\n\n# Page")?;
    folder.write("d.csv", "plan;fee\nBasic;5")?;
    folder.write("logo.png", "image")?;
    folder.write("mixed.txt", b"\xc3\xbc \xfc")?;
    let import = ["knowledge", "import", &folder.path(""), "--as", "x"];
    in_clone(&db, &import)?
        .refused("skipped logo.png: unsupported file type")
        .refused("failed a.md: line 2 is not valid UTF-8; save it as UTF-8, or name its encoding")
        .refused("failed mixed.txt: line 1 is not valid UTF-8");
    std::fs::remove_file(folder.path("mixed.txt"))?;
    let encoded = |name| in_clone(&db, &[&import[..], &["--encoding", name]].concat());
    encoded("western")?.refused("unknown encoding");
    encoded("windows-1252")?.ok();
    assert_eq!(
        stored(&db).await?,
        [
            "x/a.md = Gebühr",
            "x/b.rst = Guide",
            "x/c.mdx = Page",
            "x/d.csv = d"
        ]
    );
    Ok(())
}

#[tokio::test]
async fn a_book_is_imported_in_parts_that_follow_the_file() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    let knowledge = |arguments: &[&str]| in_clone(&db, &[&["knowledge"], arguments].concat());
    let import = ["import", &folder.path(""), "--as", "x", "--remove-missing"];
    // Mostly blank lines, which cost nothing to index.
    let chapter = format!("It was a dark night.{}", "\n".repeat(100_000));
    let book = format!("# Book\n\n{}The walrus did it.", chapter.repeat(30));
    let parts = [
        "x/book.md = Book",
        "x/book.md#2 = Book (part 2)",
        "x/book.md#3 = Book (part 3)",
        "x/book.md#4 = Book (part 4)",
        "x/book.md#5 = Book (part 5)",
        "x/book.md#6 = Book (part 6)",
    ];
    for (text, expected) in [
        (&*book, &parts[..]),
        ("# Book", &parts[..1]),
        (&book, &parts),
    ] {
        folder.write("book.md", text)?;
        knowledge(&import)?.ok();
        assert_eq!(stored(&db).await?, expected);
    }
    assert!(
        knowledge(&["search", "walrus"])?
            .ok()
            .stdout
            .contains("**walrus**")
    );
    knowledge(&["remove", "x/book.md"])?.ok();
    assert!(stored(&db).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn ignored_files_are_imported_only_on_request() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    folder.write("wiki/.gitignore", "secret.md")?;
    folder.write("wiki/secret.md", "# Password")?;
    folder.write("wiki/a.md", "# A")?;
    let import = |flag| in_clone(&db, &["knowledge", "import", &folder.path("wiki"), flag]);
    import("--include-ignored")?.ok();
    assert_eq!(
        stored(&db).await?,
        ["wiki/a.md = A", "wiki/secret.md = Password"]
    );
    let ran = import("--remove-missing")?.ok();
    let printed = ran.stdout + &ran.stderr;
    for text in ["1 removed, 2 skipped", "secret.md: ignored by Git"] {
        assert!(printed.contains(text), "{printed}");
    }
    assert_eq!(stored(&db).await?, ["wiki/a.md = A"]);
    Ok(())
}

#[tokio::test]
async fn a_file_that_becomes_ignored_is_named_as_still_searchable() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    for name in ["gone", "private/key", "private", "secret"] {
        folder.write(&format!("wiki/{name}.md"), "# A")?;
    }
    let import = || in_clone(&db, &["knowledge", "import", &folder.path("wiki")]);
    import()?.ok();
    std::fs::remove_file(folder.path("wiki/gone.md"))?;
    folder.write("wiki/.gitignore", "secret.md\nprivate/")?;
    let warnings = import()?.stderr;
    assert_eq!(warnings.matches("still searchable").count(), 2);
    assert!(warnings.contains("private/key.md is ignored"), "{warnings}");
    assert_eq!(stored(&db).await?.len(), 4);
    Ok(())
}
