//! The processes of this machine.

use std::fs;

/// How many processes of this machine were called with this word.
pub fn processes(word: &str) -> usize {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let called = entries.filter_map(|it| fs::read(it.path().join("cmdline")).ok());
    called
        .filter(|it| {
            it.split(|byte| *byte == 0)
                .any(|part| part == word.as_bytes())
        })
        .count()
}
