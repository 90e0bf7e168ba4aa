use super::*;

const EXAMPLE: &str = "# Café\nsetup: |\n  npm ci\n  echo 'é: 1' # kept\nservices: redis-server &\n\
                       verify:\n  tests: npm test # dropped\n  lint: '! grep -r TODO'\n";

fn error(bytes: &[u8]) -> String {
    RepositoryFile::parse(bytes)
        .expect_err("invalid")
        .to_string()
}

#[test]
fn every_encoding_and_line_ending_gives_the_same_scripts_in_the_order_of_the_file() {
    let check = |name: &str, command: &str| Check {
        name: name.into(),
        command: command.into(),
    };
    let expected = RepositoryFile {
        reports: Vec::new(),
        setup: Some("npm ci\necho 'é: 1' # kept\n".into()),
        services: Some("redis-server &".into()),
        verify: vec![check("tests", "npm test"), check("lint", "! grep -r TODO")],
    };
    let windows = format!("\u{feff}{}", EXAMPLE.replace('\n', "\r\n"));
    for bytes in [
        EXAMPLE.as_bytes().to_vec(),
        format!("---\n{EXAMPLE}---\n").into_bytes(),
        windows.as_bytes().to_vec(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ] {
        assert_eq!(RepositoryFile::parse(&bytes).as_ref(), Ok(&expected));
    }
}

#[test]
fn an_empty_file_and_empty_keys_are_valid() {
    for text in [
        "",
        "# later\n",
        "---\n",
        "{}",
        "setup:\nservices: ''\nverify:\n",
    ] {
        let parsed = RepositoryFile::parse(text.as_bytes());
        assert_eq!(parsed, Ok(RepositoryFile::default()), "{text}");
    }
}

#[test]
fn an_error_names_the_file_the_line_and_the_cause() {
    for (text, line, cause) in [
        ("setup: a\nverfy: {}", 2, "unknown key \"verfy\""),
        ("setup:\nsetup: b", 2, "\"setup\" is given twice"),
        ("verify:\n  a: b\n  a: c", 3, "\"a\" is given twice"),
        ("- setup", 1, "must be a mapping"),
        ("setup:\n  - npm ci", 2, "not a list"),
        ("services:\n  db: {image: postgres}", 2, "not a mapping"),
        ("verify: pytest", 1, "must map names to commands"),
        ("verify:\n  tests: true", 2, "not a boolean"),
        ("verify:\n  tests:\n  lint: a", 2, "has no command"),
        ("verify:\n  '': a", 2, "a key must be a name"),
        ("verify:\n  lint: ! grep TODO", 2, "needs quotes"),
        ("setup:\n  npm ci\n  npm run build", 2, "needs |"),
        ("setup: echo a: b", 1, "needs quotes"),
        ("verify:\n\ttests: a", 2, "not tabs"),
        ("setup: a\n---\nsetup: b", 3, "one document"),
        ("setup: a\n\0", 2, "NUL"),
        ("setup: \"a\\0\"", 1, "NUL"),
    ] {
        let error = error(text.as_bytes());
        let start = format!(".github/devart.yml, line {line}: ");
        assert!(
            error.starts_with(&start) && error.contains(cause),
            "{text}: {error}"
        );
    }
    assert!(error(b"\nsetup: caf\xe9").contains("line 2: the line is not valid UTF-8"));
    assert!(RepositoryFile::parse(&vec![b'#'; MAX_BYTES]).is_ok());
    assert!(error(&vec![b'#'; MAX_BYTES + 1]).contains("larger than 64 KiB"));
}

#[test]
fn reports_are_one_pattern_or_a_list() {
    let reports =
        |text: &str| RepositoryFile::parse(text.as_bytes()).map(|it| it.reports.join(" "));
    assert_eq!(
        reports("reports: ./out/*.xml\nsetup: x").as_deref(),
        Ok("out/*.xml")
    );
    assert_eq!(
        reports("reports:\n- a.xml\n- '**/b.xml'\nsetup: x").as_deref(),
        Ok("a.xml **/b.xml")
    );
    for text in [
        "reports: /tmp/a.xml",
        "reports: [../a.xml]",
        "reports: {a: b}",
    ] {
        assert!(reports(text).is_err(), "{text}");
    }
}
