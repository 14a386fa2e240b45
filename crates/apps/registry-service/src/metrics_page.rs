//! The page that Prometheus reads. It is at the registry's own listener, so it is the same in a node and alone.

use std::sync::atomic::{AtomicU64, Ordering};

use metrics::Page;
use metrics::items::registry as items;
use registry::{Deleted, Subject};
use web_api::Response;

use crate::leading::{Leadership, Role};
use crate::store::{Store, Table};

pub(crate) const PATH: &str = "/metrics";
pub(crate) const MEDIA_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

const STATUS_CLASSES: [&str; 3] = ["2xx", "4xx", "5xx"];

/// The number of responses for each of the [`STATUS_CLASSES`].
#[derive(Default)]
pub(crate) struct Requests([AtomicU64; 3]);

impl Requests {
    pub(crate) fn counted(&self, response: Response) -> Response {
        let class = match response.status.as_u16() {
            ..400 => 0,
            400..500 => 1,
            500.. => 2,
        };
        self.0[class].fetch_add(1, Ordering::Relaxed);
        response
    }
}

/// The numbers that need no table.
pub(crate) fn of_node(leadership: &Leadership, store: &Store, requests: &Requests) -> Page {
    let (mut page, role) = (Page::default(), leadership.role.borrow().clone());
    page.add(&items::IS_LEADER, &[], matches!(role, Role::Leader { .. }));
    page.add(&items::HAS_LEADER, &[], role.leader(&leadership.url).is_some());
    page.add(&items::TOPIC_FAULT, &[], store.fault().is_some());
    for (class, count) in STATUS_CLASSES.into_iter().zip(&requests.0) {
        page.add(&items::REQUESTS, &[class], count.load(Ordering::Relaxed));
    }
    page
}

/// The whole page. Counting goes through all versions.
pub(crate) fn with_table(mut page: Page, table: &Table) -> String {
    let Table { registry, position, anomalies, .. } = table;
    page.add(&items::SUBJECTS, &[], registry.subjects(&Subject::new(":*:"), Deleted::Hidden).len());
    page.add(&items::SCHEMAS, &[], registry.id_count());
    page.add(&items::CONFLICTS, &[], registry.conflicts().len());
    page.add(&items::OFFSET, &[], position.offset.0);
    page.add(&items::ANOMALIES, &[], *anomalies);
    page.into_text()
}
