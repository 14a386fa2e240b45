//! The HTTP API: `milena rest`, and `milena start --rest`.

use config::Properties;
use gateway::{Settings, Setup};

use super::kind::{Kind, Serving, Start};

pub(crate) static KIND: Kind = Kind {
    name: "rest",
    title: "the HTTP API",
    logger: "gateway",
    default_port: 8082,
    variables: "KAFKA_REST_",
    group: "",
    client_prefixes: &["", "client."],
    of_node: |config, arguments| (&config.rest, arguments.rest),
    knows: Settings::knows,
    prepare,
};

fn prepare(file: &Properties, client: &[(String, String)]) -> Result<Start, String> {
    // The client of the schema registry can use these, which may come from the node or from --command-config.
    let shared =
        client.iter().filter(|(key, _)| key.starts_with("sasl.") || key.starts_with("ssl.truststore."));
    let shared: Vec<_> = shared.map(|(key, value)| (format!("client.{key}"), value)).collect();
    let all = file.iter().chain(shared.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    let mut settings = Settings::read(&all.collect::<Vec<_>>())?;
    let has_host_name = file.get("host.name").is_some_and(|name| !name.trim().is_empty());
    Ok(Box::new(move |Serving { sockets, http, logins, trail, host, port, registry_url, stop, .. }| {
        if has_host_name {
            settings
                .advertise(format!("{}://{host}:{port}", if http.tls.is_some() { "https" } else { "http" }));
        }
        Box::pin(gateway::serve(Setup { settings, http, sockets, logins, trail, registry_url }, stop))
    }))
}
