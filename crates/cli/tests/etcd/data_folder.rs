//! Tests how a cluster treats whatever is already in its data folder.

use std::fs;

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::live::LiveCluster;
use tempfile::TempDir;

use crate::support::{default_options, run};

/// Asserts that a cluster fails to start, and returns the error message.
async fn start_error(options: Options) -> String {
    format!("{:#}", Cluster::start(options).await.err().expect("the cluster shouldn't start"))
}

#[tokio::test]
async fn a_stored_cluster_resumes_unless_it_is_running_or_damaged() {
    let folder = TempDir::new().unwrap();
    let start_fresh = default_options(&folder, 3).await;
    let resume = Options { deletes_old_data: false, ..start_fresh.clone() };

    let cluster = Cluster::start(start_fresh.clone()).await.unwrap();
    run(&cluster, "wait leader\nset city Oslo\nexpect answer ok").await.unwrap();
    cluster.shut_down().await;
    drop(cluster);

    // The resumed cluster still has the key.
    let cluster = Cluster::start(resume.clone()).await.unwrap();
    run(&cluster, "wait leader\nget city\nexpect answer value Oslo").await.unwrap();

    // A second cluster can't use the folder at the same time, and trying doesn't harm the first.
    for options in [resume.clone(), start_fresh] {
        let error = start_error(options).await;
        assert!(error.contains("is already running"), "{error}");
    }
    run(&cluster, "set city Rome\nexpect answer ok").await.unwrap();
    cluster.shut_down().await;

    // If the cluster's description is damaged, the error suggests starting over.
    fs::write(folder.path().join("cluster.json"), "{}").unwrap();
    let error = start_error(resume).await;
    assert!(error.contains("--new"), "{error}");
}

#[tokio::test]
async fn a_folder_with_unrelated_files_is_rejected_and_left_alone() {
    let folder = TempDir::new().unwrap();
    let notes = folder.path().join("notes.txt");
    fs::write(&notes, "mine").unwrap();
    let options = Options { deletes_old_data: true, ..default_options(&folder, 3).await };

    let error = start_error(options).await;

    assert!(error.contains("Choose another folder"), "{error}");
    assert_eq!(fs::read_to_string(notes).unwrap(), "mine");
}
