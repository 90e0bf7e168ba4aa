//! A call's tags and customer, by which cost reports group calls.

use std::collections::BTreeMap;

use axum::http::HeaderMap;
use serde::Serialize;
use serde_json::Value;

use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::request::ModelRequest;

const HEADER: &str = "x-devart-tags";
/// The tag that holds the customer, as in `devart_private.with_customer`.
const CUSTOMER_TAG: &str = "devart:customer";
const LONGEST_CUSTOMER: usize = 200;
const MOST_TAGS: usize = 10;
const LONGEST_NAME: usize = 40;
const LONGEST_VALUE: usize = 100;

/// Names and their values.
pub type Tags = BTreeMap<String, String>;

/// Reads `NAME=VALUE` pairs, which are separated by commas or sent in several headers.
pub fn of(headers: &HeaderMap) -> Result<Tags, GatewayError> {
    let mut tags = Tags::new();
    for header in headers.get_all(HEADER) {
        let text = str::from_utf8(header.as_bytes()).map_err(|_| invalid("it is not UTF-8"))?;
        for pair in text.split(',').filter(|it| !it.trim().is_empty()) {
            let (name, value) = parse(pair)?;
            if tags.insert(name.to_owned(), value.to_owned()).is_some() {
                return Err(invalid(&format!("the tag {name} appears twice")));
            }
            if tags.len() > MOST_TAGS {
                return Err(invalid(&format!(
                    "a call can have at most {MOST_TAGS} tags"
                )));
            }
        }
    }
    for header in headers.get_all("x-devart-customer") {
        let customer = str::from_utf8(header.as_bytes()).unwrap_or_default();
        if !is_customer(customer)
            || tags
                .insert(CUSTOMER_TAG.to_owned(), customer.to_owned())
                .is_some()
        {
            return Err(GatewayError::invalid_request(format!(
                "The header x-devart-customer must be sent once, with 1 to {LONGEST_CUSTOMER} \
                 printable characters in UTF-8."
            )));
        }
    }
    Ok(tags)
}

/// The customer in a request's standard fields. The database uses it if the caller's key says so.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
pub enum NamedCustomer {
    Id(String),
    /// Why the value cannot be a customer.
    Invalid(String),
}

/// The customer in the body. `None` if there is none, or if `x-devart-customer` already names one.
pub fn named_customer(request: &ModelRequest, tags: &Tags) -> Option<NamedCustomer> {
    if tags.contains_key(CUSTOMER_TAG) {
        return None;
    }
    let fields = match request.route {
        Endpoint::Messages => vec![(
            "metadata.user_id",
            request.value("metadata")["user_id"].clone(),
        )],
        _ => Vec::from(["safety_identifier", "user"].map(|it| (it, request.value(it)))),
    };
    let (field, value) = fields.into_iter().find(|(_, value)| !value.is_null())?;
    Some(match value {
        Value::String(id) if is_customer(&id) => NamedCustomer::Id(id),
        _ => NamedCustomer::Invalid(format!(
            "This key takes the customer from `{field}`, which must be a string of 1 to \
             {LONGEST_CUSTOMER} printable characters."
        )),
    })
}

/// Whether a request names a customer in its header or its body.
pub fn names_customer(request: &ModelRequest, tags: &Tags) -> bool {
    tags.contains_key(CUSTOMER_TAG) || named_customer(request, tags).is_some()
}

fn is_customer(text: &str) -> bool {
    (1..=LONGEST_CUSTOMER).contains(&text.chars().count()) && !text.contains(char::is_control)
}

fn parse(pair: &str) -> Result<(&str, &str), GatewayError> {
    let (name, value) = pair
        .split_once('=')
        .ok_or_else(|| invalid("each tag must be NAME=VALUE, such as customer=acme"))?;
    let (name, value) = (name.trim(), value.trim());
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_.-".contains(it);
    if !(1..=LONGEST_NAME).contains(&name.len()) || !name.chars().all(is_allowed) {
        return Err(invalid(&format!(
            "a name must be 1 to {LONGEST_NAME} ASCII letters, digits, dots, hyphens or underscores"
        )));
    }
    if !(1..=LONGEST_VALUE).contains(&value.chars().count()) || value.contains(char::is_control) {
        return Err(invalid(&format!(
            "the value of {name} must be 1 to {LONGEST_VALUE} printable characters"
        )));
    }
    Ok((name, value))
}

fn invalid(cause: &str) -> GatewayError {
    GatewayError::invalid_request(format!("The header {HEADER} is invalid: {cause}."))
}
