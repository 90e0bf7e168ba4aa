use serde_json::{Value, json};

use super::*;
use crate::workflow::Work;

fn policy(mut fields: Value) -> Result<Policy, String> {
    fields["tools"] = fields.get("tools").cloned().unwrap_or(json!(["refund"]));
    fields["else"] = fields.get("else").cloned().unwrap_or(json!("ask"));
    let policy = Policy::read(&fields).and_then(|it| it.reads().map(|_| it));
    policy.map_err(|error| format!("{}: {}", error.field, error.problem))
}

fn facts(arguments: &str) -> Facts {
    let plain = json!({"customer": "grace"}).as_object().cloned();
    let mut facts = Facts::new(plain.expect("an object"));
    facts.set_arguments(arguments);
    facts
}

fn judge(fields: Value, facts: &mut Facts) -> Verdict {
    let policy = policy(fields).expect("a valid policy");
    policy.judge(facts, &Work::of_a_call(&|| ()))
}

fn own_order() -> Value {
    json!({
        "with": {
            "limit": "order.total",
            "order": "results.get_order | selectattr('id', 'eq', args.order) | last",
        },
        "require": "not order.refunded",
        "total": {"sum": "args.dollars", "per": "args.order", "max": "limit"},
    })
}

#[test]
fn a_mistake_is_refused_with_its_field() {
    for (fields, expected) in [
        (json!({"requires": "true"}), "requires: is an unknown field"),
        (json!({}), "require: A policy needs require, total or both"),
        (json!({"require": "args.a >"}), "require: is not a valid"),
        (
            json!({"require": "arg.a > 1"}),
            "require: reads the unknown",
        ),
        (
            json!({"require": "args.a * 2"}),
            "require: must evaluate to",
        ),
        (json!({"require": "customer.id == 1"}), "require: reads cus"),
        (json!({"require": "task.name == 1"}), "require: reads task."),
        (json!({"require": "results[tool]"}), "require: must name a"),
        (json!({"require": null}), "require: must be one expression"),
        (json!({"require": true, "tools": "a"}), "tools: must list"),
        (json!({"require": true, "tools": ["a,b"]}), "tools: must"),
        (json!({"require": true, "else": "allow"}), "else: must be"),
        (json!({"require": true, "quorum": 0}), "quorum: must be"),
        (json!({"total": {"sum": 1}}), "total.max: must be given"),
        (json!({"total": {"max": -1}}), "total.max: must not be neg"),
        (
            json!({"total": {"max": "$200"}}),
            "total.max: is not a valid",
        ),
        (
            json!({"total": {"max": 1, "by": "tool"}}),
            "total.by: is an",
        ),
        (json!({"total": {"max": 1, "period": "year"}}), "total.peri"),
        (
            json!({"require": "a", "with": {"a": "a"}}),
            "with.a: depends",
        ),
        (
            json!({"require": true, "with": {"args": 1}}),
            "with.args: m",
        ),
        (
            json!({"require": true, "with": {"a-b": 1}}),
            "with.a-b: must",
        ),
    ] {
        let error = policy(fields).expect_err(expected);
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn reads_are_found_through_names() {
    let reads = policy(own_order()).expect("valid").reads().expect("valid");
    let expected =
        json!({"facts": ["args", "results"], "results": ["get_order"], "private": ["max"]});
    assert_eq!(json!(reads), expected);
    let dotted = policy(json!({"require": "results['a/b.c'] | length > 0"}));
    let reads = dotted.expect("valid").reads().expect("valid");
    assert_eq!(json!(reads.results), json!(["a/b.c"]));
}

#[test]
fn condition_that_is_not_true_is_a_violation() {
    let reason = |arguments| {
        let fields = json!({"require": "0 < args.dollars <= 50"});
        judge(fields, &mut facts(arguments)).reason
    };
    assert_eq!(reason(r#"{"dollars": 50.0}"#), None);
    for (arguments, expected) in [
        (r#"{"dollars": 50.01}"#, "is not met"),
        (r#"{"dollars": -1}"#, "is not met"),
        (r#"{"dollars": null}"#, "null cannot be compared"),
        (r#"{"dollars": "5"}"#, "cannot be compared"),
        ("{}", "there is no args.dollars"),
        (
            r#"{"dollars": {"$serde_json::private::Number": "5"}}"#,
            "cannot read the arguments",
        ),
    ] {
        let reason = reason(arguments).expect(arguments);
        assert!(reason.contains(expected), "{reason}");
    }
}

#[test]
fn a_missing_value_never_makes_a_condition_true() {
    let arguments = r#"{"items": [{"n": 1, "id": "a"}, {"id": "b"}, "not found"], "none": null,
        "sizes": [1, null], "decimal": "499"}"#;
    let judged = |require| judge(json!({"require": require}), &mut facts(arguments));
    for require in [
        "args.items | map(attribute='n') | sum <= 2",
        "args.items | sum(attribute='n') <= 2",
        "args.items | selectattr('n', 'gt', 5) | length == 0",
        "args.items | selectattr('n') | length == 1",
        "args.items | selectattr('ib', 'eq', 'c') | length == 0",
        "args.sizes | sum <= 2",
        "args.sizes | max <= 2",
        "args.sizes | select('gt', 5) | length == 0",
        "not (results.ship | last).refunded",
        "not args.none.refunded",
        "not args.none > 50",
        "args.decimal <= '50'",
    ] {
        assert!(judged(require).is_error, "{require}");
    }
    for require in [
        "args.items | map(attribute='n', default=1) | sum == 3",
        "args.items | selectattr('id', 'eq', 'b') | length == 1",
        "args.items | selectattr('n', 'defined') | sum(attribute='n') == 1",
        "results.ship | selectattr('n', 'gt', 5) | length == 0",
        "not (results.ship | last).refunded | default(false)",
        "args.none is none and args.decimal | float > 50 and '09' < '17'",
    ] {
        assert_eq!(judged(require).reason, None, "{require}");
    }
    let hint = policy(json!({"require": "args.a <= $50"})).expect_err("invalid");
    assert!(hint.ends_with("without a currency sign"), "{hint}");
}

#[test]
fn a_null_name_is_undefined_and_the_call_can_still_be_counted() {
    let mut facts = facts(r#"{"order": "B-1", "dollars": 5}"#);
    let verdict = judge(own_order(), &mut facts);
    assert!(
        verdict
            .reason
            .expect("a reason")
            .ends_with("checked: no order was found.")
    );
    assert_eq!(
        verdict.count.map(|it| (it.amount, it.max)),
        Some(("5".to_owned(), None))
    );
    let order = json!({"id": "B-1", "refunded": false, "total": "19.90"}).to_string();
    facts.add_result("get_order", Some(&json!(order).to_string()));
    let verdict = judge(own_order(), &mut facts);
    assert_eq!(verdict.reason, None);
    assert_eq!(verdict.count.and_then(|it| it.max).as_deref(), Some("19.9"));
    assert!(facts.context.get("order").is_none());
}

#[test]
fn results_that_were_not_loaded_are_never_undefined_or_empty() {
    let mut facts = facts("{}");
    facts.add_result("get_order", None);
    for require in ["results.get_order is undefined", "found is undefined"] {
        let fields = json!({"with": {"found": "results.get_order | last"}, "require": require});
        let reason = judge(fields, &mut facts).reason.expect(require);
        assert!(reason.contains("too large"), "{reason}");
    }
    let other = json!({"require": "results.search == []"});
    assert_eq!(judge(other, &mut facts).reason, None);
}

#[test]
fn amounts_are_exact_and_never_negative() {
    let count = |dollars: &str| {
        let fields = json!({"total": {"sum": "args.dollars", "max": 200}});
        let verdict = judge(fields, &mut facts(&format!(r#"{{"dollars": {dollars}}}"#)));
        assert_eq!(verdict.reason.is_none(), verdict.count.is_some());
        verdict.count.map(|it| it.amount)
    };
    for (dollars, amount) in [
        ("0.1", "0.1"),
        (r#"" 12.50""#, "12.5"),
        ("1E+3", "1000"),
        ("1e-7", "0.0000001"),
        ("-0.0", "0"),
    ] {
        assert_eq!(count(dollars).as_deref(), Some(amount), "{dollars}");
    }
    for dollars in [
        "-1",
        "true",
        "null",
        r#""NaN""#,
        r#""1,000""#,
        "1e18",
        "1e-99",
        "[1]",
    ] {
        assert_eq!(count(dollars), None, "{dollars}");
    }
}

#[test]
fn equal_values_of_per_share_a_count() {
    let count = |per: &str| {
        let fields = json!({"total": {"per": "args.per", "max": 1}});
        judge(fields, &mut facts(&format!(r#"{{"per": {per}}}"#))).count
    };
    assert_eq!(count("7001.0"), count(r#""7001""#));
    assert_ne!(count("7001"), count("7002"));
    assert_eq!(count("null"), None);
    assert_eq!(count(r#"["a", null]"#), None);
    let is_of_customer = |per| count(per).is_some_and(|it| it.customer.is_some());
    assert!(is_of_customer(r#""grace""#) && is_of_customer(r#"["EUR", "grace"]"#));
    assert!(!is_of_customer(r#""disgrace""#));
}

#[test]
fn a_result_is_its_json_in_every_format() {
    let text = |text: &str| json!({"type": "text", "text": text});
    let order = json!({"id": 1});
    for (tool, result, expected) in [
        ("f", order.clone(), order.clone()),
        ("f", json!(order.to_string()), order.clone()),
        ("f", json!("7001"), json!("7001")),
        (
            "s/t",
            json!({"content": [text("{\"id\": 1}")]}),
            order.clone(),
        ),
        (
            "s/t",
            json!({"content": [text("a"), text("[]")]}),
            json!(["a", []]),
        ),
        (
            "s/t",
            json!({"content": [text("a")], "structuredContent": order}),
            order.clone(),
        ),
        (
            "s/t",
            json!({"structuredContent": {"result": order.to_string()}}),
            order.clone(),
        ),
        ("s/t", json!({"structuredContent": {"result": 5}}), json!(5)),
    ] {
        assert_eq!(result_value(tool, &result.to_string()), Ok(expected));
    }
}

#[test]
fn only_the_message_can_change_without_a_new_version() {
    let version = |fields| judge(fields, &mut facts("{}")).version;
    let plain = version(json!({"require": false}));
    assert_eq!(plain, version(json!({"require": false, "message": "No."})));
    assert_ne!(plain, version(json!({"require": false, "quorum": 2})));
}

/// Whether a condition holds, or `None` if it fails.
fn outcome(require: &str) -> Option<bool> {
    let arguments = r#"{"account": "7001", "price": "19.90", "none": null,
        "lines": [{"sku": "a", "n": 1}, {"sku": "a", "n": 2}, {"sku": "A", "n": 2}]}"#;
    let verdict = judge(json!({"require": require}), &mut facts(arguments));
    (!verdict.is_error).then_some(verdict.reason.is_none())
}

#[test]
fn a_lookup_that_never_ran_is_an_error_unless_the_condition_expects_it() {
    for require in [
        "results.risk | last != 'high'",
        "not (results.blocked | last)",
        "customer not in results.blocked | first",
        "results.risk | max != 5",
        "(results.order | last).refunded is none",
        "results.order | last | attr('refunded') is none",
        "results.risk | last | default(results.other | last) != 'high'",
        "args.lines | selectattr('sku', 'eq', args.typo) | first is undefined",
        "args.none | days_until('2026-01-01') != 0",
        "args.lines is not startingwith('/etc')",
    ] {
        assert_eq!(outcome(require), None, "{require}");
    }
    for require in [
        "results.risk | last | default('low') != 'high'",
        "results.risk | last is none and results.risk | last == none",
        "results.risk | last is undefined",
        "not results.risk or results.risk | last != 'high'",
        "args.none | float | default(0) == 0",
        "args.account | default(results.account | last) == '7001'",
        "args.a | default(args.b) | default(1) == 1",
    ] {
        assert_eq!(outcome(require), Some(true), "{require}");
    }
}

#[test]
fn a_number_equals_its_text() {
    for (require, expected) in [
        ("args.account != 7001", Some(false)),
        ("args.account not in [7001.0]", Some(false)),
        ("args.account != 7002 and customer != 0", Some(true)),
        ("args.price == 19.9 and args.price != '19.9'", Some(true)),
        ("{'a': [args.account]} == {'a': [7001]}", Some(true)),
        (
            "[7001, args.account, 7001.0, 70010] | unique | length == 2",
            Some(true),
        ),
        ("['1.1', '1.10', 1.1] | unique | length == 2", Some(true)),
        ("'9007199254740993' == 9007199254740992", Some(false)),
        ("' 07001' != 7001", None),
        ("1 != true", None),
        ("'true' != true", None),
        ("'Yes' is not true", None),
        ("'maybe' != true and false is false", Some(true)),
    ] {
        assert_eq!(outcome(require), expected, "{require}");
    }
}

#[test]
fn a_filter_honors_an_argument_or_refuses_it() {
    for (require, expected) in [
        (
            "args.lines | unique(attribute='sku') | length == 2",
            Some(true),
        ),
        (
            "args.lines | unique(false, 'sku') | length == 1",
            Some(true),
        ),
        (
            "args.lines | join('-', attribute='n') == '1-2-2'",
            Some(true),
        ),
        ("args.lines | unique('sku') | length == 3", None),
        ("args.lines | unique(attribute='typo') | length == 3", None),
        ("15 | round(-1) == 15", None),
    ] {
        assert_eq!(outcome(require), expected, "{require}");
    }
    for (invalid, problem) in [
        ("customer | trim('g')", "trim takes no arguments"),
        ("[] | map('replace', 'a', 'b', 1)", "takes only old, new"),
        ("[] | sum('a', attribute='b')", "attribute twice"),
        ("[] | select('in', 'a', 'b')", "in takes only other"),
        ("[] | select('equals', 1)", "there is no test equals"),
    ] {
        for mut fields in [
            json!({"require": format!("true or {invalid}")}),
            json!({"require": true, "with": {"unused": invalid}}),
            json!({"total": {"max": 1, "per": invalid}}),
        ] {
            let error = policy(fields.clone()).expect_err(invalid);
            assert!(error.contains(problem), "{error}");
            (fields["tools"], fields["else"]) = (json!(["*"]), json!("deny"));
            let stored = Policy::read(&fields).expect("a policy of an earlier release");
            let verdict = stored.judge(&mut facts("{}"), &Work::of_a_call(&|| ()));
            assert!(verdict.reason.is_some_and(|it| it.contains(problem)));
        }
    }
}
