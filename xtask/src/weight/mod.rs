//! `cargo xtask weight`: how much code the compiler generates for each crate, compared with the limits in `weight.toml`.
//!
//! Build times vary from run to run, but follow the amount of generated code, which does not. The code is that of the build for the tests,
//! so after `cargo test --workspace` the check compiles nothing.

mod artifacts;
mod functions;
mod limits;
mod times;

use std::collections::BTreeMap;

use anyhow::ensure;
use clap::Args;

use artifacts::Artifacts;
use functions::Function;
pub use limits::Limits;

/// How many generic functions are listed.
const LISTED: usize = 15;

/// What to measure.
#[derive(Args, Default)]
pub struct Options {
    /// Build `--release` in an empty directory instead, and report the seconds of each crate.
    #[arg(long)]
    times: bool,
}

/// Prints the report in Markdown.
///
/// # Errors
/// When a crate or a function is over its limit, a crate has no limit, or the build or `nm` fails.
pub fn run(options: &Options) -> anyhow::Result<()> {
    if options.times {
        return times::run();
    }
    let limits = Limits::read()?;
    let artifacts = Artifacts::build()?;

    let mut kilobytes = BTreeMap::new();
    let mut generated = Vec::new();
    for (name, library) in &artifacts.libraries {
        let functions = functions::read(library)?;
        kilobytes.insert(name.clone(), functions.iter().map(|function| function.bytes).sum::<u64>() / 1000);
        generated.extend(functions);
    }
    let mut excess = compare("crate | kB of code", &kilobytes, &limits.crate_kilobytes);

    let linked = functions::read(&artifacts.program)?;
    let count = |name: &String| linked.iter().filter(|function| function.name.ends_with(name)).count() as u64;
    let copies = limits.copies.keys().map(|name| (name.clone(), count(name))).collect();
    excess.extend(compare("function | copies in the program", &copies, &limits.copies));

    print_largest_generic(&generated);
    ensure!(excess.is_empty(), "weight.toml does not hold:\n{}", excess.join("\n"));
    Ok(())
}

/// Prints a table, and returns a sentence for each figure that breaks its limit.
fn compare(heading: &str, measured: &BTreeMap<String, u64>, limits: &BTreeMap<String, u64>) -> Vec<String> {
    println!("| {heading} | limit |\n|---|---:|---:|");
    let mut excess = Vec::new();
    for (name, &figure) in measured {
        let limit = limits.get(name).copied();
        println!("| {name} | {figure} | {} |", limit.map_or("none".to_owned(), |limit| limit.to_string()));
        match limit {
            None => excess.push(format!("{name} has {figure}, and no limit")),
            Some(limit) if figure > limit => {
                excess.push(format!("{name} has {figure}, its limit is {limit}"))
            }
            // A function that was renamed would pass for ever.
            Some(_) if figure == 0 && name.contains("::") => {
                excess.push(format!("{name} is not in the program"))
            }
            Some(_) => {}
        }
    }
    println!();
    let unknown = limits.keys().filter(|name| !measured.contains_key(*name));
    excess.extend(unknown.map(|name| format!("{name} has a limit, but does not exist")));
    excess
}

fn print_largest_generic(functions: &[Function]) {
    let mut totals: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for function in functions {
        let (bytes, copies) = totals.entry(&function.name).or_default();
        *bytes += function.bytes;
        *copies += 1;
    }
    let mut largest: Vec<_> = totals.into_iter().filter(|(_, (_, copies))| *copies > 1).collect();
    largest.sort_by_key(|(_, total)| std::cmp::Reverse(*total));
    println!("| generic function | kB in all crates | copies |\n|---|---:|---:|");
    for (name, (bytes, copies)) in largest.into_iter().take(LISTED) {
        println!("| `{name}` | {} | {copies} |", bytes / 1000);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_figure_needs_a_limit_and_each_limit_a_figure() {
        let map = |pairs: &[(&str, u64)]| pairs.iter().map(|(name, it)| ((*name).to_owned(), *it)).collect();
        let measured = map(&[("a::sort", 0), ("at", 5), ("new", 1), ("over", 6)]);
        let limits = map(&[("a::sort", 5), ("at", 5), ("gone", 5), ("over", 5)]);
        let expected = [
            "a::sort is not in the program",
            "new has 1, and no limit",
            "over has 6, its limit is 5",
            "gone has a limit, but does not exist",
        ];
        assert_eq!(compare("", &measured, &limits), expected);
    }
}
