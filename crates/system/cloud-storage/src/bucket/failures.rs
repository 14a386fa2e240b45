//! Decides whether an attempt is repeated after a transient error. While the store seems to be down, retries would only add load, and
//! delay the pauses of the broker.

pub(super) const RETRIES_MAX: usize = 3;
/// After so many failed attempts without a success between them, the store seems to be down.
pub(super) const FAILURES_IN_A_ROW_MAX: usize = 32;
/// While no more directories have failed, the store may refuse just these. Each partition has its own directory.
const DIRECTORIES_MAX: usize = 8;

/// The failed attempts since the last success.
#[derive(Debug, Default)]
pub(super) struct Failures {
    total: usize,
    by_directory: Vec<(String, usize)>,
}

impl Failures {
    /// Counts a failed attempt for the path of a URL, and returns whether to repeat it. The first request for a directory gets its retries
    /// however often a few other directories have failed.
    pub(super) fn note(&mut self, path: &str) -> bool {
        // In a request to GCS, the slashes of a key are escaped.
        let directory = &path[..path.rfind('/').max(path.rfind("%2F")).unwrap_or(0)];
        if self.by_directory.len() < DIRECTORIES_MAX && self.by_directory.iter().all(|it| it.0 != directory) {
            self.by_directory.push((directory.to_owned(), 0));
        }
        self.total += 1;
        let is_first_request =
            self.by_directory.iter_mut().find(|it| it.0 == directory).is_some_and(|(_, count)| {
                *count += 1;
                *count <= RETRIES_MAX
            });
        is_first_request || self.total <= FAILURES_IN_A_ROW_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_that_always_fails_takes_no_retries_from_another() {
        for slash in ["/", "%2F"] {
            let mut failures = Failures::default();
            let repeated = |partition| {
                (0..100)
                    .filter(|object| failures.note(&format!("/logs/t{slash}{partition}{slash}{object}")))
                    .count()
            };
            assert_eq!(Vec::from_iter((0..10).map(repeated)), [32, 3, 3, 3, 3, 3, 3, 3, 0, 0]);
        }
    }
}
