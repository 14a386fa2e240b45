//! Pipes that lead from a topic back to it would copy each record without end.

use std::collections::BTreeMap;

use connect_model::settings::names_class;
use connector::Fault;

use super::{PIPE, PipeSettings};
use crate::definition::CLASS;
use crate::worker::Worker;

/// Fails if the worker's other pipes lead from the output of the pipe `name` to its input.
pub(crate) fn check(worker: &Worker, name: &str, settings: &PipeSettings) -> Result<(), Fault> {
    let (table, mut outputs) = (worker.configs.table(), BTreeMap::<_, Vec<_>>::new());
    for (other, connector) in table.connectors().iter().filter(|(other, _)| *other != name) {
        let setting = |key| connector.config.get(key).map_or("", |text| text.trim());
        if names_class(setting(CLASS), PIPE.plugin.class) {
            outputs.entry(setting("topics")).or_default().push((other, setting("to")));
        }
    }
    let (PipeSettings { from, to, .. }, mut reached) = (settings, vec![settings.to.as_str()]);
    while let Some(topic) = reached.pop() {
        for (other, output) in outputs.remove(topic).unwrap_or_default() {
            if output == from {
                let cause = format!(
                    "the records in {to} return to {from} through the pipe {other}, so they would circle without end"
                );
                return Err(Fault::lasting(cause, "write to another topic, or delete that pipe"));
            }
            reached.push(output);
        }
    }
    Ok(())
}
