//! Rejects secrets that can be guessed or found in a manual. No devart program starts with such a
//! secret (docs/design/api.md).

use std::net::IpAddr;

use anyhow::{bail, ensure};
use devart_core::libpq_url::{self, Login};

/// Example secrets, reduced to letters and digits. They come from the Supabase CLI and its
/// `.env.example`, the PostgREST tutorial, jwt.io, and common placeholders.
const PUBLISHED: [&str; 9] = [
    "supersecretjwttoken",
    "supersecretandlongpostgrespassword",
    "reallyreallyreallyreallyverysafe",
    "astringsecretatleast256bitslong",
    "your256bitsecret",
    "yoursecret",
    "changeme",
    "abcdefghijklmnopqrstuvwxyz",
    "qwertyuiopasdfghjkl",
];

/// Default passwords and the most common guesses.
const DEFAULT_PASSWORDS: [&str; 8] = [
    "12345678",
    "123456789",
    "1234567890",
    "passw0rd",
    "password",
    "password1",
    "postgres",
    "rabbitmq",
];

/// The minimum length for a kind of secret, and the advice to show for a weak one.
struct Purpose {
    fewest_bytes: usize,
    remedy: &'static str,
}

/// An HS256 key must be as long as the hash. Any token lets an attacker guess the key offline.
const SIGNS: Purpose = Purpose {
    fewest_bytes: 32,
    remedy: "tokens could be forged; generate a new secret: openssl rand -hex 32",
};

const OPENS: Purpose = Purpose {
    fewest_bytes: 16,
    remedy: "it could be guessed; generate a new secret: openssl rand -hex 32",
};

const OPENS_ELSEWHERE: Purpose = Purpose {
    fewest_bytes: 16,
    remedy: "this does not look like a real credential; copy it again, or unset it if none is \
        needed",
};

/// The same minimum as for user passwords ([`crate::password`]), because guessing requires attempts
/// that the server can see.
const LOGS_IN: Purpose = Purpose {
    fewest_bytes: 8,
    remedy: "it could be guessed; set a stronger password for that login",
};

/// Rejects a weak SUPABASE_JWT_SECRET, which would allow forged tokens.
///
/// # Errors
/// When it is missing, short, a known example or repetitive. The error does not contain it.
pub fn require_signing_secret(secret: &str) -> anyhow::Result<()> {
    judge("SUPABASE_JWT_SECRET", secret, &SIGNS)
}

/// Rejects a weak secret that authenticates callers to this process.
///
/// # Errors
/// As for [`require_signing_secret`].
pub fn require_secret(setting: &str, secret: &str) -> anyhow::Result<()> {
    judge(setting, secret, &OPENS)
}

/// Rejects a key or token that cannot be a real credential for the server at `url`. Servers on this
/// machine are exempt, since they may accept any value.
///
/// # Errors
/// As for [`require_signing_secret`].
pub fn require_token(setting: &str, token: &str, url: &str) -> anyhow::Result<()> {
    match login_in(url) {
        Some(login) if is_here(&login.host) => Ok(()),
        _ => judge(setting, token, &OPENS_ELSEWHERE),
    }
}

/// Rejects a URL with a weak password. `what` names the password in the error.
///
/// # Errors
/// As for [`require_login`].
pub fn require_password(what: &str, url: &str) -> anyhow::Result<()> {
    // A URL that cannot be parsed is rejected later, by the code that uses it.
    login_in(url).map_or(Ok(()), |login| require_login(what, &login))
}

/// Rejects a weak password. Servers on this machine are exempt: only local users reach them, and
/// their operator may have chosen any password.
///
/// # Errors
/// When it is short, a default, the user name, a known example or repetitive.
pub fn require_login(what: &str, login: &Login) -> anyhow::Result<()> {
    if login.password.is_empty() || is_here(&login.host) {
        return Ok(());
    }
    judge(what, &login.password, &LOGS_IN)?;
    ensure!(
        login.password != login.user,
        "{what} is the user's name: {}",
        LOGS_IN.remedy
    );
    Ok(())
}

fn judge(what: &str, secret: &str, purpose: &Purpose) -> anyhow::Result<()> {
    let Purpose {
        fewest_bytes,
        remedy,
    } = purpose;
    let length = secret.trim().len();
    ensure!(length > 0, "{what} is missing: {remedy}");
    ensure!(
        length >= *fewest_bytes,
        "{what} has {length} bytes and needs {fewest_bytes}: {remedy}"
    );
    let letters = letters_and_digits(secret);
    let is_published = PUBLISHED.iter().any(|known| letters.contains(known));
    if is_published || DEFAULT_PASSWORDS.contains(&letters.as_str()) {
        bail!("{what} is a well-known example value: {remedy}");
    }
    ensure!(
        !repeats_itself(secret.trim().as_bytes()),
        "{what} repeats itself: {remedy}"
    );
    Ok(())
}

/// Extracts the user, password and host, which have the same syntax in all URL schemes.
fn login_in(url: &str) -> Option<Login> {
    let (_, address) = url.split_once("://")?;
    let address = address.split(['/', '?', '#']).next()?;
    libpq_url::login(&format!("postgres://{address}")).ok()
}

/// Whether a host is this machine: loopback, a socket directory, or empty.
fn is_here(host: &str) -> bool {
    host.is_empty()
        || host.starts_with('/')
        || host.eq_ignore_ascii_case("localhost")
        || host
            .parse()
            .is_ok_and(|address: IpAddr| address.is_loopback())
}

fn letters_and_digits(text: &str) -> String {
    let kept = text.chars().filter(char::is_ascii_alphanumeric);
    kept.map(|it| it.to_ascii_lowercase()).collect()
}

/// Whether the bytes are a repetition of a shorter sequence.
fn repeats_itself(bytes: &[u8]) -> bool {
    (1..=bytes.len() / 2).any(|piece| bytes[piece..] == bytes[..bytes.len() - piece])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_short_or_published_secret_is_refused_with_advice() {
        for (secret, why) in [
            ("", "missing"),
            ("  \n ", "missing"),
            ("hunter2", "has 7 bytes"),
            (
                "super-secret-jwt-token-with-at-least-32-characters-long",
                "well-known",
            ),
            (
                "your-super-secret-jwt-token-with-at-least-32-characters-long",
                "well-known",
            ),
            ("reallyreallyreallyreallyverysafe", "well-known"),
            ("a-string-secret-at-least-256-bits-long", "well-known"),
            ("CHANGE_ME_CHANGE_ME_CHANGE_ME_CHANGE_ME", "well-known"),
            (&*"x".repeat(64), "repeats"),
            ("12345678901234567890123456789012", "repeats"),
        ] {
            let error = require_signing_secret(secret).expect_err(secret);
            let error = error.to_string();
            assert!(error.contains(why), "{secret}: {error}");
            assert!(error.contains("openssl rand"), "{error}");
            assert!(
                secret.trim().is_empty() || !error.contains(secret),
                "{error}"
            );
        }
    }

    #[test]
    fn random_secret_is_accepted() {
        let mut bytes = [0_u8; 32];
        for _ in 0..100 {
            rand::fill(&mut bytes);
            let secret = hex::encode(bytes);
            assert!(require_signing_secret(&secret).is_ok(), "{secret}");
            assert!(require_secret("A", &secret[..16]).is_ok(), "{secret}");
        }
    }

    #[test]
    fn any_secret_is_accepted_for_a_local_server() {
        for url in [
            "http://127.0.0.1:8095/v1",
            "http://localhost",
            "https://[::1]:1/",
        ] {
            assert!(require_token("A_TOKEN", "any", url).is_ok(), "{url}");
        }
        for url in [
            "https://api.example.org/v1",
            "http://10.0.0.1",
            "http://localhost.example.org",
            "none",
        ] {
            let error = require_token("A_TOKEN", "any", url).expect_err(url);
            assert!(error.to_string().contains("A_TOKEN"), "{error}");
        }
    }

    #[test]
    fn weak_password_is_refused_unless_the_server_is_local() {
        let judge = |login: &str, host: &str| {
            require_password("the password", &format!("amqp://{login}{host}:5672/vhost"))
        };
        for (login, why) in [
            ("me:x@", "has 1 bytes"),
            ("guest:guest@", "has 5 bytes"),
            ("me:%21%21%21@", "has 3 bytes"),
            ("me:Password@", "well-known"),
            ("operator:operator@", "user's name"),
            ("me:abcdabcd@", "repeats"),
        ] {
            let error = judge(login, "mq.example.org").expect_err(login);
            assert!(error.to_string().contains(why), "{login}: {error}");
            assert!(judge(login, "127.0.0.1").is_ok(), "{login}");
        }
        for login in ["", "me@", "me:correct%20horse@"] {
            assert!(judge(login, "mq.example.org").is_ok(), "{login}");
        }
    }

    #[test]
    fn example_settings_publish_no_secret() {
        let example = include_str!("../../../.env.example");
        let mut lines = example.lines().map(|line| line.trim_start_matches('#'));
        let line = lines.find(|line| line.starts_with("SUPABASE_JWT_SECRET="));
        assert_eq!(line, Some("SUPABASE_JWT_SECRET="));
    }
}
