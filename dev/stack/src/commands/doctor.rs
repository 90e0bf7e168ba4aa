//! `devart doctor`: what is wrong, and the command that mends it.
//!
//! What follows `mend:` is a command for a shell, up to a remark in brackets, and so is what
//! follows `or:` there. Each of these commands is run by `tests/installation/doctor.rs` or
//! `doctor_of_machine.rs`, on what they have broken.

use anyhow::Result;
use devart_common::installation::Installation;
use devart_common::layout::{Layout, cache_dir, target_dir};
use devart_common::shell;
use devart_deployment::apparmor_check;
use devart_deployment::checks::Finding::{self, Good, Hint};
use devart_deployment::checks::{Check, bad, report};
use devart_deployment::default_checks;
use devart_deployment::github_checks;
use devart_deployment::model_checks;
use devart_deployment::policy_checks;
use devart_deployment::recovery_check;
use devart_deployment::tool_checks;
use devart_kit::strong_secret::require_signing_secret;
use devart_mocks::mail::INSTEAD_OF;
use sqlx::{Connection, PgConnection};

use crate::bridges::BRIDGES;
use crate::health::WrongPassword;
use crate::ports::{Ports, Taken};
use crate::postgres::{Choice, Postgres};
use crate::setup::{console, extension, packages, pgvector};
use crate::{disk, health, mocks, supervisor};

/// Below this much free space things begin to fail.
const LITTLE_MIB: u64 = 1000;

/// Looks at everything and prints what it found; an error when something is broken.
pub async fn run(layout: &Layout) -> Result<()> {
    let mut checks = machine(layout);
    checks.extend(servers(layout).await);
    checks.extend(apparmor_check::run());
    report(&checks)
}

/// What is installed.
fn machine(layout: &Layout) -> Vec<Check> {
    let mut checks = vec![Check {
        what: "disk",
        finding: disk_space(layout),
    }];
    let mut packages = |finding| {
        checks.push(Check {
            what: "packages",
            finding,
        });
    };
    let choice = match packages::choice(layout) {
        Ok(Some(choice)) => choice,
        Ok(None) => {
            packages(bad(
                "no PostgreSQL 15 to 19 with its headers is installed",
                "devart setup",
            ));
            return checks;
        }
        Err(error) => {
            packages(bad(format!("{error:#}"), "unset DEVART_PG"));
            return checks;
        }
    };
    let postgres = match choice.open() {
        Ok(postgres) => postgres,
        Err(error) => {
            packages(bad(format!("{error:#}"), "devart setup"));
            return checks;
        }
    };
    packages(installed_packages(&choice, &postgres));
    let pgvector = if pgvector::is_installed(&postgres) {
        Good("installed".into())
    } else {
        bad("not installed", "devart setup")
    };
    checks.push(Check {
        what: "pgvector",
        finding: pgvector,
    });
    checks.push(Check {
        what: "extension",
        finding: built_extension(layout, &postgres),
    });
    checks.push(Check {
        what: "console",
        finding: built_console(layout),
    });
    checks
}

fn disk_space(layout: &Layout) -> Finding {
    let cache = match cache_dir() {
        Ok(cache) => cache,
        Err(error) => return bad(format!("{error:#}"), "export HOME=~"),
    };
    for path in [layout.state_dir(), cache] {
        match disk::free_mib(&path) {
            Ok(free) if free < LITTLE_MIB => {
                return bad(
                    format!("only {free} MiB free at {}", path.display()),
                    format!("rm -rf {}    (builds; or make room elsewhere)", builds()),
                );
            }
            Ok(_) => {}
            Err(error) => return Good(format!("not known: {error:#}")),
        }
    }
    Good("enough".into())
}

/// What cargo built, which it builds again.
fn builds() -> String {
    let target = target_dir().unwrap_or_default();
    shell::quote(&target.display().to_string())
}

fn installed_packages(choice: &Choice, postgres: &Postgres) -> Finding {
    match packages::missing(choice) {
        Ok(missing) if missing.is_empty() => {
            Good(format!("all installed, PostgreSQL {}", postgres.major))
        }
        Ok(missing) => bad(
            format!("missing: {}", missing.join(" ")),
            format!(
                "devart setup    (or: apt-get install {})",
                missing.join(" ")
            ),
        ),
        Err(error) => bad(
            format!("{error:#}"),
            "export PATH=$PATH:/usr/bin    (devart sets itself up on Debian only)",
        ),
    }
}

fn built_extension(layout: &Layout, postgres: &Postgres) -> Finding {
    match extension::is_current(layout, postgres) {
        Ok(true) => Good("installed from these sources".into()),
        Ok(false) => bad(
            "not installed, or built from other sources or in another profile",
            "devart up",
        ),
        Err(error) => bad(format!("{error:#}"), "devart up"),
    }
}

fn built_console(layout: &Layout) -> Finding {
    match console::is_current(layout) {
        Ok(true) => Good("built from these sources".into()),
        Ok(false) => Hint {
            what: "not built, or from other sources than these".into(),
            mend: "devart up".into(),
        },
        Err(error) => bad(format!("{error:#}"), "git status    (are all files there?)"),
    }
}

/// What is running.
async fn servers(layout: &Layout) -> Vec<Check> {
    let Ok(installation) = Installation::open(layout) else {
        return vec![Check {
            what: "servers",
            finding: bad("never started", "devart up"),
        }];
    };
    let mut checks = vec![Check {
        what: "secret",
        finding: secret(layout, &installation),
    }];
    if matches!(supervisor::running(layout), Ok(None)) {
        checks.push(Check {
            what: "supervisor",
            finding: bad("not running", "devart up"),
        });
        // After a kill, our own servers may still hold the ports; `devart up` ends them.
        if !supervisor::orphans::may_exist(layout) {
            checks.extend(taken_ports(layout));
        }
        return checks;
    }
    checks.extend(parts(layout).await);
    checks.extend(bridges(&installation));
    checks.extend(mail(layout));
    checks.extend(database(layout).await);
    checks
}

/// Whether the API would start with what signs people's tokens.
fn secret(layout: &Layout, installation: &Installation) -> Finding {
    const NAME: &str = "SUPABASE_JWT_SECRET";
    let chosen = layout.env_overrides().unwrap_or_default();
    let secret = chosen.get(NAME).map(String::as_str);
    let secret = secret.or_else(|| installation.get(NAME).ok());
    match require_signing_secret(secret.unwrap_or_default()) {
        Ok(()) => Good("the token signing secret is strong".into()),
        Err(error) => bad(
            error.to_string(),
            format!("{NAME}=$(openssl rand -hex 32) devart up    (and remove {NAME} from .env)"),
        ),
    }
}

fn taken_ports(layout: &Layout) -> Vec<Check> {
    let Some(ports) = Ports::recorded(&layout.ports_file()) else {
        return Vec::new();
    };
    let taken = ports.taken().into_iter();
    taken
        .map(|it| Check {
            what: "ports",
            finding: bad(
                format!(
                    "port {} of {} is used by another program",
                    it.number, it.what
                ),
                format!("{}=NUMBER devart up    (or stop that program)", it.variable),
            ),
        })
        .collect()
}

/// What bridges need and people have not chosen.
fn bridges(installation: &Installation) -> Vec<Check> {
    let is_set = |name: &str| installation.has(name);
    let lacking = BRIDGES.iter().filter_map(|bridge| {
        let missing = bridge.missing(is_set).join(" and ");
        let mend = format!("devart up    (after writing {missing} into .env)");
        let other = bridge
            .suffices
            .map(|it| format!(" ({it} alone is enough to replace it)"));
        let finding = match mocks::in_use(bridge, is_set) {
            _ if missing.is_empty() => return None,
            Some(stand_in) => Hint {
                what: format!(
                    "a mock of {} receives the {}{}",
                    bridge.outside,
                    stand_in.takes,
                    other.unwrap_or_default()
                ),
                mend,
            },
            None => bad(format!("no {missing} is set"), mend),
        };
        Some(Check {
            what: bridge.part,
            finding,
        })
    });
    lacking.collect()
}

/// Whether mails reach people.
fn mail(layout: &Layout) -> Option<Check> {
    let settings = crate::secrets::chosen(layout).unwrap_or_default();
    let is_set = |name: &str| settings.contains_key(name);
    let is_ours = !is_set(INSTEAD_OF) && !is_set("SUPABASE_URL");
    is_ours.then(|| Check {
        what: "mail",
        finding: Hint {
            what: "a mock SMTP server receives the emails: devart logs mail".into(),
            mend: "devart up    (after writing SMTP_URL and MAIL_FROM into .env)".into(),
        },
    })
}

async fn parts(layout: &Layout) -> Vec<Check> {
    let parts = match health::all(layout).await {
        Ok(parts) => parts,
        Err(error) => {
            return vec![Check {
                what: "servers",
                finding: bad(format!("{error:#}"), "devart up"),
            }];
        }
    };
    parts
        .into_iter()
        .map(|part| {
            let finding = match part.outcome {
                Ok(what) => Good(what),
                Err(error) => bad(format!("{error:#}"), way_out(part.name, &error)),
            };
            Check {
                what: part.name,
                finding,
            }
        })
        .collect()
}

/// What helps a part that is not well.
fn way_out(part: &str, error: &anyhow::Error) -> String {
    let is_away = error.chain().any(|it| it.is::<sqlx::Error>());
    match part {
        "migrations" if !is_away => "devart migrate".to_owned(),
        "migrations" => way_out("postgres", error),
        _ if format!("{error:#}").contains("run devart migrate") => "devart migrate".to_owned(),
        // It sets the password that is recorded.
        _ if error.is::<WrongPassword>() => "devart up".to_owned(),
        _ if let Some(taken) = error.downcast_ref::<Taken>() => {
            format!("{}=NUMBER devart up", taken.variable)
        }
        "supervisor" => "devart up".to_owned(),
        name => format!("devart down; devart up    (details: devart logs {name})"),
    }
}

async fn database(layout: &Layout) -> Vec<Check> {
    let Ok(mut connection) = connect(layout).await else {
        return Vec::new();
    };
    let version = Check {
        what: "version",
        finding: extension_version(&mut connection)
            .await
            .unwrap_or_else(|error| bad(format!("{error:#}"), "devart migrate")),
    };
    let preload = Check {
        what: "preload",
        finding: preloaded(&mut connection)
            .await
            .unwrap_or_else(|error| bad(format!("{error:#}"), way_out("postgres", &error))),
    };
    let newcomers = Check {
        what: "sign-up",
        finding: newcomers(&mut connection)
            .await
            .unwrap_or_else(|error| bad(format!("{error:#}"), "devart migrate")),
    };
    let walls = Check {
        what: "isolation",
        finding: walls(&mut connection)
            .await
            .unwrap_or_else(|error| bad(format!("{error:#}"), "devart migrate")),
    };
    let mut checks = vec![version, preload, newcomers, walls];
    checks.extend(model_checks::run(&mut connection).await);
    checks.extend(policy_checks::run(&mut connection).await);
    checks.extend(default_checks::run(&mut connection).await);
    checks.extend(github_checks::run(&mut connection).await);
    checks.extend(tool_checks::run(&mut connection).await);
    checks.extend(recovery_check::run(&mut connection).await);
    let _ = connection.close().await;
    checks
}

/// Whether agents can have sandboxes, as `runner_at_work` decides it.
async fn walls(connection: &mut PgConnection) -> Result<Finding> {
    let trouble: Option<String> = sqlx::query_scalar(
        "select case when count(*) = 0 then 'no sandbox runner is online'
             when bool_and(r.trouble is not null) then min(r.trouble) end
         from devart_private.sandbox_runners r
         where r.seen_at > clock_timestamp() - interval '1 minute'",
    )
    .fetch_one(connection)
    .await?;
    Ok(match trouble {
        None => Good("agents can have sandboxes".into()),
        Some(trouble) => Hint {
            what: format!("agents can have no sandboxes: {trouble}"),
            mend: "devart logs sandboxes    (most containers, and some kernels, forbid them)"
                .into(),
        },
    })
}

/// Who can have an account without being asked for.
async fn newcomers(connection: &mut PgConnection) -> Result<Finding> {
    let (is_open, domains): (bool, String) = sqlx::query_as(
        "select devart_private.sign_up_is_open(),
             devart_private.setting('new_user_domains') #>> '{}'",
    )
    .fetch_one(connection)
    .await?;
    if !is_open {
        return Ok(Good("sign-up is by invitation only".into()));
    }
    Ok(Hint {
        what: format!(
            "anyone can sign up; a new account has no access unless its domain is one of \
             {domains}"
        ),
        mend: ". .devart/env; psql \"$DATABASE_URL\" -c \"select devart.set_setting('sign_up_open', 'false')\"".into(),
    })
}

async fn connect(layout: &Layout) -> Result<PgConnection> {
    Installation::open(layout)?.connect().await
}

async fn extension_version(connection: &mut PgConnection) -> Result<Finding> {
    let row: Option<(Option<String>, Option<String>)> =
        sqlx::query_as("select installed_version, default_version from pg_available_extensions where name = 'pg_devart'").fetch_optional(connection).await?;
    Ok(match row {
        None => bad(
            "Postgres does not know the extension pg_devart",
            "devart up",
        ),
        Some((None, _)) => bad("the database has no extension pg_devart", "devart migrate"),
        Some((Some(have), Some(want))) if have != want => bad(
            format!("the database has pg_devart {have}, installed is {want}"),
            "devart migrate",
        ),
        Some((Some(have), _)) => Good(format!("pg_devart {have}")),
    })
}

async fn preloaded(connection: &mut PgConnection) -> Result<Finding> {
    let libraries: String =
        sqlx::query_scalar("select current_setting('shared_preload_libraries')")
            .fetch_one(connection)
            .await?;
    if libraries.split(',').any(|it| it.trim() == "pg_devart") {
        return Ok(Good("pg_devart is preloaded".into()));
    }
    Ok(Hint {
        what: "pg_devart is not in shared_preload_libraries; it works, but each commit that wakes \
             a listener sends its own NOTIFY, which cuts enqueueing by many clients to a third \
             (make bench, `create`)".into(),
        mend: "devart down; devart up    (elsewhere: shared_preload_libraries = 'pg_devart' in postgresql.conf, and a restart)".into(),
    })
}
