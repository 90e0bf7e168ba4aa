//! Reads a user's email address and groups from the ID token and the UserInfo response.

use devart_kit::config::comma_separated;
use devart_kit::mail;
use serde_json::Value;

use crate::config::IssuerArgs;

/// The operator's settings for reading claims.
pub struct ClaimRules {
    email_claim: String,
    groups_claim: String,
    trusts_email: bool,
    google_domains: Vec<String>,
}

impl ClaimRules {
    pub fn new(args: &IssuerArgs) -> Self {
        Self {
            email_claim: match args.oidc_email_claim.trim() {
                "" => "email".to_owned(),
                name => name.to_owned(),
            },
            groups_claim: args.oidc_groups_claim.trim().to_owned(),
            trusts_email: args.oidc_trust_email,
            google_domains: comma_separated(&args.oidc_google_domains.to_lowercase()),
        }
    }

    /// Whether the account is in an allowed Google Workspace domain. A private Google account can
    /// have a company's address, so only the claim `hd` proves membership.
    pub fn allows_domain(&self, token: &Value) -> bool {
        self.google_domains.is_empty() || self.google_domains.iter().any(|it| token["hd"] == *it)
    }

    /// Whether the ID token has both the email address and the groups, so that UserInfo is not
    /// needed.
    pub fn is_complete(&self, token: &Value) -> bool {
        self.email(token).is_some() && find(token, &self.groups_claim).is_some()
    }

    /// The address, if it is verified or trusted. `email_verified` covers only the claim `email`.
    pub fn email(&self, claims: &Value) -> Option<String> {
        let address = mail::address(find(claims, &self.email_claim)?.as_str()?)?;
        let standard = claims["email"].as_str().and_then(mail::address);
        let is_verified = (claims["email_verified"] == true || claims["email_verified"] == "true")
            && standard.is_some_and(|it| it.eq_ignore_ascii_case(&address));
        (is_verified || self.trusts_email).then_some(address)
    }

    /// Returns the user's groups, or `None` if they are unknown. A missing claim means no groups,
    /// unless the provider reports that it omitted them, as Entra does above 200 groups.
    pub fn groups(&self, token: &Value, user_info: &Value) -> Option<Vec<String>> {
        let name = self.groups_claim.as_str();
        for claims in [token, user_info] {
            let is_omitted = !claims["_claim_names"][name].is_null()
                || (name == "groups" && claims["hasgroups"] == true);
            match find(claims, name) {
                _ if is_omitted => return None,
                None => {}
                Some(Value::String(group)) => return Some(vec![group.clone()]),
                Some(Value::Object(groups)) => {
                    let held = groups
                        .iter()
                        .filter(|(_, it)| !it.is_null() && **it != false);
                    return Some(held.map(|(group, _)| group.clone()).collect());
                }
                Some(other) => return serde_json::from_value(other.clone()).ok(),
            }
        }
        Some(Vec::new())
    }
}

/// A claim by its name, or by a path with dots. A name can contain dots itself, as a URL does.
fn find<'a>(claims: &'a Value, path: &str) -> Option<&'a Value> {
    claims.get(path).filter(|it| !it.is_null()).or_else(|| {
        let mut dots = path.rmatch_indices('.');
        dots.find_map(|(at, _)| find(claims.get(&path[..at])?, &path[at + 1..]))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn reading(claim: &str) -> ClaimRules {
        ClaimRules {
            email_claim: claim.to_owned(),
            groups_claim: claim.to_owned(),
            trusts_email: false,
            google_domains: Vec::new(),
        }
    }

    #[test]
    fn groups_are_found_by_name_or_path_in_lists_and_keys() {
        for (name, claims) in [
            (
                "realm_access.roles",
                json!({"realm_access": {"roles": ["a"]}}),
            ),
            (
                "access.my.app.roles",
                json!({"access": {"my.app": {"roles": ["a"]}}}),
            ),
            (
                "https://example.org/roles",
                json!({"https://example.org/roles": ["a"]}),
            ),
            ("x.y", json!({"x.y": ["a"], "x": {"y": ["b"]}})),
            (
                "urn:roles",
                json!({"urn:roles": {"a": {"1": "org"}, "b": false}}),
            ),
        ] {
            assert_eq!(
                json!(reading(name).groups(&claims, &Value::Null)),
                json!(["a"]),
                "{name}"
            );
        }
    }

    #[test]
    fn a_verified_email_does_not_vouch_for_another_claim() {
        let mut rules = reading("upn");
        let claims =
            |email| json!({"upn": "ada@example.org", "email": email, "email_verified": true});
        let ada = Some("ada@example.org".to_owned());
        assert_eq!(rules.email(&claims("bob@example.org")), None);
        assert_eq!(rules.email(&claims("Ada@example.org")), ada);
        rules.trusts_email = true;
        assert_eq!(rules.email(&json!({"upn": ada})), ada);
        assert_eq!(rules.email(&json!({"upn": "ada"})), None);
        rules.email_claim = "email".to_owned();
        assert_eq!(
            rules.email(&json!({"email": ada, "email_verified": false})),
            ada
        );
    }

    #[test]
    fn omitted_or_unreadable_groups_differ_from_no_groups() {
        let rules = reading("groups");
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
