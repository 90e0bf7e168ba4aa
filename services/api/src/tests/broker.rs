//! Parsing of RabbitMQ's authorization requests.

use devart_api_integrations::broker::model::{Login, ResourceAccess, agent_named};

#[test]
fn an_agent_has_one_name() {
    let id = "0198c3f0-0000-7000-8000-00000000000a";
    assert!(agent_named(id).is_some());
    for other in [
        &id.to_uppercase(),
        &id.replace('-', ""),
        &format!("{{{id}}}"),
        "devart",
        "",
    ] {
        assert_eq!(agent_named(other), None, "{other}");
    }
}

#[test]
fn what_the_plugin_sends_beyond_this_is_no_obstacle_and_no_password_is_shown() {
    let form = "username=a&password=hunter2&vhost=%2f&client_id=&rabbit_auth_backend_http=x";
    let login: Login = serde_urlencoded::from_str(form).expect("a login");
    assert_eq!(login.username, "a");
    assert!(login.password.is_some() && !format!("{login:?}").contains("hunter2"));
}

#[test]
fn agents_take_from_queues_and_do_nothing_else() {
    let access = |resource: &str, permission: &str| ResourceAccess {
        username: String::new(),
        vhost: "/".to_owned(),
        resource: resource.to_owned(),
        name: "tasks.todo".to_owned(),
        permission: permission.to_owned(),
    };
    assert!(access("queue", "read").is_taking());
    for (resource, permission) in [
        ("queue", "write"),
        ("queue", "configure"),
        ("exchange", "read"),
        ("exchange", "write"),
        ("topic", "read"),
    ] {
        assert!(!access(resource, permission).is_taking());
    }
}
