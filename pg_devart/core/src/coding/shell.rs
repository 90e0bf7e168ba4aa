//! Finds the commands of a bash script, and how their statuses are used. Bash checks the syntax.
//!
//! This runs in Postgres, so it reads each byte once and limits its depth. The available parsers
//! either backtrack without a bound, or misread `! { a; } | b`.

mod words;

const MAX_DEPTH: usize = 40;
/// Longer operators come first.
const REDIRECTIONS: [&str; 12] = [
    "<<<", "<<-", "&>>", "<<", "<&", ">&", "<>", ">>", ">|", "&>", "<", ">",
];

/// A simple command, `[[ ... ]]`, `(( ... ))`, or assignments, which have the name `=`.
#[derive(Debug, Default)]
pub struct Command<'a> {
    /// The offset of its name in the script.
    pub name_at: usize,
    /// Its name and arguments as they are written.
    pub words: Vec<&'a str>,
    /// Whether a redirection opens a file other than `/dev/null`.
    pub opens_file: bool,
    /// The number of `$(...)` and `<(...)` around it.
    pub substitutions: usize,
    pub is_in_background: bool,
    /// The command that gives the status of what follows its `||`.
    pub fallback: Option<usize>,
    pub is_piped: bool,
    /// If it is piped: the command that gives the status of its pipeline's last part.
    pub reader: Option<usize>,
}

#[derive(Debug, Default)]
pub struct Script<'a> {
    pub commands: Vec<Command<'a>>,
    /// For each `!` outside a condition, the command whose status it negates, if there is only one.
    pub negations: Vec<Option<usize>>,
    pub functions: Vec<&'a str>,
}

/// The offset at which the script cannot be read.
#[derive(Debug, PartialEq, Eq)]
pub struct Unreadable(pub usize);

pub fn read(text: &str) -> Result<Script<'_>, Unreadable> {
    let mut reader = Reader {
        text,
        ..Reader::default()
    };
    reader.list(End::OfText)?;
    Ok(reader.script)
}

/// The index of the command that gives a construct its status.
type Last = Result<Option<usize>, Unreadable>;

#[derive(Clone, Copy)]
enum End {
    OfText,
    Operator(&'static str),
    Keyword(&'static str),
    OfCase,
}

#[derive(Default)]
struct Reader<'a> {
    text: &'a str,
    at: usize,
    depth: usize,
    substitutions: usize,
    is_in_backticks: bool,
    /// The command that gave the latest substitution its status.
    substituted: Option<usize>,
    /// The delimiters of the here-documents that begin on the next line.
    documents: Vec<String>,
    script: Script<'a>,
}

impl<'a> Reader<'a> {
    fn nested<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, Unreadable>,
    ) -> Result<T, Unreadable> {
        self.require(self.depth < MAX_DEPTH)?;
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    fn require(&self, condition: bool) -> Result<(), Unreadable> {
        condition.then_some(()).ok_or(Unreadable(self.at))
    }

    fn list(&mut self, end: End) -> Last {
        let mut last = None;
        let mut is_condition = matches!(end, End::Keyword("fi" | "done"));
        loop {
            self.skip_lines();
            let has_ended = match end {
                End::OfText => self.rest().is_empty(),
                End::Operator(operator) => self.take(operator),
                End::Keyword(keyword) => self.take_keyword(keyword),
                End::OfCase => {
                    self.is_at_keyword("esac") || [";;&", ";;", ";&"].iter().any(|it| self.take(it))
                }
            };
            if has_ended {
                return Ok(last);
            }
            let mut separators = ["then", "elif", "else", "do"].into_iter();
            if let Some(separator) = separators.find(|it| self.take_keyword(it)) {
                is_condition = separator == "elif";
                continue;
            } else if self.take(";") {
                continue;
            }
            let (first, negations) = (self.script.commands.len(), self.script.negations.len());
            last = self.alternatives()?;
            if is_condition {
                self.script.negations.truncate(negations);
            }
            if self.take("&") {
                for command in &mut self.script.commands[first..] {
                    command.is_in_background = true;
                }
            }
        }
    }

    /// Pipelines that are joined with `&&` and `||`.
    fn alternatives(&mut self) -> Last {
        let mut failing: Option<usize> = None;
        loop {
            let is_negated = self.take_negation();
            let last = self.pipeline()?;
            if let Some(index) = failing.take() {
                self.script.commands[index].fallback = last;
            }
            if is_negated {
                self.script.negations.push(last);
            }
            if self.take("||") {
                failing = last.filter(|_| !is_negated);
            } else if !self.take("&&") {
                return Ok(last);
            }
            self.skip_lines();
        }
    }

    fn take_negation(&mut self) -> bool {
        let mut is_negated = false;
        loop {
            if self.take_keyword("!") {
                is_negated = true;
            } else if self.take_keyword("time") {
                self.take_keyword("-p");
            } else {
                return is_negated;
            }
        }
    }

    fn pipeline(&mut self) -> Last {
        let mut piped = Vec::new();
        loop {
            let is_group = self.is_at("(") || self.is_at_keyword("{");
            let last = self.nested(Self::command)?;
            if self.is_at("||") || !(self.take("|&") || self.take("|")) {
                for index in piped {
                    let command: &mut Command<'_> = &mut self.script.commands[index];
                    (command.is_piped, command.reader) = (true, last);
                }
                return Ok(last);
            }
            piped.extend(last.filter(|_| !is_group));
            self.skip_lines();
        }
    }

    fn command(&mut self) -> Last {
        let name_at = self.at;
        let mut last = None;
        if self.is_at("((") {
            self.at += 1;
            self.until(b')', false)?;
            last = self.add_builtin(name_at, "((");
        } else if self.take_keyword("[[") {
            self.condition()?;
            last = self.add_builtin(name_at, "[[");
        } else if self.take("(") {
            last = self.list(End::Operator(")"))?;
        } else if self.take_keyword("{") {
            last = self.list(End::Keyword("}"))?;
        } else if self.take_keyword("if") {
            self.list(End::Keyword("fi"))?;
        } else if self.take_keyword("while") || self.take_keyword("until") {
            self.list(End::Keyword("done"))?;
        } else if self.take_keyword("for") {
            self.for_loop()?;
        } else if self.take_keyword("case") {
            self.case()?;
        } else if self.take_keyword("function") {
            let name = self.word()?;
            return self.function(name);
        } else {
            return self.simple_command();
        }
        // A group whose file is missing fails with 1, and none of its commands runs.
        while let Some(opens_file) = self.redirection()? {
            last = last.filter(|_| !opens_file);
        }
        Ok(last)
    }

    fn add_builtin(&mut self, name_at: usize, name: &'static str) -> Option<usize> {
        self.script.commands.push(Command {
            name_at,
            words: vec![name],
            substitutions: self.substitutions,
            ..Command::default()
        });
        Some(self.script.commands.len() - 1)
    }

    fn condition(&mut self) -> Result<(), Unreadable> {
        loop {
            self.skip_lines();
            if self.take_keyword("]]") {
                return Ok(());
            }
            self.require(!self.rest().is_empty())?;
            if self.word()?.is_empty() {
                self.at += 1;
            }
        }
    }

    fn for_loop(&mut self) -> Result<(), Unreadable> {
        if self.take("(") {
            self.until(b')', false)?;
        } else {
            self.word()?;
            self.skip_lines();
            if self.take_keyword("in") {
                while !self.word()?.is_empty() {}
            }
        }
        self.list(End::Keyword("done")).map(drop)
    }

    fn case(&mut self) -> Result<(), Unreadable> {
        self.word()?;
        self.skip_lines();
        self.take_keyword("in");
        loop {
            self.skip_lines();
            if self.take_keyword("esac") {
                return Ok(());
            }
            self.take("(");
            while !self.word()?.is_empty() && self.take("|") {}
            let is_closed = self.take(")");
            self.require(is_closed)?;
            self.list(End::OfCase)?;
        }
    }

    /// What follows a function's name.
    fn function(&mut self, name: &'a str) -> Last {
        self.script.functions.push(name);
        if self.take("(") {
            self.take(")");
        }
        self.skip_lines();
        self.nested(Self::command).map(|_| None)
    }

    fn simple_command(&mut self) -> Last {
        let (start, mut command) = (self.at, Command::default());
        self.substituted = None;
        loop {
            if let Some(opens_file) = self.redirection()? {
                command.opens_file |= opens_file;
                continue;
            }
            let (at, word) = (self.at, self.word()?);
            if word.is_empty() {
                break;
            } else if !command.words.is_empty() {
                command.words.push(word);
            } else if self.is_at("(") {
                return self.function(word);
            } else if !words::is_assignment(word) {
                (command.name_at, command.words) = (at, vec![word]);
            }
        }
        self.require(self.at > start)?;
        if command.words.is_empty() {
            let last = self.substituted.or_else(|| self.add_builtin(start, "="));
            return Ok(last.filter(|_| !command.opens_file));
        }
        command.substitutions = self.substitutions;
        self.script.commands.push(command);
        Ok(Some(self.script.commands.len() - 1))
    }

    /// Reads one redirection, if there is one, and returns whether it opens a file.
    fn redirection(&mut self) -> Result<Option<bool>, Unreadable> {
        self.skip_blanks();
        let digits = self.rest().iter().take_while(|it| it.is_ascii_digit());
        let rest = &self.rest()[digits.count()..];
        let operator = REDIRECTIONS
            .iter()
            .find(|it| rest.starts_with(it.as_bytes()));
        let is_substitution = matches!(rest, [b'<' | b'>', b'(', ..]);
        let Some(&operator) = operator.filter(|_| !is_substitution) else {
            return Ok(None);
        };
        self.at = self.text.len() - rest.len() + operator.len();
        let target = self.word()?;
        self.require(!target.is_empty())?;
        if matches!(operator, "<<" | "<<-") {
            self.documents.push(target.replace(['\'', '"', '\\'], ""));
        }
        let has_file = !operator.starts_with("<<") && !operator.ends_with('&');
        Ok(Some(has_file && target != "/dev/null"))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn each_command_is_found_and_no_text_is_taken_for_one() {
        for (text, names) in [
            ("a x | b && c || d; e & f", "a b c d e f"),
            ("X=1 Y=$(a) b 2>&1 <x >y z # c", "a b"),
            (
                "a 'b; $(c)' \"d; $(e \")\") `f`\" $'g\\'; h' \\; i\\\n j",
                "e f a",
            ),
            ("if a; then b; elif c\nthen d; else e; fi >x", "a b c d e"),
            (
                "for x in do $(a); do b; done; for ((;;)); do c; done",
                "a b c",
            ),
            ("while a; do b; done < <(c)", "a b c"),
            ("case $(a) in (x|y) b;; z) ;& *) c; esac; d", "a b c d"),
            ("[[ x =~ ^(y|z)$ && $(a) < b ]] && (( (1) < 2 ))", "a [[ (("),
            ("f() { a; }; function g\n{ b; }; x=(c d); e", "a b e"),
            (
                "a <<-'END' | b\n\tc $(d)\n\tEND\ne ${x:-$(f)} $((1 + (2)))",
                "a b f e",
            ),
            ("a\n(b)\nx=1\n(c)", "a b c"),
            ("time ! (a) |\n  { b é; } |& c <<<d", "a b c"),
        ] {
            let script = read(text).unwrap_or_else(|it| panic!("{text}: {it:?}"));
            let commands = script.commands.iter().filter(|it| it.words[0] != "=");
            let found = Vec::from_iter(commands.clone().map(|it| it.words[0]));
            assert_eq!(found.join(" "), names, "{text}");
            for command in commands {
                assert!(text[command.name_at..].starts_with(command.words[0]));
            }
        }
    }

    #[test]
    fn an_unfinished_or_very_deep_script_is_unreadable() {
        let deep = ["(", "$(", "\"${", "if ", "f() "].map(|it| it.repeat(3000));
        let unfinished = [
            "a 'b", "a \"$(b)", "a |", "a &&", "(a", "a )", "a >", "[[ a",
        ];
        for text in deep.iter().map(String::as_str).chain(unfinished) {
            assert!(read(text).is_err(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_read_to_an_end(
            text in r#"([ab é!#$&(){}<>|;'"`\\\n=]|\[\[ |case |for | in |<<a|function ){0,40}"#
        ) {
            for command in read(&text).map(|it| it.commands).unwrap_or_default() {
                let name = command.words[0];
                prop_assert!(name == "=" || text[command.name_at..].starts_with(name));
            }
        }
    }
}
