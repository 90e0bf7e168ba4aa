//! The response to a refused charge.

use devart_api_money::services::model::ChargeOutcome;
use devart_api_money::services::routes::refusal;

#[test]
fn refusal_has_the_exact_remaining_amount() {
    let outcome: ChargeOutcome = serde_json::from_str(
        r#"{
            "success": false, "remaining_usd": 0.000001, "reason": "service is suspended",
            "suspended": true
        }"#,
    )
    .expect("an outcome");
    let document = refusal(&outcome).document();
    assert_eq!(document["status"], 402);
    assert_eq!(document["remaining_usd"].to_string(), "0.000001");
    assert_eq!(document["reason"], "service is suspended");
}
