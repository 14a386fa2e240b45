//! Waiting for a state that other processes only show when they are asked.

/// Leaves the cores to the nodes before a condition is checked again: most checks start a process. No result may depend on this time.
#[allow(clippy::disallowed_methods, reason = "a condition ends the wait, and no event announces it")]
pub(crate) fn pause() {
    std::thread::sleep(std::time::Duration::from_millis(100));
}
