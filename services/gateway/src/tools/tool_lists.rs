//! The lists with which an entry of `GATEWAY_MCP_CONFIG` turns a server's tools off.

use anyhow::{Context, Result, bail};
use devart_core::policy::spelling;
use serde::Deserialize;
use serde_json::Value;

/// MCP clients have different names for the same two lists.
const INCLUDED: [&str; 4] = ["includeTools", "enabledTools", "enabled_tools", "tools"];
const EXCLUDED: [&str; 3] = ["excludeTools", "disabledTools", "disabled_tools"];

/// A tool is served if each list in `included` has it, and `excluded` does not.
#[derive(Default)]
pub struct ToolLists {
    included: Vec<Vec<String>>,
    excluded: Vec<String>,
}

impl ToolLists {
    /// # Errors
    /// When a list has another type, since ignoring it would serve its tools.
    pub fn of(entry: &Value) -> Result<Self> {
        let lists = |members: &[&str]| -> Result<Vec<Vec<String>>> {
            let given = members.iter().filter(|it| !entry[**it].is_null());
            let read = |member: &&str| {
                let names = Vec::deserialize(&entry[*member]).ok();
                names.with_context(|| format!("must set {member} to a list of tools' names"))
            };
            given.map(read).collect()
        };
        Ok(Self {
            included: lists(&INCLUDED)?,
            excluded: lists(&EXCLUDED)?.concat(),
        })
    }

    pub fn serves(&self, tool: &str) -> bool {
        let has = |list: &Vec<String>| list.iter().any(|it| matches(it, tool));
        self.included.iter().all(has) && !has(&self.excluded)
    }

    /// # Errors
    /// When an excluded name is a misspelling of one of the server's tools that is served.
    pub fn check_spelling(&self, tools: &[&str]) -> Result<()> {
        let served = Vec::from_iter(tools.iter().copied().filter(|it| self.serves(it)));
        for name in &self.excluded {
            if !tools.iter().any(|it| matches(name, it))
                && let Some(tool) = spelling::intended(name, &served)
            {
                bail!(
                    "its entry in GATEWAY_MCP_CONFIG turns off {name}, which it does not have. \
                     Correct that to {tool}, or remove it"
                );
            }
        }
        Ok(())
    }
}

/// A `*` in the name matches any text.
fn matches(name: &str, tool: &str) -> bool {
    let mut parts = name.split('*');
    let (start, Some(end)) = (parts.next().unwrap_or_default(), parts.next_back()) else {
        return name == tool;
    };
    let middle = tool.strip_prefix(start).and_then(|it| it.strip_suffix(end));
    let rest = middle.and_then(|it| parts.try_fold(it, |it, part| Some(it.split_once(part)?.1)));
    rest.is_some()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const TOOLS: [&str; 3] = ["read_file", "write_file", "delete_file"];

    #[test]
    fn each_clients_lists_are_honored() -> Result<()> {
        for (entry, served) in [
            (json!({"disabledTools": null}), &TOOLS[..]),
            (json!({"disabledTools": ["delete_file"]}), &TOOLS[..2]),
            (json!({"excludeTools": ["delete_*", "gone"]}), &TOOLS[..2]),
            (json!({"disabledTools": ["*te_file"]}), &TOOLS[..1]),
            (json!({"disabledTools": ["*le*_*"]}), &TOOLS[..2]),
            (json!({"includeTools": ["read_file"]}), &TOOLS[..1]),
            (json!({"includeTools": []}), &[]),
            (
                json!({"tools": ["*"], "disabled_tools": ["delete_file"]}),
                &TOOLS[..2],
            ),
        ] {
            let lists = ToolLists::of(&entry)?;
            lists.check_spelling(&TOOLS)?;
            let found = Vec::from_iter(TOOLS.into_iter().filter(|it| lists.serves(it)));
            assert_eq!(found, served, "{entry}");
        }
        Ok(())
    }

    #[test]
    fn a_list_that_would_be_misread_is_an_error() -> Result<()> {
        let text = ToolLists::of(&json!({"disabledTools": "delete_file"}));
        assert!(text.is_err_and(|it| it.to_string().contains("disabledTools")));
        let typo = ToolLists::of(&json!({"disabledTools": ["delte_file"]}))?;
        let checked = typo.check_spelling(&TOOLS);
        assert!(checked.is_err_and(|it| it.to_string().contains("to delete_file")));
        Ok(())
    }
}
