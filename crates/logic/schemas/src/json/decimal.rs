//! Exact decimal numbers, as Java's `BigDecimal` keeps and prints them.

use std::cmp::Ordering;
use std::fmt;

/// Ten times such a divisor fits into 128 bits.
const DIVISOR_DIGITS_MAX: usize = 37;

/// The number `digits` × 10^`exponent`.
#[derive(Debug)]
pub struct Decimal {
    is_negative: bool,
    /// Without leading zeros, so empty for zero. Trailing zeros are kept.
    digits: String,
    exponent: i64,
}

impl Decimal {
    /// Reads a valid JSON number. `None` if its exponent, as given or as printed, does not fit into Java's `int`.
    pub fn parse(number: &str) -> Option<Self> {
        let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat().trim_start_matches(['-', '0']).to_owned();
        let exponent = i64::from(exponent.parse::<i32>().ok()?) - fraction.len() as i64;
        let fits =
            i32::try_from(-exponent).is_ok() && i32::try_from(exponent + digits.len() as i64 - 1).is_ok();
        fits.then(|| Self { is_negative: whole.starts_with('-') && !digits.is_empty(), digits, exponent })
    }

    pub fn is_zero(&self) -> bool {
        self.digits.is_empty()
    }

    pub fn is_integer(&self) -> bool {
        self.is_zero() || self.significant().1 >= 0
    }

    /// The same number without trailing zeros. Equal numbers then have the same text.
    pub fn reduced(mut self) -> Self {
        let (digits, exponent) = self.significant();
        self.digits.truncate(digits.len());
        Self { exponent: if self.is_zero() { 0 } else { exponent }, ..self }
    }

    /// The order of the values.
    pub fn compare(&self, other: &Self) -> Ordering {
        let [own, others] = [self, other]
            .map(|it| (!it.is_zero()).then(|| (it.exponent + it.digits.len() as i64, it.significant().0)));
        other.is_negative.cmp(&self.is_negative).then(if self.is_negative {
            others.cmp(&own)
        } else {
            own.cmp(&others)
        })
    }

    /// The sign and the digits of this number × 10^`places`, if that is an integer of at most `digits_max` digits.
    pub fn shifted(&self, places: usize, digits_max: usize) -> Option<String> {
        if self.is_zero() {
            return Some("0".to_owned());
        }
        let (digits, exponent) = self.significant();
        let width = digits.len() + usize::try_from(exponent + places as i64).ok()?;
        (width <= digits_max).then(|| format!("{}{digits:0<width$}", if self.is_negative { "-" } else { "" }))
    }

    /// Whether [`Self::is_multiple_of`] finds all multiples of this number.
    pub fn is_exact_divisor(&self) -> bool {
        self.significant().0.len() <= DIVISOR_DIGITS_MAX
    }

    /// Whether the division leaves no remainder. A divisor of more than 37 significant digits divides only numbers
    /// with the same digits.
    pub fn is_multiple_of(&self, divisor: &Self) -> bool {
        let ((digits, exponent), (divisor, divisor_exponent)) = (self.significant(), divisor.significant());
        if exponent < divisor_exponent {
            return false;
        }
        let (Ok(modulus), ..=DIVISOR_DIGITS_MAX) = (divisor.parse::<u128>(), divisor.len()) else {
            return digits == divisor;
        };
        // Each zero adds a factor 2 and a factor 5, and the modulus has fewer than 128 of those.
        let zeros = (divisor_exponent..exponent).take(128).map(|_| b'0');
        digits.bytes().chain(zeros).fold(0, |rest, digit| (rest * 10 + u128::from(digit - b'0')) % modulus)
            == 0
    }

    /// The digits without trailing zeros, and their exponent.
    fn significant(&self) -> (&str, i64) {
        let digits = self.digits.trim_end_matches('0');
        (digits, self.exponent + (self.digits.len() - digits.len()) as i64)
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.is_negative { "-" } else { "" };
        let digits = if self.is_zero() { "0" } else { &self.digits };
        let point = |fraction: &str| if fraction.is_empty() { "" } else { "." };
        let magnitude = self.exponent + digits.len() as i64 - 1;
        if self.exponent > 0 || magnitude < -6 {
            let (first, fraction) = digits.split_at(1);
            return write!(f, "{sign}{first}{}{fraction}E{magnitude:+}", point(fraction));
        }
        let scale = self.exponent.unsigned_abs() as usize;
        let padded = format!("{digits:0>width$}", width = scale + 1);
        let (whole, fraction) = padded.split_at(padded.len() - scale);
        write!(f, "{sign}{whole}{}{fraction}", point(fraction))
    }
}
