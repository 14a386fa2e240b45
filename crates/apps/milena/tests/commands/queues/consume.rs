//! `milena consume --share`.

use super::{done, queue};

#[test]
fn a_worker_accepts_what_it_has_printed_and_nothing_else() {
    let node = queue(4);
    let work = |options: &str| done(&node, &format!("consume jobs --share workers {options}"));
    assert_eq!(work("-c 1 -X max.poll.records=3 -f %o,%k,%s,%h"), "0,k0,v0,h=x");
    // A socket whose writing end is shut down refuses output, whichever processes have inherited its peer.
    let (output, _peer) = std::os::unix::net::UnixStream::pair().expect("sockets");
    output.shutdown(std::net::Shutdown::Write).expect("shut down");
    let mut unread = node.command(&["consume", "jobs", "--share", "workers"]);
    unread.stdout(std::os::fd::OwnedFd::from(output)).status().expect("it ends");
    assert_eq!(work("--exit-at-end"), "v1\nv2\nv3\n");
    done(&node, "group reset readers -t jobs --to-earliest --execute");
    node.refused(&["consume", "jobs", "--share", "readers"], 3, "not a share group");
    node.refused(&["consume", "jobs", "--share", "workers", "--key", "k1"], 2, "--key");
}
