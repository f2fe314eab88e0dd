//! The `raft-gaps` example is `raft.js` with a few parts left out.

use kvorum_script::examples::Example;
use kvorum_sim::check::Property;

use super::mistakes::RAFT;
use super::{run_program, run_seed};

fn raft_with_gaps() -> String {
    Example::program("raft-gaps").expect("an example")
}

/// A program's text is part of a run's digest, so the text must stay the same for shared links to
/// work.
#[test]
fn raft_gaps_keeps_its_released_text() {
    assert_eq!(
        kvorum_determinism::digest::Digest::of(raft_with_gaps().as_bytes()).to_string(),
        "517b64111e589a30"
    );
    assert!(kvorum_script::parse_command("program example raft-gaps").is_ok());
}

#[test]
fn raft_gaps_runs_without_errors_but_fails_a_trial() {
    let gaps = &raft_with_gaps();
    let run = run_program(gaps, "set color blue\nexpect answer none").unwrap();

    assert_eq!(run.violation_of(Property::Program), None);
    assert!(run_seed(gaps, 0).finding.is_some());
}

/// Each comment that begins with `GAP` replaces a few lines of `raft.js`, and nothing else differs.
#[test]
fn raft_gaps_differs_from_raft_js_only_in_its_gaps() {
    let gaps = raft_with_gaps();
    let mut parts = gaps.split("// GAP ");
    let mut rest = RAFT.strip_prefix(parts.next().unwrap()).unwrap();

    for part in parts {
        // Skip the gap's comment. The code after it must come next in `raft.js`.
        let lines = part.split_inclusive('\n').skip(1);
        let kept: String = lines.skip_while(|line| line.trim().starts_with("//")).collect();
        let (filling, after) = rest.split_once(&kept).expect(&kept);
        assert!((1..=5).contains(&filling.lines().count()), "{filling}");
        rest = after;
    }

    assert_eq!(rest, "");
}

#[test]
fn raft_js_and_raft_gaps_have_no_line_over_90_characters() {
    let gaps = raft_with_gaps();

    assert_eq!(RAFT.lines().chain(gaps.lines()).find(|line| line.len() > 90), None);
}
