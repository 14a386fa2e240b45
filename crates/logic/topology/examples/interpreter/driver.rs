//! Performs the steps of a case.

use serde_json::Value;
use topology::{BoxError, Header, Record, TestDriver, TestOptions, Topic};

use crate::answer::{Answer, Lines};
use crate::graph::Graph;
use crate::node::{Node, Shown, Word, joined};

pub fn run(case: &Value) -> Lines {
    let answer = Answer::default();
    if let Err(error) = perform(Node(case), &answer) {
        answer.note("error", &error.to_string());
    }
    answer.take()
}

fn perform(case: Node<'_>, answer: &Answer) -> Result<(), BoxError> {
    let topology = Graph::of(case, answer).app.build()?;
    let mut written = answer.describe(topology.describe());
    for node in case.list("nodes").filter(|node| node.verb() == "to_chosen") {
        written.extend([format!("out-{}", node.id()), "shared".into()]);
    }
    let written: Vec<_> = written.iter().map(Topic::new).collect();

    let mut driver = TestDriver::with(&topology, options(case));
    for step in case.list("steps") {
        answer.begin_step();
        if step.has("topic") {
            driver.send_record(step.text("topic"), record(step))?;
        } else if step.has("commit") {
            driver.commit()?;
        } else {
            driver.advance_clock(step.duration("wait"))?;
        }
        for topic in &written {
            driver.read_records(topic)?.iter().for_each(|record| answer.record(topic.name(), record));
        }
    }
    query(case, &driver, answer)?;
    Ok(driver.close()?)
}

/// Notes what queries find in the window stores and session stores of processors.
fn query(case: Node<'_>, driver: &TestDriver, answer: &Answer) -> Result<(), BoxError> {
    fn shown(rows: Vec<(impl Shown, Word)>) -> String {
        rows.iter().map(|(key, value)| joined(&[key, value])).collect()
    }
    let (word, all) = (|text: &str| Some(text.to_owned()), usize::MAX);
    for node in case.list("nodes") {
        let rows = match node.text("op") {
            "store.window" => {
                shown(driver.window_store::<Word, _>(node.id())?.backward().range(word("ab").., .., all)?)
            }
            "store.session" => {
                shown(driver.session_store::<Word, _>(node.id())?.range(word("a")..=word("b"), .., all)?)
            }
            _ => continue,
        };
        answer.note(&format!("queried-{}", node.id()), &rows);
    }
    Ok(())
}

fn options(case: Node<'_>) -> TestOptions {
    let options = TestOptions::new().start_at(case.number("clock"));
    let options = if case.has("manual_commits") { options.manual_commits() } else { options };
    if case.has("empty_caches") { options.cache_bytes_max(0) } else { options }
}

fn record(step: Node<'_>) -> Record<Option<Vec<u8>>, Option<Vec<u8>>> {
    let bytes = |text: &Value| text.as_str().map(Vec::from);
    let header =
        |pair: Node<'_>| Header { key: bytes(&pair.0[0]).unwrap_or_default(), value: bytes(&pair.0[1]) };
    let mut record = Record::new(bytes(&step.0["key"]), bytes(&step.0["value"]), step.number("time"));
    record.headers = step.list("headers").map(header).collect();
    record
}
