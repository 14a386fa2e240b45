//! `numeric`, `money` and bits.

use change_events::values::Number;
use connect_model::{Decimal, Value};

/// Less 4, the modifier of `numeric` has the precision in its upper half, and the scale in 11 bits with a sign.
pub(super) fn scale(modifier: i32) -> Option<i32> {
    (modifier >= 4).then(|| (modifier - 4) << 21 >> 21)
}

/// The text follows the server's locale, so only its digits and its sign are read. Halves are rounded away from zero.
pub(super) fn of_money(number: Number, text: &str, printed_scale: i32) -> Option<Value> {
    let units = i128::from(
        String::from_iter(text.matches(|letter: char| letter.is_ascii_digit())).parse::<u64>().ok()?,
    );
    let sign = if text.contains(['-', '(', '−']) { -1 } else { 1 };
    match number {
        Number::Fixed(scale) if scale < printed_scale => {
            let step = 10_i128.checked_pow(scale.abs_diff(printed_scale))?;
            Some(Decimal::new(sign * ((units + step / 2) / step), scale).into())
        }
        Number::String(_) => Some(Decimal::new(sign * units, printed_scale).to_string().into()),
        _ => number.value(&Decimal::new(sign * units, printed_scale).to_string()),
    }
}

/// The number with these binary digits, in the fewest bytes, lowest first.
pub(super) fn of_bits(text: &str) -> Value {
    let groups = text.trim_start_matches('0').as_bytes().rchunks(8);
    Value::Bytes(groups.map(|digits| digits.iter().fold(0_u8, |byte, digit| byte << 1 | digit & 1)).collect())
}
