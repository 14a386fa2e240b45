//! `numeric` and `money`.

use connect_model::{Decimal, Value};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Number {
    /// With the scale of its schema.
    Fixed(i32),
    /// A struct of the scale and the digits, without zeros at the end of the fraction.
    Variable,
    Double,
    /// With the scale of its column, which a default can lack.
    String(Option<i32>),
}

/// Less 4, the modifier of `numeric` has the precision in its upper half, and the scale in 11 bits with a sign.
pub(super) fn scale(modifier: i32) -> Option<i32> {
    (modifier >= 4).then(|| (modifier - 4) << 21 >> 21)
}

impl Number {
    pub(super) fn value(self, text: &str) -> Option<Value> {
        Some(match (self, text) {
            (Self::Fixed(scale), _) => match Decimal::parse(text)? {
                number if number.scale() == scale => number.into(),
                number => number.with_scale(scale)?.into(),
            },
            (Self::Variable, _) => {
                let number =
                    Decimal::parse(if text.contains('.') { text.trim_end_matches('0') } else { text })?;
                Value::Struct(vec![number.scale().into(), Value::Bytes(number.to_bytes().into())])
            }
            (Self::Double, _) => Value::Float64(text.parse().ok()?),
            (Self::String(_), "NaN") => "NAN".into(),
            (Self::String(_), "Infinity") => "POSITIVE_INFINITY".into(),
            (Self::String(_), "-Infinity") => "NEGATIVE_INFINITY".into(),
            (Self::String(Some(scale @ 1..)), _)
                if text.split('.').nth(1).map(str::len) != Some(scale as usize) =>
            {
                let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
                format!("{whole}.{fraction:0<0$.0$}", scale as usize).into()
            }
            (Self::String(_), _) => text.into(),
        })
    }

    /// The text follows the server's locale, so only its digits and its sign are read. Halves are rounded away from zero.
    pub(super) fn of_money(self, text: &str, printed_scale: i32) -> Option<Value> {
        let units = i128::from(
            String::from_iter(text.matches(|letter: char| letter.is_ascii_digit())).parse::<u64>().ok()?,
        );
        let sign = if text.contains(['-', '(', '−']) { -1 } else { 1 };
        match self {
            Self::Fixed(scale) if scale < printed_scale => {
                let step = 10_i128.checked_pow(scale.abs_diff(printed_scale))?;
                Some(Decimal::new(sign * ((units + step / 2) / step), scale).into())
            }
            Self::String(_) => Some(Decimal::new(sign * units, printed_scale).to_string().into()),
            _ => self.value(&Decimal::new(sign * units, printed_scale).to_string()),
        }
    }
}
