//! Golden scripts in the style of toyDB, which test a few Raft nodes without the simulator.
//!
//! A script drives the nodes by hand. Below each command is its output: the node's notes and their
//! reasons, its writes, the messages that it sends or holds back, and its new state. `host.rs`
//! lists the commands, and `text.rs` formats messages and states.
//!
//! `UPDATE_EXPECT=1 cargo test --test library raft_scripts` records the output again. Review the
//! diff before you commit it.

mod host;
mod text;

use std::fs;
use std::path::Path;

use expect_test::expect_file;

/// Runs the script and compares its output with the recorded one.
fn assert_output_matches_recording(name: &str) {
    let folder = Path::new(crate::ROOT).join("tests/data/raft_scripts");
    let path = folder.join(name).with_extension("txt");
    let script = fs::read_to_string(&path).expect("a script can be read");

    let output = goldenscript::generate(&mut host::Host::default(), &script);
    let output = output.unwrap_or_else(|error| panic!("{name}: {error}"));

    expect_file![path].assert_eq(&output);
}

/// Defines a test for each script, so that a failure names it, and a test that none is missing.
macro_rules! scripts {
    ($($name:ident)*) => {
        $(
            #[test]
            fn $name() {
                assert_output_matches_recording(stringify!($name));
            }
        )*

        #[test]
        fn every_script_file_has_a_test() {
            let folder = Path::new(crate::ROOT).join("tests/data/raft_scripts");
            let mut script_names: Vec<String> = test_support::folder::list_entries(folder)
                .into_iter()
                .filter(|path| path.extension().is_some_and(|extension| extension == "txt"))
                .filter_map(|path| Some(path.file_stem()?.to_str()?.to_string()))
                .collect();
            script_names.sort();

            assert_eq!(script_names, [$(stringify!($name)),*]);
        }
    };
}

scripts! {
    disk
    election
    membership
    pre_vote
    reads
    replication
    snapshot
    transfer
}
