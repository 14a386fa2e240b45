//! Reads what `cargo test --no-fail-fast` has printed.

/// Standard output and standard error of a run.
pub(super) struct Transcript(pub(super) String);

impl Transcript {
    /// Adds the lines with which cargo reports that a program has failed, unless cargo has run it and printed them.
    pub(super) fn of_failed_program(self, name: &str) -> Self {
        if self.has_ended() {
            return self;
        }
        Self(format!("{}\nerror: test failed, to rerun pass `{name}`\nerror: 1 target failed:\n", self.0))
    }

    /// The number of passed tests.
    pub(super) fn passed(&self) -> usize {
        self.results("passed").sum()
    }

    /// The names of the failed tests. `None` if these do not explain the failure of the run: something did not compile, a test program
    /// ended before its result, or the line of a failed test is garbled.
    pub(super) fn failed(&self) -> Option<Vec<&str>> {
        let names = self.0.lines().filter_map(|line| line.strip_prefix("test ")?.strip_suffix(" ... FAILED"));
        let names: Vec<&str> = names.map(|name| name.trim_end_matches(" - should panic")).collect();
        let failures: Vec<usize> = self.results("failed").filter(|count| *count > 0).collect();
        let is_explained = self.has_ended()
            && self.failed_programs().count() == failures.len()
            && names.len() == failures.iter().sum::<usize>();
        is_explained.then_some(names)
    }

    /// Cargo's options for each test program that has failed, such as `-p net --lib`.
    pub(super) fn failed_programs(&self) -> impl Iterator<Item = &str> {
        let errors = self.0.lines().filter(|line| line.starts_with("error: "));
        errors.filter_map(|line| Some(line.split_once(" to rerun pass ")?.1.trim_matches('`')))
    }

    /// Whether cargo has come to its list of failed programs.
    fn has_ended(&self) -> bool {
        self.0.lines().any(|line| line.starts_with("error: ") && line.ends_with(" failed:"))
    }

    /// The number before `word` in the result of each test program.
    fn results(&self, word: &str) -> impl Iterator<Item = usize> {
        let results = self.0.lines().filter_map(|line| line.strip_prefix("test result: "));
        results
            .filter_map(move |result| result.split_once(word)?.0.split_whitespace().next_back()?.parse().ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RUN: &str = "\
test a ... ok
test log_test::b ... FAILED
test result: FAILED. 1 passed; 1 failed; 0 ignored
error: test failed, to rerun pass `-p storage --lib`
test result: ok. 4 passed; 0 failed; 0 ignored
error: 1 target failed:
";

    #[test]
    fn failed_tests_are_listed_by_name() {
        let transcript = Transcript(RUN.to_owned());
        assert_eq!((transcript.passed(), transcript.failed()), (5, Some(vec!["log_test::b"])));
    }

    #[test]
    fn other_failures_are_not_taken_for_those_of_tests() {
        let crashed = format!("error: test failed, to rerun pass `-p net --lib`\n{RUN}");
        let garbled = RUN.replace("... FAILED", "... a line of a child process\nFAILED");
        let killed = RUN.replace("error: 1 target failed:\n", "");
        for text in [&crashed, &garbled, &killed, "error: could not compile `net`"] {
            assert_eq!(Transcript(text.to_owned()).failed(), None, "{text}");
        }
    }
}
