//! Whether a project is slowed by the number or the size of other projects.

use anyhow::{Result, ensure};

use crate::cluster::BenchCluster;
use crate::compare::in_turns;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const SMALL: u32 = 1_000;
const READS: [(&str, &str); 2] = [
    (
        "task list",
        "select * from devart.tasks where id = any (array(select devart.find_tasks()))",
    ),
    ("cost report", "select * from devart.cost_report('{model}')"),
];

pub async fn run(
    cluster: &BenchCluster,
    seconds: u32,
    rows: u32,
    report: &mut Report,
) -> Result<()> {
    many_projects(cluster, seconds, report).await?;
    large_neighbor(cluster, rows, report).await
}

async fn many_projects(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let each = 500 * seconds.min(5);
    let mut sides = Vec::new();
    for (name, projects) in [("many_projects", "200"), ("one_project", "1")] {
        let database = cluster.with_plain_notify(name).await?;
        let fill = include_str!("../../sql/projects.sql").replace("$PROJECTS", projects);
        database.sql(&fill.replace("$TASKS", &(24 * each).to_string()))?;
        database.come_to_rest()?;
        // Each connection serves the agents of all projects, as those of the API do.
        let drain = include_str!("../../sql/drain.sql").replace(":agent", "md5(:n)::uuid");
        sides.push((database, format!("\\set n random(1, 200)\n{drain}")));
    }
    let time = in_turns(|turn| {
        let (database, script) = &sides[turn];
        let run = Run {
            script,
            clients: 2,
            length: Length::Transactions(each),
            agent: "none",
        };
        run.measure(database)?.steady_tps()
    })?;
    report.judge(
        "time to claim and complete with 200 projects, against one",
        time.text_as_factor(),
        "1.1 ×",
        time.ratio() <= 1.1,
    );
    Ok(())
}

async fn large_neighbor(cluster: &BenchCluster, rows: u32, report: &mut Report) -> Result<()> {
    let mut urls = Vec::new();
    for (name, others) in [("beside_large", rows), ("alone", 0)] {
        let database = cluster.with_plain_notify(name).await?;
        // The small project's tasks are the oldest, which is the worst case for a list.
        for (project, tasks) in [("small", SMALL), ("large", others)] {
            let fill = include_str!("../../sql/project_history.sql").replace("$NAME", project);
            database.sql(&fill.replace("$TASKS", &tasks.to_string()))?;
        }
        database.come_to_rest()?;
        super::year::add_up_charges(&database)?;
        database.come_to_rest()?;
        for (what, query) in READS {
            let found = database.sql(&format!("set devart.project = 'small'; {query}"))?;
            ensure!(!found.is_empty(), "the {what} is empty");
        }
        let user =
            database.sql("select devart_private.put_user('u@example.org', null, 'admin')")?;
        let claims = format!(r#"{{"sub":"{user}","devart_project":"small"}}"#);
        urls.push(database.url_of_caller("authenticated", &claims));
    }
    for (what, script) in READS {
        let run = Run {
            script,
            clients: 2,
            length: Length::Seconds(1),
            agent: "none",
        };
        let time = in_turns(|turn| Ok(run.measure_at(&urls[turn])?.tps))?;
        report.judge(
            &format!("time for a small project's {what} beside {rows} tasks, against alone"),
            time.text_as_factor(),
            "2 ×",
            time.ratio() <= 2.0,
        );
    }
    Ok(())
}
