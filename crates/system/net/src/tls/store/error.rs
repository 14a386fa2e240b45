//! Why a key store or trust store cannot be read.

use security::der::DerError;

/// What is wrong with a store. Which setting names the store is added by [`crate::tls::TlsError`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The bytes have no format that is read here.
    #[error("this is {found}, not PEM, JKS or PKCS12")]
    UnknownFormat {
        /// What the bytes are, as far as their beginning tells.
        found: &'static str,
    },
    /// The format is known, its content is damaged or cut.
    #[error("the {format} is corrupt: {detail}")]
    Malformed {
        /// Such as `PKCS12`.
        format: &'static str,
        /// What the reader found.
        detail: String,
    },
    /// An algorithm or kind of entry that is not read here.
    #[error("{what} is not supported")]
    Unsupported {
        /// Its name.
        what: String,
    },
    /// The password is not that of the store or key.
    #[error("the password is wrong, or the file is corrupt")]
    WrongPassword,
    /// There is a password on it, and none was given.
    #[error("it is encrypted, and no password is set")]
    PasswordMissing,
    /// No private key is in the store.
    #[error("it has no private key")]
    NoKey,
    /// No certificate is in the store, or none that a trust store may give.
    #[error("it has no {0}")]
    NoCertificate(&'static str),
    /// The first certificate is not that of the private key.
    #[error("the first certificate belongs to another private key")]
    KeyMismatch,
}

impl StoreError {
    pub(super) fn malformed(format: &'static str, detail: impl Into<String>) -> Self {
        Self::Malformed { format, detail: detail.into() }
    }
}

impl From<DerError> for StoreError {
    fn from(error: DerError) -> Self {
        Self::malformed("DER", error.to_string())
    }
}
