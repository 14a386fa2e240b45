//! The logical type `decimal`: an integer in two's complement, big-endian, that is divided by a power of ten.

use crate::json::Decimal;

/// The time to convert a number grows with the square of its length. These bytes can hold these digits.
const BYTES_MAX: usize = 128;
const DIGITS_MAX: usize = 300;

#[derive(Clone, Copy, Debug)]
pub struct DecimalType {
    /// The most digits.
    pub precision: usize,
    /// The digits after the point.
    pub scale: usize,
    /// The bytes of a fixed type.
    size: Option<usize>,
}

impl DecimalType {
    pub fn new(precision: i64, scale: i64, size: Option<usize>) -> Option<Self> {
        let (precision, scale) =
            (usize::try_from(precision).ok()?.min(DIGITS_MAX), usize::try_from(scale).ok()?);
        (precision >= scale.max(1) && size <= Some(BYTES_MAX)).then_some(Self { precision, scale, size })
    }

    /// Appends a JSON number. `None`, and nothing is appended, if the bytes are no number of this precision.
    pub fn print(self, bytes: &[u8], json: &mut String) -> Option<()> {
        let is_negative = *bytes.first()? >= 0x80;
        let mut buffer = [0; BYTES_MAX];
        let mut rest = buffer.get_mut(..bytes.len())?;
        rest.copy_from_slice(bytes);
        if is_negative {
            negate(rest);
        }
        // The last digit comes first.
        let (mut digits, mut count) = ([0; DIGITS_MAX + 1], 0);
        while let Some(first) = rest.iter().position(|byte| *byte != 0) {
            rest = &mut rest[first..];
            *digits[..self.precision].get_mut(count)? = divide_by_ten(rest);
            count += 1;
        }
        json.push_str(if is_negative { "-" } else { "" });
        for at in (0..count.max(self.scale + 1)).rev() {
            if at + 1 == self.scale {
                json.push('.');
            }
            json.push(char::from(b'0' + digits[at]));
        }
        Some(())
    }

    /// The bytes of a JSON number. `None` if the number is too large, or would have to be rounded.
    pub fn parse(self, number: &str) -> Option<Vec<u8>> {
        let integer = Decimal::parse(number)?.shifted(self.scale, self.precision)?;
        let digits = integer.trim_start_matches('-');
        let mut bytes = vec![0; self.size.unwrap_or(0).max(digits.len() / 2 + 1)];
        digits.bytes().for_each(|digit| multiply_and_add(&mut bytes, 10, digit - b'0'));
        if integer.starts_with('-') {
            negate(&mut bytes);
        }
        let spare =
            bytes.windows(2).take_while(|pair| matches!(pair, [0, 0..=0x7f] | [0xff, 0x80..=0xff])).count();
        let dropped = self.size.map_or(spare, |size| bytes.len() - size);
        bytes.drain(..dropped);
        (dropped <= spare).then_some(bytes)
    }
}

fn negate(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = !*byte);
    multiply_and_add(bytes, 1, 1);
}

fn multiply_and_add(bytes: &mut [u8], factor: u16, mut carry: u8) {
    for byte in bytes.iter_mut().rev() {
        [carry, *byte] = (u16::from(*byte) * factor + u16::from(carry)).to_be_bytes();
    }
}

/// Returns the remainder.
fn divide_by_ten(bytes: &mut [u8]) -> u8 {
    let mut remainder = 0;
    for byte in bytes {
        let dividend = u16::from_be_bytes([remainder, *byte]);
        (*byte, remainder) = ((dividend / 10) as u8, (dividend % 10) as u8);
    }
    remainder
}
