//! Converts Kubernetes errors into user-facing runner errors.

use std::error::Error;

use devart_kit::sandbox::RunnerError;
use kube::core::Status;

/// Phrases that mark a 403 as temporary. Any other 403 is permanent.
const PASSING: [&str; 5] = [
    // The namespace is full.
    "exceeded quota",
    // The namespace is new.
    "status unknown for quota",
    "looking up service account",
    // The bridge lacks a permission, which an operator can grant.
    " cannot ",
    "being terminated",
];

/// EKS and GKE shorten the tokens of `kubectl create token` to one or two days.
const UNAUTHORIZED: &str = "the cluster rejects the bridge's credentials (401). Its token may have \
                            expired; services/deploy/kubernetes/token.yaml creates one that does not";

/// Describes an error and classifies it as temporary or permanent.
pub fn in_words(error: kube::Error) -> RunnerError {
    match error {
        kube::Error::Api(status) => refusal(&status),
        error => RunnerError::Later(silence(&error)),
    }
}

/// Maps a 403 to `None`.
///
/// # Errors
/// When the request failed for another reason.
pub fn if_allowed<T>(answer: kube::Result<T>) -> Result<Option<T>, RunnerError> {
    match answer {
        Err(kube::Error::Api(status)) if status.is_forbidden() => Ok(None),
        answer => answer.map(Some).map_err(in_words),
    }
}

/// Describes a transport error with its causes.
pub fn silence(error: &kube::Error) -> String {
    let mut words = vec![error.to_string()];
    let mut cause = error.source();
    while let Some(error) = cause {
        let text = error.to_string();
        // Many errors already include the text of their cause.
        if !words.iter().any(|it| it.contains(&text)) {
            words.push(text);
        }
        cause = error.source();
    }
    format!("the cluster is not responding: {}", words.join(": "))
}

fn refusal(status: &Status) -> RunnerError {
    let message = status.message.trim();
    let words = match message {
        _ if status.code == 401 => UNAUTHORIZED.to_owned(),
        "" => format!(
            "the cluster rejected the request with status {}",
            status.code
        ),
        message => format!("the cluster rejected the request: {message}"),
    };
    let is_final = match status.code {
        400 | 422 => true,
        403 => !PASSING.iter().any(|it| message.contains(it)),
        _ => false,
    };
    match is_final {
        true => RunnerError::Refused(words),
        false => RunnerError::Later(words),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(code: u16, message: &str) -> RunnerError {
        let status = Status::failure(message, "Any").with_code(code);
        in_words(kube::Error::Api(status.boxed()))
    }

    #[test]
    fn invalid_request_fails_permanently_and_other_errors_are_retried() {
        for (code, message) in [
            (
                422,
                "Pod \"x\" is invalid: spec.containers[0].image: Required value",
            ),
            (
                403,
                "pods \"x\" is forbidden: violates PodSecurity \"restricted:latest\"",
            ),
            (
                403,
                "pods \"x\" is forbidden: pod rejected: RuntimeClass \"gvisor\" not found",
            ),
            (
                403,
                "pods \"x\" is forbidden: maximum cpu usage per Container is 16",
            ),
        ] {
            let told = told(code, message);
            assert!(matches!(&told, RunnerError::Refused(it) if it.contains(message)));
        }
        for (code, message) in [
            (
                403,
                "pods \"x\" is forbidden: exceeded quota: sandboxes, requested: pods=1",
            ),
            (
                403,
                "pods is forbidden: User \"u\" cannot create resource \"pods\"",
            ),
            (
                403,
                "pods \"x\" is forbidden: error looking up service account a/default: not found",
            ),
            (404, "namespaces \"devart-sandboxes\" not found"),
            (409, "the object has been modified"),
            (429, "too many requests"),
            (500, ""),
        ] {
            assert!(
                matches!(told(code, message), RunnerError::Later(_)),
                "{message}"
            );
        }
    }

    #[test]
    fn an_expired_token_is_named_and_fails_no_sandbox() {
        let told = told(401, "Unauthorized");
        assert!(matches!(&told, RunnerError::Later(it) if it.contains("token.yaml")));
    }
}
