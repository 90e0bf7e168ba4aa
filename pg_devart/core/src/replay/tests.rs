use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::misses::{Cause, first_difference};
use super::present::Period;
use super::requests::{Difference, Part, Periods, Record};
use super::*;

const VECTORS: &str = include_str!("present.json");

fn read<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("the fields of the type")
}

fn request(system: &str, user: &str) -> String {
    json!({"system": system, "messages": [{"role": "user", "content": user}]}).to_string()
}

fn periods() -> Periods {
    let vectors: Value = serde_json::from_str(VECTORS).expect("JSON");
    let [old, new] = ["earlier", "later"].map(|it| {
        let sent = vectors[it].as_i64().expect("a time");
        Period { began: sent, sent }
    });
    Periods { old, new }
}

/// The difference of two system prompts, if the response calls a tool with these arguments.
fn difference(before: &str, after: &str, arguments: &str) -> Difference {
    let call = json!({"function": {"name": "pay", "arguments": arguments}});
    let response = json!({"choices": [{"message": {"tool_calls": [call]}}]});
    let record = Record {
        request: &request(before, "Pay it."),
        response: &response.to_string(),
    };
    requests::compare(record, &request(after, "Pay it."), periods())
}

#[test]
fn the_current_time_is_recognized_as_the_shared_vectors_say() {
    let vectors: Value = serde_json::from_str(VECTORS).expect("JSON");
    for case in vectors["cases"].as_array().expect("cases") {
        let [before, after] = ["before", "after"].map(|it| case[it].as_str().expect("a text"));
        let found = difference(before, after, &json!({"at": before}).to_string());
        assert_eq!(found.edits.is_empty(), case["is_now"], "{case}: {found:?}");
    }
}

#[test]
fn a_number_is_the_current_day_only_within_a_date() {
    for (text, is_date) in [
        ("March #", true),
        ("0# Mar", true),
        ("the #th of March", true),
        ("March the #th", true),
        ("#. März 2026", true),
        ("# de marzo de 2026", true),
        ("2026年3月#日", true),
        ("#", false),
        ("Pay INV-#", false),
        ("Pay the #th invoice", false),
        ("Pay invoice # for March", false),
        ("Pay invoice # of 2026", false),
        ("It is March #. Pay INV-#", false),
    ] {
        let [before, after] = ["5", "7"].map(|day| text.replace('#', day));
        let number = words::as_words(&before);
        let number = number.split(' ').find(|it| it.contains('5'));
        let found = difference(&before, &after, &json!({"it": number}).to_string());
        assert_eq!(found.edits.is_empty(), is_date, "{text}: {found:?}");
    }
}

#[test]
fn each_part_of_a_request_is_compared_in_each_api() {
    use Part::{Conversation, Parameters, System, Tools};
    let (days, words) = (["2026-03-05", "2026-03-07"], ["French", "German"]);
    for (request, part) in [
        (r##"{"instructions": "#", "input": "Go"}"##, Some(System)),
        (
            r##"{"system": [{"type": "text", "text": "#"}]}"##,
            Some(System),
        ),
        (
            r##"{"systemInstruction": {"parts": [{"text": "#"}]}}"##,
            Some(System),
        ),
        (
            r##"{"input": [{"role": "developer", "content": "#"}]}"##,
            Some(System),
        ),
        (
            r##"{"tools": [{"name": "a", "description": "#"}]}"##,
            Some(Tools),
        ),
        (r##"{"model": "#"}"##, Some(Parameters)),
        (r##"{"input": "Write for #"}"##, Some(Conversation)),
        (r##"{"prompt": {"id": "#"}}"##, Some(Conversation)),
        (
            r##"{"messages": [{"role": "tool", "content": "#"}]}"##,
            Some(Conversation),
        ),
        (
            r##"{"contents": [{"parts": [{"response": {"id": "#"}}]}]}"##,
            Some(Conversation),
        ),
        (
            r##"{"input": [{"type": "item_reference", "id": "#"}]}"##,
            Some(Conversation),
        ),
        (
            r##"{"contents": [{"parts": [{"functionCall": {"id": "#"}}]}]}"##,
            None,
        ),
        (
            r##"{"system": [{"text": "Go", "cache_control": {"ttl": "#"}}]}"##,
            None,
        ),
        (r##"{"user": "#", "metadata": {"trace": "#"}}"##, None),
    ] {
        let [old, new] = words.map(|it| request.replace('#', it));
        let record = Record {
            request: &old,
            response: "{}",
        };
        let found = requests::compare(record, &new, periods());
        let parts = Vec::from_iter(found.edits.iter().map(|it| it.part));
        assert_eq!(parts, Vec::from_iter(part), "{request}");
        assert!(part.is_none() || found.added.concat().contains("German"));

        let [old, new] = days.map(|it| request.replace('#', it));
        let is_same = requests::differs_only_in_time(&old, &new, periods());
        assert_eq!(is_same, part.is_none_or(|it| it == System), "{request}");
    }
    let [one, other] = [["a", "b"], ["b", "a"]]
        .map(|names| json!({"tools": names.map(|it| json!({"name": it}))}).to_string());
    assert!(requests::differs_only_in_time(&one, &other, periods()));
    assert!(!requests::differs_only_in_time("{}", "null", periods()));
}

#[test]
fn a_user_is_shown_the_passages_that_differ() {
    let (before, after) = (r#"Hi. {"a":1,"b":"X-1"}"#, r#"Hello. {"a":1,"b":"X-2"}"#);
    let found = difference(before, after, "{}");
    assert_eq!(found.removed, ["Hi.", r#""b":"X-1"}"#]);
    assert_eq!(found.added, ["Hello.", r#""b":"X-2"}"#]);
    let files = ["A", "B"].map(|it| format!("data:image/png;base64,{}", it.repeat(600)));
    assert_eq!(difference(&files[0], &files[1], "{}").edits.len(), 1);
}

#[test]
fn conversations_are_about_different_items_if_each_was_given_its_own() {
    let email = |to: &str, subject: &str| json!({"to": to, "subject": subject}).to_string();
    let said = |role: &str, text: &str| json!({"messages": [{"role": "user", "content": "Answer."}, {"role": role, "content": text}]});
    let user = |text: &str| said("user", text);
    let (ada, bob) = ("ada@example.org", "bob@example.org");
    let output = |text: &str| json!({"input": [{"type": "function_call_output", "output": text}]});
    let parts = |text: &str| json!({"contents": [{"parts": [{"text": text}]}]});
    let both = format!("{ada} {bob}");
    for (requests, are_different) in [
        ([user(ada), user(bob)], true),
        ([user("Write to Ada."), user("Write to Bob.")], true),
        ([said("tool", ada), said("tool", bob)], true),
        ([output(ada), output(bob)], true),
        ([parts(ada), parts(bob)], true),
        ([json!({"input": ada}), json!({"input": bob})], true),
        ([said("assistant", ada), said("assistant", bob)], false),
        ([user(&both), user(&both)], false),
        ([user("Answer ticket 1."), user(bob)], false),
        (
            [user("Write to Ada."), user(&format!("Bob wrote: {ada}"))],
            false,
        ),
    ] {
        let calls = [ada, bob].map(|it| email(it, "Your invoice"));
        let [one, other] = requests.map(|it| it.to_string());
        let found = items::are_different([&calls[0], &calls[1]], [&one, &other]);
        assert_eq!(found, are_different, "{one} {other}");
    }
    // A hint makes the model word the same email differently.
    let calls = ["Your ticket", "Your order"].map(|it| email(ada, it));
    let requests = ["Answer Ada's ticket.", "Try again. The order is late."];
    let [one, other] = requests.map(|it| user(it).to_string());
    assert!(!items::are_different(
        [&calls[0], &calls[1]],
        [&one, &other]
    ));
}

#[test]
fn calls_of_two_conversations_may_share_a_value_or_a_message() {
    for (one, other, share) in [
        (
            json!({"to": "ada", "text": "Hi"}),
            json!({"to": "ada"}),
            true,
        ),
        (json!({"to": ["ada", "bob"]}), json!({"to": ["bob"]}), true),
        (json!({"usd": 10}), json!({"usd": 10.0}), true),
        (json!({"id": 1, "count": 2}), json!({"id": 2}), false),
        (
            json!({"cc": null, "now": true}),
            json!({"cc": null, "now": true}),
            false,
        ),
        (json!({}), json!({}), false),
    ] {
        let found = arguments::share_value(&one.to_string(), &other.to_string());
        assert_eq!(found, share, "{one} {other}");
    }
    for (message, earlier, contains) in [
        ("Pay invoice 1. Be quick.", "Pay invoice 1.", true),
        ("Pay invoice 10", "Pay invoice 1", false),
        ("Pay it", "", false),
    ] {
        let [request, earlier] = [message, earlier].map(|it| request("", it));
        assert_eq!(messages::contains_message(&request, &earlier), contains);
    }
}

#[test]
fn only_escapes_that_text_cannot_hold_are_dropped() {
    let json = r#""a\u0000b\\u0000\ud83d\ude00\ude00\é""#;
    assert_eq!(lenient::readable(json), r#""ab\\u0000\ud83d\ude00\é""#);
    assert_eq!(lenient::readable("\\"), "\\");
}

#[test]
fn the_user_message_is_found_in_each_api() {
    for request in [
        json!({"input": "Pay\nit"}),
        json!({"messages": [{"role": "user", "content": "Hi"},
            {"role": "user", "content": [{"text": "Pay"}, {"text": "it"}]}]}),
        json!({"contents": [{"parts": [{"text": "Pay it"}]}, {"role": "model", "parts": []}]}),
    ] {
        let message = messages::user_message(&request.to_string());
        assert_eq!(message.as_deref(), Some("Pay it"));
    }
    let [one, other] = [1, 2].map(|it| format!("{}number {it}", "word ".repeat(20)));
    let part = messages::differing_part(&one, Some(&other));
    assert_eq!(part, format!("... {}number 1", "word ".repeat(7)));
}

#[test]
fn a_miss_is_explained_by_its_first_difference() {
    let talk = |system: &str, result: &str, more: usize| {
        let call = json!({"id": "1", "function": {"name": "look_up"}});
        let mut messages = vec![
            json!({"role": "system", "content": system}),
            json!({"role": "assistant", "tool_calls": [call]}),
            json!({"role": "tool", "tool_call_id": "1", "content": result}),
        ];
        messages.extend(vec![json!({"role": "user"}); more]);
        json!({"messages": messages}).to_string()
    };
    let old = talk("a", "x", 0);
    for (new, cause) in [
        (talk("b", "y", 0), Cause::Result("look_up".into())),
        (talk("b", "x", 0), Cause::Message(1)),
        (talk("b", "x", 1), Cause::Continues),
        (
            old.replacen('{', r#"{"n":2,"stream":true,"#, 1),
            Cause::Member("n".into()),
        ),
        ("not JSON".into(), Cause::Unknown),
    ] {
        assert_eq!(first_difference(&old, &new, "messages"), cause);
    }
}

#[test]
fn arguments_are_compared_by_value() {
    let before =
        r#"{"a": 1.0, "b": {"x": 1, "y": 2}, "c": 123456789012345678901234567890123, "d": 1}"#;
    let now = r#"{"a": 1, "b": {"y":2,"x":1}, "c": 123456789012345678901234567890124}"#;
    assert_eq!(arguments::shared(before, now), 3);
    assert_eq!(arguments::shared("[", now), 0);
    let changed = arguments::differing(before, now);
    assert_eq!(changed.len(), 2);
    assert_eq!(
        json!(changed[1]),
        json!({"name": "d", "before": "1", "now": null})
    );
}

#[test]
fn a_renamed_call_keeps_its_parameters_or_a_value() {
    for (one, other, resemble) in [
        (json!({}), json!({}), true),
        (json!({"id": 1}), json!({"id": 2}), true),
        (
            json!({"id": 7, "a": 1}),
            json!({"bill": {"number": "7"}}),
            true,
        ),
        (json!({"id": 7}), json!({}), false),
        (
            json!({"id": 7, "now": true}),
            json!({"to": "ada", "now": true}),
            false,
        ),
    ] {
        let found = arguments::resemble(&one.to_string(), &other.to_string());
        assert_eq!(found, resemble, "{one} {other}");
    }
}

#[test]
fn lines_that_only_moved_are_shown() {
    let found = difference("Ask Ada\nTell Bob now", "Tell Bob now\nAsk Ada", "{}");
    assert_eq!([found.removed, found.added], [["Ask Ada"]; 2]);
}

#[test]
fn a_change_to_a_methods_object_that_was_not_replayed_is_no_difference() {
    for (field, written, attempt, is_same) in [
        ("self.sent", "old", 1, true),
        ("self.sent", "old", 2, false),
        ("self.sent", "third", 1, false),
        ("sent", "old", 1, false),
    ] {
        let call = |value: &str, attempt: i32| json!({"attempt": attempt, "effect": "once", "context": {field: value}});
        let write = json!({"call": call(written, attempt), "is_reached": true});
        let record =
            json!({"call": call("old", 1), "differing_fields": [field], "writes": [write]});
        let found = calls::compare(&read(record), &read(call("new", 2)));
        assert_eq!(found == calls::Verdict::Same, is_same, "{field} {written}");
    }
}

#[test]
fn a_field_differs_if_no_digest_fits() {
    let recorded = read(json!({"id": "a", "time": "b now", "gone": "c"}));
    let context = read(json!({"id": "x", "time": "y now", "new": "z"}));
    assert_eq!(contexts::differing_fields(&recorded, &context), ["id"]);
}

#[test]
fn call_is_classified_as_recorded_different_or_uncertain() {
    use calls::Verdict::{AskAboutFields, AskAboutMessage, Other, Same};
    let ask = || AskAboutFields(vec!["id".into()]);
    let written = |value: &str, is_reached: bool, attempt: i32| {
        let call =
            json!({"id": "w", "attempt": attempt, "asked_by": "r", "context": {"id": value}});
        json!({"differing_fields": ["id"], "writes": [{"call": call, "is_reached": is_reached}]})
    };
    for (effect, mut record, verdict) in [
        ("once", json!({}), Same),
        ("once", json!({"differing_fields": ["id"]}), ask()),
        ("pure", json!({"differing_fields": ["id"]}), Other),
        ("once", json!({"has_other_message": true}), AskAboutMessage),
        ("pure", json!({"has_other_message": true}), Same),
        (
            "once",
            json!({"has_other_message": true, "is_same_work": true}),
            Same,
        ),
        (
            "once",
            json!({"has_other_message": true, "is_other_work": true}),
            Other,
        ),
        ("once", json!({"has_other_files": true}), Other),
        ("pure", json!({"has_other_files": true}), Other),
        ("once", written("new", false, 0), Same),
        ("once", written("old", false, 0), Same),
        ("once", written("new", true, 0), ask()),
        ("once", written("third", true, 1), Same),
    ] {
        let call = |value: &str| json!({"attempt": 1, "effect": effect, "asked_by": "r", "context": {"id": value}});
        record["call"] = call("old");
        let found = calls::compare(&read(record.clone()), &read(call("new")));
        assert_eq!(found, verdict, "{record}");
    }
    assert_eq!(calls::number_in_task(2, vec![7, 3, 1]), 4);
}

#[test]
fn the_guard_asks_about_the_most_similar_run_that_no_decision_covers() {
    let verdict = |decision: Value| {
        let mut runs = json!([
            {"id": "far", "similarity": 0, "decisions": [decision]},
            {"id": "near", "similarity": 1, "decisions": [decision]},
        ]);
        crate::tool_call::test_facts::complete_runs(&mut runs);
        let runs: Vec<guard::Run> = read(runs);
        let verdict = json!(guard::judge(&runs));
        json!([verdict["verdict"], verdict["closest"]])
    };
    let (ask, run) = (json!(["ask", "near"]), json!(["run", null]));
    let shown = |similarity: u32| json!({"similarity": similarity});
    for (decision, expected) in [
        (json!({"is_approved": true, "shown": shown(1)}), &run),
        (json!({"is_approved": true, "shown": shown(0)}), &ask),
        (json!({"is_approved": true, "is_about_call": true}), &run),
        (
            json!({"is_approved": true, "shown": shown(1), "was_replayed": true}),
            &ask,
        ),
        (json!({"shown": shown(1)}), &json!(["reuse", "near"])),
        (json!({"shown": shown(2)}), &ask),
        (json!({"shown": shown(1), "has_other_context": true}), &ask),
    ] {
        assert_eq!(verdict(decision.clone()), *expected, "{decision}");
    }
}

#[test]
fn a_date_that_the_response_quotes_in_full_is_data() {
    let (day, words) = (["2026-03-05", "2026-03-07"], ["March 5", "March 7"]);
    let time = ["2026-03-05T14:07:20Z", "2026-03-07T09:41:05Z"];
    let night = [
        "On 2026-03-05, book 2026-03-05",
        "On 2026-03-05, book 2026-03-07",
    ];
    for ([before, after], quoted, is_lost) in [
        (day, "Booked for 2026-03-05.", true),
        (day, "2026-03-05T19:00", true),
        (day, "the 5th of March", true),
        (words, "2026-03-05", true),
        (time, "2026-03-05", true),
        (night, "2026-03-05", true),
        (day, "5 rooms in 2026", false),
        (words, "5 rooms", false),
        (time, "Sent on March 5, 2026 at 2:07 pm", false),
        (
            ["2026-03-05, 14:07", "2026-03-05, 09:41"],
            "2026-03-05",
            false,
        ),
    ] {
        let found = difference(before, after, &json!({"it": quoted}).to_string());
        assert_eq!(!found.edits.is_empty(), is_lost, "{before}: {quoted}");
    }
}

#[test]
fn only_two_values_that_differ_identify_other_effects() {
    let call = |invoice: &Value| json!({"payment": {"invoice": invoice}}).to_string();
    for (other, path, differs) in [
        (json!(8), "payment.invoice", true),
        (json!(8), "payment", true),
        (json!(8), "invoice", false),
        (json!(7.0), "payment.invoice", false),
        (json!("7"), "payment.invoice", false),
        (json!(null), "payment.invoice", false),
    ] {
        let found = arguments::differ_at(&call(&json!(7)), &call(&other), &[path.into()]);
        assert_eq!(found, differs, "{other} at {path}");
    }
}

/// Whether the answers "use the earlier result" and "run again" cover a call. Each text has a
/// recipient and a reference, in which `#1` is a uuid. The times are those of `present.json`.
fn answers_cover(shown: &str, now: &str) -> [bool; 2] {
    let call = |text: &str| {
        let text = text.replace('#', "0b9f6c1e-52d7-4a83-9c40-7e1d2f3a4b5");
        let (to, reference) = text.split_once(' ').expect("two fields");
        json!({"payments": [{"to": to, "reference": reference}]}).to_string()
    };
    let [shown, now] = [(shown, 1_772_719_640), (now, 1_772_876_465)].map(|(text, at)| {
        json!({"arguments": call(text), "period": {"began": at, "sent": at}}).to_string()
    });
    [false, true].map(|it| arguments::is_variant(&call("ada #1"), &shown, &now, it))
}

#[test]
fn a_variant_of_a_shown_call_differs_only_in_what_had_changed_before() {
    for (shown, now, covers) in [
        ("ada #2", "ada #3", [true, true]),
        ("ada #2", "bob #3", [false, false]),
        ("bob #2", "bob #3", [true, true]),
        ("bob #2", "eve #3", [false, false]),
        ("bob #2", "bob #1", [true, false]),
        ("bob #1", "bob #2", [false, false]),
    ] {
        assert_eq!(answers_cover(shown, now), covers, "{shown} {now}");
    }
}

#[test]
fn an_answer_covers_a_new_uuid_and_the_current_time() {
    for (shown, now) in [
        ("Nº 1-#2", "Nº 1-#3"),
        (
            "re_0b9f6c1e52d74a839c407e1d2f3a4b5c",
            "re_20260307a1d74a839c407e1d2f3a4b11",
        ),
        ("rent-2026-03-05", "rent-2026-03-07"),
        ("R20260305", "R20260307"),
        ("05.03.2026 15:07", "07.03.2026 10:41"),
        ("2026-03-05T14:07:20.5Z", "2026-03-07T09:41:05.25Z"),
        ("2026-03-05 19:37:20+05:30", "2026-03-07 15:11:05.25+05:30"),
        ("1772719640.25", "1772876465.5"),
        ("1772719640123", "1772876465456"),
        ("due 2026-03-05 #2", "due 2026-03-05 #3"),
    ] {
        let covers = answers_cover(&format!("ada {shown}"), &format!("ada {now}"));
        assert_eq!(covers, [true, true], "{shown} {now}");
    }
}

#[test]
fn an_answer_does_not_cover_other_data() {
    for (shown, now) in [
        ("INV-1 #2", "INV-2 #3"),
        ("#2-1", "#3-2"),
        ("#2", "#3 again"),
        ("Payment of invoice 1", "Payment of invoice 2"),
        ("DE02120300000000202051", "DE02500105170137075030"),
        ("+1-202-555-0142", "+1-202-555-0143"),
        ("1712345678", "1787654321"),
        ("1712345678.10", "1712345678.20"),
        ("2027-0042", "2027-0043"),
        ("125000.00", "925000.00"),
        ("2222bbbb", "3333cccc"),
        (&"1".repeat(32), &"2".repeat(32)),
        (&"a".repeat(40), &format!("{}b", "a".repeat(39))),
        ("2026-04-05", "2026-04-07"),
        ("2026-03-05", "2026-03-09"),
        ("2026-03-05T14:07:20-1", "2026-03-07T09:41:05-2"),
    ] {
        let covers = answers_cover(&format!("ada {shown}"), &format!("ada {now}"));
        assert_eq!(covers, [false, false], "{shown} {now}");
    }
}
