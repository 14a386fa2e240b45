//! `milena connector plugins`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::workers::WorkerArguments;
use operations::workers::plugins::having;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::session::Session;

const COLUMNS: &[Column] = &[
    column("CLASS", "name"),
    column("TYPE", "type"),
    column("VERSION", "version"),
    column("CONNECT", "connect"),
    wide("SUMMARY", "summary"),
];

const KEYS: &[Column] = &[
    column("SETTING", "name"),
    column("TYPE", "type"),
    column("REQUIRED", "required"),
    column("IMPORTANCE", "importance"),
    column("DEFAULT", "default"),
    wide("MEANING", "meaning"),
];

#[derive(Args, Clone, Debug)]
pub struct PluginsArguments {
    /// Show the settings of this plugin; -o wide adds their descriptions.
    pub class: Option<String>,

    /// Also list transforms, predicates and converters.
    #[arg(long, conflicts_with = "class")]
    pub all: bool,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn plugins(arguments: &PluginsArguments, session: Session<'_>) -> Result<(), Failure> {
    if let Some(class) = &arguments.class {
        let having = having(&session.workers, class).await?;
        if having.len() > 1 {
            session
                .caller
                .advise(format_args!("this is the plugin at {}; --connect chooses another", having[0].url()));
        }
        return session.show(Report::many(having[0].keys(class).await?, View::Table(KEYS)));
    }
    let (mut items, mut failures) = (Vec::new(), Vec::new());
    for worker in &session.workers {
        let plugins = worker.plugins().await.map_err(|it| failures.push(it)).unwrap_or_default();
        items.extend(plugins.into_iter().filter(|it| arguments.all || it.is_connector()).map(|it| {
            Value::object([
                ("name", it.class.into()),
                ("type", it.kind.into()),
                ("version", it.version.into()),
                ("connect", worker.url().into()),
                ("summary", Some(it.summary).filter(|it| !it.is_empty()).into()),
            ])
        }));
    }
    if failures.len() < session.workers.len() {
        session.show(Report::many(items, View::Table(COLUMNS)))?;
    }
    Failure::of_all(failures)
}
