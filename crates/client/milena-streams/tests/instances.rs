//! Two instances of one application.

use milena_streams::*;

use crate::fixture::{Fixture, Outcome, count, until, word_count};

fn stateful(instance: &Instance, role: Role) -> usize {
    instance.metrics().tasks().filter(|task| task.id.subtopology == 1 && task.role == role).count()
}

async fn start(fixture: &Fixture, name: &str) -> Outcome<Instance> {
    let application = fixture.connect(word_count(), name)?.exactly_once();
    Ok(application.set("application.server", format!("{name}:80")).start().await?)
}

#[tokio::test]
async fn tasks_move_after_a_warm_up_and_a_standby_takes_over_without_a_restore() -> Outcome {
    let copies = [("group.streams.num.standby.replicas", "1"), ("group.streams.num.warmup.replicas", "2")];
    let fixture = Fixture::with(&copies).await?;
    let one = start(&fixture, "one").await?;
    fixture.send("lines", &["a"]).await?;
    until(&one, || count(&one, "counts", "a") == Some(1)).await?;

    let two = start(&fixture, "two").await?;
    let has_half = |it| stateful(it, Role::Active) == 1 && stateful(it, Role::Standby) == 1;
    until(&two, || has_half(&one) && has_half(&two)).await?;
    let locate = |instance: &Instance| instance.locate("counts", &"a".to_owned());
    let (owner, other, hosts) = if locate(&one)?.is_local {
        (one, two, ["one:80", "two:80"])
    } else {
        (two, one, ["two:80", "one:80"])
    };
    let has_hosts = |at: Location| at.active.iter().chain(&at.standbys).map(Endpoint::to_string).eq(hosts);
    until(&other, || locate(&other).is_ok_and(has_hosts)).await?;

    fixture.send("lines", &["a"]).await?;
    let part = Query::of("counts").partition(locate(&other)?.partition);
    until(&other, || count(&other, part.clone().with_standbys(), "a") == Some(2)).await?;
    assert_eq!(count(&other, part, "a"), None);

    owner.stop().await?;
    fixture.send("lines", &["a"]).await?;
    until(&other, || count(&other, "counts", "a") == Some(3)).await?;
    until(&other, || other.metrics().tasks().all(|task| task.restored == 0)).await?;
    other.stop().await?;
    assert_eq!(Vec::from_iter(fixture.read("out").await?.into_iter().map(|it| it.1)), ["1", "2", "3"]);
    Ok(())
}

#[tokio::test]
async fn a_state_directory_serves_one_instance() -> Outcome {
    let fixture = Fixture::new().await?;
    let first = start(&fixture, "one").await?;
    let second = fixture.connect(word_count(), "one")?.start().await;
    assert!(matches!(second, Err(StreamsError::State(_))), "{second:?}");
    first.stop().await?;
    Ok(fixture.connect(word_count(), "one")?.run(async {}).await?)
}
