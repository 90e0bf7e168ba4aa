//! Where git finds a repository: a folder, or a remote by HTTPS or SSH. Every other form is refused,
//! because git would run a program for some of them.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Location<'a> {
    /// An absolute path.
    Folder(&'a str),
    Remote(Remote<'a>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Remote<'a> {
    /// `https`, `http` or `ssh`.
    pub protocol: &'static str,
    pub host: &'a str,
    pub port: Option<u16>,
    /// Without the slashes around it, and without `.git`.
    pub path: &'a str,
}

const FORMS: &str =
    "must be an absolute path, https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH";

impl<'a> Location<'a> {
    /// # Errors
    /// A sentence without its subject. It never quotes the text, which may have a password.
    pub fn parse(text: &'a str) -> Result<Self, &'static str> {
        if text.len() > 2000 || text.chars().any(char::is_control) {
            return Err("must be one line of at most 2,000 bytes");
        } else if text.starts_with('/') {
            return Ok(Self::Folder(text));
        }
        let (protocol, rest) = match text.split_once("://") {
            Some(("https", rest)) => ("https", rest.split_once('/')),
            Some(("http", rest)) => ("http", rest.split_once('/')),
            Some(("ssh", rest)) => ("ssh", rest.split_once('/')),
            Some(_) => return Err(FORMS),
            None => ("ssh", text.split_once(':')),
        };
        let (authority, path) = rest.ok_or(FORMS)?;
        let (user, address) = authority.rsplit_once('@').unwrap_or(("git", authority));
        if authority.contains('@') && (protocol != "ssh" || user.contains(':')) {
            return Err("must have no user or password. git takes them from its credential helper");
        }
        let (host, port) = match address.split_once(':') {
            Some((host, port)) => (host, Some(port.parse().map_err(|_| FORMS)?)),
            None => (address, None),
        };
        let path = path.trim_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path);
        let is_valid = is_word(user, "._-") && is_word(host, "._-") && is_word(path, "._-/~+%");
        match is_valid && path.split('/').all(|it| !matches!(it, "" | "." | "..")) {
            true => Ok(Self::Remote(Remote {
                protocol,
                host,
                port,
                path,
            })),
            false => Err(FORMS),
        }
    }

    /// `local/NAME` for a folder, and the last two parts of a remote's path.
    pub fn name(&self) -> String {
        let (owner, name) = match self {
            Self::Folder(path) => {
                let path = path.trim_end_matches('/');
                let path = path
                    .strip_suffix(".git")
                    .unwrap_or(path)
                    .trim_end_matches('/');
                ("local", path.rsplit('/').next().unwrap_or_default())
            }
            Self::Remote(it) => {
                let mut parts = it.path.rsplit('/');
                let name = parts.next().unwrap_or_default();
                (parts.next().unwrap_or(it.host), name)
            }
        };
        let plain = |part: &str| {
            part.replace(
                |it: char| !it.is_ascii_alphanumeric() && !"._-".contains(it),
                "-",
            )
        };
        format!("{}/{}", plain(owner), plain(name))
    }

    /// Equal for the ways to reach one repository, such as by HTTPS and by SSH.
    pub fn key(&self) -> String {
        match self {
            Self::Folder(path) => path.trim_end_matches('/').to_owned(),
            Self::Remote(it) => format!("{}/{}", it.host, it.path).to_lowercase(),
        }
    }
}

impl Remote<'_> {
    /// An entry is `HOST` or `HOST:PORT`. Plain HTTP needs `http://` before it, since git would send
    /// the password unencrypted.
    pub fn is_listed_as(&self, entry: &str) -> bool {
        let scheme = if self.protocol == "http" {
            "http://"
        } else {
            ""
        };
        let port = self.port.map(|it| format!(":{it}")).unwrap_or_default();
        entry.eq_ignore_ascii_case(&format!("{scheme}{}{port}", self.host))
    }
}

/// A leading hyphen would make it an option of ssh or git.
fn is_word(text: &str, others: &str) -> bool {
    let is_known = |it: char| it.is_ascii_alphanumeric() || others.contains(it);
    !text.is_empty() && !text.starts_with('-') && text.chars().all(is_known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_of_a_remote_has_the_same_name_and_key() {
        for text in [
            "git@gitlab.example.org:group/acme/shop.git",
            "gitlab.example.org:/group/acme/shop",
            "ssh://git@GitLab.example.org:2222/group/acme/shop.git",
            "https://gitlab.example.org/group/acme/shop.git/",
        ] {
            let location = Location::parse(text).expect(text);
            assert_eq!(location.name(), "acme/shop");
            assert_eq!(location.key(), "gitlab.example.org/group/acme/shop");
        }
        for text in ["/src/my shop", "/src/my shop/.git", "/srv/my shop.git/"] {
            assert_eq!(Location::parse(text).expect(text).name(), "local/my-shop");
        }
    }

    #[test]
    fn a_program_an_option_or_a_password_is_refused() {
        for text in [
            "ext::sh -c id",
            "ext::id",
            "fd::7",
            "-oProxyCommand=id",
            "-oProxyCommand=id:a/b",
            "ssh://-oProxyCommand=id/a/b",
            "git@host:-upload-pack=id",
            "file:///src/shop",
            "git://host/a/b",
            "https://ada:secret@host/a/b",
            "https://token@host/a/b",
            "ssh://ada:secret@host/a/b",
            "https://host/a/b?token=secret",
            "https://host/a/../b",
            "src/shop",
            "/src/a\nb",
        ] {
            assert!(Location::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn another_port_and_plain_http_need_their_own_entries() {
        let is_listed = |text, entry| match Location::parse(text) {
            Ok(Location::Remote(it)) => it.is_listed_as(entry),
            _ => panic!("{text} is no remote"),
        };
        assert!(is_listed("https://Host/a/b", "host") && is_listed("git@host:a/b", "host"));
        assert!(is_listed("http://host:3000/a/b", "http://host:3000"));
        for text in [
            "https://host:8443/a/b",
            "http://host/a/b",
            "https://host.other/a/b",
        ] {
            assert!(!is_listed(text, "host"), "{text}");
        }
    }
}
