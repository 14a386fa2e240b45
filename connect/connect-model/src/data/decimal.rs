//! Exact decimal numbers, as Java's `BigDecimal`.

use std::fmt;

use num_bigint::{BigInt, Sign};

/// Enough for PostgreSQL's `numeric`. Converting between digits and bytes takes quadratic time.
const DIGITS_MAX: usize = 150_000;
const BYTES_MAX: usize = 65_536;

/// An integer and a scale: 150 with the scale 2 is 1.50, which is not equal to 1.5.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decimal {
    unscaled: BigInt,
    scale: i32,
}

impl Decimal {
    /// `unscaled` divided by 10 to the power of `scale`.
    pub fn new(unscaled: i128, scale: i32) -> Self {
        Self { unscaled: unscaled.into(), scale }
    }

    /// Reads `-1.50` or `1E+3`; `None` for other texts, and for more than 150,000 characters.
    pub fn parse(text: &str) -> Option<Self> {
        let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let unsigned = number.strip_prefix(['+', '-']).unwrap_or(number);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let digits = whole.bytes().chain(fraction.bytes()).map(|digit| digit.wrapping_sub(b'0'));
        if text.len() > DIGITS_MAX || digits.clone().max()? > 9 {
            return None;
        }
        let magnitude = if unsigned.len() < 20 {
            digits.fold(0, |sum, digit| sum * 10 + u64::from(digit)).into()
        } else {
            BigInt::from_radix_be(Sign::Plus, &digits.collect::<Vec<_>>(), 10)?
        };
        let scale = (fraction.len() as i32).checked_sub(exponent.parse().ok()?)?;
        Some(Self { unscaled: if number.starts_with('-') { -magnitude } else { magnitude }, scale })
    }

    /// The reverse of [`Decimal::to_bytes`]; `None` for no bytes, or more than 64 KiB.
    pub fn from_bytes(bytes: &[u8], scale: i32) -> Option<Self> {
        (1..=BYTES_MAX)
            .contains(&bytes.len())
            .then(|| Self { unscaled: BigInt::from_signed_bytes_be(bytes), scale })
    }

    /// The unscaled integer in the shortest big-endian two's complement.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.unscaled.to_signed_bytes_be()
    }

    /// The digits after the point.
    pub fn scale(&self) -> i32 {
        self.scale
    }

    /// The unscaled integer, if it fits.
    pub fn unscaled(&self) -> Option<i128> {
        (&self.unscaled).try_into().ok()
    }

    /// The same number with another scale; `None` if that loses digits, or the scales differ by more than 1000.
    pub fn with_scale(&self, scale: i32) -> Option<Self> {
        let factor = BigInt::from(10).pow(Some(scale.abs_diff(self.scale)).filter(|shift| *shift <= 1000)?);
        if scale >= self.scale {
            return Some(Self { unscaled: &self.unscaled * factor, scale });
        }
        (&self.unscaled % &factor == BigInt::ZERO).then(|| Self { unscaled: &self.unscaled / factor, scale })
    }

    /// Whether both are the same number, as 1.5 and 1.50 are; false if the scales differ by more than 1000.
    pub fn has_value_of(&self, other: &Self) -> bool {
        self.with_scale(other.scale).as_ref() == Some(other)
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.unscaled.bits() as usize / 8
    }
}

/// As `BigDecimal.toString`: with an exponent if the scale is negative, or the number is below 0.000001.
impl fmt::Display for Decimal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.unscaled.sign() == Sign::Minus { "-" } else { "" };
        let digits = self.unscaled.magnitude().to_string();
        let exponent = digits.len() as i64 - 1 - i64::from(self.scale);
        let with_point = |at: usize| match digits.split_at(at) {
            (whole, "") => whole.to_owned(),
            (whole, fraction) => format!("{whole}.{fraction}"),
        };
        if self.scale < 0 || exponent < -6 {
            write!(out, "{sign}{}E{exponent:+}", with_point(1))
        } else if exponent < 0 {
            write!(out, "{sign}0.{}{digits}", "0".repeat((-1 - exponent) as usize))
        } else {
            write!(out, "{sign}{}", with_point(exponent as usize + 1))
        }
    }
}
