//! `KEY=VALUE` on the command line.

/// Splits at the first `=`.
///
/// # Errors
/// Describes the expected form.
pub fn parse(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.trim().is_empty() => Ok((key.trim().to_owned(), value.to_owned())),
        _ => Err("expected KEY=VALUE".to_owned()),
    }
}
