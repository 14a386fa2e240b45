//! The text of a topology, and the differences between two.

use topology::Impact::{Harmless, Loss, Review};
use topology::*;

const DEPLOYED: &str = "outline 1
application app
input lines
  key ()
  subtopology 0
  value Option<String>
repartition app-words-repartition
  key String
  subtopology 1
  topic.cleanup.policy delete
  topic.message.timestamp.type CreateTime
  topic.retention.ms -1
  topic.segment.bytes 52428800
  value Option<String>
store counts
  changelog app-counts-changelog
  from app-words-repartition
  key String
  kind key-value
  subtopology 1
  topic.cleanup.policy compact
  topic.message.timestamp.type CreateTime
  value i64
output out
subtopology 0
  operators source select-key drop-null-keys sink
  repartitions app-words-repartition
subtopology 1
  operators source aggregate-input aggregate to-stream sink
";

fn version(change: &str) -> Result<Outline, BuildError> {
    let app = Builder::new(if change == "id" { "other" } else { "app" });
    if change == "earlier stream" {
        app.stream::<(), ()>("more").to("out");
    }
    let lines = app.stream::<(), Option<String>>("lines");
    let lines = if change == "filter" { lines.filter(|_, line| line.is_some()) } else { lines };
    let topic = Repartition::new(if change == "topic name" { "terms" } else { "words" });
    let topic = if change == "partitions" { topic.partitions(9) } else { topic };
    let words = lines.group_by(topic, |_, line| line.clone().unwrap_or_default());
    match change {
        "type" => words.aggregate("counts", || 0_i32, |_, _, count| count + 1).to("out"),
        "store name" => words.count("totals").to("out"),
        "no changelog" => words.count(Store::new("counts").without_changelog()).to("out"),
        "setting" => words.count(Store::new("counts").changelog_config("segment.ms", "9\n")).to("out"),
        "windows" => drop(words.window(Tumbling::of(std::time::Duration::from_secs(1))).count("counts")),
        _ => words.count("counts").to("out"),
    }
    app.build().map(|topology| topology.outline())
}

#[test]
fn the_text_is_stable() -> Result<(), BoxError> {
    assert_eq!(version("")?.to_string(), DEPLOYED);
    assert_eq!(version("")?.diff(&DEPLOYED.replace('\n', "\r\n").parse()?).differences, []);
    Ok(())
}

#[test]
fn each_change_has_its_consequence() -> Result<(), BoxError> {
    for (change, impact, needs_migration, words) in [
        ("filter", Harmless, false, "State and offsets stay"),
        ("type", Review, false, "store counts: value was `i64`, and is `i32`"),
        ("earlier stream", Review, true, "restore it from its changelog"),
        ("setting", Review, true, "keeps its setting"),
        ("store name", Loss, true, "store totals is added\n  It starts empty"),
        ("topic name", Loss, true, "drain it first"),
        ("partitions", Loss, true, "keys move away"),
        ("no changelog", Loss, true, "lost when a task moves"),
        ("windows", Loss, true, "does not fit"),
        ("id", Loss, false, "without offsets"),
    ] {
        let new = version(change)?;
        assert_eq!(new.to_string().parse().as_ref(), Ok(&new));
        let diff = version("")?.diff(&new);
        assert_eq!((diff.impact(), diff.needs_migration), (impact, needs_migration), "{change}: {diff}");
        assert!(diff.to_string().contains(words), "{change}: {diff}");
    }
    Ok(())
}

#[test]
fn a_wrong_text_is_refused_with_its_line() {
    for (text, line) in [
        ("", 1),
        ("outline 2", 1),
        ("outline 1\n  key i32", 2),
        ("outline 1\n\nstore", 3),
        ("outline 1\n<<<<<<< HEAD", 2),
        ("outline 1\nstore a\nstore a", 3),
    ] {
        assert_eq!(text.parse::<Outline>().unwrap_err().line, line, "{text:?}");
    }
}
