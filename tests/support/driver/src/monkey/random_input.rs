//! Random text for the monkey to enter: valid and invalid console commands, values for input
//! fields, shortcut keys, and links to shared runs.

use std::sync::OnceLock;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::GRAMMAR;

/// All of the app's shortcuts (`src/model/keys/mod.rs`), and some unbound keys.
pub(super) const SHORTCUT_KEYS: &str = " .,nu][zZ+-ahmk/ceijbsrvywdoCDxP123456789gRBf:plt?qQ0@";

const CLUSTER_SIZES: [u64; 5] = [1, 3, 5, 7, 9];

/// Ordinary and awkward values for input fields.
const FIELD_TEXTS: [&str; 14] = [
    "color",
    "blue",
    "",
    " ",
    "3",
    "0",
    "-1",
    "1e9",
    "99999999999999999999",
    "20ms",
    "n2",
    "<b>é\u{1F412}</b>",
    "a\"b\\c'd",
    "leader lives",
];

/// Draws a value for an input field, which is occasionally very long.
pub(super) fn field_text(rng: &mut Rng) -> String {
    if rng.range(0..=29) == 0 {
        return "x".repeat(300);
    }
    rng.pick(&FIELD_TEXTS).copied().unwrap_or_default().to_owned()
}

/// Draws any command of the script language, and corrupts it one time in five.
pub(super) fn any_command(rng: &mut Rng) -> String {
    let Some(form) = rng.pick(GRAMMAR) else { return String::new() };
    let command = if form.name() == "cluster" {
        let size = rng.pick(&CLUSTER_SIZES).copied().unwrap_or(3);
        format!("cluster {size} seed {}", rng.range(0..=99))
    } else {
        randomize_numbers(rng, form.example)
    };

    if rng.range(0..=4) == 0 { corrupt(rng, &command) } else { command }
}

/// Draws a command that acts on the cluster, such as a write or a fault.
pub(super) fn cluster_action(rng: &mut Rng) -> String {
    const ACTIONS: [&str; 8] = [
        "timeout n1",
        "kill n1",
        "set color blue",
        "partition n1 n2 | n3",
        "add n6",
        "clients 3 keys 5 writes 50% every 20ms",
        "chaos 30%",
        "pause n2",
    ];
    let action = rng.pick(&ACTIONS).copied().unwrap_or_default();
    randomize_numbers(rng, action)
}

/// Replaces some of the numbers in a command, including those in node names like `n1`.
fn randomize_numbers(rng: &mut Rng, command: &str) -> String {
    let mut output = String::new();
    let mut digits = String::new();

    // The extra space ends a number that's at the very end of the command.
    for character in command.chars().chain([' ']) {
        if character.is_ascii_digit() {
            digits.push(character);
            continue;
        }

        if !digits.is_empty() {
            let is_node_id = output.ends_with('n');
            // Usually keep the number or choose a small one, but sometimes try a large one.
            let number = match rng.range(0..=9) {
                0..4 => digits.parse().unwrap_or(1),
                4..9 if is_node_id => rng.range(1..=9),
                9 => rng.range(0..=3_000),
                _ => rng.range(0..=30),
            };
            output.push_str(&number.to_string());
            digits.clear();
        }
        output.push(character);
    }
    output.trim_end().to_owned()
}

/// Removes, duplicates, or replaces a random word of a command, or appends garbage to it.
fn corrupt(rng: &mut Rng, command: &str) -> String {
    const MONKEY_EMOJI: &str = "\u{1F412}";
    const GARBAGE: &str = "&\"|->..%#";

    let mut words: Vec<&str> = command.split(' ').collect();
    let index = rng.range(0..=words.len() as u64 - 1) as usize;
    match rng.range(0..=3) {
        0 => drop(words.remove(index)),
        1 => words.insert(index, words[index]),
        2 => words[index] = MONKEY_EMOJI,
        _ => return format!("{command} {}", GARBAGE.repeat(rng.range(1..=40) as usize)),
    }
    words.join(" ")
}

/// Returns the link fragments of some shared runs: a short one, one with a fault, and long ones
/// that take a while to open. The runs are simulated on the first call.
pub(super) fn shared_run_links() -> &'static [String] {
    static LINKS: OnceLock<Vec<String>> = OnceLock::new();
    LINKS.get_or_init(|| {
        let runs = [
            // Nodes, seed, seconds, and first command.
            (5, 42, 2, "set color blue"),
            (3, 7, 5, "kill n1"),
            (5, 1, 60, "clients 5 keys 3 writes 50% every 20ms"),
            (7, 3, 30, "chaos 30%"),
            (9, 9, 90, "clients 3 keys 5 writes 50% every 50ms"),
        ];
        runs.map(|(nodes, seed, seconds, command)| link_to_run(nodes, seed, seconds, command))
            .to_vec()
    })
}

/// Simulates a run that starts with `command` and lasts `seconds`, and returns its link fragment.
fn link_to_run(nodes: u32, seed: u64, seconds: u64, command: &str) -> String {
    let mut playground = Playground::new(nodes, seed);
    for input in [Input::Console(command.to_owned()), Input::Speed(Speed::FASTEST), Input::Play] {
        playground.apply(input).expect("a line of the language");
    }

    while playground.now() < Time::ZERO + Duration::from_secs(seconds) {
        playground.apply(Input::Advance(RealTime::from_millis(1))).expect("time passes");
        // Resume in case a violated property has paused the run.
        playground.apply(Input::Play).expect("it goes on");
    }

    playground.apply(Input::Speed(Speed::default())).expect("any speed");
    playground.bookmark().to_fragment()
}
