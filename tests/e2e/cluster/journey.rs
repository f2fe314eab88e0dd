//! The main scenario, from the first leader to a healed partition, in a real browser on the release
//! page.

use driver::stories::{self, FAST};
use driver::{Outcome, Site, Window};

#[tokio::test]
async fn a_cluster_survives_its_leader_grows_and_heals() -> Outcome {
    let site = Site::open().await;
    Window::LAPTOP.visit(&format!("{}{FAST}", site.url()), stories::main_journey).await
}
