//! The options that choose the keys and values.

use java_pattern::LinearPattern;
use record_loops::perf::kafka::{Keys, Records, Values};

use crate::exception::{Outcome, failed, illegal};
use crate::syntax::Options;
use crate::{connect, say};

pub(super) fn of(options: &Options) -> Outcome<Records> {
    let values = match (options.number("record-size")?, options.one("payload-file")?) {
        (Some(size), _) => Values::Letters(size),
        (None, Some(path)) => {
            Values::OneOf(of_file(path, options.one("payload-delimiter")?.unwrap_or("\n"))?)
        }
        (None, None) => Values::Numbers,
    };
    let keys = match (options.one("key-distribution")?, options.number("record-key-range")?) {
        (Some("range"), Some(count)) => Keys::InTurn(count),
        (Some("random"), Some(count)) => Keys::Drawn(count),
        _ => Keys::None,
    };
    Ok(Records::new(values, keys, options.number("random-seed")?.unwrap_or(0)))
}

fn of_file(path: &str, delimiter: &str) -> Outcome<Vec<String>> {
    say!("Reading payloads from: {}", std::env::current_dir().map_err(failed)?.join(path).display());
    if !std::fs::metadata(path).is_ok_and(|file| file.len() > 0) {
        return Err(illegal("File does not exist or empty file provided."));
    }
    let bytes = connect::read(path)?;
    let mut values = split(&String::from_utf8_lossy(&bytes), delimiter)?;
    // Java's `Scanner` skips a delimiter at either end.
    values.pop_if(|last| last.is_empty());
    values.drain(..usize::from(values.first().is_some_and(String::is_empty)));
    say!("Number of records read: {}", values.len());
    if values.is_empty() {
        return Err(illegal("No payload file, record size or payload-monotonic option provided."));
    }
    Ok(values)
}

fn split(text: &str, delimiter: &str) -> Outcome<Vec<String>> {
    let invalid = |reason| failed(format!("{delimiter} is an invalid regex: {reason}"));
    Ok(LinearPattern::new(delimiter).map_err(invalid)?.split(text).into_iter().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delimiter_matches_as_in_java() {
        crate::java_verdicts::check_part(java_pattern::Options::LINEAR, |pattern, text| {
            Some(split(text, pattern).ok()?.len() > 1)
        });
    }
}
