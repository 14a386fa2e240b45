//! Shows events. Strangers have chosen their texts, so each is escaped.

use audit::{Entry, escaped};
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Column, Format, Report, Value, View, column, wide};

use super::AuditArguments;
use super::selection::Selection;

const COLUMNS: &[Column] = &[
    column("TIME", "time_ms"),
    column("KIND", "kind"),
    column("OUTCOME", "outcome"),
    column("PRINCIPAL", "principal"),
    column("ADDRESS", "address"),
    column("REQUEST", "request"),
    column("RESOURCE", "resource"),
    column("RULE", "rule"),
    column("DETAIL", "detail"),
    column("COUNT", "count"),
    wide("NODE", "node"),
    wide("SOURCE", "source"),
    wide("OPERATION", "operation"),
    wide("TYPE", "resource_type"),
    wide("MECHANISM", "mechanism"),
    wide("CLIENT", "client_id"),
    wide("GROUPS", "groups"),
];

/// A table would need all rows for the widths of its columns.
const LINE: &str =
    "{time}  {kind}  {outcome}  {principal}  {address}  {request}  {resource}  {rule}  {detail}  {count}";

/// Takes what the selection has gathered.
pub(super) fn show(
    selection: &mut Selection,
    arguments: &AuditArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let entries = std::mem::take(&mut selection.entries);
    // JSON has escapes of its own, and its readers need the exact text.
    let shown: fn(&str) -> String =
        if matches!(arguments.ask.output.output, Format::Json) { str::to_owned } else { escaped };
    let item = |entry: &Entry| item(entry, shown);
    if arguments.follow {
        for entry in &entries {
            match &arguments.ask.output.output {
                Format::Json => {
                    Report::many(Vec::new(), View::Texts(vec![entry.to_json()])).print(&Format::Table)?
                }
                format => Report::many(vec![item(entry)], View::Sentences(LINE)).print(format)?,
            }
        }
    } else {
        caller
            .show(&arguments.ask, Report::many(entries.iter().map(item).collect(), View::Table(COLUMNS)))?;
    }
    for warning in selection.take_warnings() {
        caller.warn(warning);
    }
    Ok(())
}

fn item(Entry { stamp, event }: &Entry, shown: fn(&str) -> String) -> Value {
    let text = |text: &str| Value::from((!text.is_empty()).then(|| shown(text)));
    let number = |number: u64| Value::from(i64::try_from(number).unwrap_or(i64::MAX));
    Value::object([
        ("name", format!("{}-{}", stamp.run, stamp.sequence).into()),
        ("time", stamp.time().into()),
        ("time_ms", Value::time_ms(stamp.time_ms)),
        ("node", stamp.node.into()),
        ("run", number(stamp.run)),
        ("sequence", number(stamp.sequence)),
        ("count", number(stamp.count)),
        ("kind", event.kind.name().into()),
        ("outcome", text(if event.is_allowed() { "allowed" } else { "refused" })),
        ("source", text(&event.source)),
        ("principal", text(&event.principal)),
        ("mechanism", text(&event.mechanism)),
        ("token_id", text(&event.token_id)),
        ("address", text(&event.address)),
        ("listener", text(&event.listener)),
        ("client_id", text(&event.client_id)),
        ("request", text(&event.request)),
        ("operation", text(&event.operation)),
        ("resource_type", text(&event.resource_type)),
        ("resource", text(&event.resource)),
        ("rule", text(&event.rule)),
        ("detail", text(&event.detail)),
        ("groups", Value::list(event.groups.iter().map(|group| shown(group)))),
        ("noted", event.noted.into()),
    ])
}
