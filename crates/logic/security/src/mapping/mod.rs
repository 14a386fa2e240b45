//! Which principal the owner of a certificate is: the certificate's subject, changed by `ssl.principal.mapping.rules`.
//! And the same for Kerberos names.

mod group_field;
#[cfg(test)]
#[path = "../../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;
mod kerberos;
mod rules;
mod subject;

pub use group_field::GroupField;
pub use kerberos::{KerberosMapping, KerberosMappingError};
pub use rules::{MappingError, NoMatchingRule, PrincipalMapping};
pub use subject::{InvalidDer, distinguished_name, subject_of_certificate};
