//! Tests of size, which have a small form for CI and a full form for the nightly lane.

/// Declares the tests `NAME::small` and `NAME::full_size`, which call `async fn NAME(size)`.
/// `tests/lanes/lanes.py` puts every `full_size` into the nightly lane.
#[macro_export]
macro_rules! in_two_sizes {
    ($(#[$attribute:meta])* $test:ident, $small:expr, $full:expr) => {
        mod $test {
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            $(#[$attribute])*
            async fn small() -> anyhow::Result<()> {
                super::$test($small).await
            }

            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            $(#[$attribute])*
            async fn full_size() -> anyhow::Result<()> {
                super::$test($full).await
            }
        }
    };
}
