//! The types that the language has itself, and their numbers as text and as bits on the wire.

use super::wire::WireType;
use crate::data::{Datum, rounds_integer};

/// The values are those of a descriptor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scalar {
    Double = 1,
    Float,
    Int64,
    Uint64,
    Int32,
    Fixed64,
    Fixed32,
    Bool,
    String,
    Bytes = 12,
    Uint32,
    Sfixed32 = 15,
    Sfixed64,
    Sint32,
    Sint64,
}

pub(super) const SCALARS: [(Scalar, &str); 15] = [
    (Scalar::Int32, "int32"),
    (Scalar::Int64, "int64"),
    (Scalar::Uint32, "uint32"),
    (Scalar::Uint64, "uint64"),
    (Scalar::Bool, "bool"),
    (Scalar::Sint32, "sint32"),
    (Scalar::Sint64, "sint64"),
    (Scalar::Fixed32, "fixed32"),
    (Scalar::Sfixed32, "sfixed32"),
    (Scalar::Fixed64, "fixed64"),
    (Scalar::Sfixed64, "sfixed64"),
    (Scalar::Float, "float"),
    (Scalar::Double, "double"),
    (Scalar::String, "string"),
    (Scalar::Bytes, "bytes"),
];

impl Scalar {
    pub fn named(name: &str) -> Option<Self> {
        SCALARS.iter().find(|(_, known)| *known == name).map(|(scalar, _)| *scalar)
    }

    pub fn name(self) -> &'static str {
        SCALARS.iter().find(|(known, _)| *known == self).expect("the table has every scalar").1
    }

    pub fn is_float(self) -> bool {
        matches!(self, Self::Float | Self::Double)
    }

    pub fn can_be_key(self) -> bool {
        !self.is_float() && self != Self::Bytes
    }

    /// Whether the type is an integer of 64 bits.
    pub fn is_long(self) -> bool {
        matches!(self, Self::Int64 | Self::Uint64 | Self::Sint64 | Self::Fixed64 | Self::Sfixed64)
    }

    /// The first of the types that read each other's data.
    pub fn family(self) -> Self {
        match self {
            Self::Int32 | Self::Int64 | Self::Uint32 | Self::Uint64 | Self::Bool => Self::Int32,
            Self::Sint32 | Self::Sint64 => Self::Sint32,
            Self::Fixed32 | Self::Sfixed32 => Self::Fixed32,
            Self::Fixed64 | Self::Sfixed64 => Self::Fixed64,
            Self::String | Self::Bytes => Self::String,
            Self::Float | Self::Double => self,
        }
    }

    /// Whether a reader of this type gets every value of `written` unchanged.
    pub fn keeps(self, written: Self) -> bool {
        self == written
            || matches!(
                (self, written),
                (Self::Int32 | Self::Uint32 | Self::Int64 | Self::Uint64, Self::Bool)
                    | (Self::Int64, Self::Int32)
                    | (Self::Int64 | Self::Uint64, Self::Uint32)
                    | (Self::Sint64, Self::Sint32)
                    | (Self::Bytes, Self::String)
            )
    }

    #[inline]
    pub fn wire_type(self) -> WireType {
        match self.family() {
            Self::Fixed32 | Self::Float => WireType::Fixed32,
            Self::Fixed64 | Self::Double => WireType::Fixed64,
            Self::String => WireType::Sized,
            _ => WireType::Varint,
        }
    }

    /// The number or truth value that has these bits on the wire. A float can be `NaN`, `inf` or `-inf`.
    pub fn text(self, bits: u64) -> String {
        match self {
            Self::Double => format!("{:?}", f64::from_bits(bits)),
            Self::Float => format!("{:?}", f32::from_bits(bits as u32)),
            Self::Bool => (bits != 0).to_string(),
            _ => self.integer(bits).map(|number| number.to_string()).unwrap_or_default(),
        }
    }

    /// The number or truth value that has these bits on the wire; `None` above `i64::MAX`.
    #[inline]
    pub fn datum(self, bits: u64) -> Option<Datum<'static>> {
        Some(match self {
            Self::Double => Datum::Double(f64::from_bits(bits)),
            Self::Float => Datum::Float(f32::from_bits(bits as u32)),
            Self::Bool => Datum::Boolean(bits != 0),
            _ => Datum::Integer(self.integer(bits)?.try_into().ok()?),
        })
    }

    /// The reverse of [`Self::datum`]. `None` if this type does not take the value as it is.
    #[inline]
    pub fn bits_of(self, datum: Datum<'_>) -> Option<u64> {
        match (self, datum.canonical()) {
            (Self::Double, Datum::Double(number)) => Some(number.to_bits()),
            (Self::Float, Datum::Float(number)) => Some(number.to_bits().into()),
            (Self::Bool, Datum::Boolean(truth)) => Some(truth.into()),
            (_, Datum::Integer(number)) => self.integer_bits(number.into()),
            _ => None,
        }
    }

    /// Whether `text` has an integer part that these `bits` of a float do not preserve.
    pub fn rounds(self, text: &str, bits: u64) -> bool {
        match self {
            Self::Double => rounds_integer(text, f64::from_bits(bits)),
            Self::Float => rounds_integer(text, f32::from_bits(bits as u32)),
            _ => false,
        }
    }

    /// The reverse of [`Self::text`]. `None` if the text is not a value of this type.
    pub fn bits(self, text: &str) -> Option<u64> {
        let is_name = || !text.contains(|letter: char| letter.is_ascii_digit());
        Some(match self {
            Self::Double => {
                text.parse::<f64>().ok().filter(|number| number.is_finite() || is_name())?.to_bits()
            }
            Self::Float => {
                text.parse::<f32>().ok().filter(|number| number.is_finite() || is_name())?.to_bits().into()
            }
            Self::Bool => text.parse::<bool>().ok()?.into(),
            _ => self.integer_bits(whole_number(text)?)?,
        })
    }

    /// `None` unless this is a type of integers.
    #[inline]
    fn integer(self, bits: u64) -> Option<i128> {
        let unzigzag = |bits: u64| (bits >> 1) as i64 ^ -((bits & 1) as i64);
        Some(match self {
            Self::Int32 | Self::Sfixed32 => (bits as i32).into(),
            Self::Int64 | Self::Sfixed64 => (bits as i64).into(),
            Self::Uint32 | Self::Fixed32 => (bits as u32).into(),
            Self::Uint64 | Self::Fixed64 => bits.into(),
            Self::Sint32 => unzigzag(u64::from(bits as u32)).into(),
            Self::Sint64 => unzigzag(bits).into(),
            Self::Double | Self::Float | Self::Bool | Self::String | Self::Bytes => return None,
        })
    }

    /// The reverse of [`Self::integer`].
    #[inline]
    fn integer_bits(self, number: i128) -> Option<u64> {
        let zigzag = |number: i64| ((number << 1) ^ (number >> 63)) as u64;
        Some(match self {
            Self::Int32 | Self::Sfixed32 => i32::try_from(number).ok()? as u64,
            Self::Int64 | Self::Sfixed64 => i64::try_from(number).ok()? as u64,
            Self::Uint32 | Self::Fixed32 => u32::try_from(number).ok()?.into(),
            Self::Uint64 | Self::Fixed64 => number.try_into().ok()?,
            Self::Sint32 => zigzag(i32::try_from(number).ok()?.into()),
            Self::Sint64 => zigzag(number.try_into().ok()?),
            Self::Double | Self::Float | Self::Bool | Self::String | Self::Bytes => return None,
        })
    }
}

/// Also reads `1.0` and `1e3`, but never rounds.
fn whole_number(text: &str) -> Option<i128> {
    text.parse().ok().or_else(|| {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let fraction = fraction.trim_end_matches('0');
        let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
        let exponent = exponent.parse::<i32>().ok()?.checked_sub(fraction.len().try_into().ok()?)?;
        let factor = 10_i128.checked_pow(exponent.unsigned_abs())?;
        if exponent >= 0 {
            digits.checked_mul(factor)
        } else {
            (digits % factor == 0).then_some(digits / factor)
        }
    })
}
