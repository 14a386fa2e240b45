//! Runs test programs side by side. The output of each is shown in one piece when it ends.

use std::io::Read;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use types::Mutex;

use super::programs::Program;
use super::transcript::Transcript;

/// A program that has ended.
pub(super) struct Run {
    pub(super) name: String,
    pub(super) took: Duration,
    /// What `cargo test --no-fail-fast` would have printed for it, if it has failed.
    pub(super) failure: Option<Transcript>,
}

/// Starts the programs in their order, one for each core. Returns the slowest first.
pub(super) fn side_by_side(programs: Vec<Program>) -> anyhow::Result<Vec<Run>> {
    // Each program has several threads, and many start nodes: more programs would only cost memory.
    const AT_ONCE_MAX: usize = 8;
    let waiting = Mutex::new(programs.into_iter());
    let next = || waiting.lock().next();
    let (ended, runs) = std::sync::mpsc::channel();
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from).min(AT_ONCE_MAX) {
            scope.spawn(|| std::iter::from_fn(next).all(|program| ended.send(timed(program)).is_ok()));
        }
    });
    let mut runs = runs.try_iter().collect::<anyhow::Result<Vec<_>>>()?;
    runs.sort_by_key(|run| std::cmp::Reverse(run.took));
    Ok(runs)
}

fn timed(Program { name, command }: Program) -> anyhow::Result<Run> {
    // If a program never ends, only this line names it.
    println!("started: {name}");
    #[allow(clippy::disallowed_methods, reason = "a real process is timed")]
    let began = Instant::now();
    let (has_succeeded, transcript) = shown(&name, command)?;
    let failure = (!has_succeeded).then(|| transcript.of_failed_program(&name));
    Ok(Run { name, took: began.elapsed(), failure })
}

/// Whether a command succeeded, and what it printed. The output is also shown, below `name`.
pub(super) fn shown(name: &str, mut command: Command) -> anyhow::Result<(bool, Transcript)> {
    let (mut output, writer) = std::io::pipe()?;
    command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer);
    let mut process = command.spawn().with_context(|| format!("cannot start {name}"))?;
    // The command would keep the pipe open.
    drop(command);
    let mut bytes = Vec::new();
    output.read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes).into_owned();
    let status = process.wait()?;
    println!("ended: {name} ({status})\n{text}");
    Ok((status.success(), Transcript(text)))
}

#[test]
fn every_program_runs_and_a_crash_is_no_failure_of_single_tests() {
    let failing = "echo 'test a ... FAILED'; echo 'test result: FAILED. 1 failed' >&2; exit 101";
    let programs = [("crashes", "printf half; exit 1"), ("fails", failing), ("passes", "true")];
    let programs = programs.map(|(name, script)| {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Program { name: name.to_owned(), command }
    });
    let runs = side_by_side(programs.into()).unwrap();
    let failure = |name: &str| runs.iter().find(|run| run.name == name).unwrap().failure.as_ref();
    assert!(failure("passes").is_none());
    assert_eq!(failure("fails").unwrap().failed(), Some(vec!["a"]));
    assert_eq!(failure("crashes").unwrap().failed(), None);
    assert!(failure("crashes").unwrap().failed_programs().eq(["crashes"]));
}
