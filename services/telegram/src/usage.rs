//! The bot's help texts.

/// The instructions for a user whose account is not linked.
pub const HOW_TO_LINK: &str = "Your Telegram account is not linked. Get a code \
     (POST /api/me/telegram-link, or devart telegram link EMAIL), \
     and send me /link CODE in private";

/// Each command's name, arguments and description.
const COMMANDS: [(&str, &str, &str); 9] = [
    ("status", "", "show stops, pauses and unavailable services"),
    ("stop", " REASON", "stop all new work"),
    ("resume", "", "resume everything"),
    (
        "pause",
        " agent|service|run|task ID [REASON]",
        "pause one agent, service, run or task",
    ),
    ("resume", " agent|service|run|task ID", "resume it"),
    ("inbox", "", "list pending approvals"),
    (
        "project",
        " [NAME]",
        "show or choose the project of these commands",
    ),
    ("link", " CODE", "link your devart account"),
    ("unlink", "", "unlink your account"),
];

pub fn has(command: &str) -> bool {
    COMMANDS.iter().any(|(name, ..)| *name == command)
}

/// The usage of one command, or of all.
pub fn of(command: Option<&str>) -> String {
    let is_wanted = |name: &str| command.is_none_or(|it| it == name);
    let wanted = COMMANDS.iter().filter(|(name, ..)| is_wanted(name));
    let lines = wanted.map(|(name, arguments, what)| format!("/{name}{arguments}: {what}"));
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_explained_alone_or_with_all_others() {
        assert_eq!(of(Some("stop")), "/stop REASON: stop all new work");
        assert_eq!(of(Some("resume")).lines().count(), 2);
        assert_eq!(of(None).lines().count(), COMMANDS.len());
    }
}
