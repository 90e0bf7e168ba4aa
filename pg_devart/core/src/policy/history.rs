//! Evaluates a policy on the calls before a call.
//!
//! After a retry, the record has calls that the attempt has not reached. Their results must not
//! satisfy a policy, and their effects must not be forgotten, so a policy has to hold both with and
//! without them.

use rust_decimal::Decimal;

use super::{Count, Facts, Policy, Verdict};
use crate::workflow::Work;

/// A recorded call. `None` stands for text that was not loaded, or is too large.
#[derive(Debug, Clone, Copy)]
pub struct Call<'a> {
    pub tool: &'a str,
    pub outcome: &'a str,
    pub result: Option<&'a str>,
    /// A JSON object with `args` and `at`.
    pub details: Option<&'a str>,
    /// When the attempt made or replayed the call, or 0 if it builds on the call in another way.
    /// `None` if it has not reached the call.
    pub reached: Option<i64>,
}

/// The facts of a call, with the calls before it.
pub struct History {
    recorded: Facts,
    /// `None` if the attempt has reached the whole record, in its order.
    reached: Option<Facts>,
}

impl History {
    /// `calls` are in the order of the record.
    pub fn new(facts: Facts, calls: &[Call]) -> Self {
        let order = reached_order(calls);
        let reached = order.iter().copied().ne(0..calls.len()).then(|| {
            let mut facts = facts.clone();
            order
                .iter()
                .for_each(|index| facts.add_call(&calls[*index]));
            facts
        });
        let mut recorded = facts;
        calls.iter().for_each(|call| recorded.add_call(call));
        Self { recorded, reached }
    }

    /// `look` is called now and then, and may cancel the evaluation.
    pub fn judge(&mut self, policy: &Policy, with_values: bool, look: &dyn Fn()) -> Verdict {
        let judge_as = |facts: &mut Facts, wraps_all| {
            let mut adapted = policy.adapt(facts, wraps_all);
            let facts = adapted.as_mut().unwrap_or(facts);
            let mut verdict = policy.judge(facts, &Work::of_a_call(look));
            verdict.values = with_values.then(|| policy.values(facts, &Work::of_a_call(look)));
            verdict
        };
        let judge = |facts: &mut Facts| match judge_as(facts, false) {
            verdict if verdict.is_error && !facts.unwrapped.is_empty() => judge_as(facts, true),
            verdict => verdict,
        };
        let recorded = judge(&mut self.recorded);
        match self.reached.as_mut().map(judge) {
            Some(reached) => stricter(recorded, reached),
            None => recorded,
        }
    }
}

/// The indexes of the reached calls. Those that the attempt made take each other's places, in the
/// order in which it made them.
fn reached_order(calls: &[Call]) -> Vec<usize> {
    let is_made = |index: &usize| calls[*index].reached > Some(0);
    let mut made: Vec<usize> = (0..calls.len()).filter(is_made).collect();
    made.sort_by_key(|index| calls[*index].reached);
    let mut made = made.into_iter();
    let place = |index: usize| match is_made(&index) {
        true => made.next(),
        false => calls[index].reached.map(|_| index),
    };
    (0..calls.len()).filter_map(place).collect()
}

fn stricter(recorded: Verdict, reached: Verdict) -> Verdict {
    let is_premature = recorded.reason.is_none() && reached.reason.is_some();
    let (mut verdict, other) = match recorded.reason.is_some() && reached.reason.is_none() {
        true => (recorded, reached),
        false => (reached, recorded),
    };
    verdict.is_premature = is_premature;
    let mut reasons = Vec::from_iter(verdict.reason.take());
    if is_premature {
        reasons.push("It holds only with calls that this attempt has not repeated.".to_owned());
    }
    if !other.parts.is_subset(&verdict.parts) {
        verdict.parts.extend(other.parts);
        reasons.extend(other.reason);
    }
    verdict.count = match (verdict.count.take(), other.count) {
        (Some(one), Some(other)) if one.digest == other.digest => Some(stricter_count(one, other)),
        (Some(one), Some(_)) => {
            verdict.parts.insert("total");
            reasons.push("The total cannot be checked: per differs between attempts.".to_owned());
            Some(one)
        }
        (one, other) => one.or(other),
    };
    verdict.reason = (!reasons.is_empty()).then(|| reasons.join(" "));
    verdict
}

fn stricter_count(one: Count, other: Count) -> Count {
    let number = |text: &String| text.parse::<Decimal>().ok();
    Count {
        amount: std::cmp::max_by_key(one.amount, other.amount, number),
        max: one.max.into_iter().chain(other.max).min_by_key(number),
        ..one
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Map, Value, json};

    use super::*;

    fn call<'a>(tool: &'a str, result: &'a str, reached: Option<i64>) -> Call<'a> {
        let (result, details) = (Some(result), Some(r#"{"args": {"id": "mine"}}"#));
        Call {
            tool,
            outcome: "succeeded",
            result,
            details,
            reached,
        }
    }

    fn judge(mut fields: Value, calls: &[Call]) -> Verdict {
        (fields["tools"], fields["else"]) = (json!(["refund"]), json!("deny"));
        let policy = Policy::read(&fields).expect("a policy");
        policy.reads().expect("a valid policy");
        History::new(Facts::new(Map::new()), calls).judge(&policy, true, &|| ())
    }

    fn holds(require: &str, calls: &[Call]) -> bool {
        judge(json!({"require": require}), calls).reason.is_none()
    }

    #[test]
    fn a_policy_must_hold_on_the_record_and_on_what_the_attempt_has_reached() {
        for (ada, bo, expected) in [
            (Some(1), Some(2), true),
            (Some(1), Some(0), true),
            (Some(1), None, false),
            (Some(2), Some(1), false),
            (None, None, false),
        ] {
            let calls = [call("verify", "false", ada), call("verify", "true", bo)];
            assert_eq!(
                holds("results.verify | last == true", &calls),
                expected,
                "{ada:?} {bo:?}"
            );
        }
        assert!(!holds(
            "results.refund == []",
            &[call("refund", "true", None)]
        ));
    }

    #[test]
    fn a_total_takes_the_higher_amount_and_the_lower_limit() {
        let calls = [call("price", "9", Some(1)), call("price", "10", None)];
        let price = "results.price | last";
        let count = judge(json!({"total": {"sum": price, "max": price}}), &calls).count;
        let count = count.expect("a count");
        assert_eq!(
            (count.amount.as_str(), count.max.as_deref()),
            ("10", Some("9"))
        );
        assert!(
            judge(json!({"total": {"per": price, "max": 1}}), &calls)
                .reason
                .is_some()
        );
    }

    #[test]
    fn calls_has_the_arguments_and_the_failures() {
        let mine = call("verify", "true", Some(0));
        let details = Some(r#"{"args": {"id": "other"}}"#);
        let other = Call {
            outcome: "failed",
            result: None,
            details,
            ..mine
        };
        let verified =
            |id| format!("(calls | selectattr('args.id', 'eq', '{id}') | last).result != false");
        assert!(holds(&verified("mine"), &[mine, other]));
        assert!(!holds(&verified("other"), &[mine, other]));
        assert!(holds(
            "calls[1].outcome == 'failed' and results.verify == [true]",
            &[mine, other]
        ));
        for too_large in [
            Call {
                details: None,
                ..mine
            },
            Call {
                result: None,
                ..mine
            },
        ] {
            assert!(!holds("calls | length < 5", &[too_large]));
        }
        let own = json!({"with": {"calls": "results.verify | length"}, "require": "calls == 1"});
        let verdict = judge(own, &[mine]);
        assert_eq!(
            (verdict.reason, json!(verdict.values)),
            (None, json!({"calls": "1"}))
        );
    }

    #[test]
    fn a_python_servers_value_is_unwrapped_unless_the_policy_reads_its_wrapper() {
        let calls = [
            call(
                "s/blocked",
                r#"{"structuredContent": {"result": ["ada"]}}"#,
                Some(0),
            ),
            call(
                "s/ok",
                r#"{"structuredContent": {"result": false}}"#,
                Some(0),
            ),
        ];
        for require in [
            "'ada' in results['s/blocked'] | last",
            "not results['s/ok'] | last",
            "'ada' in (results['s/blocked'] | last).result | default([])",
            "results['s/ok'] | map(attribute='result') | list == [false]",
            "results['s/ok'] | last == {'result': false}",
            "results['s/ok'][0]['result'] == false and 'ada' in results['s/blocked'] | last",
            "calls[1].result == false and results['s/ok'] == [false]",
        ] {
            assert!(holds(require, &calls), "{require}");
        }
        let own = [call(
            "s/a",
            r#"{"structuredContent": {"result": {"result": "fail"}}}"#,
            Some(0),
        )];
        assert!(!holds("(results['s/a'] | last).result != 'fail'", &own));
        assert!(holds(
            "(results['s/a'] | last).result.result == 'fail'",
            &own
        ));
        let named =
            json!({"with": {"ok": "results['s/ok'] | last"}, "require": "ok.result == false"});
        assert_eq!(judge(named, &calls).reason, None);
    }
}
