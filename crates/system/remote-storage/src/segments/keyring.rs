//! The port for the keys that encrypt the key of each segment. The crate `cloud-storage` implements it with RSA.

use std::fmt;

/// Pairs of keys by their ids. The first pair encrypts, and each pair decrypts.
pub trait Keyring: fmt::Debug + Send + Sync {
    /// Whether there is no pair, so that segments are not encrypted.
    fn is_empty(&self) -> bool;

    /// The key of a segment as its manifest has it.
    ///
    /// # Errors
    /// The reason, if there is no pair or the encryption fails.
    fn encrypt(&self, data_key: &[u8]) -> Result<String, String>;

    /// The key of a segment from the text in its manifest.
    ///
    /// # Errors
    /// The reason, if the text names an unknown pair or that pair does not decrypt it.
    fn decrypt(&self, text: &str) -> Result<Vec<u8>, String>;
}
