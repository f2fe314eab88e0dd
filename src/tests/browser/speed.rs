//! Benchmarks of the core's speed in a browser, and of the cost of an hour of history.
//! `cargo xtask bench` reads the JSON that they print. It runs each in its own browser, since one
//! would reuse the memory that another has freed.

use kvorum_board::{Board, FIGURES};
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::search::shard::{Search, Shard, WorkerReport};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::Rule;
use kvorum_script::{Question, Runner, spin};
use wasm_bindgen::JsCast;
use wasm_bindgen_test::{console_log, wasm_bindgen_test};

use super::mounted::{MountedApp, next_frame, text};

/// Milliseconds, to the clock's resolution.
fn now() -> f64 {
    let performance = web_sys::window().and_then(|window| window.performance());
    performance.map_or_else(js_sys::Date::now, |performance| performance.now())
}

#[wasm_bindgen_test]
fn events_per_second() {
    const EVENTS: u32 = 1_000_000;
    let mut runner = Runner::default();
    let busy = include_str!("../../../content/benchmarks/busy.kvorum");
    assert_eq!(runner.run_script(busy), Ok(()));
    let mut run = runner.into_run();
    // Warm up: a browser starts with a baseline compiler, and optimizes hot code later.
    spin(&mut run, u64::from(EVENTS));
    let started = now();
    spin(&mut run, u64::from(EVENTS));
    let seconds = (now() - started).max(1.0) / 1_000.0;
    assert_eq!(run.violation(), None);
    console_log!(r#"{{"events_per_second_wasm": {:.0}}}"#, f64::from(EVENTS) / seconds)
}

/// Measures the answers for Figure 7, its staging, and the answers for 1,000 random boards of five
/// nodes and eight entries.
#[wasm_bindgen_test]
fn the_blackboard() {
    let answer = |text: &str| {
        let started = now();
        let explanation = Board::parse(text).unwrap().explain();
        std::hint::black_box((explanation.ballots(), explanation.unsafe_entries()));
        (now() - started, explanation.is_possible())
    };
    let (answered, _) = answer(FIGURES[1].text);
    let mut playground = Playground::new(5, 1);
    let started = now();
    assert_eq!(playground.apply(Input::Console(format!("logs {}", FIGURES[1].text))), Ok(()));
    let staged = now() - started;
    let mut rng = Rng::new(1, 0);
    let answers: Vec<_> = (0..1_000).map(|_| answer(&random_board(&mut rng))).collect();
    let count = |wanted| answers.iter().filter(|(_, it)| *it == wanted).count();
    let slowest = answers.iter().map(|(took, _)| *took).fold(0.0, f64::max);
    console_log!(
        "{{\"figure_7_answer_ms\": {answered:.1}, \"figure_7_stage_ms\": {staged:.1}, \
         \"board_ms_max\": {slowest:.1}, \"boards_possible\": {}, \"boards_undecided\": {}}}",
        count(Some(true)),
        count(None)
    )
}

/// Measures the time from a click on *Next problem* until the frame after the problem is rendered.
#[wasm_bindgen_test]
async fn next_practice_problem() {
    const PROBLEMS: usize = 100;
    let app = MountedApp::with("paused").await;
    app.click("Lessons").await;
    app.click("Practice").await;
    let mut took = Vec::new();
    while took.len() < PROBLEMS {
        app.find(".practice-kinds li:last-child button").await.click();
        // Any complete answer will do, such as the first radio button or "None of them".
        while app.until("a problem or the summary", || is_on_problem(&app)).await {
            let inputs =
                [".practice .segment input", ".practice-answer > .practice-checkbox input"];
            inputs.iter().find_map(|input| app.all(input).into_iter().next()).unwrap().click();
            app.click("Check answer").await;
            app.find("#practice-feedback").await;
            let next = app.find(".practice-actions > button").await;
            let (is_last, started) = (text(&next) == "See results", now());
            next.click();
            app.is_gone("#practice-feedback").await;
            next_frame().await;
            took.extend((!is_last).then(|| now() - started));
        }
        app.click("Practice menu").await;
    }
    took.sort_by(f64::total_cmp);
    console_log!(r#"{{"practice_next_ms_p95": {:.1}}}"#, took[took.len() * 95 / 100])
}

/// `None` until either a problem or the summary of a set is shown.
fn is_on_problem(app: &MountedApp) -> Option<bool> {
    app.all("#practice-form, .practice-summary").first().map(|shown| shown.tag_name() == "FORM")
}

/// Five logs that branch off each other at random, so that only a search can tell whether they are
/// possible.
fn random_board(rng: &mut Rng) -> String {
    let mut logs = vec![Vec::<u64>::new(); 5];
    for term in 1..=8 {
        let mut log = rng.pick(&logs).unwrap().clone();
        log.truncate(rng.range(0..=10) as usize);
        log.resize((log.len() + rng.range(0..=3) as usize).min(8), term);
        logs[rng.range(0..=4) as usize] = log;
    }
    let row = |log: &Vec<u64>| log.iter().map(|term| format!("{term} ")).collect::<String>() + "-";
    logs.iter().map(row).collect::<Vec<_>>().join("/")
}

/// Measures an hour of five nodes with a workload: the memory of its history, and the times to seek
/// to any instant, to give the first explanation, and to reopen the saved run.
#[wasm_bindgen_test]
fn an_hour_of_history() {
    const HOUR: Duration = Duration::from_secs(3_600);
    const SEEKS: usize = 200;
    let before = memory();
    let mut playground = played(5, HOUR);
    let megabytes = (memory() - before) / 1e6;

    let mut rng = Rng::new(1, 9);
    let (mut took, mut longest) = (Vec::new(), 0.0_f64);
    for _ in 0..SEEKS {
        let started = now();
        let mut input = Input::Seek(Time::from_micros(rng.range(0..=HOUR.as_micros())));
        loop {
            let piece = now();
            assert_eq!(playground.apply(input), Ok(()));
            longest = longest.max(now() - piece);
            if playground.progress().is_none() {
                break;
            }
            input = Input::Advance(RealTime::from_millis(16));
        }
        took.push(now() - started);
    }
    took.sort_by(f64::total_cmp);
    let rewound = format!(
        "{{\"rewind_ms_p95\": {:.1}, \"rewind_ms_median\": {:.1}, \
         \"rewind_piece_ms_max\": {longest:.1}, \"history_mb_per_hour\": {megabytes:.1}, \
         \"history_events_per_hour\": {}}}",
        took[SEEKS * 95 / 100],
        took[SEEKS / 2],
        playground.instant().events.max(end_events(&mut playground)),
    );

    let first = waited(&mut playground, Input::Why(Question::Commit(1)));
    assert!(playground.explanation().is_some_and(|found| found.answer.is_ok()));
    let others = [
        Question::Role(1),
        Question::Term(2),
        Question::Vote(3),
        Question::Key(4, "k1".to_string()),
    ];
    let others = others.map(|question| waited(&mut playground, Input::Why(question)));
    let kept = Box::new(playground.archive());
    let mut reloaded = Playground::new(3, 2);
    let reopened = waited(&mut reloaded, Input::Open(kept));
    assert_eq!(reloaded.instant(), playground.instant());
    let longest = others.into_iter().fold(0.0, f64::max);
    console_log!(
        "{rewound}\n{{\"why_hour_ms\": {first:.0}, \"why_hour_others_ms_max\": {longest:.0}, \
         \"reopen_hour_ms\": {reopened:.0}}}"
    )
}

/// A cluster with a workload, played for `length`.
fn played(nodes: u32, length: Duration) -> Playground {
    let mut playground = Playground::new(nodes, 1);
    let workload =
        include_str!("../../../content/benchmarks/hour.kvorum").lines().last().unwrap_or_default();
    let inputs = [Input::Console(workload.to_string()), Input::Speed(Speed::FASTEST), Input::Play];
    for input in inputs {
        assert_eq!(playground.apply(input), Ok(()));
    }
    while playground.now() < Time::ZERO + length {
        assert_eq!(playground.apply(Input::Advance(RealTime::from_millis(1))), Ok(()));
    }
    playground
}

/// The memory of the history of the largest cluster.
#[wasm_bindgen_test]
fn twenty_minutes_of_51_nodes() {
    let before = memory();
    let playground = played(51, Duration::from_secs(1_200));
    let megabytes = (memory() - before) / 1e6;
    console_log!(
        r#"{{"history_mb_51_nodes": {megabytes:.1}, "history_events_51_nodes": {}}}"#,
        playground.instant().events
    )
}

/// Applies an input, and returns the milliseconds until its job is done.
fn waited(playground: &mut Playground, mut input: Input) -> f64 {
    let started = now();
    while playground.apply(input).is_ok() && playground.progress().is_some() {
        input = Input::Advance(RealTime::from_millis(16));
    }
    now() - started
}

/// Measures the first explanation after half an hour of a busy workload, which replays the run in
/// pieces, and then one at an earlier instant.
#[wasm_bindgen_test]
fn why_in_a_long_branch() {
    const LONG: Duration = Duration::from_secs(1_800);
    let mut playground = Playground::new(5, 1);
    let workload = "clients 5 keys 3 writes 50% every 20ms".to_string();
    for input in [Input::Console(workload), Input::Speed(Speed::FASTEST), Input::Play] {
        assert_eq!(playground.apply(input), Ok(()));
    }
    while playground.now() < Time::ZERO + LONG {
        assert_eq!(playground.apply(Input::Advance(RealTime::from_millis(1))), Ok(()));
    }
    let mut pieces = Vec::new();
    let mut ask = |playground: &mut Playground| {
        let (started, first) = (now(), pieces.len());
        let mut input = Input::Why(Question::Commit(1));
        loop {
            let piece = now();
            assert_eq!(playground.apply(input), Ok(()));
            pieces.push(now() - piece);
            if playground.progress().is_none() {
                break;
            }
            input = Input::Advance(RealTime::from_millis(16));
        }
        (now() - started, pieces.len() - first)
    };
    let (took, count) = ask(&mut playground);
    assert!(playground.explanation().is_some_and(|found| found.answer.is_ok()));
    assert_eq!(playground.apply(Input::Seek(Time::ZERO + LONG / 2)), Ok(()));
    while playground.progress().is_some() {
        assert_eq!(playground.apply(Input::Advance(RealTime::from_millis(16))), Ok(()));
    }
    let (earlier, _) = ask(&mut playground);
    pieces.sort_by(f64::total_cmp);
    console_log!(
        "{{\"why_first_ms\": {took:.0}, \"why_pieces\": {count}, \
         \"why_earlier_ms\": {earlier:.0}, \"why_piece_ms_median\": {:.1}, \
         \"why_piece_ms_p99\": {:.1}, \"why_piece_ms_max\": {:.1}}}",
        pieces[pieces.len() / 2],
        pieces[pieces.len() * 99 / 100],
        pieces[pieces.len() - 1],
    )
}

/// Measures how long shrinking takes, for the counterexamples that a worker finds without each rule
/// in the first seeds.
#[wasm_bindgen_test]
fn finds_made_small() {
    const SEEDS: u64 = 100;
    let mut took = Vec::new();
    for about in &Rule::TABLE {
        let search = Search { most_nodes: 5, ..Search::for_rule(about.rule) };
        let mut found = None;
        let shard = Shard { search, first: 0, stride: 1, end: SEEDS };
        shard.run(&mut |told| match told {
            WorkerReport::Found { .. } => found = Some(now()),
            WorkerReport::Small(_) => took.extend(found.map(|found| now() - found)),
            _ => {}
        });
    }
    took.sort_by(f64::total_cmp);
    let at = |percent: usize| took.get((took.len() * percent / 100).min(took.len() - 1)).copied();
    console_log!(
        r#"{{"shrink_ms_p95": {:.0}, "shrink_ms_median": {:.0}, "shrunk_finds": {}}}"#,
        at(95).unwrap_or_default(),
        at(50).unwrap_or_default(),
        took.len()
    )
}

/// The number of events of the whole hour.
fn end_events(playground: &mut Playground) -> u64 {
    let mut input = Input::SeekEnd;
    while playground.apply(input).is_ok() && playground.progress().is_some() {
        input = Input::Advance(RealTime::from_millis(16));
    }
    playground.instant().events
}

/// The size of the WebAssembly memory in bytes; it never shrinks.
fn memory() -> f64 {
    let memory: js_sys::WebAssembly::Memory = wasm_bindgen::memory().unchecked_into();
    let buffer: js_sys::ArrayBuffer = memory.buffer().unchecked_into();
    f64::from(buffer.byte_length())
}
