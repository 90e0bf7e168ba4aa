//! Wraps the database's enum types (`devart_core::status`) for use in rows and in the OpenAPI
//! document.

use std::borrow::Cow;

use devart_core::status::SqlEnum;
use serde::{Deserialize, Serialize};
use sqlx::error::BoxDynError;
use sqlx::postgres::{PgTypeInfo, PgValueRef};
use sqlx::{Decode, Postgres};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, SchemaType, Type};
use utoipa::{PartialSchema, ToSchema};

/// An enum value, represented by its label.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Label<T>(pub T);

impl<T: SqlEnum> Label<T> {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        self.0.label()
    }
}

/// Rows are selected with the label as text.
impl<T> sqlx::Type<Postgres> for Label<T> {
    fn type_info() -> PgTypeInfo {
        <str as sqlx::Type<Postgres>>::type_info()
    }

    fn compatible(other: &PgTypeInfo) -> bool {
        <str as sqlx::Type<Postgres>>::compatible(other)
    }
}

impl<'r, T: SqlEnum> Decode<'r, Postgres> for Label<T> {
    fn decode(value: PgValueRef<'r>) -> Result<Self, BoxDynError> {
        let label = <&str as Decode<'r, Postgres>>::decode(value)?;
        Ok(Self(label.parse()?))
    }
}

impl<T: SqlEnum> PartialSchema for Label<T> {
    fn schema() -> RefOr<Schema> {
        ObjectBuilder::new()
            .schema_type(SchemaType::new(Type::String))
            .enum_values(Some(T::LABELS.iter().copied()))
            .description(Some(T::ABOUT.trim()))
            .into()
    }
}

impl<T: SqlEnum> ToSchema for Label<T> {
    fn name() -> Cow<'static, str> {
        Cow::Borrowed(T::NAME)
    }
}
