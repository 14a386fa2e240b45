//! Pipes that lead from a topic back to it would copy each record without end. The pipe that closes such a cycle fails.

use std::collections::BTreeMap;

use connect_model::Text;
use connect_model::settings::names_class;
use connector::Fault;

use super::{PIPE, PipeSettings};
use crate::definition::CLASS;
use crate::worker::Worker;

/// Fails if the worker's other pipes lead from the output of the pipe `name` to its input. Otherwise returns the id of the fact
/// that it has passed. A pipe with that fact ignores those without it, because they fail.
pub(crate) fn check(worker: &Worker, name: &str, settings: &PipeSettings) -> Result<Text, Fault> {
    let PipeSettings { from, to, .. } = settings;
    let has_passed =
        |name: &str, from: &str, to: &str| worker.statuses.table.borrow().has_fact(name, &fact(from, to));
    let is_established = has_passed(name, from, to);
    let (table, mut outputs) = (worker.configs.table(), BTreeMap::<_, Vec<_>>::new());
    for (other, connector) in table.connectors().iter().filter(|(other, _)| *other != name) {
        let [class, input, output] =
            [CLASS, "topics", "to"].map(|key| connector.config.get(key).map_or("", |text| text.trim()));
        if names_class(class, PIPE.plugin.class) && (!is_established || has_passed(other, input, output)) {
            outputs.entry(input).or_default().push(output);
        }
    }
    let mut reached = vec![to.as_str()];
    while let Some(topic) = reached.pop() {
        if topic == from {
            // The other pipes can belong to another team, so they are not named.
            let cause = format!(
                "the records in {to} return to {from} through other pipes, so they would circle without end"
            );
            return Err(Fault::lasting(cause, "write to another topic, or delete one of those pipes"));
        }
        reached.extend(outputs.remove(topic).unwrap_or_default());
    }
    Ok(fact(from, to))
}

fn fact(from: &str, to: &str) -> Text {
    format!("pipe:{from}:acyclic:{to}").into()
}
