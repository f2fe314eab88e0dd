//! Commands and scripts that are typed or pasted into the console, or dropped on the app as a file.

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::MountedApp;

const PAUSED: &str = "seed=42&speed=1000&paused";
const OUTPUT: &str = "[aria-label='Console output']";

/// A script with waits, requests, and names such as `leader`.
const SCRIPT: &str = "timeout n1\nwait leader\nset color blue\nexpect answer ok\nkill leader\n\
                      wait leader for at most 5s\nrestart all\nexpect n1 follows";

/// Runs JavaScript that gets the `text` and an empty `DataTransfer`, `data`.
fn run_with_data_transfer(text: &str, code: &str) {
    let code = format!("const data = new DataTransfer(); {code}");
    Function::new_with_args("text", &code).call1(&JsValue::NULL, &text.into()).expect("it runs");
}

fn paste(text: &str) {
    let code = "data.setData('text/plain', text);
        const paste = { clipboardData: data, bubbles: true, cancelable: true };
        document.querySelector('#console').dispatchEvent(new ClipboardEvent('paste', paste));";
    run_with_data_transfer(text, code);
}

fn drop_file(text: &str) {
    let code = "data.items.add(new File([text], 'story.kvorum'));
        const drop = { dataTransfer: data, bubbles: true, cancelable: true };
        document.body.dispatchEvent(new DragEvent('drop', drop));";
    run_with_data_transfer(text, code);
}

#[wasm_bindgen_test]
async fn a_pasted_script_runs_only_if_every_line_is_valid() {
    let app = MountedApp::mount(PAUSED).await;
    app.click("Console").await;
    app.find("#console").await;

    // A valid script runs to its last line, and leaves the cluster paused.
    paste(SCRIPT);
    app.wait_for_text_in(OUTPUT, "the script has finished").await;
    let last_lines =
        ["done: restart n1", "expect n1 follows", "as expected", "the script has finished"];
    assert_eq!(app.output_since("restart all"), last_lines);
    app.wait_for_text_in("button.play", "Play").await;

    // A typo in line 2 keeps line 1 from running, so n2 isn't killed.
    paste("kill n2\nkil n3");
    let problem = "line 2, column 1: expected a command (see `help` for a list), found `kil`; \
        did you mean `kill n3`?";
    app.wait_for_text_in(OUTPUT, problem).await;
    app.assert_console_prints("restart n2", &["n2 is already running"]).await;
}

#[wasm_bindgen_test]
async fn a_dropped_script_runs_until_it_finishes_is_stopped_or_fails() {
    const PROGRESS: &str = "progress[aria-label='Running the script, line 2 of 2']";
    let app = MountedApp::mount(PAUSED).await;

    // This script runs to its end.
    drop_file(&format!("cluster 3 seed 7\n{SCRIPT}"));
    app.click("Console").await;
    app.wait_for_text_in(OUTPUT, "the script has finished").await;
    app.wait_for_text_in("#card-1", "Follower").await;

    // With all three nodes down, no leader is elected, so this one waits until it's stopped.
    drop_file("kill n1 n2 n3\nwait leader");
    app.find(PROGRESS).await;
    app.click("Stop").await;
    app.wait_for_text_in(OUTPUT, "the script was stopped at line 2").await;
    app.wait_until_gone(PROGRESS).await;

    // This one fails because there is no n9.
    drop_file("restart all\nwait leader\nexpect leader n9");
    app.wait_for_text("Line 3: not as expected: ").await;
}

#[wasm_bindgen_test]
async fn wait_plays_a_paused_cluster_until_its_condition_or_timeout() {
    let app = MountedApp::mount(PAUSED).await;

    // The cluster plays until it has a leader, and then pauses again.
    app.enter_line("wait leader").await;
    app.wait_for_text_in(OUTPUT, "for a leader").await;
    app.wait_for_text_in("button.play", "Play").await;
    app.wait_for_leader().await;

    // The condition can also be a duration.
    app.assert_console_prints("wait 20ms", &["waited 20ms"]).await;

    // There is no n9, so this condition never becomes true.
    let timeout_error = "timed out after waiting 50ms of cluster time for the expected state: \
        there is no node n9";
    app.assert_console_prints("wait until n9 is down for at most 50ms", &[timeout_error]).await;
}

#[wasm_bindgen_test]
async fn curl_commands_get_the_responses_of_the_http_api() {
    let app = MountedApp::mount("seed=42&speed=2000").await;

    let set = r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#;
    app.assert_console_prints(set, &[r#"{"status":"success"}"#]).await;

    let get = r#"curl "http://localhost:8080/get?key=myKey""#;
    app.assert_console_prints(get, &[r#"{"value":"myValue"}"#]).await;

    let missing = r#"curl "http://localhost:8080/get?key=nothing""#;
    app.assert_console_prints(missing, &["HTTP status 404", "Key not found"]).await;
}
