//! Markers are the messages between clusters with the same objects.
//!
//! | marker | written by | says |
//! |---|---|---|
//! | `owner` | the owner | its latest stamp, and how far its ledger and its metadata were |
//! | `claim` | a restore, a take-over, a starting broker | a random id, which asks whether an owner runs |
//! | `answer` | the owner, with a new stamp | the id of the claim |
//! | `adoption` | a restore | the source id of the new owner |
//! | `restore-HASH` | a restore, among the markers of its own cluster | what it could not restore |
//! | `probe` | a broker without the right to list | nothing; reading it shows that a denied marker is missing |

use std::time::Duration;

use protocol::private_messages::marker::Marker;
use remote_storage::{Cause, ParcelId, ParcelKind, RemoteSegments, StoreError};
use types::Uuid;

use crate::tiered_storage::requests::retried;

/// The owner's latest stamp.
pub const OWNER: &str = "owner";
/// Asks whether an owner runs.
pub const CLAIM: &str = "claim";
/// The owner's response to a claim.
pub const ANSWER: &str = "answer";
/// Names the new owner.
pub const ADOPTION: &str = "adoption";
/// The prefix of the markers that list what a restore could not restore.
pub const RESTORE: &str = "restore";
const PROBE: &str = "probe";
/// How often a source looks for a claim.
pub(super) const CLAIM_INTERVAL: Duration = Duration::from_secs(2);
/// How long a claim waits for its answer.
pub const ANSWER_WAIT: Duration = CLAIM_INTERVAL.saturating_mul(3);

/// The object of a marker.
pub fn id(source: Uuid, name: &str) -> ParcelId {
    ParcelId { kind: ParcelKind::Marker, source, name: name.to_owned() }
}

/// Reads a marker; `None` if it is missing.
#[io::boxed]
pub async fn read(store: &RemoteSegments, id: ParcelId) -> Result<Option<Marker>, StoreError> {
    Ok(peek(store, id).await?.flatten())
}

/// The adoption and the owner marker. Fails if the store denies everything, where [`read`] would find them missing.
#[io::boxed]
pub(super) async fn read_standing(
    store: &RemoteSegments,
    source: Uuid,
) -> Result<[Option<Marker>; 2], StoreError> {
    let witness = match (peek(store, id(source, ADOPTION)).await?, peek(store, id(source, OWNER)).await?) {
        (Some(adoption), Some(owner)) => return Ok([adoption, owner]),
        (_, Some(Some(_))) => id(source, OWNER),
        _ => {
            write(store, id(source, PROBE), &Marker::default()).await?;
            id(source, PROBE)
        }
    };
    // Rights can come or go between any two requests.
    store.open_parcel(&witness, None).await?;
    let markers = [read(store, id(source, ADOPTION)).await?, read(store, id(source, OWNER)).await?];
    store.open_parcel(&witness, None).await?;
    Ok(markers)
}

/// `None` if reading and listing are denied. Without the right to list, S3 denies a missing object.
#[io::boxed]
async fn peek(store: &RemoteSegments, id: ParcelId) -> Result<Option<Option<Marker>>, StoreError> {
    match store.open_parcel(&id, None).await {
        Err(error) if error.cause == Cause::NotFound => Ok(Some(None)),
        Err(error) if error.cause == Cause::Denied => {
            match store.list_parcels(ParcelKind::Marker, Some(id.source)).await {
                Ok(listed) if listed.iter().all(|it| it.id != id) => Ok(Some(None)),
                Err(unlisted) if unlisted.cause == Cause::Denied => Ok(None),
                _ => Err(error),
            }
        }
        opened => backup::decode(opened?.0).map(|it| Some(Some(it))).map_err(|error| id.damaged(error)),
    }
}

/// Writes or replaces a marker.
#[io::boxed]
pub async fn write(store: &RemoteSegments, id: ParcelId, marker: &Marker) -> Result<(), StoreError> {
    store.put_parcel(id, vec![backup::encode(marker).expect("the strings of a marker are short")]).await
}

/// `own`, and after it the sources whose objects it has adopted, also through others.
#[io::boxed]
pub async fn with_predecessors(store: &RemoteSegments, own: Uuid) -> Result<Vec<Uuid>, StoreError> {
    let (mut adoptions, mut sources) = (Vec::new(), vec![own]);
    for listed in retried(|| store.list_parcels(ParcelKind::Marker, None)).await? {
        if listed.id.name == ADOPTION {
            let adoption = retried(|| read(store, listed.id.clone())).await?;
            adoptions.extend(adoption.filter(|it| it.is_complete).map(|it| (listed.id.source, it.id)));
        }
    }
    while let Some(index) = adoptions.iter().position(|(_, adopter)| sources.contains(adopter)) {
        sources.push(adoptions.swap_remove(index).0);
    }
    Ok(sources)
}
