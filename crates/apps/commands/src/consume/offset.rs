//! `--offset` of `milena consume`.

use std::str::FromStr;

use record_formats::datetime;
use terminal::output::suggest::{nearest, or_nearest};

/// The offset to start at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetArgument {
    /// The first record.
    Beginning,
    /// The end, after the last record.
    End,
    /// This offset in every partition.
    At(i64),
    /// This many records before the end of every partition.
    BeforeEnd(i64),
    /// The first record of each partition at or after this time, in milliseconds since 1970.
    Time(i64),
}

impl FromStr for OffsetArgument {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "expected beginning, end, a number, -NUMBER from the end, or @TIME";
        if let Some(time) = text.strip_prefix('@').or(text.strip_prefix("s@")) {
            return datetime::parse_ms(time).map(Self::Time);
        }
        match text {
            "beginning" | "start" | "earliest" => Ok(Self::Beginning),
            "end" | "latest" => Ok(Self::End),
            "json" | "csv" => Err(format!("-o is --offset here: --{text} prints the records in this format")),
            "table" | "wide" | "yaml" | "name" => {
                Err("-o is --offset here: --json, --csv and --format set the output".to_owned())
            }
            number => match number.parse::<i64>() {
                Ok(offset) if offset >= 0 => Ok(Self::At(offset)),
                Ok(before) => Ok(Self::BeforeEnd(before.saturating_neg())),
                Err(_) => Err(format!("{EXPECTED}{}", or_nearest(nearest(text, ["beginning", "end"])))),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_read_as_typed() {
        for (typed, place) in [
            ("beginning", OffsetArgument::Beginning),
            ("end", OffsetArgument::End),
            ("7", OffsetArgument::At(7)),
            ("-3", OffsetArgument::BeforeEnd(3)),
            ("@1000", OffsetArgument::Time(1000)),
            ("@1970-01-01T00:00:01Z", OffsetArgument::Time(1000)),
        ] {
            assert_eq!(typed.parse(), Ok(place), "{typed}");
        }
        for typed in ["", "middle", "@", "1.5"] {
            assert!(typed.parse::<OffsetArgument>().is_err(), "{typed}");
        }
        let json = "json".parse::<OffsetArgument>().expect_err("a format");
        assert!(json.contains("--json"), "{json}");
        let refused = "begining".parse::<OffsetArgument>().expect_err("a slip");
        assert!(refused.ends_with("did you mean beginning?"), "{refused}");
    }
}
