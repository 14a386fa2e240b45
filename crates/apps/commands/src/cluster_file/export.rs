//! `milena export`. It prints everything or nothing: `milena apply --prune` would delete what a partial file lacks.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Format, Report, Value, View};

use super::json_schema;
use super::kinds::{self, KINDS, SectionArguments};
use super::session::{ServiceArguments, Session};

/// The options of `milena export`.
#[derive(Args, Clone, Debug)]
pub struct ExportArguments {
    /// Print the JSON Schema of the format, and do not contact a cluster.
    #[arg(long, conflicts_with = "only")]
    json_schema: bool,

    #[command(flatten)]
    sections: SectionArguments,

    #[command(flatten)]
    services: ServiceArguments,

    #[command(flatten)]
    ask: AskArguments,
}

/// Runs the command.
pub fn export(arguments: &ExportArguments) -> Result<(), Failure> {
    let print = |document, format| Report::one(document, View::Texts(Vec::new())).print(format);
    if arguments.json_schema {
        return print(json_schema::of_document(&kinds::sections()), &Format::Json);
    }
    let ask = &arguments.ask;
    let format = match ask.output.output {
        Format::Table | Format::Yaml => &Format::Yaml,
        Format::Json => &Format::Json,
        _ => return Err(Failure::unparsed("the output of an export is yaml or json")),
    };
    let sections = ask.ask(async |admin| {
        let (session, mut sections) =
            (Session::with_services(admin, &ask.cluster, &arguments.services), Vec::new());
        let mut absent = Vec::new();
        for kind in KINDS.iter().filter(|kind| arguments.sections.has(kind.section.name)) {
            let name = kind.section.name;
            let section = (kind.export)(&session).await.map_err(|failure| {
                failure.about(format!("cannot export the {name}")).with("--only selects other sections")
            })?;
            match section {
                Some(section) => sections.push((name.to_owned(), section)),
                None => absent.push(name),
            }
        }
        if !absent.is_empty() {
            Caller::Shell
                .note(format!("omitted, because the cluster shows no sign of them: {}", absent.join(", ")));
        }
        Ok(sections)
    })?;
    print(Value::Object(sections), format)
}
