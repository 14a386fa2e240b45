//! Fractions as Java 19 and later print them. Earlier versions print more digits for some numbers, such as 2e23.

use std::fmt::LowerExp;
use std::str::FromStr;

/// The text of `Double.toString`: at least one digit after the point, and an exponent if the number is large or small.
pub fn double_text(number: f64) -> String {
    if !number.is_finite() {
        return number.to_string().replace("inf", "Infinity");
    }
    if number != 0.0 && !(1e-3..1e7).contains(&number.abs()) {
        return scientific(number).replace('e', "E");
    }
    let decimals = number.to_string().split_once('.').map_or(1, |(_, decimals)| decimals.len());
    format!("{number:.decimals$}")
}

/// The double with the digits of `Float.toString`: 0.1 for the float that is nearest to 0.1.
pub fn widened(number: f32) -> f64 {
    scientific(number).parse().unwrap_or(f64::from(number))
}

/// The fewest digits that identify the number. Unlike Rust, Java prints at least two, and rounds a tie to the even digit.
fn scientific<T: LowerExp + FromStr + PartialEq>(number: T) -> String {
    let shortest = format!("{number:e}");
    let decimals = shortest.split_once('.').and_then(|(_, rest)| rest.find('e')).unwrap_or(1);
    let nearest = format!("{number:.decimals$e}");
    if nearest.parse().ok() == Some(number) { nearest } else { shortest }
}

#[cfg(test)]
mod tests {
    use super::double_text;

    #[test]
    fn doubles_are_written_as_java_writes_them() {
        for (value, text) in [
            (0.0, "0.0"),
            (0.5, "0.5"),
            (1.0, "1.0"),
            (9_999_999.0, "9999999.0"),
            (1e7, "1.0E7"),
            (0.001, "0.001"),
            (0.000_12, "1.2E-4"),
            (f64::MAX, "1.7976931348623157E308"),
            (-2.5e10, "-2.5E10"),
            (f64::INFINITY, "Infinity"),
        ] {
            assert_eq!(double_text(value), text);
        }
    }
}
