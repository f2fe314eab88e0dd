//! Adding, pausing, killing, and cutting off clients.

use kvorum_script::{Runner, Verbosity};
use kvorum_sim::cluster::{ActorName, MAX_ACTORS};

use super::{actor, continue_run, run};

#[test]
fn a_paused_client_processes_its_response_only_after_resuming() {
    run("client Ada increment counter
         wait until value counter 1 on n1
         client Ada pause
         wait 10s
         expect client Ada read
         client Ada resume
         wait until client Ada saved for at most 30ms");
}

#[test]
fn a_paused_client_retries_a_lost_write_only_after_resuming() {
    run("client Ada increment counter
         wait until client Ada read
         client Ada cut
         wait 300ms
         client Ada pause
         client Ada mend
         wait 10s
         expect no value counter on all
         client Ada resume
         wait until client Ada saved for at most 1s");
}

#[test]
fn a_write_that_is_on_its_way_outlives_its_client() {
    run("client Ada increment counter
         wait until client Ada read
         wait 201ms
         client Ada kill
         wait until value counter 1 on all
         expect client Ada down");
}

#[test]
fn a_client_reaches_only_its_side_of_a_partition() {
    run("partition n1
         client Ada beside n1
         client Bob beside n2
         client Ada increment a
         client Bob increment b
         wait until client Bob saved
         wait 5s
         expect no value a on all
         heal
         wait until client Ada saved");
}

#[test]
fn waiting_for_idle_ignores_routines() {
    run("client Ada watch color\nwait 1s\nwait idle for at most 1ms");
}

#[test]
fn a_removed_client_keeps_its_name_and_its_id_is_not_reused() {
    let mut runner = run("");
    let old_id = actor(runner.run().cluster(), "Ada").id;

    continue_run(&mut runner, "client Ada rename Zoë\nclient Zoë remove\nclient Ada add");

    let cluster = runner.run().cluster();
    assert_eq!(cluster.actor_name(old_id).map(ActorName::as_str), Some("Zoë"));
    assert_ne!(actor(cluster, "Ada").id, old_id);
}

#[test]
fn default_names_last_until_the_cluster_is_full() {
    let mut runner = run("");
    while let Some(name) = runner.run().cluster().next_actor_name() {
        continue_run(&mut runner, &format!("client {name} add"));
    }

    assert_eq!(runner.run().cluster().actors().len(), MAX_ACTORS);
    let failure = runner.run_script("client Ivy add").unwrap_err().to_string();
    assert!(failure.contains("there are 8 clients, which is the maximum"), "{failure}");
}

#[test]
fn a_rejected_action_says_why_and_changes_nothing() {
    let cases = [
        ("", "client Cy pause", "no client named Cy; add one with `client Cy add`"),
        ("", "client ada add", "another client already has that name"),
        ("", "client Ada rename BOB", "another client already has that name"),
        ("", "client Ada resume", "already running"),
        ("", "client Ada stop", "isn't running a routine"),
        ("", "client Ada write report x", "Ada isn't running the `lock` routine"),
        ("", "client Ada transfer a a 5", "two different keys"),
        ("", "client Ada beside n9", "there is no node n9"),
        ("client Ada pause", "client Ada pause", "already paused"),
        ("", "as Cy get a", "there is no client named Cy"),
        ("", "as Ada get a from n9", "there is no node n9"),
        ("client Ada remove", "as Ada get a", "there is no client named Ada"),
        ("client Ada pause", "as Ada get a", "Ada is paused, so resume it first"),
        ("client Ada kill", "as Ada get a", "Ada is down, so restart it first"),
        ("client Ada watch a", "as Ada get a", "Ada is still running a routine"),
        ("as Ada get a &", "client Ada watch a", "while it's waiting for a response"),
        ("client Ada kill", "client Ada watch a", "is down, so restart it first"),
        ("client Ada watch a", "client Ada lock lock", "still running a routine"),
        ("client Ada lock l", "client Ada write l x", "two different keys"),
        ("client Ada lock l\nclient Ada write a 1", "client Ada write a 2", "previous write"),
        ("client Ada lock l\nclient Ada unlock", "client Ada write a 2", "about to release"),
    ];

    for (setup, line, reason) in cases {
        let mut runner = run(setup);
        let digest = runner.run().cluster().digest();

        let failure = runner.run_script(line).unwrap_err().to_string();

        assert!(failure.contains(reason), "{line}: {failure}");
        assert_eq!(runner.run().cluster().digest(), digest, "{line}");
    }
}

#[test]
fn the_event_log_tells_the_story_of_a_fenced_write() {
    let mut runner = Runner::new(Verbosity::default());
    continue_run(&mut runner, suites::recorded::CLIENT_SCRIPTS[1].1);

    let story = runner.take_story();
    let about_clients = story.iter().filter(|line| line.contains("Ada") || line.contains("Bob"));
    let text: String = about_clients.map(|line| format!("{}\n", line.trim_end())).collect();
    expect_test::expect_file!["../../data/fenced-write.txt"].assert_eq(&text);
}
