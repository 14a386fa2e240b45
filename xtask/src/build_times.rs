//! `cargo xtask build-times`: where the minutes of a first `cargo build --release` go.

use std::time::Instant;

use anyhow::Context;
use serde_json::Value;

use crate::command::{cargo, target_directory};

/// Shorter steps are only summed up.
const SECONDS_LISTED_MIN: f64 = 3.0;

/// Builds in an empty directory, and prints the report in Markdown.
///
/// # Errors
/// When the build fails.
pub fn run() -> anyhow::Result<()> {
    let directory = std::path::absolute(target_directory().join("build-times"))?;
    if directory.exists() {
        std::fs::remove_dir_all(&directory).with_context(|| directory.display().to_string())?;
    }
    cargo(["fetch", "--locked"])?;
    #[allow(clippy::disallowed_methods, reason = "a real build is timed")]
    let began = Instant::now();
    cargo(["build", "--release", "--timings", "--target-dir", &directory.to_string_lossy()])?;
    let elapsed = began.elapsed();

    let report = std::fs::read_to_string(directory.join("cargo-timings/cargo-timing.html"))?;
    let mut steps = steps(&report).context("cargo's report has no times")?;
    steps.sort_by(|(_, first), (_, second)| second.total_cmp(first));
    let (listed, others) =
        steps.split_at(steps.partition_point(|(_, seconds)| *seconds >= SECONDS_LISTED_MIN));
    println!("| crate | seconds |\n|---|---:|");
    for (name, seconds) in listed {
        println!("| {name} | {seconds:.0} |");
    }
    println!("| {} others | {:.0} |", others.len(), others.iter().map(|(_, seconds)| seconds).sum::<f64>());
    println!("\nThe build took {} s.", elapsed.as_secs());
    Ok(())
}

/// Name and seconds of each step in the page that `--timings` writes. Stable cargo has no other form of them.
fn steps(report: &str) -> Option<Vec<(String, f64)>> {
    let (_, data) = report.split_once("const UNIT_DATA = ")?;
    let units = serde_json::Deserializer::from_str(data).into_iter::<Vec<Value>>().next()?.ok()?;
    let step = |unit: &Value| {
        let name = format!("{}{}", unit["name"].as_str()?, unit["target"].as_str()?);
        Some((name, unit["duration"].as_f64()?))
    };
    units.iter().map(step).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_script_is_a_step_of_its_own() {
        let page = r#"<script>const UNIT_DATA = [{"name": "zstd-sys", "target": " build script (run)", "duration": 41.5}];"#;
        assert_eq!(steps(page), Some(vec![("zstd-sys build script (run)".to_owned(), 41.5)]));
    }
}
