//! The schema registry: `milena registry`, and `milena start --registry`.

use config::Properties;
use connection::client_settings::{client_config, has_sasl};
use registry_service::{Settings, Setup};

use super::kind::{Kind, Serving, Start};

pub(crate) static KIND: Kind = Kind {
    name: "registry",
    title: "the schema registry",
    logger: "registry_service",
    default_port: 8081,
    variables: "SCHEMA_REGISTRY_",
    group: connection::services::REGISTRY_GROUP,
    client_prefixes: &["kafkastore."],
    of_node: |config, arguments| (&config.registry, arguments.registry),
    knows: Settings::knows,
    prepare,
};

fn prepare(file: &Properties, client: &[(String, String)]) -> Result<Start, String> {
    let settings = Settings::read(&|key| file.get(key).map(str::to_owned))?;
    if has_sasl(client) && !client.iter().any(|(key, _)| key.starts_with("sasl.")) {
        let keys = "kafkastore.sasl.mechanism and kafkastore.sasl.jaas.config";
        return Err(format!("the brokers require authentication, so it needs a user of its own in {keys}"));
    }
    client_config(client).map_err(|reason| {
        format!("its own connection to the brokers, whose keys start with \"kafkastore.\": {reason}")
    })?;
    Ok(Box::new(|Serving { sockets, http, client, logins, trail, host, port, stop, .. }| {
        Box::pin(async move {
            let client = client_config(&client)?;
            let on_ready = || drop(io::Blocking::Threads.spawn(io::release_program_pages));
            let setup = Setup { settings, client, logins, trail, sockets, http, host, port, on_ready };
            registry_service::serve(setup, stop).await
        })
    }))
}
