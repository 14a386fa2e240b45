//! Runs generated topologies, for the comparison with Java's test driver in the suite `streams-operators`.
//!
//! Each line of the input is a case, and gets a line with its answer. `conformance/topologies/README.md` has the formats, and
//! each file here has its counterpart there.

mod aggregates;
mod answer;
mod driver;
mod graph;
mod joins;
mod node;
mod processor_stores;
mod processors;
mod streams;
mod tables;

fn main() -> Result<(), topology::BoxError> {
    for line in std::io::stdin().lines() {
        println!("{}", serde_json::to_string(&driver::run(&serde_json::from_str(&line?)?))?);
    }
    Ok(())
}

/// `cargo xtask golden topologies` has recorded the answers with Kafka 4.4.0.
#[test]
fn each_operator_gives_the_records_of_java() {
    let file = flate2::read::GzDecoder::new(&include_bytes!("../../testdata/java.json.gz")[..]);
    let cases: Vec<(u64, serde_json::Value, answer::Lines)> =
        serde_json::from_str(&std::io::read_to_string(file).unwrap()).unwrap();
    assert!(cases.len() > 50);
    for (seed, case, java) in cases {
        let rust = driver::run(&case);
        for subject in rust.keys().chain(java.keys()) {
            assert_eq!(rust.get(subject), java.get(subject), "{subject} of seed {seed}: {}", case["nodes"]);
        }
    }
}
