//! A storm on etcd.

use std::time::Duration;

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::fault_injection;
use kvorum_process::fault_injection::{LATENCY, Plan, Workload};
use kvorum_process::live::Live;
use tempfile::TempDir;

use crate::options;

/// The second storm finds the keys of the first one, as `kvorum etcd --storm` does with data that
/// was kept.
#[tokio::test]
async fn etcd_passes_a_storm_and_another_one_on_the_same_data() {
    let folder = TempDir::new().unwrap();
    let options = Options { latency: LATENCY, ..options(&folder, 3).await };
    for (seconds, is_new) in [(8, true), (1, false)] {
        let cluster = Cluster::start(Options { is_new, ..options.clone() }).await.unwrap();
        let plan = Plan::new(Duration::from_secs(seconds), 1, Workload::LinKv);
        let plan = Plan { has_old_data: !is_new, patience: 120, ..plan };
        let report = fault_injection::play(cluster.clone().into(), &plan).await.unwrap();
        cluster.end().await;
        assert!(!report.is_broken(), "{:?}\n{report}", report.broken);
        assert_eq!(report.holding, ["program", "liveness"]);
        assert!(report.counts.answered > 0, "{report}");
        assert!(!is_new || !report.counts.faults.is_empty(), "{report}");
        let uses_key_0 =
            ["set 0 ", "get 0 ", "cas 0 "].iter().any(|it| report.recording.contains(it));
        assert_eq!(uses_key_0, is_new);
    }
}
