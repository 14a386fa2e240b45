//! A transaction that sees exactly what the binlog has up to a known place.

use connector::Fault;

use super::Site;
use crate::gtids::Gtids;
use crate::position::Place;
use crate::server::{BEGIN, Session, literal, quoted};

pub(super) struct View {
    pub(super) session: Session,
    pub(super) place: Place,
}

impl View {
    pub(super) async fn take(site: Site<'_>, side: &mut Session) -> Result<Self, Fault> {
        let mut session = site.connect().await?;
        if site.facts.is_mariadb {
            let mut place = session.begin_with_place().await?;
            let [gtids] = session
                .row(&format!("SELECT BINLOG_GTID_POS({}, {})", literal(&place.file), place.pos))
                .await?;
            place.gtids = Gtids::parse(&gtids);
            return Ok(Self { session, place });
        }
        // Its end releases the lock, also after a fault.
        let mut locker = site.connect().await?;
        if site.options.locks {
            lock(site, &mut locker, side).await?;
        }
        let place = locker.end(site.facts).await?;
        session.execute(BEGIN).await?;
        locker.execute("UNLOCK TABLES").await?;
        Ok(Self { session, place })
    }
}

/// Waits for the running writers, and holds up later ones. Managed servers allow only locks on single tables.
async fn lock(site: Site<'_>, locker: &mut Session, side: &mut Session) -> Result<(), Fault> {
    let waited = |fault: Fault| fault.about("the lock for the position of a snapshot");
    locker.execute(&format!("SET lock_wait_timeout = {}", site.options.lock_time.as_secs().max(1))).await?;
    match locker.execute("FLUSH TABLES WITH READ LOCK").await {
        Err(fault) if fault.has_code("1227") || fault.has_code("1045") => {}
        locked => return locked.map_err(waited),
    }
    let mut tables = Vec::new();
    for table in side.tables().await? {
        tables.extend(site.options.captures(&table.name)?.then(|| format!("{} READ", quoted(&table.name))));
    }
    match locker.execute(&format!("LOCK TABLES {}", tables.join(", "))).await {
        _ if tables.is_empty() => Ok(()),
        Err(fault) if fault.has_code("1044") => Err(Fault::lasting(
            waited(fault).cause,
            "grant RELOAD or LOCK TABLES to the user, or set snapshot.locking.mode=none",
        )),
        locked => locked.map_err(waited),
    }
}
