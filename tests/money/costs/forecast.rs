//! What services will have spent when their window ends.

use anyhow::Result;
use rust_decimal::Decimal;
use serde_json::json;
use sqlx::{Connection, PgConnection};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::support::Database;
use crate::support::budget::{charge, end_window, service_with, usd};

#[derive(sqlx::FromRow)]
struct Forecast {
    spent_usd: Decimal,
    expected_usd: Option<Decimal>,
    give_or_take_usd: Option<Decimal>,
    days_known: Decimal,
    exhausted_at: Option<OffsetDateTime>,
}

async fn forecast(db: &mut PgConnection, service_id: Uuid) -> sqlx::Result<Forecast> {
    sqlx::query_as(
        "select spent_usd, expected_usd, give_or_take_usd, days_known, exhausted_at
         from devart.spending_forecast where service_id = $1",
    )
    .bind(service_id)
    .fetch_one(db)
    .await
}

/// In each hour of the last eight days as many dollars as the clock says.
async fn spend_by_the_clock(db: &mut PgConnection, service_id: Uuid) -> sqlx::Result<()> {
    sqlx::query(
        "insert into devart.usage_hours (service_id, hour, spent_usd)
         select $1, h, extract(hour from h at time zone 'UTC')
         from generate_series(date_trunc('hour', now(), 'UTC') - interval '8 days',
                              date_trunc('hour', now(), 'UTC') - interval '1 hour',
                              interval '1 hour') h",
    )
    .bind(service_id)
    .execute(db)
    .await
    .map(drop)
}

/// What the rest of this day, or this and the next ones, would come to by the clock.
fn by_the_clock(now: OffsetDateTime, days: i64) -> f64 {
    let end = now.date().midnight().assume_utc() + Duration::days(days);
    let mut hour = now.replace_time(time::Time::MIDNIGHT) + Duration::hours(now.hour().into());
    let mut sum = 0.0;
    while hour < end {
        let rest = (hour + Duration::HOUR) - hour.max(now);
        sum += f64::from(hour.hour()) * rest.as_seconds_f64() / 3600.0;
        hour += Duration::HOUR;
    }
    sum
}

#[tokio::test]
async fn each_hour_is_expected_to_be_like_that_of_the_week_before() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let mut moment = session.begin().await?;
    let model = json!({"name": "model", "period": "day", "budget_usd": 10000});
    let id = service_with(&mut *moment, model).await?;
    spend_by_the_clock(&mut moment, id).await?;
    let now: OffsetDateTime = sqlx::query_scalar("select now()")
        .fetch_one(&mut *moment)
        .await?;
    let told = forecast(&mut moment, id).await?;
    let expected: f64 = told.expected_usd.expect("days end").try_into()?;
    assert!(
        (expected - by_the_clock(now, 1)).abs() < 0.001,
        "{expected}"
    );
    assert_eq!((told.days_known, told.exhausted_at), (usd("7"), None));
    // All days are alike.
    assert_eq!(told.give_or_take_usd, Some(Decimal::ZERO));

    // Half of what is still to come.
    let half = Decimal::try_from(by_the_clock(now, 1) / 2.0)?;
    sqlx::query(
        "update devart.service_registry set budget_usd = greatest($2, 0.000001) where id = $1",
    )
    .bind(id)
    .bind(half)
    .execute(&mut *moment)
    .await?;
    let at = forecast(&mut moment, id).await?.exhausted_at.expect("soon");
    assert!(at >= now && at < now + Duration::DAY, "{at}");
    Ok(())
}

#[tokio::test]
async fn a_new_service_is_forecast_by_its_average_after_a_day() -> Result<()> {
    let db = Database::create().await?;
    let model = json!({"name": "model", "period": "day", "budget_usd": 2.000001});
    let id = service_with(&db.owner, model).await?;
    let mut session = db.session().await?;
    assert_eq!(forecast(&mut session, id).await?.expected_usd, None);
    charge(&db.owner, id, "2", None).await?;
    super::add_up(&db.owner).await;
    let told = forecast(&mut session, id).await?;
    assert_eq!((told.expected_usd, told.exhausted_at), (None, None));
    assert!(told.days_known < usd("0.1"), "{}", told.days_known);

    let mut moment = session.begin().await?;
    let yesterday = "insert into devart.usage_hours (service_id, hour, spent_usd)
        values ($1, date_trunc('hour', now(), 'UTC') - interval '1 day', 2)";
    sqlx::query(yesterday)
        .bind(id)
        .execute(&mut *moment)
        .await?;
    let told = forecast(&mut moment, id).await?;
    assert!(
        told.expected_usd > Some(usd("2")),
        "{:?}",
        told.expected_usd
    );
    assert!(told.exhausted_at.is_some());
    assert_eq!((told.days_known, told.give_or_take_usd), (usd("1"), None));
    Ok(())
}

#[tokio::test]
async fn ended_window_shows_no_spend_and_an_endless_one_has_no_forecast() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let daily = json!({"name": "daily", "period": "day", "budget_usd": 10});
    let daily = service_with(&db.owner, daily).await?;
    charge(&db.owner, daily, "2", None).await?;
    end_window(&db.owner, daily).await?;
    assert_eq!(
        forecast(&mut session, daily).await?.spent_usd,
        Decimal::ZERO
    );
    let endless = service_with(&db.owner, json!({"name": "endless"})).await?;
    charge(&db.owner, endless, "2", None).await?;
    let told = forecast(&mut session, endless).await?;
    assert_eq!((told.spent_usd, told.expected_usd), (usd("2"), None));
    Ok(())
}
