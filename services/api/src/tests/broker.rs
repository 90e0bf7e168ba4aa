//! Parsing of RabbitMQ's authorization requests.

use devart_api_integrations::broker::model::{Login, ResourceAccess, agent_named};

#[test]
fn agent_username_must_be_a_canonical_uuid() {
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
fn extra_plugin_fields_are_ignored_and_the_password_is_hidden() {
    let form = "username=a&password=hunter2&vhost=%2f&client_id=&rabbit_auth_backend_http=x";
    let login: Login = serde_urlencoded::from_str(form).expect("a login");
    assert_eq!(login.username, "a");
    assert!(login.password.is_some() && !format!("{login:?}").contains("hunter2"));
}

#[test]
fn agents_may_only_consume_from_queues() {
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
