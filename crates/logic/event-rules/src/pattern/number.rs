//! Numbers. Ranges compare doubles. Equality is exact, because ids of 64 bits have more digits than a double.

#[derive(Clone, Debug)]
pub(crate) struct Number {
    pub double: f64,
    written: String,
}

impl Number {
    /// `text` is a number of JSON.
    pub fn new(text: &str) -> Self {
        Self { double: Self::double(text), written: text.into() }
    }

    /// The nearest double; never −0.
    pub fn double(text: &str) -> f64 {
        text.parse::<f64>().expect("every number of JSON is a literal of Rust") + 0.0
    }

    pub fn equals(&self, text: &str) -> bool {
        self.written == text || (self.double == Self::double(text) && decimal(&self.written) == decimal(text))
    }
}

/// The digits without zeros at their ends, and the power of ten of the last one. The sign is that of the double.
fn decimal(text: &str) -> (String, i64) {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [whole.trim_start_matches('-'), fraction].concat();
    let zeros = digits.len() - digits.trim_end_matches('0').len();
    let exponent = exponent.parse::<i32>().map_or(i32::MAX.into(), i64::from);
    match digits.trim_matches('0') {
        "" => (String::new(), 0),
        significant => (significant.into(), exponent + zeros as i64 - fraction.len() as i64),
    }
}
