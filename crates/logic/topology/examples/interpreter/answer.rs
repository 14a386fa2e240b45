//! All that a case has shown, as lines by subject.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use topology::{Description, InternalTopic, Record};
use types::Mutex;

pub type Lines = BTreeMap<String, Vec<String>>;

/// The number of the current step, and the lines. Clones share both.
#[derive(Clone, Default)]
pub struct Answer(Arc<Mutex<(usize, Lines)>>);

impl Answer {
    pub fn begin_step(&self) {
        self.0.lock().0 += 1;
    }

    pub fn take(&self) -> Lines {
        std::mem::take(&mut self.0.lock().1)
    }

    pub fn note(&self, subject: &str, line: &str) {
        let (step, lines) = &mut *self.0.lock();
        lines.entry(subject.to_owned()).or_default().push(format!("{step} {line}"));
    }

    pub fn record(&self, topic: &str, record: &Record<Option<Vec<u8>>, Option<Vec<u8>>>) {
        let mut line = format!("{} {} {}", escaped(&record.key), escaped(&record.value), record.timestamp);
        for header in record.headers.iter() {
            line += &format!(" {}={}", String::from_utf8_lossy(&header.key), escaped(&header.value));
        }
        self.note(topic, &line);
    }

    /// Notes what a group's coordinator would learn, and returns the topics that are written.
    pub fn describe(&self, description: &Description) -> BTreeSet<String> {
        let [mut facts, mut written] = [const { BTreeSet::new() }; 2];
        for subtopology in &description.subtopologies {
            let id = subtopology.id;
            for source in &subtopology.sources {
                facts.insert(format!("{id} reads {}", source.name));
                facts.extend(source.repartition.as_ref().map(|topic| creates(id, topic)));
            }
            for topic in subtopology.nodes.iter().filter_map(|node| node.sink_topic.as_ref()) {
                facts.insert(format!("{id} writes {topic}"));
                written.insert(topic.to_string());
            }
            for store in &subtopology.stores {
                let Some(topic) = &store.changelog else { continue };
                facts.insert(creates(id, topic));
                written.extend(store.source.is_none().then(|| topic.name.to_string()));
            }
            for mut group in subtopology.declared_copartition_groups.clone() {
                group.sort_by_key(|topic| topic.starts_with("app-"));
                self.note("copartitioned", &format!("{id} {}", group.join(" ")));
            }
        }
        facts.iter().for_each(|fact| self.note("subtopologies", fact));
        written
    }
}

fn creates(subtopology: usize, topic: &InternalTopic) -> String {
    let line = format!("{subtopology} creates {} {}", topic.name, topic.partitions.unwrap_or(0));
    topic.configs.iter().fold(line, |line, (key, value)| format!("{line} {key}={value}"))
}

fn escaped(bytes: &Option<Vec<u8>>) -> String {
    let Some(bytes) = bytes else { return "~".into() };
    let mut text = String::with_capacity(bytes.len());
    for &byte in bytes {
        match byte {
            0 => text.push('_'),
            ..=b' ' | b'%' | b'_' | b'~'.. => text += &format!("%{byte:02x}"),
            _ => text.push(byte.into()),
        }
    }
    text
}
