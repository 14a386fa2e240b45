//! `kafka-configs`.

mod alter;
mod describe;
mod entities;

use types::ErrorCode;

use self::entities::Entities;
use crate::complain;
use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Outcome, Stop, illegal};
use crate::syntax::plain::Syntax;
use crate::syntax::{switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-configs",
    about: "Describes and changes the settings of topics, brokers, loggers, groups and client metrics, quotas, and passwords.",
    flags: &[
        SERVER,
        CONTROLLER,
        COMMAND_CONFIG,
        switch("describe", "Print the settings that were changed at runtime."),
        switch("all", "With --describe: print the others, too."),
        switch("alter", "Change settings."),
        value(
            "add-config",
            "KEY=VALUE,...",
            "Settings to set. A value with commas stands in square brackets.",
        ),
        value("add-config-file", "FILE", "A file with settings to set."),
        value("delete-config", "KEY,...", "Settings to remove."),
        value(
            "entity-type",
            "TYPE",
            "topics, clients, users, brokers, broker-loggers, ips, client-metrics or groups.",
        ),
        value("entity-name", "NAME", "The name of an entity of that type."),
        switch("entity-default", "The defaults for all clients, users, brokers or ips."),
        value("topic", "NAME", "A topic."),
        value("client", "ID", "A client id."),
        switch("client-defaults", "The defaults for all client ids."),
        value("user", "NAME", "A user."),
        switch("user-defaults", "The defaults for all users."),
        value("broker", "ID", "A broker."),
        switch("broker-defaults", "The defaults for all brokers."),
        value("broker-logger", "ID", "The loggers of a broker."),
        value("ip", "ADDRESS", "The address of clients."),
        switch("ip-defaults", "The defaults for all addresses."),
        value("group", "ID", "A group."),
        value("client-metrics", "NAME", "A subscription to the metrics of clients."),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    perform(words).map_err(|stop| {
        stop.caught(|exception| {
            let is_own = exception.unwrapped() == &exception;
            let is_plain = matches!(
                exception.code,
                Some(
                    ErrorCode::InvalidConfig
                        | ErrorCode::InvalidTopicException
                        | ErrorCode::UnsupportedVersion
                )
            );
            if exception.is_illegal_argument() || (is_own && is_plain) {
                return exception.into();
            }
            // Kafka's command repeats passwords here.
            let shown = words.iter().map(|word| if word.contains("password=") { "[hidden]" } else { word });
            complain!(
                "Error while executing config command with args '{}'\n{exception}",
                shown.collect::<Vec<_>>().join(" ")
            );
            Stop::Exit(1)
        })
    })
}

fn perform(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = options.action(&["describe", "alter"], "--describe, --alter")?;
    options.exclude("describe", &["add-config", "delete-config"])?;
    let entities = Entities::of(&options)?;
    if action == "alter" {
        if options.has("add-config") && options.has("add-config-file") {
            return Err(illegal("Only one of --add-config or --add-config-file must be specified"));
        }
        if options.count(&["add-config", "add-config-file", "delete-config"]) == 0 {
            return Err(illegal(
                "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter",
            ));
        }
        if entities.types.len() != entities.names.len() {
            return Err(illegal("An entity name must be specified for every entity type"));
        }
    }
    let admin = connect::admin(&options)?;
    connect::run(async {
        match action {
            "alter" => alter::alter(&admin, &options, &entities).await,
            _ => describe::describe(&admin, &options, &entities).await,
        }
    })
}
