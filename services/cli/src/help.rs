//! The layout of `devart --help`: commands grouped by job, each with an example.

use clap::Command;

/// The jobs, each with one example per command. An example's first word is the command.
const JOBS: &[(&str, &[&str])] = &[
    (
        "Run the local stack",
        &[
            "up --no-demo",
            "down",
            "status",
            "doctor",
            "logs api --follow",
            "setup --tests",
            "demo",
        ],
    ),
    (
        "Connect to an installation",
        &[
            "login https://devart.example.org",
            "logout",
            "whoami --json",
            "completion bash",
        ],
    ),
    (
        "Set up agents and work",
        &[
            "agent register reviewer --capability code-review",
            "model add smart --provider openai --upstream gpt-6.1-terra --budget 20/day",
            "service add search-api --budget 10/day",
            "budget set agent reviewer 5/day",
            "limit set agent reviewer --rpm 60 --tpm 200000",
            "tool ask 'github/create_*'",
            "policy test devart.yaml --since 30d",
            "task create 'Summarize the report' --capability summarize --follow",
            "assign 'Round totals to cents' --repo acme/shop --follow",
            "repo add ~/src/shop",
            "workflow run research --var 'question=What is a lease?' --follow",
            "schedule add nightly --workflow report --cron '0 3 * * *'",
            "knowledge import docs",
            "sandbox request reviewer --seconds 600",
            "marketplace search review",
        ],
    ),
    (
        "Monitor and control work",
        &[
            "why 5f3a9c1e",
            "campaign status ioutil",
            "checkout 5f3a9c1e",
            "call list --outcome refused",
            "costs --days 30",
            "stop 'The provider is billing twice'",
            "pause task 5f3a9c1e --reason 'Wrong input'",
            "resume task 5f3a9c1e",
        ],
    ),
    (
        "Decide approvals",
        &[
            "inbox",
            "approve 7b2d40aa --comment 'Looks good'",
            "reject 7b2d40aa 'Too expensive'",
            "revise 7b2d40aa 'Shorten the summary'",
            "decide 7b2d40aa other_work",
            "delegate 7b2d40aa grace@example.org --as ada@example.org",
        ],
    ),
    (
        "Manage access",
        &[
            "user invite ada@example.org --role supervisor",
            "project add support --budget 500/month",
            "group add support-team support --role viewer",
            "key create laptop",
            "service-account add ci --role supervisor --scope tasks",
            "token --role viewer --hours 1",
            "audit --since 2027-01-01 --actor ada@example.org",
        ],
    ),
    (
        "Connect other systems",
        &[
            "webhook add https://example.org/hook --event task.done",
            "github rules set 'my-org/*' --workflow code-review",
            "slack connect C0123456789",
            "telegram link ada@example.org",
            "outbox list --topic github.comment",
        ],
    ),
    (
        "Administer the database",
        &[
            "config apply devart.yaml",
            "settings set retention_days_tasks 30",
            "init --database-url postgres://postgres@localhost/devart",
            "migrate --database-url postgres://devart@localhost/devart",
            "retention --tasks 30 --failed-tasks 60",
            "erase --customer c_42",
            "backup /backups/monday",
            "restore /backups/monday",
            "recovery resume",
            "schema",
        ],
    ),
];

/// Groups the list of subcommands by job and adds each one's example to its help.
pub fn grouped(command: Command) -> Command {
    let jobs = list_jobs(&command);
    command
        .help_template(format!(
            "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{jobs}Options:\n{{options}}\n\n\
             Run `devart COMMAND --help` for a command's options and an example."
        ))
        .mut_subcommands(|subcommand| {
            let example = examples().find(|it| name_of(it) == subcommand.get_name());
            match example {
                Some(example) => subcommand.after_help(format!("Example:\n  devart {example}")),
                None => subcommand,
            }
        })
}

fn list_jobs(command: &Command) -> String {
    let width = examples().map(|it| name_of(it).len()).max().unwrap_or(0);
    let others: Vec<&str> = command
        .get_subcommands()
        .filter(|it| !it.is_hide_set())
        .map(Command::get_name)
        .filter(|name| examples().all(|it| name_of(it) != *name))
        .collect();
    let mut jobs: Vec<(&str, &[&str])> = JOBS.to_vec();
    if !others.is_empty() {
        jobs.push(("Other commands", others.as_slice()));
    }
    let mut lines = Vec::new();
    for (job, entries) in jobs {
        lines.push(format!("{job}:\n"));
        for name in entries.iter().copied().map(name_of) {
            if let Some(about) = command.find_subcommand(name).and_then(Command::get_about) {
                lines.push(format!("  {name:<width$}  {about}\n"));
            }
        }
        lines.push("\n".to_owned());
    }
    lines.concat()
}

fn examples() -> impl Iterator<Item = &'static str> {
    JOBS.iter()
        .flat_map(|(_, examples)| examples.iter().copied())
}

fn name_of(example: &str) -> &str {
    example.split_once(' ').map_or(example, |(name, _)| name)
}
