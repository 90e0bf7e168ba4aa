//! Converts the published JSON Schema of workflows to an OpenAPI schema, without defaults and
//! patterns.

use serde_json::Value;
use utoipa::openapi::schema::{ArrayItems, SchemaType};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, RefOr, Schema, Type};

/// Converts a schema, keeping its types, property names, ranges and descriptions.
pub fn of(schema: &Value) -> RefOr<Schema> {
    let description = schema["description"].as_str();
    if let Some(items) = schema.get("items") {
        let items = ArrayItems::RefOrSchema(Box::new(of(items)));
        let array = ArrayBuilder::new().items(items).description(description);
        return array.into();
    }
    let mut object = ObjectBuilder::new()
        .schema_type(type_of(schema))
        .description(description)
        .minimum(schema["minimum"].as_i64())
        .maximum(schema["maximum"].as_i64())
        .enum_values(schema["enum"].as_array().cloned());
    for (name, member) in schema["properties"].as_object().into_iter().flatten() {
        object = object.property(name, of(member));
    }
    for name in schema["required"].as_array().into_iter().flatten() {
        object = object.required(name.as_str().unwrap_or_default());
    }
    object.into()
}

fn type_of(schema: &Value) -> SchemaType {
    match schema["type"].as_str() {
        Some("object") => Type::Object.into(),
        Some("string") => Type::String.into(),
        Some("integer") => Type::Integer.into(),
        Some("number") => Type::Number.into(),
        Some("boolean") => Type::Boolean.into(),
        _ => SchemaType::AnyValue,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use devart_core::workflow::JSON_SCHEMA;

    #[test]
    fn the_document_names_the_fields_of_templates() {
        let published = serde_json::from_str(JSON_SCHEMA).expect("JSON");
        let shown = serde_json::to_value(of(&published)).expect("JSON");
        assert_eq!(shown["required"], serde_json::json!(["name", "templates"]));
        let template = &shown["properties"]["templates"]["items"];
        assert_eq!(template["properties"]["when_unmet"]["type"], "string");
    }
}
