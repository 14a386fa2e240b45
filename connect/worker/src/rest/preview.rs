//! The dry run of a pipe: what its settings make of records from both ends of its input. It writes and registers nothing.

use connect_model::settings::Config;
use serde_json::{Value, json};

use super::call::{Answer, Call, ok};
use crate::changes::patched;
use crate::error::Error;
use crate::pipe::{Halt, InputTopic, Passage, cycle, sample};

const SHOWN_DEFAULT: usize = 5;
const TEXT_CHARS_MAX: usize = 10_000;

pub(super) async fn preview(call: &Call) -> Answer {
    let mut config = patched(Config::new(), &call.json()?).map_err(Error::invalid)?;
    let name = config.get("name").cloned().unwrap_or_default();
    call.check_reach(&name)?;
    call.restore_secrets(&name, &mut config).await?;
    let (definition, _) = call.worker.define(&config).await?;
    let settings = definition.pipe.as_ref().ok_or_else(|| Error::invalid("only a pipe has a preview"))?;
    let count = call.query.get("records").map(|text| text.parse()).transpose();
    let count = count.map_err(|_| Error::invalid("records must be a number"))?.unwrap_or(SHOWN_DEFAULT);

    call.refresh().await;
    cycle::check(&call.worker, &name, settings)?;
    let input = InputTopic::describe(&definition.clients, &settings.from).await?;
    let input = input.ok_or_else(|| Error::not_found(format!("The topic {}", settings.from)))?;
    let mut passage = Passage::new(settings, &input, call.worker.settings.registry.clone())?;
    let origins = sample::read(&definition.clients, &settings.from).await?;
    let has_decoded = passage.survey(&origins).await?;
    let has_values = origins.iter().any(|origin| origin.value.is_some());
    let unmatched = Vec::from_iter(passage.steps.unmatched().filter(|_| has_decoded).map(str::to_owned));
    let absent = Vec::from_iter(passage.steps.absent().filter(|_| has_decoded).map(str::to_owned));

    let (mut shown, mut passed, mut bad, mut problem) = (Vec::new(), 0, 0, None);
    for origin in origins.iter().rev() {
        let place = format!("the record at offset {} of {}", origin.offset, origin.partition);
        let (outputs, error) = match passage.show_outputs(origin).await {
            Ok(outputs) => (outputs, None),
            Err(Halt::Bad(error)) => {
                bad += 1;
                problem = problem.or((!definition.errors.tolerates).then(|| format!("{place}: {error}")));
                (Vec::new(), Some(error.to_string()))
            }
            Err(Halt::Unsafe(fault)) => {
                problem = problem.or(Some(format!("{}: {}", fault.cause, fault.remedy.unwrap_or_default())));
                (Vec::new(), Some(fault.cause))
            }
            Err(Halt::Held(fault)) => return Err(fault.into()),
        };
        // The latest record that passes is always among those shown.
        if shown.len() < count || count > 0 && passed == 0 && !outputs.is_empty() {
            shown.push(json!({
                "partition": origin.partition.partition.0,
                "offset": origin.offset.0,
                "input": record(&passage.show_input(origin).await),
                "outputs": Value::from_iter(outputs.iter().map(record)),
                "error": error,
            }));
        }
        passed += usize::from(!outputs.is_empty());
        tokio::task::coop::consume_budget().await;
    }
    shown.reverse();
    ok(json!({
        "sampled": origins.len(),
        "passed": passed,
        "bad": bad,
        "is_checked": has_values,
        "unmatched": unmatched,
        "absent": absent,
        "problem": problem.map(|text| definition.secrets.hide_in(&text)),
        "records": shown,
    }))
}

fn record([key, value]: &[Option<String>; 2]) -> Value {
    let shortened = |text: &Option<String>| text.as_ref().map(|text| format!("{text:.TEXT_CHARS_MAX$}"));
    json!({ "key": shortened(key), "value": shortened(value) })
}
