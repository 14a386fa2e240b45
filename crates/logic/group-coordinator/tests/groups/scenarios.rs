//! Every file in `testdata/scenarios`, run on Milena, and compared with the results of Kafka's coordinator.
//!
//! The files come from `conformance/golden/groups/GroupScenarios.java`, which writes the indented lines.

use std::path::Path;

use testkit::scenarios;

use crate::groups::scenario::Scenario;

#[test]
fn every_scenario_goes_as_it_did_with_kafka() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/scenarios");
    scenarios::agree(&directory, 10, |kafka| Scenario::default().run(kafka));
}
