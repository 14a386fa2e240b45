//! Fills `corpus/client_reports` from reports that the classes of Kafka's clients have encoded:
//! `crates/logic/telemetry/testdata/reports.tsv`.

use std::fs;
use std::path::Path;

fn main() -> std::io::Result<()> {
    let folder = Path::new("corpus/client_reports");
    fs::create_dir_all(folder)?;
    let text = fs::read_to_string("../crates/logic/telemetry/testdata/reports.tsv")?;
    for (number, line) in text.lines().enumerate() {
        let digits = line.split('\t').next().unwrap_or_default();
        let byte = |at: usize| digits.get(at..at + 2).and_then(|pair| u8::from_str_radix(pair, 16).ok());
        let report: Vec<u8> = (0..digits.len()).step_by(2).filter_map(byte).collect();
        fs::write(folder.join(number.to_string()), report)?;
    }
    Ok(())
}
