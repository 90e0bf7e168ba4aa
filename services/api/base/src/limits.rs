//! Rate limits per user or agent, per address and for logins, and limits on concurrent requests.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use devart_kit::config::PoolArgs;
use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::account_attempts::AccountAttempts;
use crate::broker_auth::PresentedLogin;
use crate::config::LimitArgs;
use crate::error::{ApiError, ApiResult};
use crate::intake::body::Bounds;
use crate::intake::body_quota::BodyQuota;
use crate::intake::webhook_quotas::WebhookQuotas;
use crate::keyed_semaphore::KeyedSemaphore;
use crate::password;

/// How often idle keys are removed.
const FORGET_INTERVAL: Duration = Duration::from_secs(60);

const MINUTE: Duration = Duration::from_secs(60);

/// One search at a time per caller. The pool has two connections by default, so a second search
/// would block all other callers.
const SEARCHES_AT_ONCE: usize = 1;

/// A sign-in from a terminal through an identity provider takes up to four requests.
const STEPS_PER_LOGIN: NonZeroU32 = NonZeroU32::new(5).expect("not zero");

const BROWSERS_PER_TASK: usize = 16;

/// The quota for sign-in bodies fits this many of the maximum size, or 16 MiB.
const SIGN_INS_AT_ONCE: usize = 1024;

/// One user or agent may use 1/`LASTING_SHARE` of the client connections for long-running requests.
const LASTING_SHARE: usize = 8;

/// A task token may use 1/`TASK_TOKEN_SHARE` of the pool, within its agent's limit. The rest is
/// left for the agent, which must keep renewing its leases.
const TASK_TOKEN_SHARE: u32 = 8;

/// The broker does not report closed connections, so new ones are rate-limited instead: after the
/// initial burst, an agent may open one per this interval.
const PAUSE_BETWEEN_BROKER_CONNECTIONS: Duration = Duration::from_secs(300);

/// The limiters of this process.
pub struct Limits {
    principals: DefaultKeyedRateLimiter<Uuid>,
    addresses: DefaultKeyedRateLimiter<IpAddr>,
    logins: DefaultKeyedRateLimiter<IpAddr>,
    login_steps: DefaultKeyedRateLimiter<IpAddr>,
    device_codes: DefaultKeyedRateLimiter<IpAddr>,
    /// Password attempts, by account.
    pub logins_to: AccountAttempts,
    /// Email requests, by account.
    pub mails_to: AccountAttempts,
    /// Broker logins, by a hash of the agent's id and key.
    broker_logins: DefaultKeyedRateLimiter<PresentedLogin>,
    /// Accepted broker connections, by agent.
    broker_connections: DefaultKeyedRateLimiter<Uuid>,
    /// Concurrent requests of users and service accounts.
    pub people: KeyedSemaphore<Uuid>,
    /// Concurrent requests of agents.
    pub agents: KeyedSemaphore<Uuid>,
    /// Concurrent requests with a task token, by task. They also count against the agent's limit.
    pub task_tokens: KeyedSemaphore<Uuid>,
    /// Long-running requests, each of which occupies a client connection, such as long polls and
    /// the commands, logs and files of sandboxes.
    pub lasting: KeyedSemaphore<Uuid>,
    /// Streams and downloads with access tokens, by task.
    pub browsers: KeyedSemaphore<Uuid>,
    /// Concurrent searches.
    pub searches: KeyedSemaphore<Uuid>,
    /// Bodies of webhook deliveries, whose senders are not authenticated yet.
    pub deliveries: WebhookQuotas,
    /// Bodies of sign-in requests.
    pub sign_ins: BodyQuota,
}

impl Limits {
    /// Creates limiters with the configured rates, which allow a burst of one period's worth.
    /// Waiting for a permit has the same timeout as waiting for a database connection.
    pub fn new(args: &LimitArgs, pool: &PoolArgs, client_connections: usize) -> Self {
        let timeout = pool.acquire_timeout;
        // One agent may use at most half of the pool's connections.
        let requests_at_once_per_agent = pool.max_connections.div_ceil(2).max(1) as usize;
        let requests_at_once_per_task_token =
            pool.max_connections.div_ceil(TASK_TOKEN_SHARE).max(1) as usize;
        Self {
            principals: RateLimiter::keyed(Quota::per_second(args.requests_per_principal)),
            addresses: RateLimiter::keyed(Quota::per_second(args.requests_per_address)),
            logins: RateLimiter::keyed(Quota::per_minute(args.logins_per_address)),
            login_steps: RateLimiter::keyed(Quota::per_minute(
                args.logins_per_address.saturating_mul(STEPS_PER_LOGIN),
            )),
            device_codes: RateLimiter::keyed(Quota::per_minute(args.logins_per_address)),
            logins_to: AccountAttempts::new(args.logins_per_account, MINUTE),
            mails_to: AccountAttempts::new(args.mails_per_account, 60 * MINUTE),
            broker_logins: RateLimiter::keyed(Quota::per_minute(args.broker_logins_per_agent)),
            broker_connections: RateLimiter::keyed(broker_connections(args)),
            people: KeyedSemaphore::new(args.requests_at_once_per_person.get(), timeout),
            agents: KeyedSemaphore::new(requests_at_once_per_agent, timeout),
            task_tokens: KeyedSemaphore::new(requests_at_once_per_task_token, timeout),
            lasting: KeyedSemaphore::new(
                client_connections.div_ceil(LASTING_SHARE).max(1),
                timeout,
            ),
            browsers: KeyedSemaphore::new(BROWSERS_PER_TASK, timeout),
            searches: KeyedSemaphore::new(SEARCHES_AT_ONCE, timeout),
            deliveries: WebhookQuotas::default(),
            sign_ins: BodyQuota::new(SIGN_INS_AT_ONCE, Bounds::SIGN_IN),
        }
    }

    /// Counts a request from a user or an agent.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_principal(&self, id: Uuid) -> ApiResult<()> {
        self.principals
            .check_key(&id)
            .map_err(|_| ApiError::too_many_requests())
    }

    /// Counts a request from an address.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_address(&self, address: IpAddr) -> ApiResult<()> {
        self.addresses
            .check_key(&address)
            .map_err(|_| ApiError::too_many_requests())
    }

    /// Counts a login attempt or an email request from this address.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_login(&self, address: IpAddr) -> ApiResult<()> {
        self.logins
            .check_key(&address)
            .map_err(|_| ApiError::too_many_requests())
    }

    /// Counts a step of a sign-in in which nothing can be guessed, such as a redirect.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_login_step(&self, address: IpAddr) -> ApiResult<()> {
        let counted = self.login_steps.check_key(&address);
        counted.map_err(|_| ApiError::too_many_requests())
    }

    /// Counts an attempt to confirm a terminal's code. Its user's sign-in was counted already.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_device_code(&self, address: IpAddr) -> ApiResult<()> {
        let counted = self.device_codes.check_key(&address);
        counted.map_err(|_| ApiError::too_many_requests())
    }

    /// Counts a broker login attempt by agent and key, so that wrong keys cannot lock out the real
    /// agent. The address is of no use here, because all requests come from the broker.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_broker_login(&self, login: &PresentedLogin) -> ApiResult<()> {
        self.broker_logins
            .check_key(login)
            .map_err(|_| ApiError::too_many_requests())
    }

    /// Counts an accepted broker connection, so that one agent cannot use up the broker's
    /// connections.
    ///
    /// # Errors
    /// 429 when there were too many.
    pub fn count_broker_connection(&self, agent_id: Uuid) -> ApiResult<()> {
        let counted = self.broker_connections.check_key(&agent_id);
        counted.map_err(|_| ApiError::too_many_requests())
    }

    /// Periodically removes idle keys, so that memory does not grow with every caller ever seen.
    pub fn forget_quiet_keys(self: Arc<Self>, shutdown: CancellationToken) {
        tokio::spawn(async move {
            while shutdown
                .run_until_cancelled(tokio::time::sleep(FORGET_INTERVAL))
                .await
                .is_some()
            {
                self.principals.retain_recent();
                self.addresses.retain_recent();
                self.logins.retain_recent();
                self.login_steps.retain_recent();
                self.device_codes.retain_recent();
                self.logins_to.forget_quiet_keys();
                self.mails_to.forget_quiet_keys();
                self.broker_logins.retain_recent();
                self.broker_connections.retain_recent();
                self.people.forget_quiet_keys();
                self.agents.forget_quiet_keys();
                self.task_tokens.forget_quiet_keys();
                self.lasting.forget_quiet_keys();
                self.browsers.forget_quiet_keys();
                self.searches.forget_quiet_keys();
                self.deliveries.forget_quiet_keys();
                self.sign_ins.forget_quiet_keys();
                password::forget_quiet_accounts();
            }
        });
    }
}

fn broker_connections(args: &LimitArgs) -> Quota {
    Quota::with_period(PAUSE_BETWEEN_BROKER_CONNECTIONS)
        .expect("the pause is not zero")
        .allow_burst(args.broker_connections_per_agent)
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroUsize;

    use axum::http::StatusCode;
    use devart_kit::config::Pooler;

    use super::*;

    fn limits(per_principal: u32) -> Limits {
        let rate = NonZeroU32::new(per_principal).expect("positive");
        let args = LimitArgs {
            requests_per_principal: rate,
            requests_per_address: rate,
            requests_at_once_per_person: NonZeroUsize::MIN,
            logins_per_address: NonZeroU32::MAX,
            logins_per_account: rate,
            mails_per_account: rate,
            broker_logins_per_agent: rate,
            broker_connections_per_agent: rate,
            trust_forwarded_for: false,
        };
        let pool = PoolArgs {
            max_connections: 2,
            acquire_timeout: Duration::ZERO,
            statement_timeout: Duration::ZERO,
            pooler: Pooler::None,
            direct_url: None,
        };
        Limits::new(&args, &pool, 16)
    }

    #[test]
    fn one_busy_principal_does_not_slow_another() {
        let limits = limits(2);
        let (busy, quiet) = (Uuid::from_u128(1), Uuid::from_u128(2));
        assert!(limits.count_principal(busy).is_ok());
        assert!(limits.count_principal(busy).is_ok());
        let refused = limits
            .count_principal(busy)
            .expect_err("the third is too many");
        assert_eq!(refused.status(), StatusCode::TOO_MANY_REQUESTS);
        assert!(limits.count_principal(quiet).is_ok());
    }

    #[test]
    fn reconnecting_agent_does_not_lock_others_out_of_the_broker() {
        let limits = limits(1);
        let (busy, quiet) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let login = |agent| PresentedLogin::of(agent, &"its key".into());
        assert!(limits.count_broker_login(&login(busy)).is_ok());
        assert!(limits.count_broker_login(&login(busy)).is_err());
        assert!(limits.count_broker_login(&login(quiet)).is_ok());
    }

    #[test]
    fn one_agent_does_not_take_all_connections_of_the_broker() {
        let limits = limits(2);
        let (greedy, modest) = (Uuid::from_u128(1), Uuid::from_u128(2));
        assert!(limits.count_broker_connection(greedy).is_ok());
        assert!(limits.count_broker_connection(greedy).is_ok());
        assert!(limits.count_broker_connection(greedy).is_err());
        assert!(limits.count_broker_connection(modest).is_ok());
    }

    #[test]
    fn wrong_keys_of_an_agent_are_not_counted_against_its_right_one() {
        let limits = limits(1);
        let login = |key: &str| PresentedLogin::of(Uuid::from_u128(1), &key.into());
        for wrong in ["a", "b", "b"] {
            let _ = limits.count_broker_login(&login(wrong));
        }
        assert!(limits.count_broker_login(&login("right")).is_ok());
    }
}
