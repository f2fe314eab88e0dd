//! The main scenario, from the first election to a healed partition.

use driver::stories::{self, FAST_QUERY};
use driver::{Outcome, Site, Window};

#[tokio::test]
async fn a_cluster_survives_a_leader_crash_a_new_node_and_a_partition() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), stories::check_main_journey)
        .await
}
