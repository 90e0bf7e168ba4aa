//! Decides which values of `--env` are secrets. A value is harmless only if it reads as words and
//! numbers, or is a path. Since a password can be a word too, a name can also make it a secret.

use std::path::Path;
use std::sync::LazyLock;

use devart_masking::MIN_BYTES;
use regex::Regex;

/// A word of a credential's name ends with one of these, as in `PGPASSWORD`.
const SIGNS: [&str; 12] = [
    "AUTH",
    "AUTHORIZATION",
    "CREDENTIAL",
    "CREDENTIALS",
    "KEY",
    "KEYS",
    "PASS",
    "PASSPHRASE",
    "PASSWD",
    "PASSWORD",
    "SECRET",
    "TOKEN",
];
/// The same for words that end too many others.
const WHOLE_SIGNS: [&str; 4] = ["PAT", "PWD", "SECRETS", "TOKENS"];
/// A name that ends with one of these words says where a credential is.
const PLACES: [&str; 4] = ["DIR", "FILE", "PATH", "SOCK"];
const SWITCHES: [&str; 7] = ["false", "no", "none", "off", "on", "true", "yes"];
/// A random part of this length is a secret even without the rest of its value.
const MIN_PART_BYTES: usize = 16;

/// A word in lower, upper or camel case with a version, a number with a unit, a name such as
/// `k8scluster`, a resolution, or a time.
static WORD: LazyLock<Regex> = LazyLock::new(|| {
    let word = "[a-z]{1,19}|[A-Z]{1,15}|[a-z]{0,15}([A-Z]{1,4}[a-z]{1,15})+([A-Z]{2,3})?";
    let other = "[a-z]{1,5}[0-9]{1,2}[a-z]{4,12}|[0-9]{3,4}x[0-9]{3,4}|[0-9]{8}T[0-9]{4,6}Z?";
    Regex::new(&format!(
        "^(({word})[0-9]{{0,4}}|v?[0-9]{{1,14}}[a-zA-Z]{{0,2}}|{other})$"
    ))
    .expect("the pattern is valid")
});

/// Whether the name suggests a credential, and the value is no switch, small number or path.
pub fn is_credential(name: &str, value: &str) -> bool {
    let name = name.to_uppercase();
    let words = Vec::from_iter(name.split(|it: char| !it.is_ascii_alphabetic()));
    // Whoever has a webhook's URL can post to it.
    let is_sign = |word: &&str| {
        WHOLE_SIGNS.contains(word)
            || SIGNS.iter().any(|it| word.ends_with(it))
            || *word == "WEBHOOK" && value.starts_with("https://")
    };
    let is_setting = SWITCHES.iter().any(|it| value.eq_ignore_ascii_case(it))
        || value.len() < MIN_BYTES && value.bytes().all(|it| it.is_ascii_digit())
        || is_path(value);
    words.iter().any(is_sign) && !words.last().is_some_and(|it| PLACES.contains(it)) && !is_setting
}

/// The secrets in a value of any name: the logins of URLs, and whatever has a random part.
pub fn secrets_in(value: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let items = value.split(|it: char| it.is_whitespace() || "\"'".contains(it));
    for item in items.filter(|it| !is_path(it.split_once('=').map_or(it, |it| it.1))) {
        // Without its login, the URL of a registry or a database can be harmless.
        let mut rest = item.to_owned();
        for login in logins(item) {
            rest = rest.replace(login, "");
            found.push(login);
        }
        found.extend(random_parts(&rest).next().map(|_| item));
        found.extend(random_parts(item).filter(|it| it.len() >= MIN_PART_BYTES));
    }
    found
}

fn random_parts(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|it: char| !it.is_ascii_alphanumeric());
    parts.filter(|it| it.len() >= MIN_BYTES && !WORD.is_match(it))
}

/// Base64 can begin with a slash too, so the first folder must exist.
fn is_path(value: &str) -> bool {
    let top = value.strip_prefix('/').and_then(|it| it.split('/').next());
    top.is_some_and(|it| !it.is_empty() && Path::new("/").join(it).is_dir())
        || ["./", "../", "~/"].iter().any(|it| value.starts_with(it))
}

/// The `user:password` or the token of each URL in a value.
fn logins(value: &str) -> impl Iterator<Item = &str> {
    value.split("://").skip(1).filter_map(|rest| {
        let authority = rest.split(['/', '?', '#']).next()?;
        let login = authority.rsplit_once('@')?.0;
        // A user's name alone, such as `postgres`, is no secret.
        let shortest = if login.contains(':') { MIN_BYTES } else { 20 };
        (login.len() >= shortest).then_some(login)
    })
}
