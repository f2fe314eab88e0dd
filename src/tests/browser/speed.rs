//! Benchmarks of the core's speed in a browser, and of the cost of an hour of history.
//! `cargo xtask bench` reads the JSON that they print. It runs each in its own browser, since one
//! would reuse the memory that another has freed.

use kvorum_board::{Board, FIGURES};
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::Rule;
use kvorum_script::{Question, Runner, spin};
use kvorum_search::Search;
use kvorum_search::background::shard::{Shard, WorkerReport};
use wasm_bindgen::JsCast;
use wasm_bindgen_test::{console_log, wasm_bindgen_test};
use web_sys::HtmlElement;

use super::mounted::{MountedApp, next_frame, text};

/// The current time, from the browser's most precise clock.
fn now_ms() -> f64 {
    let performance = web_sys::window().and_then(|window| window.performance());
    performance.map_or_else(js_sys::Date::now, |performance| performance.now())
}

/// Measures how many events of a busy cluster the simulator handles per second.
#[wasm_bindgen_test]
fn events_per_second() {
    const EVENTS: u32 = 1_000_000;
    let mut runner = Runner::default();
    let busy = include_str!("../../../content/benchmarks/busy.kvorum");
    assert_eq!(runner.run_script(busy), Ok(()));
    let mut run = runner.into_run();

    // Warm up: a browser starts with a baseline compiler, and optimizes hot code later.
    spin(&mut run, u64::from(EVENTS));

    let started = now_ms();
    spin(&mut run, u64::from(EVENTS));
    let seconds = (now_ms() - started).max(1.0) / 1_000.0;

    assert_eq!(run.violation(), None);
    console_log!(r#"{{"events_per_second_wasm": {:.0}}}"#, f64::from(EVENTS) / seconds)
}

/// Measures how long the blackboard takes to analyze Figure 7 of the Raft paper, to load it into a
/// cluster, and to analyze 1,000 random boards of five nodes and up to eight entries.
#[wasm_bindgen_test]
fn the_blackboard() {
    // Returns the milliseconds taken, and whether Raft could produce these logs, if known.
    let time_analysis = |text: &str| {
        let started = now_ms();
        let explanation = Board::parse(text).unwrap().explain();
        std::hint::black_box((explanation.ballots(), explanation.unsafe_entries()));
        (now_ms() - started, explanation.is_possible())
    };

    let (analysis_ms, _) = time_analysis(FIGURES[1].text);

    let mut playground = Playground::new(5, 1);
    let started = now_ms();
    assert_eq!(playground.apply(Input::Console(format!("logs {}", FIGURES[1].text))), Ok(()));
    let load_ms = now_ms() - started;

    let mut rng = Rng::new(1, 0);
    let results: Vec<_> = (0..1_000).map(|_| time_analysis(&random_board(&mut rng))).collect();
    let count = |wanted| results.iter().filter(|(_, is_possible)| *is_possible == wanted).count();
    let slowest = results.iter().map(|(took_ms, _)| *took_ms).fold(0.0, f64::max);

    console_log!(
        "{{\"figure_7_answer_ms\": {analysis_ms:.1}, \"figure_7_stage_ms\": {load_ms:.1}, \
         \"board_ms_max\": {slowest:.1}, \"boards_possible\": {}, \"boards_undecided\": {}}}",
        count(Some(true)),
        count(None)
    )
}

/// Measures the time from a click on *Next problem* until the frame after the problem is rendered.
#[wasm_bindgen_test]
async fn next_practice_problem() {
    const PROBLEMS: usize = 100;
    let app = MountedApp::mount("paused").await;
    app.click("Lessons").await;
    app.click("Practice").await;

    let mut took_ms = Vec::new();
    while took_ms.len() < PROBLEMS {
        app.find(".practice-kinds li:last-child button").await.click();
        // Any complete answer will do, such as the first radio button or "None of them".
        while app.wait_for("a problem or the summary", || is_on_problem(&app)).await {
            let inputs =
                [".practice .segment input", ".practice-answer > .practice-checkbox input"];
            inputs.iter().find_map(|input| app.all(input).into_iter().next()).unwrap().click();
            app.click("Check answer").await;
            app.find("#practice-feedback").await;

            // Time the click, unless it leads to the summary instead of another problem.
            let next = app.wait_for("the button that moves on", || next_button(&app)).await;
            let is_last = text(&next) == "See results";
            let started = now_ms();
            next.click();
            app.wait_until_gone("#practice-feedback").await;
            next_frame().await;
            if !is_last {
                took_ms.push(now_ms() - started);
            }
        }
        app.click("Practice menu").await;
    }

    took_ms.sort_by(f64::total_cmp);
    console_log!(r#"{{"practice_next_ms_p95": {:.1}}}"#, took_ms[took_ms.len() * 95 / 100])
}

/// The button that leaves a checked problem for the next one or for the summary.
fn next_button(app: &MountedApp) -> Option<HtmlElement> {
    let buttons = app.all(".practice-actions > button");
    buttons.into_iter().find(|button| ["Next problem", "See results"].contains(&&*text(button)))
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

    let before = memory_bytes();
    let mut playground = play_workload(5, HOUR);
    let megabytes = (memory_bytes() - before) / 1e6;

    // Seek to random moments.
    let mut rng = Rng::new(1, 9);
    let mut took_ms = Vec::new();
    let mut pieces = Vec::new();
    for _ in 0..SEEKS {
        let seek = Input::Seek(Time::from_micros(rng.range(0..=HOUR.as_micros())));
        took_ms.push(time_job_in_pieces(&mut playground, seek, &mut pieces));
    }
    let longest = pieces.into_iter().fold(0.0, f64::max);
    took_ms.sort_by(f64::total_cmp);
    let seek_json = format!(
        "{{\"rewind_ms_p95\": {:.1}, \"rewind_ms_median\": {:.1}, \
         \"rewind_piece_ms_max\": {longest:.1}, \"history_mb_per_hour\": {megabytes:.1}, \
         \"history_events_per_hour\": {}}}",
        took_ms[SEEKS * 95 / 100],
        took_ms[SEEKS / 2],
        playground.instant().events.max(seek_to_end_and_count_events(&mut playground)),
    );

    // Ask for a first explanation, and then for four other kinds.
    let first = time_job_ms(&mut playground, Input::Why(Question::Commit(1)));
    assert!(playground.explanation().is_some_and(|found| found.answer.is_ok()));
    let others = [
        Question::Role(1),
        Question::Term(2),
        Question::Vote(3),
        Question::Key(4, "k1".to_string()),
    ];
    let others = others.map(|question| time_job_ms(&mut playground, Input::Why(question)));

    // Reopen the run, as the app does after a reload.
    let archive = Box::new(playground.archive());
    let mut reloaded = Playground::new(3, 2);
    let reopened = time_job_ms(&mut reloaded, Input::open(*archive));
    assert_eq!(reloaded.instant(), playground.instant());

    let longest = others.into_iter().fold(0.0, f64::max);
    console_log!(
        "{seek_json}\n{{\"why_hour_ms\": {first:.0}, \"why_hour_others_ms_max\": {longest:.0}, \
         \"reopen_hour_ms\": {reopened:.0}}}"
    )
}

/// A cluster with a workload, played for `length`.
fn play_workload(nodes: u32, length: Duration) -> Playground {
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

/// Measures how much memory the history of the largest possible cluster takes.
#[wasm_bindgen_test]
fn twenty_minutes_of_51_nodes() {
    let before = memory_bytes();
    let playground = play_workload(51, Duration::from_secs(1_200));
    let megabytes = (memory_bytes() - before) / 1e6;

    console_log!(
        r#"{{"history_mb_51_nodes": {megabytes:.1}, "history_events_51_nodes": {}}}"#,
        playground.instant().events
    )
}

/// Applies an input, and returns the milliseconds until its job is done.
fn time_job_ms(playground: &mut Playground, mut input: Input) -> f64 {
    let started = now_ms();
    while playground.apply(input).is_ok() && playground.progress().is_some() {
        input = Input::Advance(RealTime::from_millis(16));
    }
    now_ms() - started
}

/// Applies an input, and returns the milliseconds until its job is done. A long job runs in pieces,
/// one per frame, and the duration of each is added to `pieces_ms`.
fn time_job_in_pieces(
    playground: &mut Playground,
    mut input: Input,
    pieces_ms: &mut Vec<f64>,
) -> f64 {
    let started = now_ms();
    loop {
        let piece_started = now_ms();
        assert_eq!(playground.apply(input), Ok(()));
        pieces_ms.push(now_ms() - piece_started);
        if playground.progress().is_none() {
            return now_ms() - started;
        }
        input = Input::Advance(RealTime::from_millis(16));
    }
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

    // Ask at the end of the run.
    let mut pieces = Vec::new();
    let why = || Input::Why(Question::Commit(1));
    let took_ms = time_job_in_pieces(&mut playground, why(), &mut pieces);
    let piece_count = pieces.len();
    assert!(playground.explanation().is_some_and(|found| found.answer.is_ok()));

    // Ask again halfway through it.
    assert_eq!(playground.apply(Input::Seek(Time::ZERO + LONG / 2)), Ok(()));
    while playground.progress().is_some() {
        assert_eq!(playground.apply(Input::Advance(RealTime::from_millis(16))), Ok(()));
    }
    let earlier = time_job_in_pieces(&mut playground, why(), &mut pieces);

    pieces.sort_by(f64::total_cmp);
    console_log!(
        "{{\"why_first_ms\": {took_ms:.0}, \"why_pieces\": {piece_count}, \
         \"why_earlier_ms\": {earlier:.0}, \"why_piece_ms_median\": {:.1}, \
         \"why_piece_ms_p99\": {:.1}, \"why_piece_ms_max\": {:.1}}}",
        pieces[pieces.len() / 2],
        pieces[pieces.len() * 99 / 100],
        pieces[pieces.len() - 1],
    )
}

/// Measures how long it takes to shrink a counterexample. It disables each Raft rule in turn,
/// and times every counterexample that the first 100 seeds produce.
#[wasm_bindgen_test]
fn finds_made_small() {
    const SEEDS: u64 = 100;
    let mut took_ms = Vec::new();
    for about in &Rule::TABLE {
        let search = Search { max_nodes: 5, ..Search::for_rule(about.rule) };
        let mut found_at = None;
        let shard = Shard { search, first: 0, stride: 1, end: SEEDS };
        shard.run(&mut |report| match report {
            WorkerReport::Found { .. } => found_at = Some(now_ms()),
            WorkerReport::Small(_) => took_ms.extend(found_at.map(|start| now_ms() - start)),
            _ => {}
        });
    }

    took_ms.sort_by(f64::total_cmp);
    let percentile = |percent: usize| {
        took_ms.get((took_ms.len() * percent / 100).min(took_ms.len() - 1)).copied()
    };
    console_log!(
        r#"{{"shrink_ms_p95": {:.0}, "shrink_ms_median": {:.0}, "shrunk_finds": {}}}"#,
        percentile(95).unwrap_or_default(),
        percentile(50).unwrap_or_default(),
        took_ms.len()
    )
}

/// Returns the number of events in the whole run.
fn seek_to_end_and_count_events(playground: &mut Playground) -> u64 {
    let mut input = Input::SeekEnd;
    while playground.apply(input).is_ok() && playground.progress().is_some() {
        input = Input::Advance(RealTime::from_millis(16));
    }
    playground.instant().events
}

/// The size of the WebAssembly memory in bytes; it never shrinks.
fn memory_bytes() -> f64 {
    let memory: js_sys::WebAssembly::Memory = wasm_bindgen::memory().unchecked_into();
    let buffer: js_sys::ArrayBuffer = memory.buffer().unchecked_into();
    f64::from(buffer.byte_length())
}
