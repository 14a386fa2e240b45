//! Every file in `testdata/scenarios`, run with our controller, and compared with the results of Kafka's.
//!
//! `conformance/golden/controller.py` writes the indented lines.

mod scenario;
mod texts;

use std::path::Path;

use testkit::scenarios;

use scenario::Scenario;

#[test]
fn every_scenario_goes_as_it_did_with_kafka() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/scenarios");
    scenarios::agree(&directory, 25, |kafka| Scenario::default().run(kafka));
}
