//! Builds the file from the events of the YAML parser, which have the order of keys and their lines.

use saphyr_parser::{Event, Parser, ScalarStyle};

use crate::{Check, Error, RepositoryFile};

const KEYS: &str = "setup, services, verify and reports";
const LONGEST_NAME: usize = 100;
const MOST_REPORTS: usize = 20;

/// The start of a node, or the end of a mapping, a list or the file.
enum Token {
    Null,
    Text { text: String, is_plain: bool },
    List,
    Mapping,
    End,
}

struct Reader {
    /// With their lines.
    tokens: std::vec::IntoIter<(Token, usize)>,
}

pub fn read(source: &str) -> Result<RepositoryFile, Error> {
    let tokens = tokens(source)?.into_iter();
    let mut reader = Reader { tokens };
    let mut file = RepositoryFile::default();
    let expected = format!("the file must be a mapping with any of the keys {KEYS}");
    reader.mapping(&expected, |reader, key, line| {
        match key {
            "setup" => file.setup = reader.script(key)?,
            "services" => file.services = reader.script(key)?,
            "verify" => file.verify = reader.checks()?,
            "reports" => file.reports = reader.patterns()?,
            _ => {
                let cause = format!("unknown key {key:?}: the keys are {KEYS}");
                return Err(Error::at(line, cause));
            }
        }
        Ok(())
    })?;
    // A file may end with `---`, which starts an empty document.
    match reader.tokens.find(|it| !matches!(it.0, Token::Null)) {
        Some((_, line)) => Err(Error::at(line, "the file must contain one document only")),
        None => Ok(file),
    }
}

/// Refuses the forms in which YAML would silently change a command.
fn tokens(source: &str) -> Result<Vec<(Token, usize)>, Error> {
    let lines: Vec<&str> = source.lines().collect();
    let content = |line: usize| lines.get(line.wrapping_sub(1)).copied().unwrap_or_default();
    let mut tokens = Vec::new();
    for event in Parser::new_from_str(source) {
        let (event, span) = event.map_err(|error| {
            let line = error.marker().line().min(lines.len());
            Error::at(line, hint(content(line)).unwrap_or(error.info()))
        })?;
        let line = span.start.line();
        let token = match event {
            Event::Alias(_) | Event::Scalar(_, _, 1.., _) | Event::Scalar(_, _, _, Some(_)) => {
                let cause = "YAML's tags, anchors and aliases are not supported: a command that \
                             starts with !, & or * needs quotes";
                return Err(Error::at(line, cause));
            }
            Event::Scalar(text, ScalarStyle::Plain, ..)
                if matches!(&*text, "" | "~" | "null" | "Null" | "NULL") =>
            {
                Token::Null
            }
            Event::Scalar(text, ScalarStyle::Plain, ..) if !content(line).contains(&*text) => {
                let cause = "YAML would join this line and the next: a script of several lines \
                             needs | after its key, and a key needs a space after its colon";
                return Err(Error::at(line, hint(content(line)).unwrap_or(cause)));
            }
            Event::Scalar(text, ..) if text.contains('\0') => {
                return Err(Error::at(line, "the text contains a NUL character"));
            }
            Event::Scalar(text, style, ..) => Token::Text {
                text: text.into_owned(),
                is_plain: style == ScalarStyle::Plain,
            },
            Event::SequenceStart(..) => Token::List,
            Event::MappingStart(..) => Token::Mapping,
            Event::MappingEnd | Event::SequenceEnd => Token::End,
            _ => continue,
        };
        tokens.push((token, line));
    }
    Ok(tokens)
}

/// The usual cause of a syntax error in this line, if it has one.
fn hint(line: &str) -> Option<&'static str> {
    if line.trim_start_matches(' ').starts_with('\t') {
        Some("YAML is indented with spaces, not tabs")
    } else if line.starts_with("```") {
        Some("remove the Markdown code fence around the YAML")
    } else if line.contains('\u{a0}') {
        Some("replace the no-break space (U+00A0) with an ordinary space")
    } else if line.matches(": ").count() > 1 {
        Some("a command that contains \": \" needs quotes around all of it, or | after its key")
    } else {
        None
    }
}

impl Reader {
    fn take(&mut self) -> (Token, usize) {
        self.tokens.next().unwrap_or((Token::End, 1))
    }

    /// Calls `read_value` with each key and its line. An empty value is an empty mapping.
    fn mapping(
        &mut self,
        expected: &str,
        mut read_value: impl FnMut(&mut Self, &str, usize) -> Result<(), Error>,
    ) -> Result<(), Error> {
        match self.take() {
            (Token::Mapping, _) => {}
            (Token::Null | Token::End, _) => return Ok(()),
            (_, line) => return Err(Error::at(line, expected)),
        }
        let mut keys = std::collections::HashSet::new();
        loop {
            match self.take() {
                (Token::End, _) => return Ok(()),
                (Token::Text { text, .. }, line) if is_name(&text) => {
                    if !keys.insert(text.clone()) {
                        return Err(Error::at(line, format!("{text:?} is given twice")));
                    }
                    read_value(self, &text, line)?;
                }
                (_, line) => {
                    let cause = format!("a key must be a name of 1 to {LONGEST_NAME} characters");
                    return Err(Error::at(line, cause));
                }
            }
        }
    }

    /// `None` if the value is empty.
    fn script(&mut self, key: &str) -> Result<Option<String>, Error> {
        let (token, line) = self.take();
        let found = match token {
            Token::Null | Token::End => return Ok(None),
            // bash would run `tests: true`, and the check would always pass.
            Token::Text { text, is_plain } if is_plain && is_boolean_or_number(&text) => {
                "a boolean or a number"
            }
            Token::Text { text, .. } => return Ok(Some(text).filter(|it| !it.trim().is_empty())),
            Token::List => "a list",
            Token::Mapping => "a mapping",
        };
        let cause = format!(
            "{key} must be a shell script, not {found}: write \"{key}: |\" and indent the \
             commands below it"
        );
        Err(Error::at(line, cause))
    }

    /// One pattern, or a list.
    fn patterns(&mut self) -> Result<Vec<String>, Error> {
        let (mut token, mut line) = self.take();
        let (is_list, mut patterns) = (matches!(token, Token::List), Vec::new());
        loop {
            if is_list {
                (token, line) = self.take();
            }
            match &token {
                Token::Text { text, .. } if is_pattern(text) && patterns.len() < MOST_REPORTS => {
                    patterns.push(text.trim().trim_start_matches("./").to_owned());
                }
                Token::End => break,
                Token::Null if !is_list => (),
                _ => {
                    let cause = "reports must list up to 20 paths or patterns within the \
                                 repository, as in \"reports: build/junit/*.xml\"";
                    return Err(Error::at(line, cause));
                }
            }
            if !is_list {
                break;
            }
        }
        Ok(patterns)
    }

    fn checks(&mut self) -> Result<Vec<Check>, Error> {
        let expected = "verify must map names to commands, as in \"tests: pytest -q\"";
        let mut checks = Vec::new();
        self.mapping(expected, |reader, name, line| {
            let missing = || Error::at(line, format!("the check {name:?} has no command"));
            let command = reader.script(name)?.ok_or_else(missing)?;
            let name = name.to_owned();
            checks.push(Check { name, command });
            Ok(())
        })?;
        Ok(checks)
    }
}

fn is_name(text: &str) -> bool {
    !text.trim().is_empty()
        && text.chars().count() <= LONGEST_NAME
        && !text.contains(char::is_control)
}

fn is_pattern(text: &str) -> bool {
    let text = text.trim();
    !text.contains(char::is_control) && text.split('/').all(|it| !matches!(it, "" | ".."))
}

fn is_boolean_or_number(text: &str) -> bool {
    let booleans = ["true", "false", "yes", "no", "on", "off"];
    booleans.iter().any(|it| text.eq_ignore_ascii_case(it)) || text.parse::<f64>().is_ok()
}
