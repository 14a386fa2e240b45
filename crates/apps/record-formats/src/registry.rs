//! The errors of a schema registry as failures of a command.

use registry_client::RegistryError;
use terminal::failure::{Failure, FailureClass};

/// The failure with the exit code and the advice for this error.
pub fn failure(error: RegistryError) -> Failure {
    let class = match error {
        RegistryError::Setting(_) => return Failure::usage("setting", error),
        RegistryError::Refused { status: 409, .. } => {
            return Failure::new(FailureClass::Refused, "incompatible", error);
        }
        _ if error.is_not_found() => return Failure::not_found("no-schema", error),
        _ if error.is_about_record() => return Failure::usage("schema", error),
        RegistryError::Unreachable(_) => FailureClass::Unreachable,
        RegistryError::Unanswered(_) | RegistryError::Refused { status: 500.., .. } => {
            FailureClass::Unanswered
        }
        RegistryError::Login(_) | RegistryError::Refused { status: 401 | 403, .. } => FailureClass::Denied,
        RegistryError::Refused { .. } => FailureClass::Refused,
        _ => FailureClass::Failed,
    };
    let failure = Failure::new(class, "schema-registry", &error);
    match error {
        RegistryError::Unreachable(_)
        | RegistryError::Malformed(_)
        | RegistryError::Refused { status: 404, .. } => {
            failure.with("--registry URL names the registry, and milena start --registry starts one")
        }
        RegistryError::Refused { status: 401, .. } => failure.with(
            "set schema.registry.url in the file of --command-config, and there also basic.auth.user.info or \
             basic.auth.credentials.source=SASL_INHERIT",
        ),
        _ => failure,
    }
}
