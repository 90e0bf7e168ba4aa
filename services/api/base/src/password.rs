//! Checks and hashes passwords on blocking threads. Each hash occupies a core, so one core is
//! always left for other work. Unknown clients share a lower limit, so a flood of guesses delays
//! only them. Each account is limited to one hash at a time, so a valid password cannot be used for
//! a flood either.

use std::sync::LazyLock;
use std::thread;
use std::time::Duration;

use devart_kit::password;
use secrecy::{ExposeSecret, SecretString};
use tokio::sync::{Semaphore, SemaphorePermit};
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};
use crate::keyed_semaphore::{KeyedPermit, KeyedSemaphore};

/// The timeout for acquiring a permit.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The overall limit: the number of cores minus one, but at least one.
static TURNS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(cores_for_passwords()));

/// Unknown clients first take one of these permits, of which there are half as many. An owner thus
/// waits behind at most that many of them, each for some tens of milliseconds.
static TURNS_OF_STRANGERS: LazyLock<Semaphore> =
    LazyLock::new(|| Semaphore::new(cores_for_passwords().div_ceil(2)));

/// An owner first takes the account's only permit.
static TURNS_OF_ACCOUNTS: LazyLock<KeyedSemaphore<Uuid>> =
    LazyLock::new(|| KeyedSemaphore::new(1, TIMEOUT));

/// Determines which limit a password check counts against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Applicant {
    /// A client that is signed in to this account, or has signed in from the same address before.
    Owner(Uuid),
    Stranger,
}

/// Whether the password matches the stored hash (a PHC string). False if there is no hash.
///
/// # Errors
/// 503 when too many checks are waiting, 429 when too many are waiting for this account.
pub async fn matches(
    password: SecretString,
    stored: Option<String>,
    applicant: Applicant,
) -> ApiResult<bool> {
    let work = move || password::matches(password.expose_secret(), stored.as_deref());
    in_turn(applicant, work).await
}

/// Hashes a new password for storage.
///
/// # Errors
/// 422 when it is too short or too long, otherwise as [`matches`].
pub async fn hash(password: SecretString, applicant: Applicant) -> ApiResult<String> {
    if !password::has_right_length(password.expose_secret()) {
        return Err(ApiError::weak_password());
    }
    let hashed = in_turn(applicant, move || password::hash(password.expose_secret())).await?;
    hashed.map_err(|error| {
        tracing::error!(%error, "a password could not be hashed: {error}");
        ApiError::internal()
    })
}

/// Removes accounts that have no password check in progress.
pub fn forget_quiet_accounts() {
    TURNS_OF_ACCOUNTS.forget_quiet_keys();
}

async fn in_turn<T: Send + 'static>(
    applicant: Applicant,
    work: impl FnOnce() -> T + Send + 'static,
) -> ApiResult<T> {
    let turns = turns_of(applicant).await?;
    let done = tokio::task::spawn_blocking(move || {
        let _turns = turns;
        work()
    });
    done.await.map_err(|_| ApiError::internal())
}

/// The permits that are held during a password check.
struct Held {
    _of_account: Option<KeyedPermit>,
    _of_strangers: Option<SemaphorePermit<'static>>,
    _core: SemaphorePermit<'static>,
}

async fn turns_of(applicant: Applicant) -> ApiResult<Held> {
    let (of_account, of_strangers) = match applicant {
        Applicant::Owner(account) => (Some(TURNS_OF_ACCOUNTS.take(account).await?), None),
        Applicant::Stranger => (None, Some(wait_in(&TURNS_OF_STRANGERS).await?)),
    };
    Ok(Held {
        _of_account: of_account,
        _of_strangers: of_strangers,
        _core: wait_in(&TURNS).await?,
    })
}

async fn wait_in(line: &'static Semaphore) -> ApiResult<SemaphorePermit<'static>> {
    let turn = tokio::time::timeout(TIMEOUT, line.acquire()).await;
    let turn =
        turn.map_err(|_| ApiError::unavailable_because("too many sign-ins at once; try again"))?;
    turn.map_err(|_| ApiError::internal())
}

fn cores_for_passwords() -> usize {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    (cores - 1).max(1)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn password_guessing_does_not_delay_the_account_owner() {
        let flood = u32::try_from(cores_for_passwords().div_ceil(2)).expect("few");
        let flood = TURNS_OF_STRANGERS.acquire_many(flood).await.expect("turns");
        let stranger = matches("guess".into(), None, Applicant::Stranger);
        assert!(stranger.now_or_never().is_none());
        let owner = matches("guess".into(), None, Applicant::Owner(Uuid::nil())).await;
        assert_eq!(owner, Ok(false));
        drop(flood);
        let stranger = matches("guess".into(), None, Applicant::Stranger).await;
        assert_eq!(stranger, Ok(false));
    }

    #[tokio::test]
    async fn password_hashing_stays_within_its_core_limit() {
        let all = u32::try_from(cores_for_passwords()).expect("few");
        let all = TURNS.acquire_many(all).await.expect("turns");
        for applicant in [Applicant::Stranger, Applicant::Owner(Uuid::from_u128(3))] {
            let waits = matches("guess".into(), None, applicant);
            assert!(waits.now_or_never().is_none(), "{applicant:?}");
        }
        drop(all);
        let owner = matches("guess".into(), None, Applicant::Owner(Uuid::from_u128(3))).await;
        assert_eq!(owner, Ok(false));
    }

    #[tokio::test]
    async fn login_flood_does_not_delay_other_accounts() {
        let (busy, quiet) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let turn = TURNS_OF_ACCOUNTS.take(busy).await.expect("a turn");
        let again = matches("guess".into(), None, Applicant::Owner(busy));
        assert!(again.now_or_never().is_none());
        let other = matches("guess".into(), None, Applicant::Owner(quiet)).await;
        assert_eq!(other, Ok(false));
        drop(turn);
        let again = matches("guess".into(), None, Applicant::Owner(busy)).await;
        assert_eq!(again, Ok(false));
    }
}
