//! How the binary fits into a terminal: its names, shell completion, and colors.

use crate::scratch::{run_with_status, write_file};

#[cfg(unix)]
#[test]
fn the_binary_acts_as_hub_or_headless_when_invoked_by_those_names() {
    use std::os::unix::process::CommandExt;

    use crate::scratch::isolated_command;

    let help_when_named = |name: &str| {
        let output = isolated_command(&["--help"]).arg0(name).output().expect("it starts");
        String::from_utf8(output.stdout).expect("text")
    };

    assert!(help_when_named("/opt/kvorum").contains("kvorum --port 9000"));
    assert!(help_when_named("./hub").contains("--class [<FOLDER>]"));
    assert!(help_when_named("headless").contains("Usage: headless <COMMAND>"));
}

#[test]
fn completion_scripts_are_generated_for_each_shell() {
    for shell in ["bash", "zsh", "fish"] {
        let script = run_with_status(&["completions", shell], 0);

        assert!(script.contains("swarm") && script.contains("kvorum"), "{shell}: {script}");
    }
}

#[test]
fn piped_output_has_no_color_codes() {
    let script = write_file("plain.kvorum", "cluster 3 seed 1\nwait leader\n");

    let output = run_with_status(&["run", &script], 0);

    assert!(output.contains("  ok: ended at "), "{output:?}");
    assert!(!output.contains('\u{1b}'), "{output:?}");
}
