//! The main scenario, from the first leader to a healed partition, in a real browser on the release
//! page.

use driver::stories::{self, FAST_QUERY};
use driver::{Outcome, Site, Window};

#[tokio::test]
async fn a_cluster_survives_its_leader_grows_and_heals() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), stories::check_main_journey)
        .await
}
