//! The embedded issuer, which signs users in when there is no Supabase Auth. The rules are in the
//! database (`sql/idempotent/access/accounts.sql` and related files), and the endpoints are in
//! `services/api/access/src/sign_in/`.

pub mod callback;
pub mod claims;
pub mod cookies;
mod redirects;

use anyhow::Context;
use devart_kit::config::comma_separated;
use devart_kit::mail::{Mail, Mailer, Template};
use devart_kit::secret::Secret;
use url::Url;

use crate::config::Config;
use crate::console::LANDING;
use redirects::Redirects;

/// State that the sign-in endpoints share.
pub struct Issuer {
    /// The URL at which browsers reach this API.
    pub public_url: Url,
    /// The allowed redirect URLs.
    pub redirects: Redirects,
    /// `None` if email is not configured.
    pub mailer: Option<Mailer>,
}

impl Issuer {
    /// # Errors
    /// When a setting is invalid.
    pub fn new(config: &Config, has_console: bool) -> anyhow::Result<Self> {
        let args = &config.issuer;
        let public_url = match args.public_url.trim() {
            "" if config.tls.files()?.is_some() => format!("https://{}", config.bind),
            "" => format!("http://{}", config.bind),
            url => url.trim_end_matches('/').to_owned(),
        };
        let public_url = Url::parse(&format!("{public_url}/"));
        let public_url = public_url.context("API_PUBLIC_URL is not a valid URL")?;
        let site = match args.site_url.trim() {
            "" if has_console => public_url.join(LANDING),
            "" => public_url.join("account"),
            url => Url::parse(url),
        };
        let site = site.context("API_SITE_URL is not a valid URL")?;
        let mut allowed = comma_separated(&args.redirect_urls);
        // The console's login pages are always allowed.
        allowed.push(format!("{public_url}login"));
        Ok(Self {
            redirects: Redirects::new(site, &allowed)?,
            mailer: Mailer::new(&config.mail)?,
            public_url,
        })
    }

    /// The redirect URL for an email's link: `wish` if it is allowed, otherwise the default.
    /// Returns `None` without a mail server, in which case no email is sent.
    pub fn email_redirect(&self, wish: Option<&str>) -> Option<Url> {
        self.mailer.as_ref().map(|_| self.redirects.choose(wish))
    }

    /// Builds an email whose link redeems `token` and then redirects to `place`.
    pub fn mail(&self, template: Template, to: &str, token: &Secret, place: &Url) -> Mail {
        if !template.opens_something() {
            return template.write(to, place.as_str());
        }
        let mut link = self.public_url.clone();
        link.set_path(&format!("{}auth/v1/verify", link.path()));
        link.query_pairs_mut()
            .append_pair("token", &token.text())
            .append_pair("redirect_to", place.as_str());
        template.write(to, link.as_str())
    }
}
