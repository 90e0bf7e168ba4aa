//! Batches of model calls, sent to the database as the gateway does.

use anyhow::{Result, ensure};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::super::model::Model;
use super::super::step::{Call, Ending};
use super::{Play, dollars, quantities};
use crate::support::Database;
use crate::support::functions::replace_in;

/// Requests with the token of the task `$1`. Returns the id of each call that is admitted.
const BEGIN: &str = r#"
    select (v.verdict ->> 'call_id')::uuid
    from unnest(devart_private.begin_model_calls((
        select jsonb_agg(jsonb_build_object(
            'task_id', t.id, 'secret', devart_private.gateway_token_secret(t.lease_token),
            'model', s.name, 'route', 'chat', 'streamed', false, 'input_unit', 'input_token',
            'input_tokens', r.input_tokens, 'least_output', 1, 'most_output', r.most_output,
            'choices', 1) order by r.place)
        from unnest($2::uuid[], $3::int8[], $4::int8[])
            with ordinality r (service_id, input_tokens, most_output, place)
        join devart.service_registry s on s.id = r.service_id
        join devart.tasks t on t.id = $1
    ), '{"mock": 1}', 3600)) with ordinality v (verdict, place)
    order by v.place"#;

const FINISH: &str = "
    select devart_private.finish_model_calls(
        $1::uuid[], $2::jsonb[], $3::jsonb[], array_fill(0, array[2 * cardinality($1::uuid[])]),
        '{}', '{}', '{}', '{}',
        '{}', '{}', '{}', '{}', '{}')";

/// Makes the services models. Their prices must be set already: the threshold of a price that is
/// set for a model applies to a call's total input instead of to its own unit.
pub(super) async fn add_models(database: &Database, services: [Uuid; 2]) -> Result<()> {
    sqlx::query(
        "insert into devart.models (id, provider, upstream)
         select s.id, 'mock', s.name from devart.service_registry s where s.id = any ($1)",
    )
    .bind(services.to_vec())
    .execute(&database.owner)
    .await?;
    // A batch's lock timeout would last for its whole sequence, which may wait for autovacuum.
    let function = "devart_private.limit_lock_waits";
    replace_in(&database.owner, function, "'500ms'", "'0'").await
}

impl Play<'_> {
    pub(super) async fn begin_calls(&mut self, model: &mut Model, calls: &[Call]) -> Result<()> {
        let services = self.ids.services;
        let services: Vec<Uuid> = calls.iter().map(|it| services[it.service]).collect();
        let inputs: Vec<i64> = calls.iter().map(|it| it.most.input).collect();
        let outputs: Vec<i64> = calls.iter().map(|it| it.most.output).collect();
        let ids: Vec<Option<Uuid>> = sqlx::query_scalar(BEGIN)
            .bind(self.ids.task)
            .bind(services)
            .bind(inputs)
            .bind(outputs)
            .fetch_all(&mut *self.session)
            .await?;
        ensure!(ids.len() == calls.len(), "the verdicts are {ids:?}");
        // A batch takes its calls by the name of their model, and then in their order.
        let mut verdicts: Vec<(&Call, Option<Uuid>)> = calls.iter().zip(ids).collect();
        verdicts.sort_by_key(|(call, _)| call.service);
        for (call, id) in verdicts {
            let expected = model.begin_call(call.service, call.most);
            ensure!(id.is_some() == expected, "{call:?} has the id {id:?}");
            if let Some(id) = id {
                self.holds.push((id, Value::Null));
                self.check_end(model, self.holds.len() - 1).await?;
            }
        }
        Ok(())
    }

    pub(super) async fn finish_calls(
        &mut self,
        model: &mut Model,
        endings: &[Ending],
    ) -> Result<()> {
        let (mut ids, mut usages, mut results) = (Vec::new(), Vec::new(), Vec::new());
        let mut expected = Vec::new();
        for (number, ending) in (0..model.model_calls.len()).rev().zip(endings) {
            let (outcome, used) = match *ending {
                Ending::Later => continue,
                Ending::Failed => ("provider_error", None),
                Ending::Used(tokens) => ("succeeded", Some(tokens)),
            };
            ids.push(self.holds[model.model_calls[number].hold].0);
            usages.push(used.map(|tokens| quantities(&tokens.cost().usage())));
            results.push(json!({"outcome": outcome, "estimated": false, "cut_by_cap": false}));
            expected.push(dollars(model.finish_call(number, used)));
        }
        if ids.is_empty() {
            return Ok(());
        }
        let costs: Vec<Decimal> = sqlx::query_scalar(FINISH)
            .bind(ids)
            .bind(usages)
            .bind(results)
            .fetch_one(&mut *self.session)
            .await?;
        ensure!(costs == expected, "they cost {costs:?}, not {expected:?}");
        Ok(())
    }
}
