//! Printing that never panics. `println!` panics on a closed pipe or a full disk.
//!
//! After a closed pipe (`devart schema | head`), further output is dropped and the command
//! continues, because it may be halfway through an installation. Any other error is saved, and
//! [`failure`] returns it at the end.

use std::fmt::Arguments;
use std::fs::File;
use std::io::{Error, ErrorKind, Write};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use devart_kit::invisible::{is_invisible, is_joiner};

static FAILURE: OnceLock<String> = OnceLock::new();
static DIVERTED: Mutex<Option<File>> = Mutex::new(None);

/// Prints a line to standard output.
#[macro_export]
macro_rules! say {
    ($($text:tt)*) => { $crate::output::line(format_args!($($text)*)) };
}

/// Prints a line to standard error.
#[macro_export]
macro_rules! warn {
    ($($text:tt)*) => { $crate::output::warning(format_args!($($text)*)) };
}

/// Implements [`say!`](crate::say). Escapes control characters, so that no text can control the
/// terminal.
pub fn line(text: Arguments) {
    // A single write, so that lines from two threads or processes do not interleave.
    print(&format!("{}\n", shown(&text.to_string())));
}

/// Escapes control and invisible characters, except line breaks.
pub fn shown(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match character != '\n' && is_hidden(character) {
            true => shown.extend(character.escape_unicode()),
            false => shown.push(character),
        }
    }
    shown
}

/// As [`shown`], but also replaces line breaks, so that the text cannot fake a line of devart's own
/// output.
pub fn one_line(text: &str) -> String {
    shown(&text.replace('\n', " "))
}

/// Pretty-printed JSON. Invisible characters become JSON escapes, so the value is unchanged.
pub fn json(value: &serde_json::Value) -> String {
    json_text(&format!("{value:#}"))
}

/// As [`json`], for text whose members must keep their order.
pub fn json_text(text: &str) -> String {
    let mut shown = String::new();
    // In valid JSON, these two occur only between values.
    for character in text.chars().filter(|it| !matches!(it, '\t' | '\r')) {
        match character != '\n' && is_hidden(character) {
            true => {
                let mut units = [0; 2];
                let units = character.encode_utf16(&mut units).iter();
                shown.extend(units.map(|unit| format!("\\u{unit:04x}")));
            }
            false => shown.push(character),
        }
    }
    shown
}

/// Whether a character is a control or invisible one. The joiners used in emoji are exempt.
fn is_hidden(character: char) -> bool {
    is_invisible(character) && !is_joiner(character)
}

/// Prints immediately, without a line break or escaping. Use it for devart's own terminal codes.
pub fn print(text: &str) {
    match diverted().as_mut() {
        Some(file) => note(file.write_all(text.as_bytes())),
        None => to_terminal(text),
    }
}

/// Sends standard output to a file, or with `None` to the terminal again.
pub fn divert(file: Option<File>) {
    *diverted() = file;
}

/// Prints a line, and also shows it on the terminal while output is diverted.
pub fn headline(text: &str) {
    line(format_args!("{text}"));
    if diverted().is_some() {
        to_terminal(&format!("{}\n", shown(text)));
    }
}

fn diverted() -> MutexGuard<'static, Option<File>> {
    DIVERTED.lock().unwrap_or_else(PoisonError::into_inner)
}

fn to_terminal(text: &str) {
    let mut output = std::io::stdout().lock();
    let printed = output.write_all(text.as_bytes());
    note(printed.and_then(|()| output.flush()));
}

/// Implements [`warn!`](crate::warn).
pub fn warning(text: Arguments) {
    let _ = std::io::stderr()
        .lock()
        .write_all(format!("{}\n", shown(&text.to_string())).as_bytes());
}

fn note(printed: Result<(), Error>) {
    match printed {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            let _ = FAILURE.set(error.to_string());
        }
        _ => {}
    }
}

/// The error that prevented printing, if any.
pub fn failure() -> Option<&'static str> {
    FAILURE.get().map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOSTILE: &str = "a\u{1b}[2Kb\u{202E}c\u{200B}\td\ne";

    #[test]
    fn terminal_control_characters_are_escaped() {
        let expected = "a\\u{1b}[2Kb\\u{202e}c\\u{200b}\\u{9}d";
        assert_eq!(shown(HOSTILE), format!("{expected}\ne"));
        assert_eq!(one_line(HOSTILE), format!("{expected} e"));
        assert_eq!(shown(&shown(HOSTILE)), shown(HOSTILE));
        assert_eq!(shown("\u{fc}ber \u{1F600}\n"), "\u{fc}ber \u{1F600}\n");
    }

    #[test]
    fn escaped_json_keeps_its_value() {
        let value = serde_json::json!({HOSTILE: [HOSTILE, "\u{E0041}\u{9b}"]});
        let text = json(&value);
        assert_eq!(shown(&text), text);
        assert_eq!(
            serde_json::from_str::<serde_json::Value>(&text).ok(),
            Some(value)
        );
    }
}
