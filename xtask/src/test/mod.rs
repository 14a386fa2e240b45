//! `cargo xtask test`: every test that only needs Rust; a failed one runs again alone, and only counts if it fails
//! again.

mod programs;
mod transcript;

use std::process::Command;
use std::sync::Mutex;

use anyhow::{Context, bail};

use crate::command::root;
use programs::TestProgram;
use transcript::Transcript;

/// Test programs that run at the same time: many of them mostly wait.
const WORKERS: usize = 2;

/// Something with tests.
enum Tests {
    Program(TestProgram),
    /// The examples in the documentation of all crates.
    Documentation,
}

/// Runs the tests of the workspace and prints the failed ones and the number of passed ones.
///
/// # Errors
/// When something does not compile, or a test fails twice.
pub fn run() -> anyhow::Result<()> {
    let programs = programs::build()?;
    // The examples are compiled one after the other, so they begin first.
    let waiting = std::iter::once(Tests::Documentation).chain(programs.into_iter().map(Tests::Program));
    let waiting = Mutex::new(waiting);
    let ended = Mutex::new(Vec::new());
    let next = || waiting.lock().expect("no worker panics").next();
    std::thread::scope(|scope| {
        let work = || {
            while let Some(tests) = next() {
                let transcript = tests.run(&[]);
                ended.lock().expect("no worker panics").push((tests, transcript));
            }
        };
        let workers: [_; WORKERS] = std::array::from_fn(|_| scope.spawn(work));
        workers.map(|worker| worker.join().expect("a worker does not panic"))
    });
    let (mut passed, mut repeated, mut failed_again) = (0, 0, Vec::new());
    for (tests, transcript) in ended.into_inner().expect("no worker panics") {
        let transcript = transcript?;
        passed += transcript.passed();
        if transcript.has_ended_well {
            continue;
        }
        let failed = transcript.failed();
        repeated += failed.len().max(1);
        let name = format!("{} {}", tests.selection(), failed.join(" "));
        print!("{}", transcript.text);
        eprintln!("failed, runs again: {name}");
        let again = tests.run(&failed)?;
        if again.has_ended_well && again.passed() >= failed.len().max(1) {
            println!("FAILED ONCE, passed when it ran again: {name}");
        } else {
            print!("{}", again.text);
            failed_again.push(name);
        }
    }
    println!("{passed} tests passed at once, {repeated} ran again");
    if !failed_again.is_empty() {
        bail!("failed twice: {}", failed_again.join("; "));
    }
    Ok(())
}

impl Tests {
    /// The arguments of cargo that select them.
    fn selection(&self) -> &str {
        match self {
            Self::Program(program) => &program.selection,
            Self::Documentation => "--workspace --doc",
        }
    }

    /// Runs all tests, or only those with these names, one after the other.
    fn run(&self, names: &[&str]) -> anyhow::Result<Transcript> {
        let mut command = match self {
            Self::Program(program) => {
                let mut command = Command::new(&program.executable);
                command.current_dir(&program.directory).env("CARGO_MANIFEST_DIR", &program.directory);
                if !names.is_empty() {
                    command.args(["--test-threads=1", "--exact"]).args(names);
                }
                command
            }
            // The name of an example is not an exact filter: all run again.
            Self::Documentation => {
                let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
                command
                    .arg("test")
                    .args(self.selection().split(' '))
                    .arg("--no-fail-fast")
                    .current_dir(root());
                command
            }
        };
        let (output, writer) = std::io::pipe()?;
        let started =
            command.env("CARGO_TERM_COLOR", "never").stdout(writer.try_clone()?).stderr(writer).spawn();
        let mut process = started.with_context(|| format!("cannot start the tests {}", self.selection()))?;
        // It holds the pipe's other end open.
        drop(command);
        let mut text = Vec::new();
        std::io::Read::read_to_end(&mut &output, &mut text)?;
        let has_ended_well = process.wait()?.success();
        Ok(Transcript { text: String::from_utf8_lossy(&text).into_owned(), has_ended_well })
    }
}
