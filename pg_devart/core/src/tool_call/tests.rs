use serde_json::{Value, json};

use super::{Facts, decide, test_facts};

/// Decides as the database does. A fact that `known` lacks is empty, and `call` has a task.
fn decision(known: &Value) -> Value {
    let mut loaded =
        json!({"call": known["call"], "record": known.get("record").unwrap_or(&json!({}))});
    loaded["call"]["has_task"] = json!(true);
    loop {
        test_facts::complete_facts(&mut loaded);
        let facts = serde_json::from_value(loaded.clone()).expect("facts");
        let decision = json!(decide(&facts));
        let Some(fact) = decision["fact"].as_str() else {
            return decision;
        };
        assert!(loaded.get(fact).is_none(), "{fact} was requested twice");
        assert!(
            loaded.get("objections").is_none(),
            "{fact} came after the locks"
        );
        let empty = match fact {
            "suspects" | "objections" => json!([]),
            _ => json!({}),
        };
        loaded[fact] = known.get(fact).cloned().unwrap_or(empty);
    }
}

/// Each case is the call, the other facts, and the verdict with its kind or its approvals.
fn check(cases: Value) {
    let cases: Vec<(Value, Value, String)> = serde_json::from_value(cases).expect("cases");
    for (call, mut known, expected) in cases {
        known["call"] = call;
        let found = decision(&known);
        let consumed = found["consumes"].as_array().into_iter().flatten();
        let words = [&found["verdict"], &found["kind"]]
            .into_iter()
            .chain(consumed);
        let mut words: Vec<&str> = words.filter_map(Value::as_str).collect();
        words.extend((found["is_once"] == true).then_some("once"));
        assert_eq!(words.join(" "), expected, "{known}");
    }
}

fn run(outcome: &str, flags: &[&str]) -> Value {
    let mut run = json!({"id": "r", "outcome": outcome, "is_of_earlier_attempt": true});
    flags.iter().for_each(|flag| run[flag] = json!(true));
    json!({"run": run})
}

fn yes(id: &str) -> Value {
    json!({"id": id, "is_approved": true})
}

fn objection(action: &str, parts: &[&str]) -> Value {
    json!({"name": "p", "version": "1", "action": action, "reason": parts.join(" "), "parts": parts})
}

#[test]
fn a_recorded_outcome_is_replayed_unless_it_is_stale() {
    let (once, each) = (json!({"is_once": true}), json!({"runs_each_attempt": true}));
    let denial = |flags: Value| json!({"record": {"denial": flags}});
    check(json!([
        [{}, {}, "run"],
        [once, {"record": run("succeeded", &[])}, "replay recorded"],
        [{}, {"record": run("succeeded", &["is_stale_read"])}, "run"],
        [once, {"record": run("failed", &[])}, "replay recorded"],
        [{}, {"record": run("failed", &["is_stale_error"])}, "run"],
        [once, {"record": run("failed", &["is_stale_error"])}, "ask second_run"],
        [{}, {"record": run("running", &[])}, "run"],
        [{}, {"record": run("running", &["is_once"])}, "ask second_run"],
        [once, {"record": run("running", &["is_of_server"])}, "replay running"],
        [once, {"record": {"run": {"outcome": "running"}}}, "replay running"],
        [each, {"record": run("succeeded", &[])}, "run"],
        [each, {"record": run("succeeded", &["was_approved"])}, "replay recorded"],
        [each, {"record": run("unknown", &["is_once"])}, "ask second_run"],
        [once, {"record": {"run": {}, "is_step_done": true}}, "replay recorded"],
        [once, {"record": {"is_step_done": true, "is_step_untried": true}}, "replay lost"],
        [once, {"record": {"abandoned_id": "r"}}, "replay abandoned"],
        [{}, denial(json!({})), "deny denied"],
        [{}, denial(json!({"is_of_other_response": true})), "run"],
        [{}, denial(json!({"is_retried": true})), "run"],
        [{}, denial(json!({"is_retried": true, "has_later_effect": true})), "deny denied"],
    ]));
}

#[test]
fn a_call_runs_only_with_the_approvals_that_it_needs() {
    let (once, asks) = (json!({"is_once": true}), json!({"needs_approval": true}));
    let confirmed = json!({"is_once": true, "needs_confirmation": true});
    let (untrusted, restored) = (json!({"is_untrusted": true}), json!({"is_restored": true}));
    let (unknown, allowed) = (run("unknown", &[]), json!({"is_allowed": true}));
    check(json!([
        [asks, {}, "ask approval"],
        [once, {"task": untrusted}, "ask approval"],
        [asks, {"approval": yes("a")}, "run a once"],
        [asks, {"grant": yes("g")}, "run g once"],
        [asks, {"approval": {"id": "a", "is_approved": true, "is_consumed": true}}, "ask approval"],
        [asks, {"approval": {"id": "a"}, "grant": yes("g")}, "deny rejected"],
        [{}, {"task": {"has_record": true}, "approval": {"id": "a"}}, "deny rejected"],
        [confirmed, {"task": untrusted}, "ask confirmation"],
        [confirmed, {"task": untrusted, "confirmation": yes("c")}, "ask approval"],
        [confirmed, {"confirmation": yes("c")}, "run c once"],
        [confirmed, {"confirmation": {"id": "c"}}, "deny rejected"],
        [confirmed, {"record": unknown, "second_run": allowed}, "run once"],
        [once, {"record": unknown, "second_run": {"note": ""}}, "deny sent_back"],
        [once, {"task": restored}, "ask second_run"],
        [once, {"task": restored, "second_run": allowed}, "run"],
    ]));
}

#[test]
fn a_possible_repetition_comes_before_policies_unless_it_is_premature() {
    let call = json!({"is_once": true, "is_under_policy": true});
    let chosen = json!([{"is_about_call": true}]);
    let with = |suspect: Value, is_premature: bool| {
        json!({
            "task": {"has_record": true}, "suspects": [suspect],
            "policies": {"is_premature": is_premature}, "objections": [objection("deny", &["require"])],
        })
    };
    check(json!([
        [call, with(json!({}), false), "ask repetition"],
        [call, with(json!({}), true), "deny policies"],
        [
            call,
            with(json!({"decisions": chosen}), false),
            "replay chosen"
        ],
        [
            call,
            with(json!({"decisions": chosen, "reason": "failed"}), false),
            "replay took_effect"
        ],
        [
            call,
            with(json!({"decisions": chosen, "is_in_flight": true}), false),
            "replay running"
        ],
    ]));
}

#[test]
fn policy_objection_needs_its_own_approval_request() {
    let call = |flag: &str| json!({"is_under_policy": true, flag: true});
    let (once, own) = (call("is_once"), call("needs_approval"));
    let (confirmed, each) = (call("needs_confirmation"), call("runs_each_attempt"));
    let [asks, denies] = ["ask", "deny"].map(|it| json!([objection(it, &["require"])]));
    let [unused, used] = [false, true].map(|it| {
        json!({"answer": {"id": "p", "is_approved": true, "is_consumed": it, "objections": asks}})
    });
    let second = json!({"record": run("unknown", &[]), "second_run": {"is_allowed": true}, "objections": asks});
    check(json!([
        [own, {}, "ask approval"],
        [own, {"approval": yes("a"), "objections": asks}, "ask policies"],
        [own, {"grant": yes("g"), "objections": asks}, "ask policies"],
        [own, {"policies": unused, "objections": asks}, "run p once"],
        [confirmed, {"objections": asks}, "ask confirmation"],
        [confirmed, {"objections": denies}, "deny policies"],
        [confirmed, {"confirmation": yes("c"), "objections": asks}, "ask policies"],
        [confirmed, {"confirmation": yes("c"), "policies": unused}, "run p c once"],
        [once, second, "ask policies"],
        [once, {"policies": unused, "objections": denies}, "deny policies"],
        [once, {"policies": used, "objections": asks}, "ask policies"],
        [each, {"policies": used, "objections": asks}, "run p"],
        [once, {"policies": {"answer": {"id": "p"}}}, "deny rejected"],
        [once, {"policies": {"rejected": asks}}, "ask policies"],
        [once, {"policies": {"cannot_wait": true}, "objections": asks}, "deny policies"],
        [once, {"policies": {"suspended_id": "r"}, "objections": denies}, "run"],
        [once, {"record": run("succeeded", &[]), "objections": denies}, "replay recorded"],
        [once, {"task": {"is_restored": true}, "objections": denies}, "ask second_run"],
    ]));
}

#[test]
fn an_objection_that_the_approver_did_not_see_asks_again() {
    let shown = objection("ask", &["require", "count 1"]);
    let changed = |member: &str, value: Value| {
        let mut changed = shown.clone();
        changed[member] = value;
        changed
    };
    for (shown, parts, verdict) in [
        (shown.clone(), &["require", "count 1"][..], "run"),
        (shown.clone(), &["count 1"], "run"),
        (shown.clone(), &["require", "count 2"], "ask"),
        (shown.clone(), &["total"], "ask"),
        (changed("name", json!("q")), &["require"], "ask"),
        (changed("version", json!("2")), &["require"], "ask"),
        (changed("parts", Value::Null), &["require"], "run"),
        (changed("parts", Value::Null), &["require", "total"], "ask"),
    ] {
        let known = json!({
            "call": {"is_under_policy": true}, "objections": [objection("ask", parts)],
            "policies": {"answer": {"id": "p", "is_approved": true, "objections": [shown]}},
        });
        assert_eq!(decision(&known)["verdict"], verdict, "{known}");
    }
}

#[test]
fn an_answer_about_a_call_by_code_covers_one_call() {
    let once = json!({"is_once": true});
    let with = |flags: &str| {
        let mut answer: Value = flags.split(' ').map(|it| (it, true)).collect();
        answer["approval_id"] = json!("a");
        let run = json!({"reason": "by_code", "decisions": [answer]});
        json!({"task": {"has_record": true}, "suspects": [run]})
    };
    let asks = "ask repetition";
    check(json!([
        [once, with("is_approved is_about_variant"), "run a"],
        [once, with("is_approved is_about_variant is_consumed"), asks],
        [once, with("is_approved is_about_run"), asks],
        [once, with("is_about_variant is_about_run"), "replay took_effect"],
        [once, with("is_about_variant"), asks],
        [once, with("is_about_run"), asks],
        [{"is_once": true, "needs_approval": true}, with("is_approved is_about_variant"), "ask approval"],
    ]));
}

#[test]
fn a_missing_flag_is_an_error() {
    let mut facts = json!({"call": {}, "approval": {}});
    test_facts::complete_facts(&mut facts);
    let answer = facts["approval"].as_object_mut().expect("an object");
    answer.remove("is_overtaken");
    let error = serde_json::from_value::<Facts>(facts).expect_err("an error");
    assert_eq!(error.to_string(), "missing field `is_overtaken`");
}
