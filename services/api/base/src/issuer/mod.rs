//! The embedded issuer: what people sign in with where there is no Supabase Auth. What is allowed is
//! decided in the database (`sql/idempotent/access/accounts.sql` and after); endpoints are in
//! `services/api/access/src/sign_in/`.

pub mod callback;
pub mod claims;
pub mod cookies;
mod redirects;

use anyhow::Context;
use devart_kit::config::comma_separated;
use devart_kit::mail::{Letter, Mail, Mailer};
use devart_kit::secret::Secret;
use url::Url;

use crate::config::Config;
use crate::console::LANDING;
use redirects::Redirects;

/// What the endpoints share.
pub struct Issuer {
    /// Where browsers reach this API.
    pub public_url: Url,
    /// Where they may be sent.
    pub redirects: Redirects,
    /// None: nobody gets a mail.
    pub mailer: Option<Mailer>,
}

impl Issuer {
    /// # Errors
    /// When a setting cannot be used.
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
        // Where the console lets people in.
        allowed.push(format!("{public_url}login"));
        Ok(Self {
            redirects: Redirects::new(site, &allowed)?,
            mailer: Mailer::new(&config.mail)?,
            public_url,
        })
    }

    /// Where a letter's link leads in the end, as somebody wishes. None without a mail server: then
    /// it is not mailed.
    pub fn place_of_letter(&self, wish: Option<&str>) -> Option<Url> {
        self.mailer.as_ref().map(|_| self.redirects.choose(wish))
    }

    /// The letter with the link that `token` is for; after it, the person is to come to `place`.
    pub fn mail(&self, letter: Letter, to: &str, token: &Secret, place: &Url) -> Mail {
        if !letter.opens_something() {
            return letter.write(to, place.as_str());
        }
        let mut link = self.public_url.clone();
        link.set_path(&format!("{}auth/v1/verify", link.path()));
        link.query_pairs_mut()
            .append_pair("token", &token.text())
            .append_pair("redirect_to", place.as_str());
        letter.write(to, link.as_str())
    }
}
