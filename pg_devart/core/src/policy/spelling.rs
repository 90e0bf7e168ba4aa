//! Finds the tool that a pattern without a match was probably meant for.

/// Shorter names differ from each other by a letter without any typo.
const SHORTEST_WITH_A_TYPO: usize = 5;
const SHORTEST_WITH_TWO_TYPOS: usize = 12;

/// The tool whose name is nearest to `pattern`, if a typo explains the difference. The caller has
/// found that the pattern matches none of `tools`. A server's tool is `SERVER/TOOL`.
pub fn intended<'t>(pattern: &str, tools: &[&'t str]) -> Option<&'t str> {
    let typos = |tool: &&'t str| Some((typos_in_name(pattern, tool)?, *tool));
    tools.iter().filter_map(typos).min().map(|(_, tool)| tool)
}

fn typos_in_name(pattern: &str, tool: &str) -> Option<usize> {
    match (pattern.split_once('/'), tool.split_once('/')) {
        (Some(pattern), Some(tool)) => Some(typos(pattern.0, tool.0)? + typos(pattern.1, tool.1)?),
        (None, None) => typos(pattern, tool),
        // The server was left out, or given for a function.
        (None, Some((_, tool))) => (plain(pattern) == plain(tool)).then_some(1),
        (Some((_, pattern)), None) => (plain(pattern) == plain(tool)).then_some(1),
    }
}

/// Compares the text before a `*` with the beginnings of the name.
fn typos(pattern: &str, name: &str) -> Option<usize> {
    let (written, name) = (plain(pattern), plain(name));
    let (written, distance) = match written.strip_suffix('*') {
        None => (&*written, strsim::osa_distance(&written, &name)),
        Some(start) => {
            let ends = name.char_indices().map(|(at, _)| at).chain([name.len()]);
            let distances = ends.map(|end| strsim::osa_distance(start, &name[..end]));
            (start, distances.min()?)
        }
    };
    let most = match written.chars().count() {
        SHORTEST_WITH_TWO_TYPOS.. => 2,
        SHORTEST_WITH_A_TYPO.. => 1,
        _ => 0,
    };
    (distance <= most).then_some(distance)
}

/// `refundOrder` and `refund-order` are misspellings of `refund_order`.
fn plain(name: &str) -> String {
    name.replace(['_', '-', '.'], "").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::intended;

    const TOOLS: [&str; 5] = [
        "refund_order",
        "send_email",
        "get",
        "github/create_issue",
        "github/delete_branch",
    ];

    #[test]
    fn a_typo_names_the_tool() {
        for (pattern, tool) in [
            ("refund_ordr", "refund_order"),
            ("refnud_order", "refund_order"),
            ("refundOrder", "refund_order"),
            ("refnd_*", "refund_order"),
            ("shop/refund_order", "refund_order"),
            ("send_emails", "send_email"),
            ("create_issue", "github/create_issue"),
            ("gihub/create_issue", "github/create_issue"),
            ("github/craete_*", "github/create_issue"),
            ("*/delte_*", "github/delete_branch"),
        ] {
            assert_eq!(intended(pattern, &TOOLS), Some(tool), "{pattern}");
        }
    }

    #[test]
    fn another_name_may_precede_its_tool() {
        for pattern in [
            "refund_item",
            "refund",
            "send_sms",
            "set",
            "set_*",
            "gitlab/create_issue",
            "github/close_issue",
            "jira/*",
        ] {
            assert_eq!(intended(pattern, &TOOLS), None, "{pattern}");
        }
    }
}
