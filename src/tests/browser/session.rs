//! The events that a session postpones, which takes the browser's event loop.

use gloo_timers::future::TimeoutFuture;
use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::model::AppState;
use crate::model::startup::StartupContext;
use crate::ui::session::Session;

#[wasm_bindgen_test]
async fn an_input_sent_while_the_page_is_read_is_refused_in_a_notice() {
    let session = Session::new(AppState::new(StartupContext::default()));
    let input = Input::Act(Action::Kill(NodeId(9)));
    let why = session.apply(input.clone()).expect_err("there is no n9");
    {
        let state = session.state();
        assert_eq!(session.apply(input), Ok(()));
        assert_eq!(state.notice(), None);
    }
    TimeoutFuture::new(0).await;
    assert_eq!(session.state().notice().map(|notice| notice.text), Some(why));
}
