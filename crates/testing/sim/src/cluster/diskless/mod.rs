//! A cluster in three zones whose topics switch between diskless, tiered and local. A run has a calm time, a time of faults, a rest, and the
//! way back to a cluster without the features.
//!
//! | file | what | invariants |
//! |---|---|---|
//! | `plan` | brokers, settings and topics from a seed | |
//! | `operator` | features, switches, moves, generations | `features_can_be_changed` |
//! | `troubles` | the faults that only these runs have | |
//! | `calm` | the time without faults | `payload_stays_in_its_zone` |
//! | `pipeline` | producers with five requests in flight | `batches_keep_their_order` |
//! | `comparer` | reads one offset from all replicas | `replicas_fill_equal_bytes`, `scratch_files_change_no_answer`, `searches_find_their_records` |
//! | `table` | a compacted topic with tombstones and transactions | `last_values_stay`, `deleted_keys_stay_away` |
//! | `absences` | which tombstones a replica may have missed | |
//! | `watch` | looks at logs, ledger and bucket all the time | `pointers_have_their_batches`, `segments_have_no_pointer`, `a_ledger_needs_no_head`, `memory_stays_within_its_budget` |
//! | `ending` | the rest, and the way back | `switches_end`, `no_shared_object_is_left`, `no_pointer_is_left`, `local_topics_leave_the_store`, `runs_prove_something` |
//! | `restore` | a new cluster on a copy of the bucket | `restores_end`, `restores_give_a_prefix` |
//! | `measure` | other runs, for figures in simulated time | |
//!
//! All readers check `clients_get_no_pointer`, and the invariants of other runs hold as well.

mod absences;
mod calm;
mod comparer;
mod ending;
pub(super) mod measure;
pub(super) mod operator;
mod pipeline;
pub(super) mod plan;
mod restore;
mod table;
mod troubles;
mod watch;

use std::rc::Rc;
use std::time::Duration;

use tokio::task::spawn_local;
use tokio::time::timeout;

use self::comparer::Comparer;
use self::pipeline::Pipeline;
use self::restore::Remains;
use self::table::Table;
use super::client::Client;
use super::plan::ZONES;
use super::queue::Queue;
use super::{Cluster, story};
use crate::invariants::Violation;

/// Audits repeat their requests for ever.
const AUDIT_MAX: Duration = Duration::from_secs(120);

/// Returns what a restore needs, if the format of the store allows one.
pub(super) async fn tell(cluster: &Rc<Cluster>) -> Option<Remains> {
    story::start(cluster).await;
    let operator = &mut Client::new(cluster, "operator".to_owned());
    operator::set_features(operator, 1).await;
    plan::make_topics(cluster).await;
    let table = Rc::<Table>::default();
    spawn_local(watch::run(cluster.clone(), table.clone()));

    let mut clients = story::spawn_clients(cluster);
    let client = |who: &str| Client::new(cluster, who.to_owned());
    let in_zone =
        |who: &str| Client::in_zone(cluster, who.to_owned(), Some(plan::any(&cluster.entropy, &ZONES)));
    let own = [
        ("i9", spawn_local(Pipeline::new(in_zone("i9")).run_idempotent())),
        ("p9", spawn_local(Pipeline::new(client("p9")).run())),
        ("comparer", spawn_local(Comparer::new(client("comparer"), client("e0")).run())),
        ("c0", spawn_local(table.clone().write(client("c0")))),
        ("c1", spawn_local(table.clone().read(client("c1")))),
    ];
    clients.extend(own.map(|(who, task)| (who.to_owned(), task)));
    let mut queue = None;
    if cluster.plan.has_groups {
        let (started, feeder) = Queue::start(cluster).await;
        clients.push(("f0".to_owned(), feeder));
        queue = Some(started);
    }

    calm::pass(cluster).await;
    let copy = spawn_local(Remains::of_some_moment(cluster.clone(), table.clone()));
    troubles::happen(cluster).await;
    story::end_clients(cluster, &clients).await;
    audit(cluster, &table).await;
    if let Some(queue) = queue {
        queue.finish(cluster).await;
    }
    ending::rest(operator).await;
    ending::go_back(operator).await;
    audit(cluster, &table).await;
    story::audit_nodes(cluster).await;
    cluster.check(ending::has_proved_something(cluster));
    let mut remains = copy.await.ok().filter(|_| plan::has_manifests(&cluster.plan))?;
    remains.read_histories(operator).await;
    Some(remains)
}

async fn audit(cluster: &Rc<Cluster>, table: &Table) {
    let reading = async { tokio::join!(story::audit_records(cluster), table.audit(cluster)) };
    if timeout(AUDIT_MAX, reading).await.is_err() {
        cluster.fail(Violation::new(
            "acknowledged_records_stay",
            format!("they cannot be read within {AUDIT_MAX:?}"),
        ));
    }
}
