//! Events that a `Session` postpones. These tests need the browser's event loop.

use gloo_timers::future::TimeoutFuture;
use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::model::AppState;
use crate::model::startup::StartupContext;
use crate::ui::session::Session;

#[wasm_bindgen_test]
async fn an_invalid_input_sent_while_the_state_is_borrowed_is_rejected_later_in_a_notice() {
    let session = Session::new(AppState::new(StartupContext::default()));
    let kill_n9 = Input::Act(Action::Kill(NodeId(9)));
    let reason = session.apply(kill_n9.clone()).expect_err("there is no n9");

    // While the state is borrowed, the session can only postpone the input.
    {
        let state = session.state();
        assert_eq!(session.apply(kill_n9), Ok(()));
        assert_eq!(state.notice(), None);
    }

    // The event loop delivers it.
    TimeoutFuture::new(0).await;
    assert_eq!(session.state().notice().map(|notice| notice.text), Some(reason));
}
