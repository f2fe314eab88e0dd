//! The captions for a request that's still pending after the cluster has changed around it.

use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::director::BeatKind::{NoLeader, Retry, Saved, SteppedDown, Stuck};
use crate::director::Demonstration;
use crate::tests::driver::{run_command, seek};
use crate::{Input, ViewSource};

#[test]
fn a_node_that_rejected_a_write_is_not_said_to_lack_a_leader_once_it_wins() {
    let mut explained_count = 0;
    for seed in 0..sweep::size(8, 200) {
        let mut viewer = Viewer::new(seed);
        viewer.watch_until(NoLeader);

        // The write arrives before the first election is over.
        viewer.run_command("set city Oslo");
        viewer.watch_until(Saved);

        let transcript = viewer.transcript();
        assert!(!transcript.contains("doesn't know the leader"), "{transcript}");
        if transcript.contains(&format!("{} wasn't the leader when it was asked", viewer.leader()))
        {
            explained_count += 1;
        }
    }

    // On at least one seed, the node that rejected the write must have gone on to win.
    assert!(explained_count > 0);
}

#[test]
fn a_write_from_before_a_split_is_not_said_to_have_gone_to_one_side() {
    let mut viewer = Viewer::with_city(1);
    let crashed = viewer.leader();

    // The leader crashes with the only copy of Rome, and only then is the network split.
    viewer.start(Demonstration::LostWrite);
    viewer.split_network();

    viewer.run_command(&format!("restart {crashed}"));
    viewer.watch_until(Stuck);

    assert_eq!(
        viewer.caption(),
        "`city = Rome` is on the side with only 2 of 5 nodes, so it can't be committed there."
    );
}

#[test]
fn a_retry_at_the_same_node_does_not_name_it_as_another() {
    let mut repeated_count = 0;
    for seed in 0..sweep::size(8, 100) {
        let mut viewer = Viewer::new(seed);
        viewer.watch_until(NoLeader);

        viewer.run_command(&format!("set city Oslo via n{}", seed % 5 + 1));
        viewer.watch_until(Saved);

        for (_, beat) in viewer.beats.iter().filter(|(_, beat)| beat.kind == Retry) {
            let (failed_node, _) = beat.text.split_once(' ').unwrap();
            assert!(!beat.text.contains(&format!("tries {failed_node}")), "{}", beat.text);
            repeated_count += u32::from(beat.text.contains("tries it again and is redirected"));
        }
    }

    assert!(repeated_count > 0);
}

#[test]
fn a_leader_is_not_said_to_lack_a_majority_once_the_network_has_healed() {
    let mut viewer = Viewer::with_city(1);
    viewer.split_network();
    viewer.watch_until(SteppedDown);

    // Rewind to just before the leader steps down, when healing comes too late to save it.
    let mut sentences = viewer.playground.sentences(0);
    let stepped_down_at = sentences.rfind(|it| it.text.contains("steps down")).unwrap().at;
    drop(sentences);
    seek(&mut viewer.playground, stepped_down_at.as_micros() - 1);
    run_command(&mut viewer.playground, "heal");
    viewer.beats.clear();
    viewer.playground.apply(Input::Play).unwrap();
    viewer.watch_until(SteppedDown);

    assert!(viewer.caption().contains("in time, so it stepped down"), "{}", viewer.transcript());
}

#[test]
fn a_key_with_a_hidden_difference_is_quoted() {
    let mut viewer = Viewer::with_city(1);
    viewer.run_command("client Ada add");
    let first_line = viewer.playground.sentences(0).next_back().unwrap().id;

    let mut texts = Vec::new();
    for line in [r#"set "town " Bergen"#, r#"get "town ""#, r#"delete "town ""#] {
        run_command(&mut viewer.playground, line);
        while !viewer.playground.is_idle() {
            viewer.playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
            texts.push(viewer.caption().to_string());
        }
    }
    let playground = &viewer.playground;
    texts.extend(playground.request_facts().into_iter().map(|it| it.operation));
    texts.extend(playground.view().log_list.unwrap().rows.into_iter().map(|it| it.text));
    texts.extend(playground.sentences(first_line).map(|it| it.text));

    texts.retain(|text| text.contains("town"));
    assert!(texts.len() > 10);
    texts.retain(|text| !text.contains(r#""town ""#));
    texts.dedup();
    assert_eq!(texts, [""; 0]);
}
