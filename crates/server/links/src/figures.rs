//! The metrics of links.

use std::sync::atomic::Ordering;

use metrics::{Page, items};
use protocol::link_codes::LinkState;

use crate::Links;
use crate::actions::describe;

impl Links {
    /// Writes the metrics of this broker's copies, and on the coordinator those of whole links.
    pub fn write_metrics(&self, page: &mut Page) {
        let (image, now_ms) = (self.image(), self.now_ms());
        for record in image.links.iter() {
            let (link, name) = (self.link(record), record.name.as_str());
            let (mut lag, mut lag_ms) = (0_i64, 0);
            for copy in link.copies.lock().values() {
                let (progress, end) = (copy.state.lock().progress, copy.partition.log().high_watermark());
                lag =
                    lag.saturating_add(progress.source_end.map_or(0, |it| it.0.saturating_sub(end.0).max(0)));
                lag_ms = lag_ms.max(progress.lag_ms(end, now_ms).unwrap_or(0));
            }
            page.add(&items::links::LAG, &[name], lag);
            page.add(&items::links::LAG_TIME, &[name], lag_ms / 1000);
            page.add(&items::links::COPIED, &[name], link.copied_bytes.load(Ordering::Relaxed));
            if !self.is_coordinator() {
                continue;
            }
            let synced = link.synced.lock();
            let described = describe::with_synced(describe::of_metadata(&image, record), record, &synced);
            for state in (0..LinkState::Deleted.code()).map(LinkState::of) {
                let count = described.mirrors.iter().filter(|it| it.state == state.code()).count();
                page.add(&items::links::MIRRORS, &[name, state.name()], count);
            }
            page.add(
                &items::links::PROBLEMS,
                &[name],
                synced.findings.iter().chain(&link.schema_finding(record)).filter(|it| it.is_problem).count(),
            );
            page.add(
                &items::links::LATE,
                &[name],
                described.mirrors.iter().map(describe::late_records).fold(0, i64::saturating_add),
            );
        }
    }
}
