//! Sources that read all topics whose names match a regular expression.

use std::sync::Arc;

use regex::Regex;
use types::TopicName;

use super::{Graph, Node, SourceTopic};

#[derive(Clone)]
pub(crate) struct Pattern {
    /// The name of its source.
    name: TopicName,
    /// A closure, so that only programs with patterns contain the code of regular expressions.
    matches: Arc<dyn Fn(&str) -> bool + Send + Sync>,
}

impl SourceTopic {
    /// Whether the source reads the topics of a pattern. Its name is then the expression between two slashes.
    pub fn is_pattern(&self) -> bool {
        self.name.starts_with('/')
    }
}

impl Graph {
    /// Returns the name for the source.
    #[track_caller]
    pub fn add_pattern(&mut self, expression: &str) -> TopicName {
        // It is first checked alone, because `a)(b` would be valid between the brackets.
        let regex = Regex::new(expression).and_then(|_| Regex::new(&format!("^(?:{expression})$")));
        if let Err(error) = &regex {
            self.mistake(format!("the pattern {expression:?} is invalid: {error}"));
        } else if expression.is_empty() || expression.contains(char::is_whitespace) {
            self.mistake(format!(
                "the pattern {expression:?} is empty or has spaces, unlike any name of a topic"
            ));
        }
        let (name, regex) = (TopicName::from(format!("/{expression}/")), regex.ok());
        let matches = Arc::new(move |topic: &str| regex.as_ref().is_some_and(|regex| regex.is_match(topic)));
        self.patterns.push(Pattern { name: name.clone(), matches });
        name
    }

    pub(super) fn is_pattern(&self, name: &str) -> bool {
        self.patterns.iter().any(|pattern| *pattern.name == *name)
    }

    /// The source that names a topic, or else the first whose pattern matches it.
    pub fn reader_of(&self, topic: &str) -> Option<&Node> {
        let named = |name: &str| {
            self.nodes.iter().find(|node| node.source.as_ref().is_some_and(|it| *it.name == *name))
        };
        let is_changelog = || self.stores.iter().any(|store| *store.topic.topic == *topic);
        let pattern = || self.patterns.iter().find(|pattern| (pattern.matches)(topic) && !is_changelog());
        named(topic).or_else(|| named(&pattern()?.name))
    }
}
