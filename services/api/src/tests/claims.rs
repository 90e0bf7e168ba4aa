//! Validation of claims and status changes.

use devart_api_base::error::ApiResult;
use devart_api_base::model::Validate;
use devart_api_tasks::claims::model::{ClaimRequest, StatusChange};
use uuid::Uuid;

fn claim(max_tasks: i32, wait_seconds: u64) -> ApiResult<()> {
    ClaimRequest {
        max_tasks,
        wait_seconds,
    }
    .validate()
}

#[test]
fn claims_are_bounded() {
    assert!(claim(1, 0).is_ok());
    assert!(claim(100, 30).is_ok());
    assert!(claim(0, 0).is_err());
    assert!(claim(101, 0).is_err());
    assert!(claim(1, 31).is_err());
}

#[test]
fn only_final_states_can_be_set() {
    let body = |status: &str| format!(r#"{{"status":"{status}","lease_token":"{}"}}"#, Uuid::nil());
    assert!(serde_json::from_str::<StatusChange>(&body("DONE")).is_ok());
    assert!(serde_json::from_str::<StatusChange>(&body("TODO")).is_err());
}
