//! Two instances of one application.

use milena_streams::*;

use crate::fixture::{Fixture, Outcome, PROTOCOLS, count, until, word_count};

fn stateful(instance: &Instance, role: Role) -> usize {
    instance.metrics().tasks().filter(|task| task.id.subtopology == 1 && task.role == role).count()
}

async fn start(fixture: &Fixture, protocol: &str, name: &str) -> Outcome<Instance> {
    let mut application = fixture.join(protocol, word_count(), name)?.exactly_once();
    if protocol == "classic" {
        application = application.set("num.standby.replicas", 1).set("acceptable.recovery.lag", 0);
    }
    Ok(application.set("application.server", format!("{name}:80")).start().await?)
}

#[tokio::test]
async fn tasks_move_after_a_warm_up_and_a_standby_takes_over_without_a_restore() -> Outcome {
    tokio::try_join!(move_and_take_over("streams"), move_and_take_over("classic")).map(drop)
}

async fn move_and_take_over(protocol: &str) -> Outcome {
    let copies = [
        ("group.streams.num.standby.replicas", "1"),
        ("group.streams.num.warmup.replicas", "2"),
        ("group.streams.acceptable.recovery.lag", "0"),
    ];
    let fixture = Fixture::with(&copies).await?;
    let one = start(&fixture, protocol, "one").await?;
    fixture.send("lines", &["a d"]).await?;
    // A warm-up copies only what is committed.
    fixture.await_values(&one, "1 1").await?;

    let partition = |word: &str| one.locate("counts", &word.to_owned()).map(|it| it.partition);
    assert_ne!(partition("a")?, partition("d")?, "both tasks have state");
    let two = start(&fixture, protocol, "two").await?;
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
    assert_eq!(fixture.values().await?, "1 1 2 3");
    Ok(())
}

#[tokio::test]
async fn a_state_directory_serves_one_instance() -> Outcome {
    let fixture = Fixture::new().await?;
    let first = start(&fixture, "streams", "one").await?;
    let second = fixture.connect(word_count(), "one")?.start().await;
    assert!(matches!(second, Err(StreamsError::State(_))), "{second:?}");
    first.stop().await?;
    Ok(fixture.connect(word_count(), "one")?.run(async {}).await?)
}

#[tokio::test]
async fn the_tasks_of_a_static_member_wait_for_its_return() -> Outcome {
    for protocol in PROTOCOLS {
        let fixture = Fixture::new().await?;
        let start = async |name: &str, port: u16| {
            let application =
                fixture.join(protocol, word_count(), name)?.exactly_once().set("group.instance.id", name);
            Outcome::Ok(application.set("application.server", format!("{name}:{port}")).start().await?)
        };
        let tasks =
            |instance: &Instance| Vec::from_iter(instance.metrics().tasks().map(|task| (task.id, task.role)));
        let has_half = |it: &Instance| tasks(it).len() == 2 && stateful(it, Role::Active) == 1;
        let (one, two) = (start("one", 80).await?, start("two", 80).await?);
        until(&two, || has_half(&one) && has_half(&two)).await?;
        let before = [tasks(&one), tasks(&two)];
        one.stop().await?;
        if protocol == "classic" {
            assert_eq!(fixture.members().await?.len(), 2);
        }

        let one = start("one", 81).await?;
        let has_new_port = |at: &Location| at.active.as_ref().is_some_and(|it| it.port == 81);
        until(&one, || {
            has_half(&one) && two.locations("counts").is_ok_and(|all| all.iter().any(has_new_port))
        })
        .await?;
        assert_eq!([tasks(&one), tasks(&two)], before);
        fixture.send("lines", &["a"]).await?;
        until(&one, || count(&one, "counts", "a").or(count(&two, "counts", "a")) == Some(1)).await?;
        tokio::try_join!(one.stop(), two.stop())?;
    }
    Ok(())
}
