//! Tests fault-injection runs on etcd.

use std::time::Duration;

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::fault_injection;
use kvorum_process::fault_injection::{MESSAGE_LATENCY, Plan, Workload};
use kvorum_process::live::LiveCluster;
use tempfile::TempDir;

use crate::support::default_options;

/// The second run finds the first one's keys, as `kvorum etcd --storm` does when it keeps its data.
#[tokio::test]
async fn etcd_passes_fault_injection_with_both_fresh_and_existing_data() {
    let folder = TempDir::new().unwrap();
    let options = Options { latency: MESSAGE_LATENCY, ..default_options(&folder, 3).await };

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
        if deletes_old_data {
            // Only the first run is long enough to be sure of a fault.
            assert!(!report.counts.faults.is_empty(), "{report}");
        }

        // The second run uses new keys, because it doesn't know the old keys' values.
        let uses_key_0 =
            ["set 0 ", "get 0 ", "cas 0 "].iter().any(|text| report.recording.contains(text));
        assert_eq!(uses_key_0, deletes_old_data);
    }
}
