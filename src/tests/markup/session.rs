//! Sending inputs to the playground through a `Session`.

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

use crate::model::Event;

#[test]
fn a_step_handles_one_event_and_pauses() {
    let session = super::session("?nodes=3&seed=1");

    assert_eq!(session.apply(Input::Step), Ok(()));

    let view = session.view();
    assert_eq!(view.clock.events, 1);
    assert!(!view.clock.playing);
}

#[test]
fn a_rejected_input_gets_a_notice_only_if_it_was_postponed() {
    let session = super::session("");
    let kill_n9 = Input::Act(Action::Kill(NodeId(9)));

    // Normally, the error is returned to the form that sent the input.
    let reason = session.apply(kill_n9.clone()).expect_err("there is no n9");
    assert_eq!(session.state().notice(), None);

    // A postponed input has no caller to return the error to.
    session.send(Event::Try(kill_n9).postponed());
    assert_eq!(session.state().notice().map(|notice| notice.text), Some(reason));
}
