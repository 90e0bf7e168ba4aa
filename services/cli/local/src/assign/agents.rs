//! Chooses the coding agent, its model, and the provider's key that the gateway needs.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use devart_deployment::settings::Settings;
use devart_operator::commands::assign::OwnRunner;
use url::Url;

/// The setting that lists the keys which `devart assign` has stored.
pub const MARK: &str = "DEVART_ASSIGNED_KEYS";

/// A provider that needs only a key.
pub struct Provider {
    pub name: &'static str,
    pub key_variable: &'static str,
    url_variable: &'static str,
    model: &'static str,
}

static PROVIDERS: [Provider; 3] = [
    Provider {
        name: "openai",
        key_variable: "OPENAI_API_KEY",
        url_variable: "OPENAI_BASE_URL",
        model: "gpt-6.1-terra",
    },
    Provider {
        name: "anthropic",
        key_variable: "ANTHROPIC_API_KEY",
        url_variable: "ANTHROPIC_BASE_URL",
        model: "claude-sonnet-5-5",
    },
    Provider {
        name: "gemini",
        key_variable: "GEMINI_API_KEY",
        url_variable: "GOOGLE_GEMINI_BASE_URL",
        model: "gemini-3.8-flash",
    },
];

/// Each preset, which is also its program's name, with its name in a sentence and its provider.
const AGENTS: [(&str, &str, usize); 5] = [
    ("codex", "Codex", 0),
    ("claude", "Claude Code", 1),
    ("gemini", "Gemini CLI", 2),
    ("opencode", "OpenCode", 0),
    ("aider", "Aider", 0),
];

pub struct Agent {
    pub preset: String,
    pub title: String,
    pub model: String,
    pub provider: &'static Provider,
    /// The user's key and base URL, if the gateway is to get them.
    pub new_key: Option<(String, Option<String>)>,
}

/// What the choice depends on.
pub struct Machine<'a> {
    /// The installation's settings.
    pub stored: &'a Settings,
    /// The names of its models that a gateway can serve.
    pub models: &'a [String],
    /// A variable of the user's environment.
    pub variable: &'a dyn Fn(&str) -> Option<String>,
    pub has_program: &'a dyn Fn(&str) -> bool,
}

pub fn is_on_path(program: &str) -> bool {
    let folders = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&folders)
        .filter_map(|it| it.join(program).metadata().ok())
        .any(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
}

impl Provider {
    /// The gateway's setting with this end. No other service gets such a setting.
    pub fn setting(&self, end: &str) -> String {
        format!("GATEWAY_PROVIDER_{}_{end}", self.name.to_uppercase())
    }
}

impl Agent {
    /// The gateway would not start with an invalid key or URL.
    fn checked(self) -> Result<Self, String> {
        let Provider {
            key_variable,
            url_variable,
            ..
        } = self.provider;
        let is_http =
            |url: &str| Url::parse(url).is_ok_and(|it| matches!(it.scheme(), "http" | "https"));
        match &self.new_key {
            Some((key, _)) if key.is_empty() || !key.bytes().all(|it| it.is_ascii_graphic()) => {
                Err(format!(
                    "a key in {key_variable} that has no spaces, and only ASCII characters"
                ))
            }
            Some((_, Some(url))) if !is_http(url) => Err(format!(
                "a URL in {url_variable} that begins with https:// or http://"
            )),
            _ => Ok(self),
        }
    }
}

impl Machine<'_> {
    /// The first agent on `PATH` for which there is a key. The error lists what is missing.
    pub fn choose(&self, options: &OwnRunner) -> Result<Agent, Vec<String>> {
        let candidates = self.candidates(options).map_err(|it| vec![it])?;
        let is_present =
            |preset: &str| (self.has_program)(preset) || AGENTS.iter().all(|it| it.0 != preset);
        let present = Vec::from_iter(candidates.iter().copied().filter(|it| is_present(it.0)));
        if let Some(agent) = present.iter().find_map(|it| self.with_key(*it, options)) {
            return agent.checked().map_err(|it| vec![it]);
        }
        let mut missing = Vec::new();
        if present.is_empty() {
            let programs = Vec::from_iter(candidates.iter().map(|it| it.0)).join(", ");
            missing.push(format!("a coding agent on PATH: {programs}"));
        }
        let wanted = if present.is_empty() {
            candidates
        } else {
            present
        };
        if wanted
            .iter()
            .all(|it| self.with_key(*it, options).is_none())
        {
            let is_wanted = |at: &usize| wanted.iter().any(|it| it.2 == *at);
            let variables = (0..PROVIDERS.len())
                .filter(is_wanted)
                .map(|at| PROVIDERS[at].key_variable);
            missing.push(format!(
                "a provider's API key in {}. A subscription's login does not work",
                Vec::from_iter(variables).join(" or ")
            ));
        }
        Err(missing)
    }

    /// The agents that fit `--preset` and `--model`.
    fn candidates<'a>(
        &self,
        options: &'a OwnRunner,
    ) -> Result<Vec<(&'a str, &'a str, usize)>, String> {
        let model = options.model.as_deref().unwrap_or_default();
        let provider = PROVIDERS
            .iter()
            .position(|it| model.split('-').next() == it.model.split('-').next());
        let fits = |agent: &(&str, &str, usize)| provider.is_none_or(|it| it == agent.2);
        let Some(preset) = options.preset.as_deref() else {
            return Ok(AGENTS.into_iter().filter(fits).collect());
        };
        match AGENTS.into_iter().find(|it| it.0 == preset) {
            // A model that an admin has added can be of any provider.
            Some(agent) if fits(&agent) || self.models.iter().any(|it| it == model) => {
                Ok(vec![agent])
            }
            Some((_, title, own)) => Err(format!(
                "a model of {} for {title}, which {model} is not",
                PROVIDERS[own].name
            )),
            // A preset's file names its own program, which the runner looks for.
            None if Path::new(preset).is_file() => {
                Ok(vec![(preset, preset, provider.unwrap_or(0))])
            }
            None => Err(format!(
                "a --preset that is a file, or one of {}",
                AGENTS.map(|it| it.0).join(", ")
            )),
        }
    }

    fn with_key(
        &self,
        (preset, title, provider): (&str, &str, usize),
        options: &OwnRunner,
    ) -> Option<Agent> {
        let provider = &PROVIDERS[provider];
        let is_of_devart = |key: &String| matches!(key.get(..4), Some("dva_" | "dvg_" | "dvk_"));
        let given = (self.variable)(provider.key_variable).filter(|it| !is_of_devart(it));
        let given = given.map(|key| {
            (
                key.trim().to_owned(),
                (self.variable)(provider.url_variable),
            )
        });
        let stored = |end| self.stored.get(&provider.setting(end)).cloned();
        let own = stored("KEY").map(|key| (key, stored("URL")));
        let is_marked = self
            .stored
            .get(MARK)
            .is_some_and(|it| it.contains(&provider.setting("KEY")));
        // What the user has configured for the gateway is never replaced.
        let is_configured = self.stored.contains_key(provider.key_variable)
            || stored("KEY_FILE").is_some()
            || !is_marked && (own.is_some() || stored("URL").is_some());
        // A proxy's key must not go to the provider because this shell lacks the proxy's URL.
        let is_stored = |(key, url): &(String, Option<String>)| {
            own.as_ref()
                .is_some_and(|it| it.0 == *key && (url.is_none() || it.1 == *url))
        };
        let has_model = options
            .model
            .as_ref()
            .is_some_and(|it| self.models.contains(it));
        (given.is_some() || own.is_some() || is_configured || has_model).then(|| Agent {
            preset: preset.to_owned(),
            title: title.to_owned(),
            model: options
                .model
                .clone()
                .unwrap_or_else(|| provider.model.to_owned()),
            provider,
            new_key: given.filter(|it| !is_configured && !is_stored(it)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose(
        programs: &str,
        variables: &[(&str, &str)],
        stored: &[(&str, &str)],
    ) -> Result<Agent, Vec<String>> {
        let machine = Machine {
            stored: &stored
                .iter()
                .map(|it| (it.0.to_owned(), it.1.to_owned()))
                .collect(),
            models: &[],
            variable: &|name| Some(variables.iter().find(|it| it.0 == name)?.1.to_owned()),
            has_program: &|name| programs.contains(name),
        };
        machine.choose(&OwnRunner::default())
    }

    #[test]
    fn the_first_agent_with_a_key_is_chosen() {
        let keys = [
            ("ANTHROPIC_API_KEY", "a"),
            ("OPENAI_API_KEY", "dvg_of_the_gateway"),
        ];
        let agent = choose("codex claude", &keys, &[]).expect("an agent");
        assert_eq!(
            (&*agent.preset, agent.new_key),
            ("claude", Some(("a".to_owned(), None)))
        );
    }

    #[test]
    fn only_a_key_that_assign_has_stored_is_replaced() {
        let (key, mark) = (
            ("GATEWAY_PROVIDER_OPENAI_KEY", "old"),
            (MARK, "GATEWAY_PROVIDER_OPENAI_KEY"),
        );
        let is_new = |given, stored: &[_]| {
            choose("codex", &[("OPENAI_API_KEY", given)], stored)
                .expect("an agent")
                .new_key
                .is_some()
        };
        assert!(is_new("new", &[key, mark]) && !is_new("old", &[key, mark]));
        assert!(!is_new(
            "old",
            &[key, mark, ("GATEWAY_PROVIDER_OPENAI_URL", "http://proxy")]
        ));
        assert!(!is_new("new", &[key]) && !is_new("new", &[("OPENAI_API_KEY", "old")]));
    }

    #[test]
    fn a_model_chooses_its_provider_and_an_invalid_key_or_url_is_refused() {
        let machine = |url: &'static str, preset: Option<&str>, model: &str| {
            let machine = Machine {
                stored: &Settings::new(),
                models: &[],
                variable: &|name| Some(if name.ends_with("URL") { url } else { "key" }.to_owned()),
                has_program: &|_| true,
            };
            let (preset, model) = (preset.map(str::to_owned), Some(model.to_owned()));
            machine
                .choose(&OwnRunner {
                    preset,
                    model,
                    ..OwnRunner::default()
                })
                .map(|it| it.preset)
                .ok()
        };
        assert_eq!(
            machine("http://proxy", None, "claude-opus-5").as_deref(),
            Some("claude")
        );
        assert_eq!(
            machine("http://proxy", Some("codex"), "claude-opus-5"),
            None
        );
        assert_eq!(machine("http://proxy", Some("cluade"), "any"), None);
        assert_eq!(machine("localhost:1/v1", None, "any"), None);
        assert!(choose("codex", &[("OPENAI_API_KEY", "“sk”")], &[]).is_err());
    }

    #[test]
    fn a_missing_agent_and_a_missing_key_are_named_together() {
        let missing = |programs, keys| choose(programs, keys, &[]).err().expect("a refusal");
        assert_eq!(missing("", &[]).len(), 2);
        assert_eq!(missing("", &[("OPENAI_API_KEY", "k")]).len(), 1);
        assert!(missing("claude", &[("OPENAI_API_KEY", "k")])[0].contains("in ANTHROPIC_API_KEY."));
    }
}
