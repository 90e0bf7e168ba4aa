//! The gateway's own errors, in the format of the route that was called.

use axum::Json;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::endpoint::Endpoint;
use crate::refusal::Refusal;
use crate::sse;

const OVER_BUDGET: &str = "over_budget";

/// Why a request is not served.
#[derive(Debug, Clone)]
pub struct GatewayError {
    pub status: StatusCode,
    pub code: &'static str,
    pub message: String,
    /// Whether the same request may succeed soon.
    is_transient: bool,
    headers: Vec<(&'static str, String)>,
}

impl GatewayError {
    pub fn new(status: StatusCode, code: &'static str, message: impl Into<String>) -> Self {
        Self {
            status,
            code,
            message: message.into(),
            is_transient: false,
            headers: Vec::new(),
        }
    }

    pub fn transient(status: StatusCode, code: &'static str, message: impl Into<String>) -> Self {
        Self {
            is_transient: true,
            ..Self::new(status, code, message)
        }
    }

    pub fn invalid_request(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "invalid_request", message)
    }

    pub fn invalid_key(message: &str) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, "invalid_api_key", message)
    }

    pub fn lease_ended(task_id: Uuid) -> Self {
        let message = format!(
            "Task {task_id} is suspended, for example until an approval, or this attempt is over: \
             the token's lease has ended. The next attempt gets a new token from sdk.gateway(task)."
        );
        Self::new(StatusCode::UNAUTHORIZED, "lease_ended", message)
    }

    /// The error for an unknown model. It suggests the most similar of the `known` names.
    pub fn unknown_model(model: &str, known: &[&str]) -> Self {
        let similarity =
            |name: &str| strsim::jaro_winkler(&name.to_lowercase(), &model.to_lowercase());
        let near = known
            .iter()
            .filter(|it| !it.contains('*') && similarity(it) > 0.7);
        let advice = match near.max_by(|a, b| similarity(a).total_cmp(&similarity(b))) {
            Some(nearest) => format!("Did you mean {nearest}? Otherwise add it"),
            None => "Add it".to_owned(),
        };
        let message =
            format!("The model {model} does not exist. {advice}: devart model add {model}");
        Self::new(StatusCode::NOT_FOUND, "model_not_found", message)
    }

    pub fn unknown_provider(model: &str, provider: &str) -> Self {
        let settings = match provider {
            "openai" => "OPENAI_API_KEY".to_owned(),
            "anthropic" => "ANTHROPIC_API_KEY".to_owned(),
            "gemini" => "GEMINI_API_KEY".to_owned(),
            _ => format!(
                "GATEWAY_PROVIDER_{}_URL (and _KEY)",
                provider.to_uppercase()
            ),
        };
        let message = format!(
            "The model {model} uses the provider {provider}, which the gateway does not have. Set \
             {settings} and restart the gateway."
        );
        Self::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "provider_not_configured",
            message,
        )
    }

    pub fn unreachable(provider: &str, cause: &str) -> Self {
        let message = format!("The provider {provider} did not respond: {cause}");
        Self::transient(StatusCode::BAD_GATEWAY, "provider_unreachable", message)
    }

    /// Logs the error, and does not pass the database's message on to the client.
    pub fn database(error: &sqlx::Error) -> Self {
        tracing::warn!(%error, "a database query failed: {error}");
        let message = "devart's database is unavailable. The provider was not called.";
        Self::transient(
            StatusCode::SERVICE_UNAVAILABLE,
            "database_unavailable",
            message,
        )
    }

    /// The error for a call to `model` that `begin_model_call` refused.
    pub fn refused(refusal: &Refusal, model: &str) -> Self {
        let reason = &refusal.reason;
        let forbidden = |code| {
            let message = format!("The model {model} was not called: {reason}.");
            Self::new(StatusCode::FORBIDDEN, code, message)
        };
        match refusal.code.as_str() {
            "provider_not_configured" => Self::unknown_provider(model, reason),
            "stopped" => forbidden("stopped"),
            "paused" => forbidden("paused"),
            "project_archived" => forbidden("project_archived"),
            "model_not_allowed" => forbidden("model_not_allowed"),
            "object_not_allowed" => forbidden("object_not_allowed"),
            "customer_not_allowed" => forbidden("customer_not_allowed"),
            "invalid_customer" => Self::new(StatusCode::BAD_REQUEST, "invalid_customer", reason),
            "attempt_differs" => Self::attempt_differs(refusal),
            "call_limit" => Self {
                message: format!("The model {model} was not called: {reason}."),
                ..Self::over_budget(refusal, model)
            },
            "service_disabled" => forbidden("model_disabled"),
            "price_unknown" => {
                let message = format!(
                    "The model {model} has no price. Set it in dollars per million tokens: devart \
                     model add {model} --input-price USD --output-price USD"
                );
                Self::new(StatusCode::BAD_REQUEST, "price_unknown", message)
            }
            "usage_unpriced" => {
                let message = format!("The model {model} was not called: {reason}");
                Self::new(StatusCode::BAD_REQUEST, "price_unknown", message)
            }
            "rate_limited" | "request_too_large" => Self::over_rate_limit(refusal),
            "service_deferred" => Self::rate_limited(refusal, model),
            "too_much_held" if refusal.scope == "agent" => Self::rate_limited(refusal, model),
            _ => Self::over_budget(refusal, model),
        }
    }

    fn rate_limited(refusal: &Refusal, model: &str) -> Self {
        let seconds = refusal.retry_after.unwrap_or(1).max(1);
        let reason = &refusal.reason;
        let message = format!("The model {model} is rate-limited: {reason}. Retry in {seconds} s.");
        Self {
            headers: vec![("retry-after", seconds.to_string())],
            ..Self::transient(StatusCode::TOO_MANY_REQUESTS, "rate_limited", message)
        }
    }

    fn over_rate_limit(refusal: &Refusal) -> Self {
        let reason = &refusal.reason;
        let mut error = match refusal.retry_after {
            Some(seconds) => {
                let message = format!("Rate-limited: {reason}. Retry in {seconds} s.");
                Self {
                    headers: vec![("retry-after", seconds.to_string())],
                    ..Self::transient(StatusCode::TOO_MANY_REQUESTS, "rate_limited", message)
                }
            }
            None => {
                let message = format!(
                    "With its output cap, {reason}. Shorten the input, lower max_tokens, or raise \
                     the limit."
                );
                Self::new(StatusCode::BAD_REQUEST, "over_token_limit", message)
            }
        };
        let name = refusal.rate_limit.clone().unwrap_or_default();
        error.headers.push(("x-devart-rate-limit", name));
        error
    }

    fn over_budget(refusal: &Refusal, model: &str) -> Self {
        let budget = match refusal.scope.as_str() {
            "service" => format!("the budget of the model {model}"),
            "total" => "the total budget".to_owned(),
            scope => format!("the {scope}'s budget"),
        };
        let budget = refusal.budget.as_ref().unwrap_or(&budget);
        let period = match refusal.period.as_deref() {
            None | Some("none") => String::new(),
            Some(period) => format!(" per {period}"),
        };
        let [limit, left, needed] = [refusal.limit_usd, refusal.remaining_usd, refusal.least_usd]
            .map(|usd| usd.unwrap_or_default().normalize());
        let next = match refusal.approval_id {
            Some(_) => "The task waits for approval in the inbox.",
            None => "Raise the budget or wait until it resets.",
        };
        let next = refusal.advice.as_deref().unwrap_or(next);
        let message = format!(
            "Over budget: {budget} (${limit}{period}) has ${left} left, and this call needs at \
             least ${needed} ({}). {next}",
            refusal.reason
        );
        Self::new(StatusCode::PAYMENT_REQUIRED, OVER_BUDGET, message).with_wait_of(refusal)
    }

    /// The error in place of a task's reply that a budget's cap has cut.
    pub fn cut_reply(refusal: &Refusal, task_id: Uuid) -> Self {
        if refusal.code == "unauthenticated" {
            return Self::lease_ended(task_id);
        }
        let next = match refusal.approval_id {
            Some(_) => "The task waits for approval in the inbox.",
            None => "Raise the budget or wait until it resets.",
        };
        let message = format!("Over budget: {}. {next}", refusal.reason);
        Self::new(StatusCode::PAYMENT_REQUIRED, OVER_BUDGET, message).with_wait_of(refusal)
    }

    fn attempt_differs(refusal: &Refusal) -> Self {
        let message = "The model was not called: this attempt differs from the task's record. The \
                       task waits in the inbox until a user says whether it is the same work.";
        Self::new(StatusCode::FORBIDDEN, "attempt_differs", message).with_wait_of(refusal)
    }

    /// Tells the client that its task was suspended, if it was.
    fn with_wait_of(mut self, refusal: &Refusal) -> Self {
        let headers = [
            ("x-devart-task-status", refusal.task_status.clone()),
            ("x-devart-approval-id", refusal.approval_id.map(Into::into)),
        ];
        let given = headers
            .into_iter()
            .filter_map(|(name, it)| Some((name, it?)));
        self.headers.extend(given);
        self
    }

    /// Adapts the error for Codex, which retries a 402 or 403 and shows its own text for a 429, but
    /// prints a 400 and stops.
    pub fn for_codex(mut self) -> Self {
        if self.code == OVER_BUDGET {
            self.status = StatusCode::BAD_REQUEST;
        }
        self
    }

    /// The body, in the route's format.
    pub fn body(&self, route: Endpoint) -> Value {
        let message = &self.message;
        if route.is_gemini() {
            let code = self.status.as_u16();
            let status = match code {
                401 => "UNAUTHENTICATED",
                402 | 410 => "FAILED_PRECONDITION",
                403 => "PERMISSION_DENIED",
                404 => "NOT_FOUND",
                429 => "RESOURCE_EXHAUSTED",
                500.. => "UNAVAILABLE",
                _ => "INVALID_ARGUMENT",
            };
            return json!({"error": {"code": code, "message": message, "status": status}});
        }
        if route.is_anthropic() {
            let kind = match self.status.as_u16() {
                401 => "authentication_error",
                402 => "billing_error",
                403 => "permission_error",
                404 => "not_found_error",
                413 => "request_too_large",
                429 => "rate_limit_error",
                500.. => "api_error",
                _ => "invalid_request_error",
            };
            return json!({"type": "error", "error": {"type": kind, "message": message}});
        }
        let (kind, code) = match (self.code, self.status.as_u16()) {
            (OVER_BUDGET, 400) => ("invalid_request_error", OVER_BUDGET),
            (OVER_BUDGET, _) if route.is_responses() => {
                ("insufficient_quota", "insufficient_quota")
            }
            (OVER_BUDGET, _) => ("insufficient_quota", OVER_BUDGET),
            (code, 429) => ("rate_limit_error", code),
            (code, 500..) => ("server_error", code),
            (code, _) => ("invalid_request_error", code),
        };
        json!({"error": {"message": message, "type": kind, "param": null, "code": code}})
    }

    /// The last event of a stream that has already begun.
    pub fn event(&self, route: Endpoint) -> String {
        metrics::counter!("devart_gateway_errors_total", "code" => self.code).increment(1);
        let (mut body, mut event) = (self.body(route), String::new());
        if route.is_gemini() {
            // Google's clients expect an error as plain JSON.
            return format!("{body}\n");
        }
        if route.is_responses() {
            // Clients differ in whether they read the nested form.
            body = json!({
                "type": "error", "sequence_number": 0, "code": body["error"]["code"],
                "message": self.message, "param": null, "error": body["error"],
            });
        }
        sse::write(&mut event, &body);
        event
    }

    /// The response, in the route's format.
    pub fn respond(mut self, route: Endpoint) -> Response {
        metrics::counter!("devart_gateway_errors_total", "code" => self.code).increment(1);
        // Clients of the Responses API retry a 402, but not this 429.
        if self.status == StatusCode::PAYMENT_REQUIRED && route.is_responses() {
            self.status = StatusCode::TOO_MANY_REQUESTS;
        }
        // Claude Code reports a 401 or 403 as a failed login, and repeats a 400 or 422. No client
        // retries a 410.
        let is_gone = route.is_anthropic() || route.is_gemini();
        if is_gone && matches!(self.code, "lease_ended" | "attempt_differs") {
            self.status = StatusCode::GONE;
        }
        let mut response = (self.status, Json(self.body(route))).into_response();
        let headers = response.headers_mut();
        headers.insert("x-devart-error", HeaderValue::from_static(self.code));
        if !self.is_transient {
            headers.insert("x-should-retry", HeaderValue::from_static("false"));
        }
        for (name, value) in self.headers {
            if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
                headers.insert(name, value);
            }
        }
        response
    }
}
