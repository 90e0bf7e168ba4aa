//! Reads a user's email address and groups from the ID token and the UserInfo response.

use devart_kit::config::comma_separated;
use devart_kit::mail;
use serde_json::Value;

use crate::config::IssuerArgs;

/// How the operator wants claims to be read.
pub struct ClaimRules {
    groups_claim: String,
    trusts_email: bool,
    google_domains: Vec<String>,
}

impl ClaimRules {
    pub fn new(args: &IssuerArgs) -> Self {
        Self {
            groups_claim: args.oidc_groups_claim.trim().to_owned(),
            trusts_email: args.oidc_trust_email,
            google_domains: comma_separated(&args.oidc_google_domains.to_lowercase()),
        }
    }

    /// A private Google account can have a company's address, so only `hd` proves membership.
    pub fn allows_domain(&self, token: &Value) -> bool {
        self.google_domains.is_empty() || self.google_domains.iter().any(|it| token["hd"] == *it)
    }

    /// Whether the UserInfo response could add nothing.
    pub fn is_complete(&self, token: &Value) -> bool {
        self.email(token).is_some() && !token[&self.groups_claim].is_null()
    }

    /// The address, if it is verified or trusted.
    pub fn email(&self, claims: &Value) -> Option<String> {
        let is_verified = claims["email_verified"] == true || claims["email_verified"] == "true";
        mail::address(claims["email"].as_str()?).filter(|_| is_verified || self.trusts_email)
    }

    /// None if the groups are unknown. A missing claim means no groups, unless the provider says
    /// that it left them out, as Entra does above 200.
    pub fn groups(&self, token: &Value, user_info: &Value) -> Option<Vec<String>> {
        let name = self.groups_claim.as_str();
        for claims in [token, user_info] {
            let is_omitted = !claims["_claim_names"][name].is_null()
                || (name == "groups" && claims["hasgroups"] == true);
            match &claims[name] {
                _ if is_omitted => return None,
                Value::Null => {}
                Value::String(group) => return Some(vec![group.clone()]),
                other => return serde_json::from_value(other.clone()).ok(),
            }
        }
        Some(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn omitted_or_unreadable_groups_differ_from_no_groups() {
        let rules = ClaimRules {
            groups_claim: "groups".to_owned(),
            trusts_email: false,
            google_domains: Vec::new(),
        };
        for (claims, expected) in [
            (json!({}), json!([])),
            (json!({"groups": "a"}), json!(["a"])),
            (json!({"groups": ["a", "b"]}), json!(["a", "b"])),
            (json!({"groups": [{"id": "a"}]}), Value::Null),
            (json!({"hasgroups": true}), Value::Null),
            (json!({"_claim_names": {"groups": "src1"}}), Value::Null),
        ] {
            assert_eq!(json!(rules.groups(&claims, &Value::Null)), expected);
            assert_eq!(json!(rules.groups(&Value::Null, &claims)), expected);
        }
    }
}
