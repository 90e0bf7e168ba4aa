//! What holds whatever tokens strangers send. The tests below draw them, a target in `tests/fuzz/` lets a
//! fuzzer find them; it is compiled for these alone.

use futures::FutureExt;
use jsonwebtoken::{EncodingKey, Header};
use serde_json::{Map, Value};
use uuid::Uuid;

use crate::auth::{CheckingArgs, Identity, Verifier};

const SECRET: &str = "a-test-secret-of-thirty-two-bytes";

/// Nobody gets in by what we did not sign; and by claims that we did, only the one whom they name.
/// `claims` is JSON.
pub fn tokens(token: &str, claims: &str) {
    assert_eq!(whose(token), None);
    let Ok(claims) = serde_json::from_str::<Map<String, Value>>(claims) else {
        return;
    };
    let key = EncodingKey::from_secret(SECRET.as_bytes()).expect("a secret");
    let signed = jsonwebtoken::encode(&Header::default(), &claims, &key);
    if let Some(identity) = whose(&signed.expect("JSON can be signed")) {
        let named = claims["sub"]
            .as_str()
            .and_then(|id| Uuid::parse_str(id).ok());
        assert_eq!(Some(identity.id()), named);
    }
}

fn whose(token: &str) -> Option<Identity> {
    let settings = CheckingArgs {
        jwt_secret: SECRET.into(),
        jwt_issuers: "devart".to_owned(),
        jwks_url: String::new(),
    };
    let verifier = Verifier::new(&settings).expect("a secret is enough");
    let verified = verifier.verify(token).now_or_never();
    let verified = verified.expect("there are no keys to wait for");
    verified.ok().map(|(identity, _)| identity)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    /// Good as it is; a later member counts instead of an earlier one.
    const MEMBERS: &str = r#""sub": "0198c3f0-0000-7000-8000-000000000000", "exp": 99999999999,
        "role": "authenticated", "aud": "authenticated", "iss": "devart""#;
    const NAMES: &[&str] = &[
        "sub", "exp", "nbf", "role", "aud", "iss", "email", "task_id",
    ];
    const VALUES: &[&str] = &[
        "null",
        "0",
        "-1e999",
        "1e999",
        "[\"authenticated\", \"devart\"]",
        "{\"sub\": 1}",
        "\"\"",
        "\"devart_agent\"",
        "\"service_role\"",
        "\"{0198c3f0-0000-7000-8000-000000000001}\"",
    ];

    fn claims() -> impl Strategy<Value = String> {
        let odd = (select(NAMES), select(VALUES));
        let odd = odd.prop_map(|(name, value)| format!(", \"{name}\": {value}"));
        let odd = prop::collection::vec(odd, 0..4);
        odd.prop_map(|odd| format!("{{{MEMBERS}{}}}", odd.concat()))
    }

    #[test]
    fn seed_claims_are_valid() {
        let claims = format!("{{{MEMBERS}}}");
        let key = super::EncodingKey::from_secret(super::SECRET.as_bytes()).expect("a secret");
        let claims: super::Value = serde_json::from_str(&claims).expect("JSON");
        let token = jsonwebtoken::encode(&super::Header::default(), &claims, &key);
        assert!(super::whose(&token.expect("signed")).is_some());
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn token_identifies_the_subject_of_its_claims(
            token in "(eyJ[0-9A-Za-z_-]{0,20}|\\PC{0,5})(\\.[0-9A-Za-z_=-]{0,20}){0,4}",
            claims in claims(),
        ) {
            super::tokens(&token, &claims);
        }
    }
}
