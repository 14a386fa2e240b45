//! Reads what a test program has printed.

/// The output of a test program, or of the examples in the documentation.
#[derive(Debug, Default)]
pub(super) struct Transcript {
    pub(super) text: String,
    /// Whether the process exited with 0.
    pub(super) has_ended_well: bool,
}

impl Transcript {
    /// The number of passed tests.
    pub(super) fn passed(&self) -> usize {
        let results = self.text.lines().filter_map(|line| line.strip_prefix("test result: "));
        results
            .filter_map(|result| result.split_once(" passed")?.0.rsplit(' ').next()?.parse::<usize>().ok())
            .sum()
    }

    /// The tests that failed; empty if all have passed, or if the program ended before its summary.
    pub(super) fn failed(&self) -> Vec<&str> {
        let names =
            self.text.lines().filter_map(|line| line.strip_prefix("test ")?.strip_suffix(" ... FAILED"));
        names.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_tests_are_told_by_name() {
        let text = "\
test a ... ok
test log_test::b ... FAILED
test result: FAILED. 1 passed; 1 failed; 0 ignored
test result: ok. 4 passed; 0 failed; 0 ignored";
        let transcript = Transcript { text: text.to_owned(), has_ended_well: false };
        assert_eq!((transcript.passed(), transcript.failed()), (5, vec!["log_test::b"]));
    }
}
