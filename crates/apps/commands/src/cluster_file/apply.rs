//! `milena apply`: validates the whole file, shows the plan, and then carries it out.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::first_few::some_of;
use operations::loss;
use operations::workers::json::line;
use operations::workers::shortened;
use record_formats::input;
use terminal::failure::Failure;
use terminal::output::{Format, Report, Value, View, words};

use super::kinds::{self, KINDS, SectionArguments};
use super::node::{Content, Node};
use super::plan::{Action, Change, Options, Phase, Plan, Prune};
use super::session::{ServiceArguments, Session};
use super::{shape, yaml};

const FILE_BYTES_MAX: usize = 256 << 20;
/// The number of mistakes that are printed.
const MISTAKES_MAX: usize = 50;

/// The options of `milena apply`.
#[derive(Args, Clone, Debug)]
#[command(after_help = "With --dry-run, the exit code is 9 if the cluster differs from the file.")]
pub struct ApplyArguments {
    /// The YAML file, in the format of milena export; - is standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    file: PathBuf,

    /// Delete the resources and settings that are missing from the file's sections.
    #[arg(long)]
    prune: bool,

    /// Allow changes that delete records, such as a deleted topic or a shorter retention, or that may lock out a node.
    #[arg(long)]
    yes: bool,

    /// Also write the secrets that cannot be compared, because the cluster does not reveal them.
    #[arg(long)]
    reset_secrets: bool,

    #[command(flatten)]
    sections: SectionArguments,

    #[command(flatten)]
    services: ServiceArguments,

    #[command(flatten)]
    change: ChangeArguments,
}

/// Runs the command.
pub fn apply(arguments: &ApplyArguments) -> Result<(), Failure> {
    let text = input::whole_text(&arguments.file, FILE_BYTES_MAX)?;
    let whole = yaml::parse(&arguments.file.display().to_string(), &text)?;
    first_of(shape::check_document(&whole, &kinds::sections()))?;
    let chosen = whole.as_members().iter().filter(|(name, _)| arguments.sections.has(name));
    let document = Node { content: Content::Map(chosen.cloned().collect()).into(), ..whole.clone() };
    let options = Options {
        prune: if arguments.prune { Prune::Everything } else { Prune::Nothing },
        resets_secrets: arguments.reset_secrets,
        accepts_risks: arguments.yes,
        skips_mistakes: false,
        is_dry_run: arguments.change.dry_run,
    };
    let ask = &arguments.change.ask;
    ask.ask(async |admin| {
        let session = Session::with_services(admin, &ask.cluster, &arguments.services);
        let count = run(&session, (&document, &whole), &options, &ask.output.output).await?;
        Caller::Shell.advise(match count {
            0 => "no changes".to_owned(),
            count => format!("applied {}", words::counted(count, "change")),
        });
        Ok(())
    })
}

/// Applies a document that the program has built, and prints the plan.
pub(crate) async fn reconcile(session: &Session, document: &Node, options: &Options) -> Result<(), Failure> {
    run(session, (document, document), options, &Format::Table).await.map(drop)
}

/// Applies the `chosen` sections of the `whole` file. Returns the number of changes.
async fn run(
    session: &Session,
    (chosen, whole): (&Node, &Node),
    options: &Options,
    format: &Format,
) -> Result<usize, Failure> {
    let mut plan = Plan::new(chosen, whole, options);
    for (position, kind) in (0..).zip(KINDS) {
        let Some(section) = chosen.get(kind.section.name) else { continue };
        plan.kind = (position, kind.section.name);
        match (kind.plan)(session, section, &mut plan).await {
            // Every other section would wait as long.
            Err(failure) if failure.is_of_silent_cluster() => return Err(section.blame(failure)),
            outcome => drop(plan.checked(section, outcome)),
        }
    }
    let Plan { changes, mut steps, mut mistakes, mut risks, config_changes, notes, .. } = plan;
    if !options.skips_mistakes {
        first_of(std::mem::take(&mut mistakes))?;
    }
    match report(&changes).print(format) {
        // This failure has the exit code 0, although nothing has been applied yet.
        Err(failure) if failure.is_of_gone_reader() => {}
        printed => printed?,
    }
    for (reason, subjects) in notes {
        Caller::Shell.note(line(&format!("{reason}: {}", some_of(subjects))));
    }
    steps.sort_by_key(|(order, _)| *order);
    for (_, preview) in steps.extract_if(.., |((phase, _), _)| *phase == Phase::Preview) {
        preview.await?;
    }
    if loss::warn_of_changes(&session.admin, &Caller::Shell, &config_changes).await {
        risks.insert("changes settings so that records can be deleted".to_owned());
    }
    let needs_yes = (!risks.is_empty() && !options.accepts_risks)
        .then(|| format!("the plan {}", Vec::from_iter(risks).join(", and ")));
    if options.is_dry_run && !changes.is_empty() {
        let drift = format!("the cluster differs from the file: {}", words::counted(changes.len(), "change"));
        return Err(Failure::drift(
            needs_yes.map_or(drift.clone(), |why| format!("{drift}; {why}, which needs --yes")),
        ));
    } else if options.is_dry_run {
        return Ok(0);
    } else if let Some(why) = needs_yes {
        return Err(Failure::usage("yes", format!("nothing is changed: {why}; add --yes to apply it")));
    }
    let mut has_failed = false;
    for ((phase, _), step) in steps {
        // After a failure, the replacement of what would be deleted may be missing.
        if has_failed && (!options.skips_mistakes || phase != Phase::Change) {
            break;
        }
        if let Err(failure) = step.await {
            has_failed = true;
            mistakes.push(failure.with("the plan is partly applied, and another run continues it"));
        }
    }
    first_of(mistakes).map(|()| changes.len())
}

/// Fails with the first few of these errors.
fn first_of(failures: Vec<Failure>) -> Result<(), Failure> {
    let Err(all) = Failure::of_all(failures) else { return Ok(()) };
    let each = all.each();
    let shown =
        each.iter().take(MISTAKES_MAX).map(|(code, message)| Failure::new(all.class(), code, message));
    let more = (each.len() > MISTAKES_MAX)
        .then(|| Failure::usage("cluster-file", words::counted(each.len() - MISTAKES_MAX, "more error")));
    Failure::of_all(shown.chain(more))
}

fn report(changes: &[Change]) -> Report {
    let (mut items, mut lines) = (Vec::new(), Vec::new());
    for Change { section, action, subject, details } in changes {
        let (sign, action) = match action {
            Action::Create => ('+', "create"),
            Action::Change => ('~', "change"),
            Action::Delete => ('-', "delete"),
        };
        lines.push(format!("{sign} {}", line(subject)));
        lines.extend(details.iter().map(|detail| format!("    {}", line(&shortened(detail)))));
        items.push(Value::object([
            ("name", subject.as_str().into()),
            ("section", (*section).into()),
            ("action", action.into()),
            ("details", Value::list(details.iter().map(String::as_str))),
        ]));
    }
    Report::many(items, View::Texts(vec![lines.join("\n")]))
}
