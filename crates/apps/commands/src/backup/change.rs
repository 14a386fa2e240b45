//! `milena backup --erase` and `--take-over`. Neither can be undone, so both begin with a dry run and need `--yes`.

use client::admin::{Admin, Effect};
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

use super::{BackupArguments, Steps, backup_failure};

pub(super) async fn erase(
    admin: &Admin,
    topic: &str,
    arguments: &BackupArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let steps = Steps::default();
    let source = arguments.source.unwrap_or_default();
    let run = async |effect| {
        admin
            .erase_from_backup_of(source, topic, effect, &|step| steps.tell(step))
            .await
            .map_err(backup_failure)
    };
    let plan = run(Effect::ValidateOnly).await?;
    let amount = |objects, bytes| format!("{}, {}", words::counted(objects, "object"), words::bytes(bytes));
    let action = format!("erase {topic} from the backup permanently ({})", amount(plan.objects, plan.bytes));
    let (done, outcome) = match is_confirmed(&plan.notes, &action, arguments, caller)? {
        true => (run(Effect::Apply).await?, "erased"),
        false => (plan.clone(), "would be erased"),
    };
    warn_of_news(&plan.notes, &done.notes, caller);
    let text = format!("topic {topic} {outcome} from the backup: {}", amount(done.objects, done.bytes));
    let report = Value::object([
        ("topic", topic.into()),
        ("outcome", outcome.into()),
        ("objects", done.objects.into()),
        ("bytes", Value::bytes(done.bytes)),
        ("notes", Value::list(done.notes)),
    ]);
    caller.show(&arguments.ask, Report::one(report, View::Texts(vec![text])))
}

pub(super) async fn take_over(
    admin: &Admin,
    arguments: &BackupArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let steps = Steps::default();
    let run =
        async |effect| admin.take_over_backup(effect, &|step| steps.tell(step)).await.map_err(backup_failure);
    let plan = run(Effect::ValidateOnly).await?;
    let action =
        "make this cluster the owner of the backup; no other copy of the cluster can use it afterwards";
    let (done, outcome) = match is_confirmed(&plan.notes, action, arguments, caller)? {
        true => (run(Effect::Apply).await?, "taken over"),
        false => (plan.clone(), "would be taken over"),
    };
    warn_of_news(&plan.notes, &done.notes, caller);
    let report = Value::object([
        ("outcome", outcome.into()),
        ("losses", Value::list(done.losses)),
        ("notes", Value::list(done.notes)),
    ]);
    caller.show(&arguments.ask, Report::one(report, View::Sentences("backup {outcome}")))
}

/// Prints the notes of the dry run, and returns whether to make the change. Fails without `--yes` or `--dry-run`.
fn is_confirmed(
    notes: &[String],
    action: &str,
    arguments: &BackupArguments,
    caller: &Caller<'_>,
) -> Result<bool, Failure> {
    warn_of_news(&[], notes, caller);
    match arguments.yes || arguments.dry_run {
        true => Ok(!arguments.dry_run),
        false => Err(Failure::usage("yes", format!("add --yes to {action}"))),
    }
}

fn warn_of_news(known: &[String], notes: &[String], caller: &Caller<'_>) {
    notes.iter().filter(|note| !known.contains(note)).for_each(|note| caller.warn(note.clone()));
}
