//! The range of timestamps that devart accepts, chosen so that every component can handle them.

/// The inclusive lower bound, in seconds since 1970: 1970-01-01T00:00:00Z.
pub const FIRST_SECONDS: i64 = 0;

/// The exclusive upper bound, in seconds since 1970: 3000-01-01T00:00:00Z.
pub const END_SECONDS: i64 = 32_503_680_000;

/// The Postgres epoch, 2000-01-01, in seconds since 1970.
pub const POSTGRES_EPOCH_SECONDS: i64 = 946_684_800;

/// The longest allowed delay, in seconds: one year.
pub const LONGEST_DELAY_SECONDS: i64 = 365 * 86_400;

/// The error message for a timestamp out of range. It follows the name of an argument.
pub const OUT_OF_RANGE: &str = "must be from 1970-01-01T00:00:00Z to before 3000-01-01T00:00:00Z";

/// Whether a timestamp, in seconds since 1970, is in range.
pub fn is_sensible(unix_seconds: i64) -> bool {
    (FIRST_SECONDS..END_SECONDS).contains(&unix_seconds)
}

/// Whether a Postgres timestamp, in microseconds since 2000, is in range. Infinities are not.
pub fn is_sensible_in_postgres(microseconds: i64) -> bool {
    is_sensible(
        microseconds
            .div_euclid(1_000_000)
            .saturating_add(POSTGRES_EPOCH_SECONDS),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_range_begins_in_1970_and_ends_before_3000() {
        assert!(is_sensible(FIRST_SECONDS));
        assert!(!is_sensible(FIRST_SECONDS - 1));
        assert!(is_sensible(END_SECONDS - 1));
        assert!(!is_sensible(END_SECONDS));
    }

    #[test]
    fn postgres_infinities_and_what_comes_just_before_1970_are_outside() {
        assert!(is_sensible_in_postgres(0));
        for outside in [i64::MAX, i64::MIN, -POSTGRES_EPOCH_SECONDS * 1_000_000 - 1] {
            assert!(!is_sensible_in_postgres(outside), "{outside}");
        }
        assert!(is_sensible_in_postgres(-POSTGRES_EPOCH_SECONDS * 1_000_000));
    }
}
