//! The allowlist of redirect URLs. A redirect to any other URL would leak the sign-in code.

use anyhow::Context;
use url::Url;

/// Longer redirect URLs are ignored, because the URL becomes part of an email link.
const LONGEST: usize = 500;

/// The redirect URLs of an installation.
pub struct Redirects {
    site: Url,
    allowed: Vec<Url>,
}

impl Redirects {
    /// `site` is the default, used when no URL is requested or the requested one is not allowed.
    ///
    /// # Errors
    /// When an entry of `allowed` is not a valid URL.
    pub fn new(site: Url, allowed: &[String]) -> anyhow::Result<Self> {
        let parse = |text: &String| {
            let url = Url::parse(text);
            url.with_context(|| format!("API_REDIRECT_URLS: {text} is not a valid URL"))
        };
        Ok(Self {
            allowed: allowed.iter().map(parse).collect::<anyhow::Result<_>>()?,
            site,
        })
    }

    /// Returns the requested URL if it is allowed, otherwise the default.
    pub fn choose(&self, wish: Option<&str>) -> Url {
        let wish = wish.filter(|text| text.len() <= LONGEST);
        let wish = wish.and_then(|text| Url::parse(text).ok());
        let allowed = || self.allowed.iter().chain([&self.site]);
        wish.filter(|url| allowed().any(|place| is_within(url, place)))
            .unwrap_or_else(|| self.site.clone())
    }
}

/// Whether `url` is `place` or a path below it.
fn is_within(url: &Url, place: &Url) -> bool {
    let origin = |url: &Url| {
        let host = url.host_str().map(str::to_owned);
        (url.scheme().to_owned(), host, url.port_or_known_default())
    };
    let below = url.path().strip_prefix(place.path().trim_end_matches('/'));
    origin(url) == origin(place)
        && url.username().is_empty()
        && url.password().is_none()
        && below.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(wish: &str) -> String {
        let site = Url::parse("https://console.example.org/").expect("an address");
        let allowed = ["http://localhost:3000/app".to_owned()];
        let redirects = Redirects::new(site, &allowed).expect("places");
        redirects.choose(Some(wish)).into()
    }

    #[test]
    fn allowed_redirect_keeps_its_query() {
        for wish in [
            "https://console.example.org/login?next=%2Ftasks",
            "http://localhost:3000/app",
            "http://localhost:3000/app/deep?x=1",
        ] {
            assert_eq!(chosen(wish), wish);
        }
    }

    #[test]
    fn unlisted_redirect_falls_back_to_the_site_url() {
        for wish in [
            "https://evil.example.org/",
            "https://console.example.org.evil.org/",
            "https://console.example.org@evil.org/",
            "https://someone@console.example.org/",
            "http://console.example.org/",
            "https://console.example.org:444/",
            "http://localhost:3000/application",
            "http://localhost:3000/app/../elsewhere",
            "javascript:alert(1)",
            "//evil.example.org",
            "nonsense",
            &format!("https://console.example.org/{}", "a".repeat(500)),
        ] {
            assert_eq!(chosen(wish), "https://console.example.org/", "{wish}");
        }
    }
}
