//! Checks of the number of replicas: whether records are lost with a single broker.

use terminal::output::words;

use super::finding::{Finding, State};
use crate::first_few::named;
use crate::replicas::TopicReplicas;

/// The maximum number of topics in one command. With names of 249 characters, such a command still fits into the 128 KiB that Linux allows
/// for the argument of `sh -c`.
const COMMAND_TOPICS_MAX: usize = 500;

/// Checks the topics of a cluster with this number of brokers. With a single broker, there are no second replicas. A topic is in at most one
/// warning, together with all topics that have the same problem and need the same number of replicas.
pub(super) fn check(topics: &[TopicReplicas], brokers: usize) -> Vec<Finding> {
    if brokers < 2 {
        return Vec::new();
    }
    let mut problems: Vec<((&str, usize), Vec<String>)> = Vec::new();
    for topic in topics {
        let problem = match topic.replication_factor() {
            1 => "only one replica: if its disk fails, the records are lost",
            factor if factor < topic.min_in_sync => "fewer replicas than min.insync.replicas requires",
            _ => continue,
        };
        let key = (problem, brokers.min(3).max(topic.min_in_sync));
        match problems.iter_mut().find(|(known, _)| *known == key) {
            Some((_, names)) => names.push(topic.topic.name.clone()),
            None => problems.push((key, vec![topic.topic.name.clone()])),
        }
    }
    if problems.is_empty() {
        return vec![Finding::new("replication", State::Fine, "every topic has replicas on several brokers")];
    }
    let warning = |((problem, factor), names): &((&str, usize), Vec<String>)| {
        let text = format!("{} with {problem}", words::counted(names.len(), "topic"));
        Finding::new("replication", State::Warning, text)
            .seen(named(names))
            .help(help(names, *factor, brokers))
    };
    problems.iter().map(warning).collect()
}

/// The command that gives these topics `factor` replicas.
fn help(topics: &[String], factor: usize, brokers: usize) -> String {
    let mut help = String::new();
    if factor > brokers {
        help += &format!(
            "lower min.insync.replicas, or add {} and run: ",
            words::counted(factor - brokers, "broker")
        );
    }
    let names = topics[..topics.len().min(COMMAND_TOPICS_MAX)].join(" ");
    help += &match topics.iter().any(|name| name.starts_with('-')) {
        true => format!("milena topic alter --replication-factor {factor} -- {names}"),
        false => format!("milena topic alter {names} --replication-factor {factor}"),
    };
    if topics.len() > COMMAND_TOPICS_MAX {
        help += " # then milena doctor names the other topics";
    }
    help
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replicas::fixture;

    #[test]
    fn topics_that_a_lost_disk_would_take_are_named_with_the_command_that_helps() {
        let mut one = [2, 1].map(|minimum| fixture::topic(minimum, &[(Some(1), &[1], &[1])]));
        one[1].topic.name = "u".to_owned();
        let findings = check(&one, 3);
        assert_eq!((findings.len(), findings[0].state), (1, State::Warning));
        assert_eq!(findings[0].evidence, ["t", "u"]);
        assert_eq!(findings[0].help.as_deref(), Some("milena topic alter t u --replication-factor 3"));
        assert!(check(&one, 1).is_empty(), "a single broker can have no second replica");
        let two = fixture::topic(2, &[(Some(1), &[1, 2], &[1, 2])]);
        assert_eq!(check(&[two], 2)[0].state, State::Fine);
    }

    #[test]
    fn the_command_can_be_run_as_it_is_shown() {
        assert_eq!(help(&["-x".to_owned()], 2, 2), "milena topic alter --replication-factor 2 -- -x");
        assert!(help(&vec!["x".repeat(249); 10_000], 3, 3).len() < 128 << 10);
        let demanding = check(&[fixture::topic(3, &[(Some(1), &[1, 2], &[1, 2])])], 2).remove(0);
        assert_eq!(demanding.text, "1 topic with fewer replicas than min.insync.replicas requires");
        assert!(
            demanding.help.is_some_and(|help| help.contains("add 1 broker and run: milena topic alter t"))
        );
    }
}
