//! Replaying a window of a branch gives the same answers as replaying all of it.

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::Question;
use kvorum_script::recording::RunPosition;
use test_support::sweep;

use super::super::{REPLAY_WORK_PER_PIECE, ReplayWindow, causal_slice};
use super::ask;
use crate::tests::driver::{advance, run_command};
use crate::view::{Speed, Spot};
use crate::{Input, Playground};

/// Everything that can be asked about the nodes.
fn questions(playground: &Playground) -> Vec<Question> {
    let mut questions = Vec::new();
    for node in playground.view().nodes {
        let id = node.id.0;
        let about = [Question::Term, Question::Vote, Question::Role, Question::Commit];
        questions.extend(about.map(|about| about(id)));
        let keys = node.store.iter().map(|(key, _)| key.clone()).chain(["other".to_string()]);
        questions.extend(keys.map(|key| Question::Key(id, key)));
        let entries = node.log.iter().step_by(node.log.len() / 6 + 1);
        questions.extend(entries.map(|entry| Question::Entry(id, entry.index)));
    }
    questions
}

/// Asserts that every question gets the same answer as it does from a replay of the whole branch.
fn assert_answers_match_full_replay(playground: &mut Playground, seed: u64) {
    let run = &playground.context.run;
    let (id, branch, until) = (run.id, run.current, run.playback.position());
    let mut whole = ReplayWindow::full(run.history(), until);
    while !whole.replay.advance_to(&run.history().recording, until, REPLAY_WORK_PER_PIECE) {}

    let spot = |position: RunPosition| Spot { run: id, branch, position };
    for question in questions(playground) {
        let expected = whole.find_cause(&question).map(|cause| causal_slice(&cause, spot));
        let explanation = ask(playground, question.clone());
        assert_eq!(explanation.answer, expected, "seed {seed}, {until:?}: {question}");
    }
}

#[test]
fn a_window_gives_the_same_answers_as_a_full_replay() {
    for seed in 0..sweep::size(2, 12) {
        // Frequent keyframes let a window start well after the beginning of the run.
        let mut playground = Playground::new(3 + (seed % 3) as u32, seed);
        playground.context.run.branches[0].history.keyframe_interval = 3_000;
        playground.apply(Input::Speed(Speed::new(50_000))).unwrap();
        run_command(&mut playground, "clients 4 keys 3 writes 60% every 40ms");
        run_command(&mut playground, "snapshot every 60");
        run_command(&mut playground, if seed % 2 == 0 { "chaos 30%" } else { "chaos 5%" });

        // Play for 24 seconds, with a few commands along the way.
        for second in 1..=24 {
            while playground.now() < Time::ZERO + Duration::from_secs(second) {
                playground.apply(Input::Play).unwrap();
                advance(&mut playground, 1);
            }

            let line = match second {
                3 => "set other one",
                9 => "cas other one two",
                14 => "transfer n2",
                17 => "delete other",
                20 => "add n9",
                _ => continue,
            };
            // The faults may cause a command to be rejected, which is fine.
            let _ = playground.apply(Input::Console(line.to_string()));
        }
        playground.apply(Input::Pause).unwrap();

        assert_answers_match_full_replay(&mut playground, seed);
    }
}
