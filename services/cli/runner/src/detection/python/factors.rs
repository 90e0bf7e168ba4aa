//! The names of tox's environments, such as `py{311,312}-crypto`, and conditions on their factors.

/// Braces multiply, so a short line could otherwise fill the memory.
const MOST_NAMES: usize = 1000;
const LONGEST_LIST: usize = 1000;

/// The names of a list with commas, braces and ranges such as `py3{10-13}`.
pub fn expand(list: &str) -> Vec<String> {
    let (mut names, mut depth) = (Vec::new(), 0);
    let is_separator = |character| {
        depth += i32::from(character == '{') - i32::from(character == '}');
        character == ',' && depth == 0
    };
    for item in list
        .split(is_separator)
        .filter(|it| it.len() <= LONGEST_LIST)
    {
        let mut heads = vec![String::new()];
        for part in item.split(['{', '}']) {
            let choices = Vec::from_iter(part.split(',').flat_map(choices).take(MOST_NAMES));
            let longer = |head| choices.iter().map(move |it| format!("{head}{it}"));
            heads = heads
                .into_iter()
                .flat_map(longer)
                .take(MOST_NAMES)
                .collect();
        }
        names.extend(heads.into_iter().filter(|it| !it.is_empty()));
        names.truncate(MOST_NAMES);
    }
    names
}

fn choices(text: &str) -> Vec<String> {
    let (first, last) = text.trim().split_once('-').unwrap_or_default();
    match (first.parse::<u16>(), last.parse::<u16>()) {
        (Ok(first), Ok(last)) if first < last && last - first < 50 => {
            (first..=last).map(|it| it.to_string()).collect()
        }
        _ => vec![text.trim().to_owned()],
    }
}

/// The line without its condition, as in `crypto: cryptography`, if that holds in the environment.
pub fn applied<'a>(line: &'a str, environment: &str) -> Option<&'a str> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "{},-!._ ".contains(it);
    // The colon of `{env:NAME}` is within braces.
    let is_condition = |text: &str| {
        text.chars().all(is_allowed) && text.matches('{').count() == text.matches('}').count()
    };
    let parts = line.split_once(':');
    let parts = parts.filter(|it| is_condition(it.0) && !it.1.starts_with("//"));
    let Some((condition, value)) = parts else {
        return Some(line);
    };
    let holds = |factor: &str| {
        let name = factor.trim_start_matches('!');
        environment.split('-').any(|it| it == name) != factor.starts_with('!')
    };
    let is_met = expand(condition).iter().any(|it| it.split('-').all(holds));
    Some(value.trim()).filter(|it| is_met && !it.is_empty())
}

/// The minor version of an environment for Python 3, such as `py312-crypto`. It is 0 for `py` and
/// `py3`, which take any version.
pub fn python_version(environment: &str) -> Option<u8> {
    environment.split('-').find_map(|factor| match factor {
        "py" | "py3" => Some(0),
        _ => {
            let minor = factor.strip_prefix("py3").or(factor.strip_prefix("3."))?;
            minor.trim_start_matches('.').parse().ok()
        }
    })
}
