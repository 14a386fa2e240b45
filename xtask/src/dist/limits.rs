//! Reads `weight.toml`.

use std::collections::BTreeMap;

use anyhow::{Context, ensure};

use crate::command::root;
use crate::program::Program;

/// The size limits of the two binaries, and of the wheel that contains them.
#[derive(Debug, PartialEq, Eq)]
pub struct Limits {
    /// The size of the program that is shipped.
    program_bytes: u64,
    /// The size of the worker of Connect.
    worker_bytes: u64,
    wheel_bytes: u64,
}

impl Limits {
    /// Reads the limits of this repository.
    ///
    /// # Errors
    /// When the file cannot be read, lacks a section, or has a limit that is no whole number.
    pub fn read() -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(root().join("weight.toml"));
        Self::parse(&text.context("weight.toml")?).context("weight.toml")
    }

    /// Checks the size of a program that is to be shipped.
    ///
    /// # Errors
    /// When the program is over its limit.
    pub fn check_program(&self, program: Program, bytes: u64) -> anyhow::Result<()> {
        let limit = match program {
            Program::Milena => self.program_bytes,
            Program::Worker => self.worker_bytes,
        };
        ensure!(bytes <= limit, "{} has {bytes} bytes, its limit in weight.toml is {limit}", program.name());
        Ok(())
    }

    /// Checks the size of a wheel that is to be shipped.
    ///
    /// # Errors
    /// When it is over its limit.
    pub fn check_wheel(&self, bytes: u64) -> anyhow::Result<()> {
        let limit = self.wheel_bytes;
        ensure!(bytes <= limit, "the wheel has {bytes} bytes, its limit in weight.toml is {limit}");
        Ok(())
    }

    fn parse(text: &str) -> anyhow::Result<Self> {
        let mut sections: BTreeMap<String, BTreeMap<String, u64>> = toml::from_str(text)?;
        let mut take = |name: &str| sections.remove(name).with_context(|| format!("no section [{name}]"));
        Ok(Self {
            program_bytes: take("program")?.remove("bytes").context("no bytes in [program]")?,
            worker_bytes: take("worker")?.remove("bytes").context("no bytes in [worker]")?,
            wheel_bytes: take("wheel")?.remove("bytes").context("no bytes in [wheel]")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_may_be_as_large_as_its_limit() {
        let text = "# Why.\n[program]\nbytes = 1_000\n\n[worker]\nbytes = 9\n\n[wheel]\nbytes = 5\n";
        let limits = Limits::parse(text).expect("valid");
        assert_eq!([5, 6].map(|bytes| limits.check_wheel(bytes).is_ok()), [true, false]);
        for (program, limit) in [(Program::Milena, 1000), (Program::Worker, 9)] {
            assert!(limits.check_program(program, limit).is_ok());
            assert!(limits.check_program(program, limit + 1).is_err());
        }
        assert!(Limits::parse(&text.replace('9', "nine")).is_err());
    }
}
