//! Runs that violate a safety property. They're simulated outside the browser and opened by link.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

/// Simulates a run with the election restriction off, in which a node that lacks a committed entry
/// is elected leader.
pub fn run_with_violation() -> Playground {
    let mut playground = Playground::new(3, 5);
    apply(&mut playground, Input::Speed(Speed::new(1_000)));
    run_for_millis(&mut playground, 600);

    let leader = playground.view().summary.leader.expect("a leader").0;
    let lagging_node = leader % 3 + 1;
    let commands = [
        ("rule election-restriction off".to_owned(), 0),
        (format!("kill n{lagging_node}"), 0),
        ("set color blue".to_owned(), 400),
        (format!("kill n{leader}"), 0),
        (format!("restart n{lagging_node}"), 300),
        (format!("timeout n{lagging_node}"), 400),
    ];
    for (command, wait_millis) in commands {
        apply(&mut playground, Input::Console(command));
        run_for_millis(&mut playground, wait_millis);
    }

    apply(&mut playground, Input::Pause);
    playground
}

/// Returns a relative link that opens [`run_with_violation`].
pub fn link_to_run_with_violation() -> String {
    format!("?#{}", run_with_violation().bookmark().to_fragment())
}

/// Simulates a run with every status that the header can show: a disabled rule, a violated
/// property, a partition, and a lying disk.
pub(super) fn run_with_every_status() -> Playground {
    let mut playground = run_with_violation();
    for command in ["partition n1 | n2 n3", "disk n1 lies", "chaos 2%"] {
        apply(&mut playground, Input::Console(command.to_owned()));
    }

    run_for_millis(&mut playground, 100);
    apply(&mut playground, Input::Pause);
    playground
}

fn run_for_millis(playground: &mut Playground, millis: u64) {
    apply(playground, Input::Play);
    for _ in 0..millis {
        apply(playground, Input::Advance(RealTime::from_millis(1)));
    }
}

fn apply(playground: &mut Playground, input: Input) {
    playground.apply(input).expect("the playground accepts the input");
}
