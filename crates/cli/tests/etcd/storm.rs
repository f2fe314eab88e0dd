//! A storm on etcd.

use std::time::Duration;

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::fault_injection;
use kvorum_process::fault_injection::{MESSAGE_LATENCY, Plan, Workload};
use kvorum_process::live::LiveCluster;
use tempfile::TempDir;

use crate::options;

/// The second storm finds the keys of the first one, as `kvorum etcd --storm` does with data that
/// was kept.
#[tokio::test]
async fn etcd_passes_a_storm_and_another_one_on_the_same_data() {
    let folder = TempDir::new().unwrap();
    let options = Options { latency: MESSAGE_LATENCY, ..options(&folder, 3).await };
    for (seconds, deletes_old_data) in [(8, true), (1, false)] {
        let cluster =
            Cluster::start(Options { deletes_old_data, ..options.clone() }).await.unwrap();
        let plan = Plan::new(Duration::from_secs(seconds), 1, Workload::LinKv);
        let plan = Plan { has_old_data: !deletes_old_data, liveness_timeout_beats: 120, ..plan };
        let report = fault_injection::run_plan(cluster.clone().into(), &plan).await.unwrap();
        cluster.shut_down().await;
        assert!(!report.has_violation(), "{:?}\n{report}", report.violated_properties);
        assert_eq!(report.passed_properties, ["program", "liveness"]);
        assert!(report.counts.answered > 0, "{report}");
        assert!(!deletes_old_data || !report.counts.faults.is_empty(), "{report}");
        let uses_key_0 =
            ["set 0 ", "get 0 ", "cas 0 "].iter().any(|it| report.recording.contains(it));
        assert_eq!(uses_key_0, deletes_old_data);
    }
}
