//! Seeded histories of requests, in which leaders die between records, keys get old spellings, and the topic is compacted.

use std::collections::BTreeSet;

use super::*;

const SEEDS: u64 = 10;
const SCOPES: [&str; 5] = ["a", "b", ":.lab:a", "", ":.lab:"];

#[test]
fn no_history_reuses_an_id_loses_a_schema_or_revives_a_config() {
    let mut removed_ids = 0;
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut history = History { random: seed, ..Default::default() };
        for _ in 0..4 {
            (0..30).for_each(|_| history.step());
            history.topic.assert_compaction_changes_nothing();
            history.topic = history.topic.fully_compacted();
        }
        removed_ids += history
            .given
            .keys()
            .filter(|each| history.topic.by_id(each.id, each.context.as_str()).is_err())
            .count();
    }
    assert!(removed_ids >= 20, "the histories must delete permanently, but removed only {removed_ids} ids");
}

#[derive(Default)]
struct History {
    random: u64,
    topic: Topic,
    /// Every id that has ever been visible.
    given: BTreeMap<ContextId, Content>,
    /// The acknowledged versions that no request has deleted permanently; `deleted` once a request has tried to hide one.
    acknowledged: Vec<Version>,
    deleted_configs: BTreeSet<Subject>,
}

impl History {
    fn below(&mut self, bound: usize) -> usize {
        self.random =
            self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % bound
    }

    fn step(&mut self) {
        let (subject, scope) = (name(SCOPES[self.below(3)]), name(SCOPES[self.below(5)]));
        let deletion = [Deletion::Soft, Deletion::Permanent][self.below(2)];
        let (number, action) = (1 + self.below(3), self.below(20));
        let (version, registry) = (VersionId(number as i32), &self.topic.registry);
        match action {
            0..7 => self.register(&subject, version),
            7..10 => {
                self.delete(registry.decide_delete_version(&subject, version, deletion), deletion, &|each| {
                    each.place == subject.at(version.0)
                })
            }
            10..15 => self.delete(registry.decide_delete_subject(&subject, deletion), deletion, &|each| {
                each.place.subject == subject
            }),
            15 => {
                self.deleted_configs.remove(&scope);
                let update = json(&format!(r#"{{"compatibility":"NONE","normalize":{}}}"#, number == 1));
                self.write(registry.decide_set_config(&scope, &ConfigUpdate::from_json(&update).unwrap()));
            }
            16 => {
                let deleted = self.write(registry.decide_delete_config(&scope));
                self.deleted_configs.extend(deleted.map(|_| scope));
            }
            17 => {
                let cleared =
                    |each: &Version| each.deleted && each.place.subject.as_str().starts_with(scope.as_str());
                self.delete(
                    registry.decide_set_mode(&scope, Mode::Import, Checks::All),
                    Deletion::Permanent,
                    &cleared,
                );
            }
            18 => _ = self.write(registry.decide_delete_mode(&scope, Reach::Recursive)),
            _ => _ = self.write(registry.decide_delete_context(&name(":.lab:"))),
        }
    }

    fn register(&mut self, subject: &Subject, version: VersionId) {
        let schema = format!(r#"{{"type":"{}","n":{}}}"#, ["int", "long"][self.below(2)], self.below(2));
        let mut request = match self.below(6) {
            0 => referring(&schema, &[("a", -1)]),
            1 => request(&schema, r#""version":-1"#),
            _ => plain(&schema),
        };
        if self.topic.registry.mode_in_force(subject) == Mode::Import {
            // An import may reuse a removed id on purpose, so it gets a new id or an id in use.
            let new_id = self.given.keys().map(|each| each.id + 1).max().unwrap_or(1);
            let used_id = self.topic.registry.table.latest(subject).map_or(new_id, |latest| latest.id);
            (request.id, request.version) = (Some([new_id, used_id][self.below(2)]), Some(version));
        }
        let decided = self.topic.decide(subject.as_str(), &request);
        if let Some(known) =
            self.topic.registry.registered_verbatim(subject, &request, Normalize::IfConfigured)
        {
            assert!(decided.as_ref().is_ok_and(|it| it.records.is_empty() && it.response == *known));
        }
        let registered = self.write(decided);
        self.acknowledged.extend(registered);
    }

    fn delete<R>(
        &mut self,
        decided: Result<Decision<R>, RegistryError>,
        deletion: Deletion,
        hits: &dyn Fn(&Version) -> bool,
    ) {
        if decided.is_ok() {
            self.acknowledged.iter_mut().for_each(|each| each.deleted |= hits(each));
            if deletion == Deletion::Permanent {
                // A hidden version lives on in the later version that has its id, and ends with that version.
                let ids: Vec<_> = self
                    .topic
                    .registry
                    .table
                    .all()
                    .filter(|each| hits(each))
                    .map(Version::context_id)
                    .collect();
                self.acknowledged.retain(|each| !(each.deleted && ids.contains(&each.context_id())));
            }
        }
        self.write(decided);
    }

    /// Returns the response, unless the request is refused or the leader dies.
    fn write<R>(&mut self, decided: Result<Decision<R>, RegistryError>) -> Option<R> {
        let Decision { records, response } = decided.ok()?;
        for mut record in records {
            if record.value.is_some()
                && self.below(4) == 0
                && !record.key.starts_with(br#"{"keytype":"NOOP""#)
            {
                record.key.insert(1, b' ');
            }
            assert_eq!(self.topic.append(record), None);
            self.check();
            if self.below(16) == 0 {
                if self.below(2) == 0 {
                    self.topic = self.topic.fully_compacted();
                }
                self.topic.elect();
                self.check();
                return None;
            }
        }
        assert_eq!(self.topic.registry.decide_repair().records, []);
        Some(response)
    }

    fn check(&mut self) {
        let registry = &self.topic.registry;
        for version in registry.table.all() {
            assert_eq!(
                *self.given.entry(version.context_id()).or_insert_with(|| version.content.clone()),
                version.content
            );
            let Version { place, id, guid, content, .. } = version;
            let of_subject = || registry.table.of(&place.subject, Deleted::Included);
            let with_text = of_subject().filter(|it| it.content.text == content.text);
            assert_eq!(registry.table.with_text(&place.subject, &content.text), Vec::from_iter(with_text));
            let with_id = of_subject().filter(|it| it.id == *id);
            assert_eq!(registry.table.with_id_in(&place.subject, *id), Vec::from_iter(with_id));
            let ids = BTreeSet::from_iter(registry.table.with_guid(*guid).map(|it| it.id));
            assert!(registry.table.ids_with_guid(*guid).eq(ids.into_iter().rev()));
            assert!(version.targets().all(|target| registry.table.get(&target).is_some()), "{version:?}");
        }
        for Version { place, id, content, deleted, .. } in &self.acknowledged {
            assert_eq!(
                registry.schema_by_id(*id, &place.subject.context()).map(|found| &found.content),
                Ok(content)
            );
            assert!(
                *deleted || registry.table.get(place).is_some_and(|found| found.id == *id && !found.deleted)
            );
        }
        assert!(self.given.keys().all(|each| registry.highest_id(&each.context) >= Some(each.id)));
        assert!(self.deleted_configs.iter().all(|scope| !registry.configs.contains_key(scope)));
    }
}
