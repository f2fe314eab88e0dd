//! The *Faults* drawer.

use kvorum_playground::{Input, Playground};

use crate::cluster::faults::{FaultsDrawer, Props};

async fn drawer_after(command: &str) -> String {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Console(command.to_string())).unwrap();

    let props = Props {
        session: super::session(""),
        network: playground.view().network,
        nodes: Vec::new(),
        leader: None,
        sides: Vec::new(),
        clients: Vec::new(),
        is_cut: false,
        is_broken: false,
        is_open: true,
    };
    super::render::<FaultsDrawer>(props).await
}

#[tokio::test]
async fn a_heartbeat_slower_than_the_election_timeout_gets_a_warning() {
    let warning = "time out between heartbeats";

    assert!(!drawer_after("timing heartbeat 100ms").await.contains(warning));
    assert!(drawer_after("timing heartbeat 200ms").await.contains(warning));
    assert!(drawer_after("timing election 50ms..50ms").await.contains(warning));
}
