//! Prints finite floats.

use std::fmt::{Debug, Write};

/// A type that [`push_float`] prints.
pub(crate) trait Float: Copy + Debug + Into<f64> + zmij::Float {}

impl Float for f32 {}
impl Float for f64 {}

/// Appends exactly what `Debug` prints. zmij is several times faster, but has other exponents, and rounds a tie in the last digit
/// differently. Neither matters for a number with so few digits that no other such number has the same bits.
#[inline]
pub(crate) fn push_float<F: Float>(number: F, json: &mut String) {
    let digits_max = if size_of::<F>() == size_of::<f32>() { f32::DIGITS } else { f64::DIGITS };
    let (mut buffer, magnitude) = (zmij::Buffer::new(), number.into().abs());
    let text = buffer.format(number);
    if (magnitude == 0.0 || (1e-3..1e12).contains(&magnitude))
        && text.len() <= digits_max as usize + ".".len()
    {
        json.push_str(text);
    } else {
        _ = write!(json, "{number:?}");
    }
}
