//! The addresses and secrets in `.devart/env`, under the names that a clone has too.

use anyhow::{Context, Result};
use devart_common::installation::password_of;
use devart_common::layout::Layout;
use devart_common::{env_file, random};
use devart_deployment::bridges::{GIT_URL, GITHUB_URL};
use devart_deployment::logins::API_ROLE;
use devart_deployment::settings::Settings;
use devart_deployment::{gateway, probe, realtime};
use devart_supervisor::reservations::Reservations;
use url::Url;

use super::parts::bridges;

/// The superuser and the database.
pub const OWNER: &str = "devart";
pub const DATABASE_URL: &str = "DATABASE_URL";
const COMMENT: &str = "Addresses and secrets of this installation. Keep it private.";

/// It is empty before the first start.
pub fn read(layout: &Layout) -> Result<Settings> {
    env_file::read(&layout.env_file())
}

/// Changes the record. The caller holds the lock `up.lock`.
pub fn update(
    layout: &Layout,
    change: impl FnOnce(&mut Settings) -> Result<()>,
) -> Result<Settings> {
    let mut settings = read(layout)?;
    change(&mut settings)?;
    env_file::write(
        &layout.env_file(),
        COMMENT,
        &Vec::from_iter(settings.clone()),
        0o600,
    )?;
    Ok(settings)
}

/// Each login's setting and role.
pub fn logins() -> Vec<(String, String)> {
    let own = [
        (DATABASE_URL, OWNER),
        ("API_DATABASE_URL", API_ROLE),
        (gateway::DATABASE_URL, gateway::ROLE),
        (realtime::DATABASE_URL, realtime::ROLE),
    ];
    let own = own.map(|(setting, role)| (setting.to_owned(), role.to_owned()));
    own.into_iter()
        .chain(bridges().map(|it| (it.database_url(), it.role())))
        .collect()
}

/// Generates the secrets that are missing, and moves from each port that is taken to a free one.
/// Nothing of this installation may be running.
pub fn settle(layout: &Layout, held: &mut Reservations) -> Result<Settings> {
    update(layout, |settings| {
        for (name, length) in [("SUPABASE_JWT_SECRET", 48), ("ADMIN_PASSWORD", 20)] {
            settings
                .entry(name.to_owned())
                .or_insert_with(|| random::word(length));
        }
        settings
            .entry("ADMIN_EMAIL".to_owned())
            .or_insert("admin@devart.local".to_owned());
        let server = port(settings.get(DATABASE_URL), 54320, held)?;
        for (setting, role) in logins() {
            let password = settings.get(&setting).and_then(|it| password_of(it));
            let password = password.unwrap_or_else(|| random::word(32));
            settings.insert(
                setting,
                format!("postgres://{role}:{password}@127.0.0.1:{server}/{OWNER}"),
            );
        }
        let own = [
            ("API_BIND", Some("API_URL"), 8080),
            (gateway::BIND, Some(gateway::URL), 8100),
            (realtime::BIND, Some(realtime::URL), 8095),
        ];
        let of_bridges = bridges().map(|it| {
            let url = [("git", GIT_URL), ("github", GITHUB_URL)]
                .into_iter()
                .find(|url| url.0 == it.name);
            (it.bind(), url.map(|it| it.1), it.port)
        });
        for (bind, url, default) in own
            .map(|it| (it.0.to_owned(), it.1, it.2))
            .into_iter()
            .chain(of_bridges)
        {
            let last = settings.get(&bind).map(|it| format!("http://{it}"));
            let number = port(last.as_ref(), default, held)?;
            settings.insert(bind, format!("127.0.0.1:{number}"));
            settings.extend(url.map(|it| (it.to_owned(), probe::local_url(number))));
        }
        Ok(())
    })
}

/// The port of `last` if it is free, and else the first free one from `default`.
fn port(last: Option<&String>, default: u16, held: &mut Reservations) -> Result<u16> {
    let last = last.and_then(|it| Url::parse(it).ok()?.port());
    let mut candidates = last.into_iter().chain(default..=u16::MAX);
    candidates
        .find(|it| held.add_if_free(*it))
        .context("no port of 127.0.0.1 is free")
}
