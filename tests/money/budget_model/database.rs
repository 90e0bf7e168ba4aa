//! The same steps on the database, compared with the model after each.

mod calls;

use anyhow::{Context, Result, ensure};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use super::cost::{Cost, PRICES, UNITS, Usage, of_billionths};
use super::model::{AGENT, Model, RUN, Settled, TASK, Verdict, Window};
use super::step::Step;
use crate::support::Database;
use crate::support::budget::{
    budget, expire, mark_dispatched, release, service, service_with, usd,
};
use crate::support::queue::{claim, create};

/// Two services of which one stands in for the other, and an agent with a budget and a task.
pub struct MoneyDatabase {
    database: Database,
    session: PgConnection,
    ids: Ids,
}

#[derive(Clone, Copy)]
struct Ids {
    services: [Uuid; 2],
    budget: Uuid,
    agent: Uuid,
    task: Uuid,
    run: Uuid,
}

impl MoneyDatabase {
    pub async fn create() -> Result<Self> {
        let database = Database::create().await?;
        database.set("max_held_percent", json!(50)).await?;
        // The token for model calls lasts as long as the lease.
        database.set("lease_seconds", json!(3600)).await?;
        let agent = database.agent(&[]).await?;
        let substitute = service(&database.owner, "substitute", "1").await?;
        let columns =
            json!({"name": "first", "budget_usd": 1, "substitute_service_id": substitute});
        let first = service_with(&database.owner, columns).await?;
        let services = [first, substitute];
        set_prices(&database, services).await?;
        calls::add_models(&database, services).await?;
        create(&database.owner, json!({"title": "t"})).await?;
        let task = claim(&database.owner, agent.id)
            .await?
            .context("the task")?
            .task_id;
        let run = sqlx::query_scalar(
            "update devart.tasks set workflow_run_id = gen_random_uuid() where id = $1
             returning workflow_run_id",
        )
        .bind(task)
        .fetch_one(&database.owner)
        .await?;
        let budget = budget(&database.owner, "agent", agent.id, "1").await?;
        let session = database.session().await?;
        let ids = Ids {
            services,
            budget,
            agent: agent.id,
            task,
            run,
        };
        Ok(Self {
            database,
            session,
            ids,
        })
    }

    pub async fn vacuum(&mut self) -> Result<()> {
        for table in [
            "charges",
            "holds",
            "budgets",
            "service_registry",
            "service_prices",
            "budget_windows",
            "stops",
            "model_calls",
        ] {
            let sql = format!("vacuum devart.{table}");
            sqlx::query(sqlx::AssertSqlSafe(sql))
                .execute(&self.database.owner)
                .await?;
        }
        Ok(())
    }

    /// Plays a sequence in a transaction of its own and takes it back.
    pub async fn play(&mut self, mut model: Model, steps: &[Step]) -> Result<()> {
        let mut transaction = self.session.begin().await?;
        let mut play = Play {
            session: &mut transaction,
            ids: self.ids,
            holds: Vec::new(),
        };
        play.set_limits(&model).await?;
        for (number, step) in steps.iter().enumerate() {
            play.step(&mut model, step)
                .await
                .with_context(|| format!("step {number}, {step:?}"))?;
            if !step.is_time() {
                play.notice_time().await?;
                model.notice_time();
                play.compare(&model)
                    .await
                    .with_context(|| format!("after step {number}, {step:?}"))?;
            }
        }
        play.audit().await?;
        transaction.rollback().await?;
        Ok(())
    }
}

/// What a unit of usage costs at each service.
async fn set_prices(database: &Database, services: [Uuid; 2]) -> Result<()> {
    for (service, prices) in services.iter().zip(&PRICES) {
        for (unit, price) in UNITS.iter().zip(prices) {
            let Some(price) = price else {
                continue;
            };
            sqlx::query(
                "select devart.set_service_price(
                     $1, $2, $3, above_units => $4::bigint, usd_per_unit_above => $5)",
            )
            .bind(service)
            .bind(*unit)
            .bind(Decimal::new(price.each, 12))
            .bind(price.above.map(|(units, _)| units))
            .bind(price.above.map(|(_, each)| Decimal::new(each, 12)))
            .execute(&database.owner)
            .await?;
        }
    }
    Ok(())
}

/// A sequence that is being played.
struct Play<'a> {
    session: &'a mut PgConnection,
    ids: Ids,
    holds: Vec<(Uuid, Value)>,
}

impl Play<'_> {
    async fn set_limits(&mut self, model: &Model) -> Result<()> {
        for (service, scope) in self.ids.services.iter().zip(&model.scopes) {
            // Not suspended even without any money: that takes a charge.
            sqlx::query("update devart.service_registry set budget_usd = $2 where id = $1")
                .bind(service)
                .bind(dollars(scope.limit))
                .execute(&mut *self.session)
                .await?;
            sqlx::query("update devart.service_registry set status = 'ACTIVE' where id = $1")
                .bind(service)
                .execute(&mut *self.session)
                .await?;
        }
        if model.agent_shares {
            sqlx::query("insert into devart.agents (name) values ('another')")
                .execute(&mut *self.session)
                .await?;
        }
        if let Some(most) = model.most_held {
            self.set("max_held_usd_per_agent", dollars(most)).await?;
        }
        self.set("max_hold_seconds", (model.longest_hours * 3_600).into())
            .await?;
        let sql = match model.agent_has_budget {
            true => "update devart.budgets set budget_usd = $2 where id = $1",
            false => "delete from devart.budgets where id = $1 and $2::numeric is not null",
        };
        sqlx::query(sql)
            .bind(self.ids.budget)
            .bind(dollars(model.scopes[AGENT].limit))
            .execute(&mut *self.session)
            .await?;
        Ok(())
    }

    async fn set(&mut self, key: &str, value: Decimal) -> Result<()> {
        sqlx::query("select devart.set_setting($1, to_jsonb($2::numeric))")
            .bind(key)
            .bind(value)
            .execute(&mut *self.session)
            .await?;
        Ok(())
    }

    async fn step(&mut self, model: &mut Model, step: &Step) -> Result<()> {
        match *step {
            Step::Charge {
                service,
                amount,
                spent,
            } => {
                let answer = self.charge(service, amount, spent).await?;
                self.check_verdict(
                    model.charge(service, of_billionths(amount), spent),
                    &answer,
                    "success",
                    "charged_service_id",
                )
            }
            Step::Reserve {
                service,
                cost,
                dispatched,
                hours,
            } => {
                let key = self.holds.len();
                let request = (cost, dispatched, hours);
                let answer = self.reserve(service, request, key).await?;
                self.check_verdict(
                    model.reserve(service, request),
                    &answer,
                    "admitted",
                    "service_id",
                )?;
                if let Some(hold) = answer["hold_id"].as_str() {
                    self.holds.push((hold.parse()?, answer.clone()));
                    self.check_end(model, self.holds.len() - 1).await?;
                }
                Ok(())
            }
            // The hold of a model call has no idempotency key.
            Step::ReserveAgain { hold } if !model.is_for_call(hold) => {
                self.reserve_again(model, hold).await
            }
            Step::Dispatch { hold } if hold < self.holds.len() => self.dispatch(model, hold).await,
            Step::Extend { hold, cost, hours } if hold < self.holds.len() => {
                self.extend(model, hold, (cost, hours)).await
            }
            Step::Correct { hold, amount }
                if hold < self.holds.len() && model.correct(hold, of_billionths(amount)) =>
            {
                self.correct(hold, amount).await
            }
            // What has no price is refused, and the hold stays as it is.
            Step::Settle { hold, cost }
                if hold < self.holds.len()
                    && model.settled(hold).is_none()
                    && cost.at(&model.holds[hold].prices).is_some() =>
            {
                let expected = model.settle(hold, cost);
                self.settle(hold, cost, expected).await
            }
            Step::SettleAgain { hold }
                if hold < self.holds.len() && model.settled(hold).is_some() =>
            {
                let expected = model.settled(hold).context("it is settled")?;
                let cost = model.holds[hold].settled_with.context("with a cost")?;
                self.settle(hold, cost, expected).await
            }
            Step::Release { hold } if hold < self.holds.len() => {
                let released = release(&mut *self.session, self.holds[hold].0).await?;
                ensure!(released == model.release(hold), "released: {released}");
                Ok(())
            }
            Step::Expire { hold } if hold < self.holds.len() => {
                model.expire(hold);
                Ok(expire(&mut *self.session, self.holds[hold].0).await?)
            }
            Step::Increase { service, amount } => {
                model.increase(service, of_billionths(amount));
                sqlx::query("select devart.increase_budget($1, $2)")
                    .bind(self.ids.services[service])
                    .bind(said(amount))
                    .execute(&mut *self.session)
                    .await?;
                Ok(())
            }
            Step::EndWindow { scope } => {
                model.end_window(scope);
                self.end_window(scope).await
            }
            Step::Stop { scope } => {
                model.stop(scope);
                self.stop(scope).await
            }
            Step::Resume => {
                model.resume();
                self.resume().await
            }
            Step::Defer { service, serves } => {
                model.defer(service, serves);
                self.defer(service, serves).await
            }
            Step::CorrectPrice {
                service,
                unit,
                each,
                begun,
            } if model.correct_price(service, unit, each, begun) => {
                self.correct_price(service, unit, each, begun).await
            }
            Step::EndPrice { service, unit } if model.end_price(service, unit) => {
                self.end_price(service, unit).await
            }
            Step::SetFloor { service, amount } => {
                model.set_floor(service, of_billionths(amount));
                self.set_floor(service, of_billionths(amount)).await
            }
            Step::Reckon => {
                model.reckon();
                self.reckon().await
            }
            Step::BeginCalls { ref calls } => self.begin_calls(model, calls).await,
            Step::FinishCalls { ref endings } => self.finish_calls(model, endings).await,
            // Of a hold or a price that there is not.
            _ => Ok(()),
        }
    }

    async fn charge(&mut self, service: usize, amount: i64, spent: bool) -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.charge_service($1, $2, $3, spent => $4)")
            .bind(self.ids.services[service])
            .bind(said(amount))
            .bind(self.ids.task)
            .bind(spent)
            .fetch_one(&mut *self.session)
            .await
    }

    async fn dispatch(&mut self, model: &mut Model, hold: usize) -> Result<()> {
        // What is stopped is refused with an error, which must not end the sequence.
        let mut attempt = self.session.begin().await?;
        let outcome = mark_dispatched(&mut *attempt, self.holds[hold].0).await;
        let dispatched = match outcome {
            Ok(dispatched) => {
                attempt.commit().await?;
                Some(dispatched)
            }
            Err(error) => {
                attempt.rollback().await?;
                let code = error.as_database_error().and_then(|error| error.code());
                ensure!(code.as_deref() == Some("55000"), "{error}");
                None
            }
        };
        let expected = model.dispatch(hold);
        ensure!(
            dispatched == expected,
            "dispatched: {dispatched:?}, not {expected:?}"
        );
        Ok(())
    }

    /// Whether a hold that was just made or widened lasts as long as it is to.
    async fn check_end(&mut self, model: &Model, hold: usize) -> Result<()> {
        let hours: i64 = sqlx::query_scalar(
            "select round(extract(epoch from h.expires_at - h.created_at) / 3600)::int8
             from devart.holds h where h.id = $1",
        )
        .bind(self.holds[hold].0)
        .fetch_one(&mut *self.session)
        .await?;
        let expected = model.holds[hold].hours;
        ensure!(hours == expected, "it lasts for {hours} h, not {expected}");
        Ok(())
    }

    async fn extend(
        &mut self,
        model: &mut Model,
        hold: usize,
        (cost, hours): (Cost, i64),
    ) -> Result<()> {
        let (amount, usage) = told(&cost);
        let answer: Value = sqlx::query_scalar("select devart.extend_charge($1, $2, $3, $4::int)")
            .bind(self.holds[hold].0)
            .bind(amount)
            .bind(usage)
            .bind(hours * 3_600)
            .fetch_one(&mut *self.session)
            .await?;
        let expected = model.extend(hold, cost, hours);
        ensure!(
            answer["admitted"] == expected.is_some(),
            "{answer}, not {expected:?}"
        );
        if let Some(held) = expected {
            ensure!(
                money(&answer["held_usd"]) == dollars(held),
                "{answer}, not {held}"
            );
            self.check_end(model, hold).await?;
        }
        Ok(())
    }

    async fn correct(&mut self, hold: usize, amount: i64) -> Result<()> {
        sqlx::query(
            "select devart.correct_charge(c.id, $2, 'a test')
             from devart.charges c where c.hold_id = $1 and c.kind = 'settle'",
        )
        .bind(self.holds[hold].0)
        .bind(said(amount))
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn reserve(
        &mut self,
        service: usize,
        (cost, dispatched, hours): (Option<Cost>, bool, i64),
        key: usize,
    ) -> sqlx::Result<Value> {
        let (amount, usage) = cost.as_ref().map(told).unwrap_or_default();
        sqlx::query_scalar(
            "select devart.reserve_charge(
                 $1, $2, $3, task_id => $4, idempotency_key => $5, dispatched => $6,
                 ttl => make_interval(hours => $7::int))",
        )
        .bind(self.ids.services[service])
        .bind(amount)
        .bind(usage)
        .bind(self.ids.task)
        .bind(format!("key {key}"))
        .bind(dispatched)
        .bind(hours)
        .fetch_one(&mut *self.session)
        .await
    }

    async fn reserve_again(&mut self, model: &Model, hold: usize) -> Result<()> {
        let Some((_, first)) = self.holds.get(hold).cloned() else {
            return Ok(());
        };
        let (service, request) = (model.holds[hold].asked, model.holds[hold].request);
        let again = self.reserve(service, request, hold).await?;
        if model.is_stopped(service) || model.is_stopped(model.holds[hold].service) {
            ensure!(again["admitted"] == false, "{again} while it is stopped");
            return Ok(());
        }
        ensure!(again == first, "{again} is not {first}");
        Ok(())
    }

    async fn settle(&mut self, hold: usize, cost: Cost, expected: Settled) -> Result<()> {
        let (amount, usage) = told(&cost);
        let answer: Value = sqlx::query_scalar("select devart.settle_charge($1, $2, $3)")
            .bind(self.holds[hold].0)
            .bind(amount)
            .bind(usage)
            .fetch_one(&mut *self.session)
            .await?;
        let told = (
            money(&answer["charged_usd"]),
            money(&answer["overage_usd"]),
            answer["late"] == true,
            answer["presumed"] == true,
        );
        let expected = (
            dollars(expected.charged),
            dollars(expected.overage),
            expected.late,
            expected.presumed,
        );
        ensure!(told == expected, "{answer}, not {expected:?}");
        Ok(())
    }

    async fn end_window(&mut self, scope: usize) -> Result<()> {
        let (table, id) = match scope {
            AGENT => ("budgets", self.ids.budget),
            service => ("service_registry", self.ids.services[service]),
        };
        let sql =
            format!("update devart.{table} set window_end = clock_timestamp() where id = '{id}'");
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .execute(&mut *self.session)
            .await?;
        Ok(())
    }

    async fn stop(&mut self, scope: usize) -> Result<()> {
        let (kind, id) = match scope {
            service @ 0..2 => ("service", Some(self.ids.services[service])),
            AGENT => ("agent", Some(self.ids.agent)),
            TASK => ("task", Some(self.ids.task)),
            RUN => ("run", Some(self.ids.run)),
            _ => ("all", None),
        };
        sqlx::query(
            "select case $1::text when 'all' then devart.emergency_stop('a test')
                    else devart.pause($1, $2, 'a test') end",
        )
        .bind(kind)
        .bind(id)
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn resume(&mut self) -> Result<()> {
        sqlx::query(
            "select case s.scope when 'all' then devart.resume_work()
                    else devart.resume(s.scope::text, s.scope_id) end
             from devart.stops s",
        )
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn defer(&mut self, service: usize, serves: bool) -> Result<()> {
        sqlx::query(
            "select devart.defer_service(
                 $1, now() + case when $2 then interval '-1 hour' else interval '1 hour' end)",
        )
        .bind(self.ids.services[service])
        .bind(serves)
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn correct_price(
        &mut self,
        service: usize,
        unit: usize,
        each: i64,
        begun: bool,
    ) -> Result<()> {
        sqlx::query(
            "select devart.correct_service_price(
                 p.id, $3, now() + case when $4 then interval '-1 hour' else interval '1 hour' end)
             from devart.service_prices p where p.service_id = $1 and p.unit = $2",
        )
        .bind(self.ids.services[service])
        .bind(UNITS[unit])
        .bind(Decimal::new(each, 12))
        .bind(begun)
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn end_price(&mut self, service: usize, unit: usize) -> Result<()> {
        sqlx::query(
            "select devart.end_service_price(p.id)
             from devart.service_prices p where p.service_id = $1 and p.unit = $2",
        )
        .bind(self.ids.services[service])
        .bind(UNITS[unit])
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn set_floor(&mut self, service: usize, amount: i64) -> Result<()> {
        sqlx::query("update devart.service_registry set estimate_floor_usd = $2 where id = $1")
            .bind(self.ids.services[service])
            .bind(dollars(amount))
            .execute(&mut *self.session)
            .await?;
        Ok(())
    }

    async fn reckon(&mut self) -> Result<()> {
        sqlx::query("select devart_private.refresh_estimates_of($1)")
            .bind(self.ids.services.to_vec())
            .execute(&mut *self.session)
            .await?;
        Ok(())
    }

    fn check_verdict(
        &self,
        expected: Verdict,
        answer: &Value,
        admitted: &str,
        billed: &str,
    ) -> Result<()> {
        let service = expected.billed.map(|service| self.ids.services[service]);
        ensure!(
            answer[admitted] == service.is_some() && answer[billed] == json!(service),
            "{answer}, not {expected:?}"
        );
        if let Some(remaining) = expected.remaining {
            ensure!(
                money(&answer["remaining_usd"]) == dollars(remaining),
                "{answer}, not {expected:?}"
            );
        }
        Ok(())
    }

    async fn notice_time(&mut self) -> Result<()> {
        sqlx::query(
            "select devart_private.expire_holds(1000),
                (select count(*) from devart_private.lock_services($1, true)),
                (select count(*) from devart_private.lock_budgets(array[$2], true))",
        )
        .bind(self.ids.services.to_vec())
        .bind(self.ids.budget)
        .execute(&mut *self.session)
        .await?;
        Ok(())
    }

    async fn compare(&mut self, model: &Model) -> Result<()> {
        let state: Vec<(bool, Decimal, Decimal, Decimal)> = sqlx::query_as(
            "select * from (
                select status = 'SUSPENDED', budget_usd, spent_usd, held_usd from devart.service_registry where id = $1
                union all
                select status = 'SUSPENDED', budget_usd, spent_usd, held_usd from devart.service_registry where id = $2
                union all
                select false, budget_usd, spent_usd, held_usd from devart.budgets where id = $3
                union all
                select false, 0, coalesce(sum(spent_usd), 0), coalesce(sum(held_usd), 0) from devart.budget_windows) x",
        )
        .bind(self.ids.services[0])
        .bind(self.ids.services[1])
        .bind(self.ids.budget)
        .fetch_all(&mut *self.session)
        .await?;
        let row = |suspended, limit, window: Window| {
            (
                suspended,
                dollars(limit),
                dollars(window.spent),
                dollars(window.held),
            )
        };
        let scope = |scope: usize| {
            row(
                model.is_suspended(scope),
                model.scopes[scope].limit,
                model.window(scope),
            )
        };
        let agent = row(false, model.scopes[AGENT].limit, model.window(AGENT));
        let mut expected = vec![scope(0), scope(1)];
        expected.extend(model.agent_has_budget.then_some(agent));
        expected.push(row(false, 0, model.closed()));
        ensure!(
            state == expected,
            "the database has {state:?}, the model {expected:?}"
        );
        Ok(())
    }

    async fn audit(&mut self) -> Result<()> {
        let broken: Vec<Value> =
            sqlx::query_scalar("select to_jsonb(a) from devart_private.audit_budgets() a")
                .fetch_all(&mut *self.session)
                .await?;
        ensure!(broken.is_empty(), "the audit found {broken:?}");
        Ok(())
    }
}

fn dollars(amount: i64) -> Decimal {
    Decimal::new(amount, 6)
}

/// Billionths of a dollar, as a caller says them.
fn said(amount: i64) -> Decimal {
    Decimal::new(amount, 9)
}

/// The amount or the usage that a caller tells.
fn told(cost: &Cost) -> (Option<Decimal>, Option<Value>) {
    match cost {
        Cost::Usd(amount) => (Some(said(*amount)), None),
        Cost::Usage(usage) => (None, Some(quantities(usage))),
        Cost::Both(amount, usage) => (Some(said(*amount)), Some(quantities(usage))),
    }
}

fn quantities(usage: &Usage) -> Value {
    let units = UNITS.iter().zip(usage);
    let told = units.filter_map(|(unit, quantity)| quantity.map(|quantity| (*unit, quantity)));
    told.collect()
}

fn money(value: &Value) -> Decimal {
    usd(&value.to_string())
}
