//! What goes on while a check of compatibility takes long.

use super::*;
use crate::store::Lane;

#[tokio::test]
async fn checks_hold_up_neither_other_work_nor_quick_reads() {
    let broker = broker();
    let store = store(&broker).await;
    let ((begin, begun), (end, ended)) = (oneshot::channel(), oneshot::channel::<()>());
    let long = store.compute(Lane::Check, move |_| Ok((begin.send(()), ended.blocking_recv())));
    let meanwhile = async {
        begun.await.unwrap();
        for lane in [Lane::Search, Lane::Write] {
            store.compute(lane, |_| Ok(())).await.unwrap();
        }
        intrude_schema(broker.bootstrap(), "a", 1, "int").await;
        // The record has arrived, and waits for the check.
        until(async || timeout(Duration::ZERO, store.replayed()).await.is_err()).await;
        assert_eq!(store.table().await.position.offset.0, 0);
        drop(end);
        store.replayed().await;
        assert_eq!(store.table().await.position.offset.0, 1);
    };
    let (checked, ()) = timeout(PATIENCE, async { tokio::join!(long, meanwhile) }).await.unwrap();
    assert!(checked.is_ok());
}
