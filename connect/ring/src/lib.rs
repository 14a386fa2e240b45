//! Replaces the library ring in this workspace. The library iceberg turns on the encryption of parquet, which no connector
//! uses, and which would link a second library for cryptography. aws-lc-rs has nearly the same interface.

pub use aws_lc_rs::{error, rand};

/// Authenticated encryption.
pub mod aead {
    use std::ops::Deref;
    use std::sync::Arc;

    pub use aws_lc_rs::aead::{AES_128_GCM, AES_256_GCM, Aad, Nonce, NonceSequence, UnboundKey};

    /// A key that can be cloned, unlike that of aws-lc-rs.
    #[derive(Clone, Debug)]
    pub struct LessSafeKey(Arc<aws_lc_rs::aead::LessSafeKey>);

    impl LessSafeKey {
        /// The caller chooses the nonce for each use of the key.
        pub fn new(key: UnboundKey) -> Self {
            Self(Arc::new(aws_lc_rs::aead::LessSafeKey::new(key)))
        }
    }

    impl Deref for LessSafeKey {
        type Target = aws_lc_rs::aead::LessSafeKey;

        fn deref(&self) -> &Self::Target {
            &self.0
        }
    }
}
