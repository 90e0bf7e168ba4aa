//! The unit prices of services.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{NewServicePrice, PriceCorrection, PriceEnd, PriceFilter, ServicePrice};

macro_rules! price_columns {
    () => {
        "id, service_id, unit, usd_per_unit, effective_from, effective_to, created_by, created_at,
         above_units, usd_per_unit_above"
    };
}

const SET: &str = concat!(
    "select ",
    price_columns!(),
    " from devart.set_service_price(
        service_id => $1, unit => $2, usd_per_unit => $3, effective_from => $4,
        above_units => $5, usd_per_unit_above => $6)"
);

const CORRECT: &str = concat!(
    "select ",
    price_columns!(),
    " from devart.correct_service_price(
        price_id => (select o.id from devart.service_prices o
                     where o.service_id = $1 and o.id = $2),
        usd_per_unit => $3, effective_from => $4, above_units => $5, usd_per_unit_above => $6)"
);

const END: &str = concat!(
    "select ",
    price_columns!(),
    " from devart.end_service_price(
        price_id => (select o.id from devart.service_prices o
                     where o.service_id = $1 and o.id = $2),
        effective_to => $3)"
);

impl Listed for ServicePrice {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// A service's past, current and future prices, newest first.
pub async fn list(
    db: &mut PgConnection,
    service_id: Uuid,
    filter: &PriceFilter,
    limit: Limit,
) -> sqlx::Result<Page<ServicePrice>> {
    let mut query = QueryBuilder::<Postgres>::new(concat!(
        "select ",
        price_columns!(),
        " from devart.service_prices where service_id = "
    ));
    query.push_bind(service_id);
    page(db, query, filter.cursor, limit).await
}

/// Sets a price.
pub async fn set(
    db: &mut PgConnection,
    service_id: Uuid,
    price: &NewServicePrice,
) -> sqlx::Result<ServicePrice> {
    sqlx::query_as(SET)
        .bind(service_id)
        .bind(&price.unit)
        .bind(price.usd_per_unit)
        .bind(price.effective_from)
        .bind(price.above_units)
        .bind(price.usd_per_unit_above)
        .fetch_one(db)
        .await
}

/// Corrects a price of a service.
pub async fn correct(
    db: &mut PgConnection,
    service_id: Uuid,
    price_id: Uuid,
    correction: &PriceCorrection,
) -> sqlx::Result<ServicePrice> {
    sqlx::query_as(CORRECT)
        .bind(service_id)
        .bind(price_id)
        .bind(correction.usd_per_unit)
        .bind(correction.effective_from)
        .bind(correction.above_units)
        .bind(correction.usd_per_unit_above)
        .fetch_one(db)
        .await
}

/// Ends or withdraws a price of a service.
pub async fn end(
    db: &mut PgConnection,
    service_id: Uuid,
    price_id: Uuid,
    end: &PriceEnd,
) -> sqlx::Result<ServicePrice> {
    sqlx::query_as(END)
        .bind(service_id)
        .bind(price_id)
        .bind(end.effective_to)
        .fetch_one(db)
        .await
}
