//! Parsing of query strings, with the filter of the task list.

use devart_api_base::http::url::parse_query;
use devart_api_base::model::task::TaskStatus;
use devart_api_tasks::tasks::model::TaskFilter;

fn refused_field(query: &str) -> Option<String> {
    let document = parse_query::<TaskFilter>(query).err()?.document();
    Some(document["field"].as_str().unwrap_or_default().to_owned())
}

#[test]
fn filters_are_read() {
    let filter: TaskFilter =
        parse_query("status=TODO&flagged=true&limit=5&q=a%20b").expect("valid");
    assert_eq!(filter.status.map(TaskStatus::as_str), Some("TODO"));
    assert_eq!(filter.q.as_deref(), Some("a b"));
    assert_eq!(filter.limit, Some(5));
}

#[test]
fn wrong_filters_are_named() {
    assert_eq!(refused_field("status=OPEN").as_deref(), Some("status"));
    assert_eq!(refused_field("limit=many").as_deref(), Some("limit"));
    assert_eq!(refused_field("agent_id=7").as_deref(), Some("agent_id"));
    assert_eq!(refused_field("colour=red").as_deref(), Some("colour"));
}
