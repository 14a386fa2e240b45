//! Reports that the classes of Kafka's clients have encoded (`conformance/golden/telemetry/Reports.java`).

use super::*;

#[derive(Default)]
struct Found(Vec<String>);

impl Reader for Found {
    fn resource(&mut self, name: &str, value: &str) {
        self.0.push(format!("{name}={value}"));
    }

    fn point(&mut self, point: &Point<'_>) {
        let Point { metric, suffix, movement, value, attributes } = point;
        let moves = if movement.is_monotonic { "up" } else { "any" };
        let counts = if movement.is_delta { "delta" } else { "total" };
        let mut shown = format!("{moves} {counts} {metric}{suffix} {:x}", value.to_bits());
        attributes.iter().for_each(|(name, value)| shown.push_str(&format!(" {name}={value}")));
        self.0.push(shown);
    }
}

fn reports() -> impl Iterator<Item = (Vec<u8>, &'static str)> {
    let lines = include_str!("../../testdata/reports.tsv").lines();
    lines.map(|line| {
        let (bytes, contents) = line.split_once('\t').expect("two columns");
        let byte = |at: usize| u8::from_str_radix(&bytes[at..at + 2], 16).expect("a byte");
        ((0..bytes.len()).step_by(2).map(byte).collect(), contents)
    })
}

#[test]
fn reports_of_kafkas_clients_are_read() {
    assert_eq!(reports().count(), 150);
    for (report, contents) in reports() {
        let mut found = Found::default();
        read(&report, &mut found).expect("a report");
        assert_eq!(found.0.join(";"), contents);
    }
}

#[test]
fn the_beginning_of_a_report_is_none() {
    for (report, _) in reports() {
        // The report consists of one to three messages; where one ends, the beginning is a report itself.
        let valid = (0..report.len()).filter(|length| check(&report[..*length]).is_ok()).count();
        assert!(valid <= 3, "{valid}");
    }
}
