//! `milena link promote` and `failover`. Both only begin the stop, which `settling` completes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use linking::Promotion;
use metadata::MetadataImage;
use protocol::link_codes::{LinkAction, LinkState, LinkStep};
use protocol::private_messages::link_change::{ChangedPartition, ChangedTopic, LinkChange};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{DescribedLink, LinkFinding, LinkResponse};
use tokio::time::{Instant, sleep, timeout};
use types::{ErrorCode, Offset, TopicPartition};

use super::{describe, done, refused};
use crate::Links;
use crate::findings::{note, problem, some_of};
use crate::mirror::{Mirror, mirrors};
use crate::refusal::Refusal;
use crate::replicas::Reports;
use crate::source::{GroupOffsets, LATEST, Source};
use crate::syncing::groups::GROUPS_AT_ONCE;
use crate::syncing::{Purpose, Round};

/// For so long, the source has to take no record before a promotion.
const QUIET: Duration = Duration::from_secs(2);
/// For so long, a failover waits for the ends of the source.
const LAST_QUESTION: Duration = Duration::from_millis(500);
/// ListOffsets for the end of what consumers with `read_committed` see.
const LAST_STABLE: (i64, i8) = (-1, 1);

type Committed = BTreeMap<String, GroupOffsets>;
type Ends = BTreeMap<TopicPartition, Offset>;

impl Links {
    pub(super) async fn fail_over(&self, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let record = self.record(&request.name)?;
        if !request.is_dry_run {
            self.stop(&record, request, LinkAction::Failover).await?;
        }
        let image = self.image();
        let (chosen, link) = (chosen(&image, &record, request)?, self.link(&record));
        let mut uncopied = Vec::new();
        if request.is_dry_run && !chosen.is_empty() {
            // A source that still answers tells exactly what will be missing.
            let asked = async {
                let source = link.source(self, &record).await?;
                let (ends, _) = ends(&source, &chosen).await?;
                link.synced.lock().ends.extend(ends);
                let names = source.topics(None).await?.into_keys();
                uncopied.extend(
                    names.filter(|it| request.topics.is_empty() && source.is_uncopied(it, &image, &record)),
                );
                Ok::<_, Refusal>(())
            };
            _ = timeout(LAST_QUESTION, asked).await;
        }
        let mut described = self.describe_stop(&record, request).await;
        let text =
            format!("topics of the source have no mirror, and will be missing: {}", some_of(&uncopied));
        described.findings.extend((!uncopied.is_empty()).then(|| problem("", text, "")));
        Ok(done(vec![described]))
    }

    /// Answers without `IsDone` while the mirrors catch up: the caller asks again.
    pub(super) async fn promote(&self, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let record = self.record(&request.name)?;
        let image = self.image();
        let chosen = chosen(&image, &record, request)?;
        if chosen.is_empty() && (record.state == LinkState::Stopped.code() || !request.topics.is_empty()) {
            // A new coordinator has not looked for late writes yet.
            if self.link(&record).synced.lock().at.is_none() {
                self.sync_now(&record).await?;
            }
            let mut described = self.describe_stop(&record, request).await;
            described.findings.extend(failed_over(&image, &record, request));
            return Ok(refused(&described).unwrap_or_else(|| done(vec![described])));
        }
        if record.state != LinkState::Mirroring.code() {
            let (name, state) = (&record.name, LinkState::of(record.state));
            let remedy = if state == LinkState::Paused { "resume" } else { "failover" };
            return Err(Refusal::new(
                ErrorCode::InvalidRequest,
                format!("the link is {}; run milena link {remedy} {name}", state.name()),
            ));
        }
        let link = self.link(&record);
        let source = link.source(self, &record).await?;
        let mut memory = link.memory.lock().await;
        let (before, _) = ends(&source, &chosen).await?;
        let committed = committed(&source).await?;
        // Every record up to these ends has a schema that was registered by now.
        let (has_schemas, ()) = tokio::join!(biased; link.has_schemas(&record, Instant::now()), sleep(QUIET));
        // The offsets of groups are cut to the mirrors' ends, so these are read first.
        let reports = self.reports(record.id, false).await;
        let round =
            Round::run(self, &record, &source, &mut memory, Purpose::Last { is_dry: request.is_dry_run })
                .await?;
        let (after, stable) = ends(&source, &chosen).await?;
        link.publish(Ok(round.found.clone()), &record);

        let mut described = of_request(self.describe(&record).await, request);
        described.findings.extend(failed_over(&image, &record, request));
        described.findings.extend(busy_source(&chosen, [&before, &after, &stable]));
        described.findings.extend(busy_groups(&source, &round, &chosen, &committed).await?);
        described.findings.extend(chained(&source, &chosen).await);
        if let Some(refusal) = refused(&described) {
            return Ok(refusal);
        }
        let is_copied = |mirror: &Mirror<'_>| {
            round
                .topic(&mirror.topic.name)
                .is_some_and(|it| it.partitions.len() == mirror.topic.partitions.len())
                && has_caught_up(mirror, &after, &reports)
        };
        let has_all_topics = !request.topics.is_empty() || round.chosen_names.len() == chosen.len();
        if !has_all_topics || !has_schemas || !chosen.iter().all(is_copied) {
            return Ok(LinkResponse { links: vec![described], ..Default::default() });
        }
        chosen.iter().for_each(|it| assert_promotable(it, [&before, &after], &reports));
        if !request.is_dry_run {
            self.stop(&record, request, LinkAction::Promote).await?;
        }
        Ok(done(vec![DescribedLink {
            state: describe::of_metadata(&self.image(), &record).state,
            ..described
        }]))
    }

    /// `describe` shows the last problems of a stopped link as history. After a failover, they are still what is missing.
    async fn describe_stop(&self, record: &LinkRecord, request: &LinkRequest) -> DescribedLink {
        let mut described = of_request(self.describe(record).await, request);
        if record.state == LinkState::Stopped.code() && !record.is_promoted {
            let history = Vec::from_iter(describe::stored_findings(record));
            described.findings.iter_mut().for_each(|it| it.is_problem |= history.contains(it));
        }
        described
    }

    async fn stop(
        &self,
        record: &LinkRecord,
        request: &LinkRequest,
        verb: LinkAction,
    ) -> Result<(), Refusal> {
        // A round may add a mirror until the link has stopped, so the mirrors are chosen again after that.
        for is_first in [true, false] {
            let image = self.image();
            let topics = chosen(&image, record, request)?.into_iter().map(|it| {
                let partitions = vec![ChangedPartition::default(); it.topic.partitions.len()];
                ChangedTopic { id: it.topic.id, partitions, ..Default::default() }
            });
            let change = LinkChange {
                topics: topics.collect(),
                is_whole: request.topics.is_empty() && is_first,
                is_promotion: verb == LinkAction::Promote,
                ..Default::default()
            };
            self.change_all(record.id, LinkStep::Stop, change).await?;
        }
        Ok(())
    }
}

/// Whether the leader of each partition has copied up to the source's end, and has seen that end itself.
fn has_caught_up(mirror: &Mirror<'_>, ends: &Ends, reports: &Reports) -> bool {
    mirror.topic.partitions.keys().all(|index| {
        let end = ends.get(&TopicPartition::new(mirror.topic.name.clone(), *index));
        reports.of_leader(mirror.topic.id, *index).is_some_and(|it| {
            end == Some(&Offset(it.end_offset)) && it.source_end == it.end_offset && it.wait.is_empty()
        })
    })
}

/// The last check before a step that cannot be undone.
fn assert_promotable(mirror: &Mirror<'_>, [before, after]: [&Ends; 2], reports: &Reports) {
    for index in mirror.topic.partitions.keys() {
        let name = TopicPartition::new(mirror.topic.name.clone(), *index);
        // `busy_source` does not examine a failed mirror.
        let before = before.get(&name).filter(|_| mirror.state != LinkState::Failed);
        let promotion = Promotion {
            source_ends: [before.copied(), after.get(&name).copied()],
            mirror_end: reports.of_leader(mirror.topic.id, *index).map(|it| Offset(it.end_offset)),
        };
        assert_eq!(promotion.breach(), None, "{name}: {promotion:?}");
    }
}

/// A promotion cannot vouch for an earlier stop that was not one. That of a whole link compares the topics that have stopped before it
/// with the source, so only the link's own stop counts.
fn failed_over(image: &MetadataImage, record: &LinkRecord, request: &LinkRequest) -> Option<LinkFinding> {
    let is_unchecked = |it: &Mirror<'_>| {
        is_named(request, &it.topic.name)
            && matches!(it.state, LinkState::Stopping | LinkState::Stopped)
            && !it.record.is_promoted
    };
    let subject = match request.topics.is_empty() {
        true => {
            (record.state == LinkState::Stopped.code() && !record.is_promoted).then(|| "the link".to_owned())
        }
        false => {
            let names =
                Vec::from_iter(mirrors(image, record.id).filter(is_unchecked).map(|it| &*it.topic.name));
            (!names.is_empty()).then(|| some_of(&names))
        }
    }?;
    Some(problem(
        "",
        format!(
            "{subject} stopped without the checks of a promotion, as in a failover, so records and group offsets may be missing"
        ),
        format!(
            "the topics are writable already; while the source is reachable, milena link describe {} shows the records that they lack",
            record.name
        ),
    ))
}

/// The mirrors that a request names, or all, without those whose stop has begun.
fn chosen<'a>(
    image: &'a MetadataImage,
    record: &LinkRecord,
    request: &LinkRequest,
) -> Result<Vec<Mirror<'a>>, Refusal> {
    let mut all: Vec<_> = mirrors(image, record.id).collect();
    if let Some(name) = request.topics.iter().find(|name| all.iter().all(|it| *it.topic.name != ***name)) {
        return Err(Refusal::new(
            ErrorCode::ResourceNotFound,
            format!("{name} is no topic of the link {}", record.name),
        ));
    }
    all.retain(|it| {
        is_named(request, &it.topic.name) && !matches!(it.state, LinkState::Stopping | LinkState::Stopped)
    });
    match all.iter().find(|it| it.state == LinkState::Cutting) {
        Some(it) => Err(Refusal::new(
            ErrorCode::InvalidRequest,
            format!("{} is still being cut; milena link describe says why", it.topic.name),
        )),
        None => Ok(all),
    }
}

fn is_named(request: &LinkRequest, topic: &str) -> bool {
    request.topics.is_empty() || request.topics.iter().any(|it| it == topic)
}

/// Without the topics that the request does not name.
fn of_request(mut link: DescribedLink, request: &LinkRequest) -> DescribedLink {
    link.mirrors.retain(|it| is_named(request, &it.topic));
    link.findings.retain(|it| it.topic.is_empty() || is_named(request, &it.topic));
    link
}

/// The high watermarks and the last stable offsets of the source.
async fn ends(source: &Source, chosen: &[Mirror<'_>]) -> Result<(Ends, Ends), Refusal> {
    let described = source.topics(Some(chosen.iter().map(|it| it.topic.name.to_string()).collect())).await?;
    let topics: Vec<_> =
        described.iter().filter_map(|(name, topic)| Some((name.as_str(), topic.as_ref().ok()?))).collect();
    Ok((source.offsets(&topics, LATEST).await, source.offsets(&topics, LAST_STABLE).await))
}

fn busy_source(chosen: &[Mirror<'_>], [before, after, stable]: [&Ends; 3]) -> Vec<LinkFinding> {
    let finding = |mirror: &Mirror<'_>| {
        mirror.topic.partitions.keys().find_map(|index| {
            let name = TopicPartition { topic: mirror.topic.name.clone(), partition: *index };
            let (text, remedy) = match [before, after, stable].map(|ends| ends.get(&name)) {
                [Some(before), Some(after), _] if before != after => {
                    ("the source still takes records", "stop its producers")
                }
                [Some(_), Some(after), Some(stable)] if stable < after => {
                    ("a transaction is open in the source", "wait until it ends, or times out")
                }
                [Some(_), Some(_), Some(_)] => return None,
                _ => (
                    "the source does not tell its end",
                    "repair the source; milena link failover does without it",
                ),
            };
            Some(problem(&name.topic, format!("partition {index}: {text}"), remedy))
        })
    };
    chosen.iter().filter(|it| it.state != LinkState::Failed).filter_map(finding).collect()
}

/// The offsets of the source's groups, by their names.
async fn committed(source: &Source) -> Result<Committed, Refusal> {
    let mut committed = Committed::new();
    for groups in source.groups().await?.chunks(GROUPS_AT_ONCE) {
        let read = join_all(groups.iter().map(|it| source.offsets_of(it))).await;
        committed.extend(
            groups.iter().zip(read).filter_map(|(group, read)| Some((group.name.clone(), read.ok()?))),
        );
    }
    Ok(committed)
}

/// The ends of a source that is a mirror itself say nothing about the producers.
async fn chained(source: &Source, chosen: &[Mirror<'_>]) -> Vec<LinkFinding> {
    let of_link = |link: DescribedLink| {
        let copied =
            link.mirrors.iter().filter(|it| it.state != LinkState::Stopped.code()).map(|it| &it.topic);
        let topics = Vec::from_iter(copied.filter(|name| chosen.iter().any(|it| *it.topic.name == ***name)));
        let text = format!("the source is a mirror itself, and may lack records: {}", some_of(&topics));
        (!topics.is_empty())
            .then(|| problem("", text, format!("promote the link {} in the source first", link.name)))
    };
    match source.links().await {
        Ok(links) => links.into_iter().filter_map(of_link).collect(),
        Err(refusal) => vec![problem(
            "",
            format!("it cannot be checked whether the source is a mirror itself: {refusal}"),
            "",
        )],
    }
}

/// Consumers that assign their partitions themselves commit without being members.
async fn busy_groups(
    source: &Source,
    round: &Round<'_>,
    chosen: &[Mirror<'_>],
    before: &Committed,
) -> Result<Vec<LinkFinding>, Refusal> {
    let (mut busy, topics) = (Vec::new(), BTreeSet::from_iter(chosen.iter().map(|it| &*it.topic.name)));
    for (group, offsets) in &round.readers {
        let read = || offsets.iter().filter(|(name, _)| topics.contains(&*name.topic));
        let has_moved = read().any(|(name, now)| {
            before.get(&group.name).and_then(|it| it.get(name)).is_none_or(|it| it.0 != now.0)
        });
        if has_moved || read().next().is_some() && source.has_members(group).await? {
            busy.push(&group.name);
        }
    }
    Ok(match busy.is_empty() {
        true => vec![note(
            "",
            "what is written to the source from now on is not copied; the link watches for that",
            "",
        )],
        false => vec![problem(
            "",
            format!("groups still commit, or have members in the source: {}", some_of(&busy)),
            "stop their consumers, or leave the groups out with groups.exclude",
        )],
    })
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::link_replicas_response::MirrorReplica;
    use types::PartitionIndex;

    use super::*;
    use crate::fixture::{Fixture, reports};

    fn ends(end: Option<i64>) -> Ends {
        end.map(|it| (TopicPartition::new("t", PartitionIndex(0)), Offset(it))).into_iter().collect()
    }

    fn leader(leader_epoch: i32, end_offset: i64, source_end: i64) -> MirrorReplica {
        MirrorReplica { is_leader: true, leader_epoch, end_offset, source_end, ..Default::default() }
    }

    #[test]
    fn a_mirror_has_caught_up_when_its_newest_leader_is_at_the_end_of_the_source() {
        let fixture = Fixture::new();
        let check = |end, reports| has_caught_up(&fixture.mirror(LinkState::Mirroring), &ends(end), &reports);
        assert!(check(Some(7), reports([(1, leader(1, 7, 7))])));
        assert!(!check(None, reports([(1, leader(1, 7, 7))])));
        assert!(!check(Some(8), reports([(1, leader(1, 7, 7))])));
        assert!(!check(Some(7), reports([])));
        assert!(!check(Some(7), reports([(1, leader(1, 7, -1))])));
        assert!(!check(Some(7), reports([(1, leader(1, 7, 7)), (2, leader(2, 6, 7))])));
        assert!(!check(Some(7), reports([(1, MirrorReplica { wait: "held".into(), ..leader(1, 7, 7) })])));
    }

    #[test]
    fn a_source_that_is_busy_or_silent_blocks_a_promotion() {
        let fixture = Fixture::new();
        for (offsets, expected) in [
            ([Some(7), Some(7), Some(7)], None),
            ([Some(6), Some(7), Some(7)], Some("still takes records")),
            ([Some(7), Some(7), Some(6)], Some("a transaction is open")),
            ([Some(7), None, Some(7)], Some("does not tell its end")),
        ] {
            let found = busy_source(&[fixture.mirror(LinkState::Mirroring)], offsets.map(ends).each_ref());
            assert_eq!(found.len(), expected.iter().len(), "{found:?}");
            assert!(found.iter().zip(expected).all(|(it, text)| it.is_problem && it.text.contains(text)));
        }
    }

    #[test]
    #[should_panic(expected = "a promoted mirror has every record of its source")]
    fn a_mirror_that_is_behind_is_never_promoted() {
        let (fixture, ends) = (Fixture::new(), ends(Some(8)));
        assert_promotable(
            &fixture.mirror(LinkState::Mirroring),
            [&ends; 2],
            &reports([(1, leader(1, 7, 8))]),
        );
    }
}
