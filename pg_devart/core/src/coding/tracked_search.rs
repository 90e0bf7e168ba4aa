//! Recognizes the goals that only read tracked files, and so need neither `setup` nor the history.

use super::goal;
use super::shell::Command;

/// The letters of the options without a value.
const GREP_LETTERS: &str = "EFGHILPachilnoqsvwxz";
const LIST_LETTERS: &str = "csz";
const LONG_OPTIONS: &str = "--all-match --and --basic-regexp --cached --count --error-unmatch \
    --extended-regexp --files-with-matches --files-without-match --fixed-strings --full-name \
    --ignore-case --invert-match --line-number --line-regexp --name-only --no-color --not \
    --only-matching --or --perl-regexp --quiet --stage --text --word-regexp";

/// Whether its result on a bare checkout of one commit is the same as after `setup`.
pub fn reads_only_tracked_files(command: &str) -> bool {
    let command = goal::cleaned(command);
    let Ok(script) = goal::read(&command) else {
        return false;
    };
    let is_plain = |it: &Command<'_>| {
        // What precedes a name may be an assignment, such as that of GIT_DIR.
        let before = command[..it.name_at].trim_end_matches([' ', '\t']);
        (before.is_empty() || before.ends_with(['!', '&', '|', ';', '\n', '(', '{']))
            && !(it.opens_file || it.is_in_background || it.substitutions > 0)
            && !it.words.iter().any(|it| has_expansion(it))
    };
    script.functions.is_empty()
        && !script.commands.is_empty()
        && script
            .commands
            .iter()
            .all(|it| is_plain(it) && searches(it))
}

fn searches(command: &Command<'_>) -> bool {
    let up_to_paths = |words: &[&str]| words.iter().position(|it| *it == "--");
    match command.words.as_slice() {
        ["git", "grep", rest @ ..] => {
            let options = &rest[..up_to_paths(rest).unwrap_or(rest.len())];
            has_only_patterns(options)
        }
        ["git", "ls-files", rest @ ..] => {
            let options = &rest[..up_to_paths(rest).unwrap_or(rest.len())];
            options.iter().all(|it| is_option(it, LIST_LETTERS))
        }
        ["grep", rest @ ..] => has_only_patterns(rest),
        _ => false,
    }
}

/// A further operand would be a revision or a file.
fn has_only_patterns(words: &[&str]) -> bool {
    let (mut words, mut given, mut operands) = (words.iter(), 0, 0);
    while let Some(word) = words.next() {
        if *word == "-e" {
            given += usize::from(words.next().is_some());
        } else if !word.trim_start_matches(['\'', '"', '\\']).starts_with('-') {
            operands += 1;
        } else if !is_option(word, GREP_LETTERS) {
            return false;
        }
    }
    operands == usize::from(given == 0)
}

fn is_option(word: &str, letters: &str) -> bool {
    let is_short = |rest: &str| !rest.is_empty() && rest.chars().all(|it| letters.contains(it));
    word.strip_prefix('-').is_some_and(is_short) || LONG_OPTIONS.split(' ').any(|it| it == word)
}

/// `setup` can set variables.
fn has_expansion(word: &str) -> bool {
    let (mut quote, mut letters) = (None, word.chars().peekable());
    while let Some(letter) = letters.next() {
        match (quote, letter) {
            (Some(open), _) if letter == open => quote = None,
            (Some('\''), _) => (),
            (None, '\'' | '"') => quote = Some(letter),
            (_, '\\') => drop(letters.next()),
            (Some(_), '$') if letters.peek() == Some(&'"') => (),
            (_, '$' | '`') => return true,
            _ => (),
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_searches_of_tracked_files_qualify() {
        for command in [
            "! git grep -n io/ioutil",
            "git grep -qE 'a$' -- '*.py' src\r\n",
            "git grep -e a --and -e \"b$\" || ! git grep -l -w c",
            "! git ls-files | grep -q '[.]orig$'",
            "git ls-files --error-unmatch -- LICENSE >/dev/null && ! git grep old",
        ] {
            assert!(reads_only_tracked_files(command), "{command}");
        }
        for command in [
            "! test -d node_modules/left-pad",
            "! git grep --untracked a",
            "! git grep --no-index a",
            "! git grep '--untracked' a",
            "! git grep --recurse-submodules a",
            "! git grep a v1.0",
            "! git grep -e a origin/main",
            "! git grep -f patterns",
            "! git grep --typo x",
            "! git grep \"$OLD\"",
            "git grep a -- $(cat list)",
            "GIT_DIR=vendor/.git git grep a",
            "git -C vendor grep a",
            "! git ls-files -o | grep a",
            "! git ls-files | grep -r a",
            "! git ls-files | grep a lock.json",
            "! grep a <lock.json",
            "git grep a && make",
            "git() { make; }; git grep a",
            "# nothing",
        ] {
            assert!(!reads_only_tracked_files(command), "{command}");
        }
    }
}
