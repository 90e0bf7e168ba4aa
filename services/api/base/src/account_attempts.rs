//! Rate limits for unauthenticated attempts on an account, such as logins.
//!
//! Attempts are counted per client address, and also jointly for all addresses that the account has
//! never been used from. This slows a distributed attack without locking the owner out.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};

/// The limit shared by all unknown addresses, as a multiple of the limit for one address.
const STRANGERS: f64 = 5.0;

/// The hash of an account's email address, normalized by `mail::address`. The account need not
/// exist.
type Account = [u8; 32];

/// The attempt counters of all accounts.
pub struct AccountAttempts {
    from_here: Attempts<(Account, IpAddr)>,
    from_strangers: Attempts<Account>,
}

/// A counted attempt, which is refunded if it succeeds.
pub struct Attempt<'a> {
    attempts: &'a AccountAttempts,
    account: Account,
    address: IpAddr,
    is_strangers: bool,
}

impl AccountAttempts {
    /// Allows `most` attempts per `period` from one address.
    pub fn new(most: NonZeroU32, period: Duration) -> Self {
        let most = f64::from(most.get());
        Self {
            from_here: Attempts::new(most, period),
            from_strangers: Attempts::new(most * STRANGERS, period),
        }
    }

    /// Counts an attempt. `is_known` is true if the account was used from this address before.
    ///
    /// # Errors
    /// The time to wait, if a limit is exceeded.
    pub fn begin(
        &self,
        email: &str,
        address: IpAddr,
        is_known: bool,
    ) -> Result<Attempt<'_>, Duration> {
        self.count(email, address)?;
        if !is_known {
            self.count_stranger(email)?;
        }
        Ok(Attempt {
            attempts: self,
            account: account(email),
            address,
            is_strangers: !is_known,
        })
    }

    /// Counts an attempt against the per-address limit only.
    ///
    /// # Errors
    /// The time to wait, if the limit is exceeded.
    pub fn count(&self, email: &str, address: IpAddr) -> Result<(), Duration> {
        self.from_here.take((account(email), address))
    }

    /// Counts an attempt against the limit that all unknown addresses share.
    ///
    /// # Errors
    /// The time to wait, if the limit is exceeded.
    pub fn count_stranger(&self, email: &str) -> Result<(), Duration> {
        self.from_strangers.take(account(email))
    }

    /// Removes the counters that have drained to zero.
    pub fn forget_quiet_keys(&self) {
        self.from_here.forget_quiet_keys();
        self.from_strangers.forget_quiet_keys();
    }
}

impl Attempt<'_> {
    /// Refunds the attempt, because it came from the account's owner.
    pub fn succeeded(self) {
        let attempts = self.attempts;
        attempts.from_here.give_back((self.account, self.address));
        if self.is_strangers {
            attempts.from_strangers.give_back(self.account);
        }
    }
}

fn account(email: &str) -> Account {
    Sha256::digest(email).into()
}

/// A token bucket per key. Each attempt takes one of `most` tokens, which refill evenly over the
/// period.
struct Attempts<K> {
    most: f64,
    period: Duration,
    taken: Mutex<HashMap<K, Taken>>,
}

#[derive(Clone, Copy)]
struct Taken {
    count: f64,
    at: Instant,
}

impl<K: Eq + Hash> Attempts<K> {
    fn new(most: f64, period: Duration) -> Self {
        let taken = Mutex::default();
        Self {
            most,
            period,
            taken,
        }
    }

    fn take(&self, key: K) -> Result<(), Duration> {
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        let at = Instant::now();
        let entry = taken.entry(key).or_insert(Taken { count: 0.0, at });
        let count = self.left_of(*entry, at) + 1.0;
        if count > self.most {
            return Err(self.period.mul_f64((count - self.most) / self.most));
        }
        *entry = Taken { count, at };
        Ok(())
    }

    fn give_back(&self, key: K) {
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(entry) = taken.get_mut(&key) {
            entry.count = (entry.count - 1.0).max(0.0);
        }
    }

    /// Returns how many tokens are still taken at the later time `at`.
    fn left_of(&self, taken: Taken, at: Instant) -> f64 {
        let periods = at.duration_since(taken.at).as_secs_f64() / self.period.as_secs_f64();
        (taken.count - periods * self.most).max(0.0)
    }

    fn forget_quiet_keys(&self) {
        let at = Instant::now();
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        taken.retain(|_, entry| self.left_of(*entry, at) > 0.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    fn two_an_hour() -> AccountAttempts {
        AccountAttempts::new(NonZeroU32::new(2).expect("positive"), HOUR)
    }

    fn from(last: u8) -> IpAddr {
        [192, 0, 2, last].into()
    }

    #[test]
    fn account_throttle_spares_known_addresses() {
        let attempts = two_an_hour();
        let fail = |email, address, is_known| attempts.begin(email, address, is_known).map(drop);
        let tried = (0..20).map(|last| fail("ada@example.org", from(last), false));
        assert_eq!(tried.filter(Result::is_ok).count(), 10);
        assert!(fail("ada@example.org", from(99), false).is_err());
        assert!(fail("ada@example.org", from(99), true).is_ok());
        assert!(fail("eve@example.org", from(1), false).is_ok());
    }

    #[test]
    fn address_throttle_applies_to_known_addresses_too() {
        let attempts = two_an_hour();
        let fail = || attempts.begin("ada@example.org", from(1), true).map(drop);
        assert!(fail().is_ok() && fail().is_ok());
        let wait = fail().expect_err("the third is too many");
        assert!(wait > HOUR / 3 && wait <= HOUR / 2, "{wait:?}");
        attempts.forget_quiet_keys();
        assert!(fail().is_err(), "it is not quiet");
    }

    #[test]
    fn attempts_that_succeed_do_not_count() {
        let attempts = two_an_hour();
        for _ in 0..20 {
            let attempt = attempts.begin("ada@example.org", from(1), false);
            attempt.map(Attempt::succeeded).expect("none is left");
        }
    }
}
