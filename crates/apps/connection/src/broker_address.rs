//! The address of a broker on the command line.

use std::net::Ipv6Addr;

use client::settings::without_protocol;

/// The default port of brokers.
const PORT: u16 = 9092;

/// Parses `HOST:PORT`, or `HOST` with the default port 9092. A protocol before it, as in `PLAINTEXT://HOST:PORT`, is ignored.
///
/// # Errors
/// Describes the expected form.
pub fn parse(text: &str) -> Result<String, String> {
    let text = without_protocol(text.trim());
    let expected = || format!("expected HOST:PORT, such as localhost:{PORT}, not {text:?}");
    // Several are separated by commas.
    if text.contains([';', ' ']) {
        return Err(expected());
    }
    if text.parse::<Ipv6Addr>().is_ok() {
        return Ok(format!("[{text}]:{PORT}"));
    }
    match text.rsplit_once(':') {
        Some((host, port)) if !text.ends_with(']') => match port.parse::<u16>() {
            Ok(_) if !host.is_empty() => Ok(text.to_owned()),
            _ => Err(expected()),
        },
        _ => Ok(format!("{text}:{PORT}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_alone_is_asked_at_kafkas_port() {
        for (typed, address) in [
            ("localhost", "localhost:9092"),
            ("localhost:1", "localhost:1"),
            (" 10.0.0.1", "10.0.0.1:9092"),
            ("::1", "[::1]:9092"),
            ("[::1]", "[::1]:9092"),
            ("[::1]:1", "[::1]:1"),
            ("PLAINTEXT://kafka:1", "kafka:1"),
            ("SASL_SSL://[::1]", "[::1]:9092"),
        ] {
            assert_eq!(parse(typed).as_deref(), Ok(address), "{typed}");
        }
        for typed in [":9092", "localhost:", "localhost:kafka", "localhost:70000", "a:1;b:2", "a:1 b:2"] {
            assert!(parse(typed).is_err_and(|message| message.contains("HOST:PORT")), "{typed}");
        }
    }
}
