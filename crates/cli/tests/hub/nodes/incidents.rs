//! The scripts of `content/incidents/` on processes of `content/programs/nodes/raft.py`.

use suites::incidents::{Engine, real};

#[test]
#[ignore = "needs Python and Node.js"]
fn the_incidents_pass() {
    let on = "python3 content/programs/nodes/raft.py";
    real::assert_all_pass(
        Engine::Python,
        env!("CARGO_BIN_EXE_headless"),
        on,
        env!("CARGO_TARGET_TMPDIR"),
    );
}
