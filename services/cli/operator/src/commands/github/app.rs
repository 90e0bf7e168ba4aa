//! Sets up a new GitHub App: its manifest, and a link to GitHub's prefilled form.

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_common::{output, random};
use serde_json::{Value, json};
use url::{Host, Url};

use crate::commands::user::setting;

/// The events and the minimal permissions that the bridge needs.
const MANIFEST: &str = include_str!("../../../../../github/app-manifest.json");

/// The additions for `work` rules.
const WORK_MANIFEST: &str = include_str!("../../../../../github/app-manifest-work.json");

/// No name under `.invalid` resolves. The bridge reads the delivery log of an App with such a host.
const NO_ADDRESS: &str = "https://devart.invalid";

/// The options of the GitHub App to create.
#[derive(Debug, Args)]
pub struct AppManifest {
    /// Public URL of the API, such as https://devart.example.org; default: API_PUBLIC_URL. Without one, devart polls GitHub for events
    #[arg(long)]
    url: Option<Url>,
    /// The organization that will own the App; default: your account
    #[arg(long, value_parser = organization)]
    organization: Option<String>,
    /// The App's name, which must be unique across GitHub; devart with a random suffix when left out
    #[arg(long, value_parser = app_name)]
    name: Option<String>,
    /// Also ask for the permissions and events that turn issues into pull requests
    #[arg(long)]
    work: bool,
    /// Print only the manifest, for GitHub's "Register a GitHub App from a manifest"
    #[arg(long)]
    json: bool,
}

/// Prints the steps for creating the App.
pub fn show(it: &AppManifest) -> Result<()> {
    let address = public_address(it.url.as_ref(), setting("API_PUBLIC_URL").as_deref())?;
    let mut manifest = manifest(&address, it.name.as_deref())?;
    if it.work {
        add_work(&mut manifest).context("the App's manifest for work")?;
    }
    if it.json {
        say!("{}", output::json(&manifest));
        return Ok(());
    }
    let pages = pages(setting("GITHUB_API_URL").as_deref());
    let form = form(&manifest, &pages, it.organization.as_deref())?;
    let secrets = setting("GITHUB_WEBHOOK_SECRET");
    let secret = secrets.as_deref().and_then(|them| them.split(',').next());
    say!("1. Open this link to a prefilled GitHub App form:\n\n   {form}\n");
    match secret {
        _ if address.ends_with(".invalid") => say!(
            "2. Create it, and leave its webhook active. devart has no public URL, so it reads the\n   \
             App's delivery log. GitHub lists these deliveries as failed, which is expected.\n"
        ),
        Some(secret) => {
            say!("2. Paste this as its webhook secret, and create it:\n\n   {secret}\n")
        }
        None => say!(
            "2. Choose a webhook secret, create it, and give the API the same secret as\n   \
             GITHUB_WEBHOOK_SECRET.\n"
        ),
    }
    say!(
        "3. On the page that follows, generate a private key, and add two lines to .env:\n\n   \
         GITHUB_APP_ID=<the App ID on that page>\n   \
         GITHUB_APP_PRIVATE_KEY=<what this prints: base64 < KEY.pem | tr -d '\\n'>\n"
    );
    say!("4. devart up, and \"Install App\" on the same page, for the repositories to review.");
    Ok(())
}

/// The address that GitHub delivers to, without a slash at its end.
fn public_address(given: Option<&Url>, configured: Option<&str>) -> Result<String> {
    let url = match given {
        Some(url) => url.clone(),
        None => Url::parse(configured.unwrap_or(NO_ADDRESS))
            .context("API_PUBLIC_URL is not a valid URL")?,
    };
    let is_reached = match url.host() {
        Some(Host::Domain(name)) => name != "localhost",
        Some(Host::Ipv4(ip)) => !ip.is_loopback(),
        Some(Host::Ipv6(ip)) => !ip.is_loopback(),
        None => false,
    };
    if !is_reached {
        ensure!(
            given.is_none(),
            "GitHub cannot reach {url}: pass a public URL with --url, or leave --url out"
        );
        return Ok(NO_ADDRESS.to_owned());
    }
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

/// The manifest of the App that delivers to the API at this address.
fn manifest(address: &str, name: Option<&str>) -> Result<Value> {
    let mut manifest: Value = serde_json::from_str(MANIFEST).context("the App's manifest")?;
    let hook = format!("{address}/api/webhooks/github");
    let unique = || format!("devart-{}", random::word(6).to_lowercase());
    manifest["name"] = json!(name.map_or_else(unique, str::to_owned));
    manifest["url"] = json!(address);
    manifest["hook_attributes"] = json!({"url": hook, "active": true});
    Ok(manifest)
}

fn add_work(manifest: &mut Value) -> Option<()> {
    let mut work: Value = serde_json::from_str(WORK_MANIFEST).ok()?;
    manifest["description"] = json!("Agents of devart work on issues and review pull requests.");
    let permissions = manifest["default_permissions"].as_object_mut()?;
    permissions.append(work["default_permissions"].as_object_mut()?);
    let events = manifest["default_events"].as_array_mut()?;
    events.append(work["default_events"].as_array_mut()?);
    events.sort_by_key(Value::to_string);
    events.dedup();
    Some(())
}

/// The URL of GitHub's website for an API URL. An Enterprise Server has its API below `/api/v3`,
/// and GHE.com on the subdomain `api`.
fn pages(api: Option<&str>) -> String {
    let api = api.unwrap_or_default().trim().trim_end_matches('/');
    match api.strip_suffix("/api/v3") {
        Some(server) => server.to_owned(),
        None if api.ends_with(".ghe.com") => api.replacen("://api.", "://", 1),
        None => "https://github.com".to_owned(),
    }
}

/// The URL of the form for a new App, prefilled from the manifest.
fn form(manifest: &Value, pages: &str, organization: Option<&str>) -> Result<Url> {
    let mut form = match organization {
        Some(name) => Url::parse(&format!("{pages}/organizations/{name}/settings/apps/new")),
        None => Url::parse(&format!("{pages}/settings/apps/new")),
    }
    .context("GITHUB_API_URL is not a valid URL")?;
    let text = |name: &str| manifest[name].as_str().unwrap_or_default().to_owned();
    let hook = manifest["hook_attributes"]["url"].as_str();
    let mut query = form.query_pairs_mut();
    for name in ["name", "description", "url"] {
        query.append_pair(name, &text(name));
    }
    query.append_pair("public", &manifest["public"].to_string());
    query.append_pair("webhook_active", "true");
    query.append_pair("webhook_url", hook.unwrap_or_default());
    let permissions = manifest["default_permissions"].as_object();
    for (name, access) in permissions.into_iter().flatten() {
        query.append_pair(name, access.as_str().unwrap_or_default());
    }
    let events = manifest["default_events"].as_array();
    for event in events.into_iter().flatten() {
        query.append_pair("events[]", event.as_str().unwrap_or_default());
    }
    drop(query);
    Ok(form)
}

fn app_name(text: &str) -> Result<String, String> {
    match text.trim().chars().count() {
        1..=34 => Ok(text.trim().to_owned()),
        _ => Err("GitHub allows 1 to 34 characters".to_owned()),
    }
}

/// Validates the name of a GitHub organization.
fn organization(text: &str) -> Result<String, String> {
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '-';
    match !text.is_empty() && text.chars().all(is_name) {
        true => Ok(text.to_owned()),
        false => Err("it must be the name in the organization's address".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn app_creation_form_is_prefilled() {
        let manifest = manifest("https://devart.example.org", None).expect("a manifest");
        let form = form(&manifest, "https://github.com", Some("acme")).expect("an address");
        assert!(
            form.as_str()
                .starts_with("https://github.com/organizations/acme/settings/apps/new?name=")
        );
        let pairs: Vec<(String, String)> = form.query_pairs().into_owned().collect();
        for (name, value) in [
            (
                "webhook_url",
                "https://devart.example.org/api/webhooks/github",
            ),
            ("pull_requests", "write"),
            ("checks", "write"),
            ("events[]", "pull_request"),
        ] {
            let pair = (name.to_owned(), value.to_owned());
            assert!(pairs.contains(&pair), "{name}: {pairs:?}");
        }
    }

    #[test]
    fn local_address_is_not_given_to_github() {
        let address = |url: &str| public_address(Some(&Url::parse(url).expect("an address")), None);
        for url in [
            "http://127.0.0.1:8080",
            "http://localhost",
            "http://[::1]:8080/",
        ] {
            let refused = address(url).expect_err("it is refused");
            assert!(refused.to_string().contains("--url"), "{refused}");
        }
        assert_eq!(
            address("https://devart.example.org/").ok().as_deref(),
            Some("https://devart.example.org")
        );
    }

    #[test]
    fn without_a_public_url_the_webhook_is_active_and_unreachable() {
        for configured in [None, Some("http://127.0.0.1:8080")] {
            let address = public_address(None, configured).expect("an address");
            assert_eq!(
                manifest(&address, None).expect("a manifest")["hook_attributes"],
                json!({"url": "https://devart.invalid/api/webhooks/github", "active": true})
            );
        }
        let public = public_address(None, Some("https://a.example/"));
        assert_eq!(public.ok().as_deref(), Some("https://a.example"));
    }

    #[test]
    fn an_enterprise_server_has_pages_of_its_own() {
        assert_eq!(pages(None), "https://github.com");
        assert_eq!(pages(Some("https://api.github.com/")), "https://github.com");
        let server = pages(Some("https://git.example.org/api/v3"));
        assert_eq!(server, "https://git.example.org");
        let tenant = pages(Some("https://api.acme.ghe.com/"));
        assert_eq!(tenant, "https://acme.ghe.com");
    }

    #[test]
    fn each_app_gets_a_name_of_its_own() {
        let name = |given: Option<&str>| {
            manifest("https://a.example", given).expect("a manifest")["name"].clone()
        };
        assert_ne!(name(None), name(None));
        assert_eq!(name(Some("Acme reviews")), "Acme reviews");
        assert!(app_name(&"x".repeat(34)).is_ok());
        assert!(app_name(&"x".repeat(35)).is_err());
    }
}
