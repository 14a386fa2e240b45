//! Random numbers and secrets, with the failure that a command reports if the system has none.

use terminal::failure::Failure;

/// Random numbers of the system.
pub fn entropy() -> Result<io::Entropy, Failure> {
    io::Entropy::from_system().map_err(no_randomness)
}

/// A password or a token that nobody can guess.
pub fn secret() -> Result<String, Failure> {
    io::random_secret().map_err(no_randomness)
}

fn no_randomness(error: std::io::Error) -> Failure {
    Failure::runtime("randomness", format!("no random numbers: {error}"))
}
