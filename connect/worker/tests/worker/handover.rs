//! A job is not given to a worker while another member of the group holds it.

use connect_model::topics::State;
use connector::Commit;
use serde_json::json;

use crate::cluster::Cluster;
use crate::scripted::{SOURCE, TOPIC, record};
use crate::worker::{Worker, config};

#[tokio::test]
async fn a_task_moves_only_when_its_worker_has_stopped_it() {
    let mut cluster = Cluster::start().await;
    let first = Worker::start(&cluster, &[]).await;
    first.configure(&[SOURCE, &[("tasks.max", "2")]]).await;
    let [mut staying, mut moving] = cluster.tasks.sources().await;
    cluster.find_status(|job, status| job == "shop-1" && status.state == State::Running).await;
    moving.send(vec![record("a")], 1, Commit::Later);
    assert_eq!(cluster.values(TOPIC, 1).await, ["a"]);

    let second = Worker::start(&cluster, &[]).await;
    moving.closing().await;

    // A further connector causes a further rebalance. When the second worker reports that connector, it has reported all jobs that
    // either rebalance gave to it.
    let witness = json!({ "name": "witness", "config": config(&[SOURCE]), "initial_state": "STOPPED" });
    assert_eq!(first.request("POST", "/connectors", witness).await.0, 201);
    let reported = cluster.find_status(|job, status| {
        assert!(job != "shop-1" || status.worker_id == first.id, "two workers hold the task");
        job == "witness"
    });
    assert_eq!(reported.await.worker_id, second.id);
    assert!(!cluster.tasks.has_new_source(), "the task runs twice");

    drop(moving);
    let [moved] = cluster.tasks.sources().await;
    assert_eq!((moved.number, moved.position), (1, Some(1)), "the task continues at the commit of its stop");
    cluster.find_status(|job, status| job == "shop-1" && status.worker_id == second.id).await;
    assert!(staying.commit(vec![record("b")], 2).await, "the other task has run all the time");
}
