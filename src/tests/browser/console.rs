//! Lines and scripts on the page: typed or pasted into the console, or dropped on the page as a
//! file.

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::MountedApp;

const PAUSED: &str = "seed=42&speed=1000&paused";
const OUTPUT: &str = "[aria-label='Console output']";

/// A script with waits, requests, and names such as `leader`.
const SCRIPT: &str = "timeout n1\nwait leader\nset color blue\nexpect answer ok\nkill leader\n\
                      wait leader for at most 5s\nrestart all\nexpect n1 follows";

/// Runs JavaScript that gets the `text` and an empty `DataTransfer`, `carried`.
fn transfer(text: &str, code: &str) {
    let code = format!("const carried = new DataTransfer(); {code}");
    Function::new_with_args("text", &code).call1(&JsValue::NULL, &text.into()).expect("it runs");
}

fn paste(text: &str) {
    let code = "carried.setData('text/plain', text);
        const paste = { clipboardData: carried, bubbles: true, cancelable: true };
        document.querySelector('#console').dispatchEvent(new ClipboardEvent('paste', paste));";
    transfer(text, code);
}

fn drop_file(text: &str) {
    let code = "carried.items.add(new File([text], 'story.kvorum'));
        const drop = { dataTransfer: carried, bubbles: true, cancelable: true };
        document.body.dispatchEvent(new DragEvent('drop', drop));";
    transfer(text, code);
}

#[wasm_bindgen_test]
async fn a_script_that_is_pasted_runs_line_by_line() {
    let app = MountedApp::with(PAUSED).await;
    app.click("Console").await;
    app.find("#console").await;
    paste(SCRIPT);
    app.shows(OUTPUT, "the script has finished").await;
    let end = ["done: restart n1", "expect n1 follows", "as expected", "the script has finished"];
    assert_eq!(app.output_since("restart all"), end);
    app.shows("button.play", "Play").await;

    // A mistake in any line is found before the first is done.
    paste("kill n2\nkil n3");
    let problem = "line 2, column 1: expected a command (see `help` for a list), found `kil`; \
        did you mean `kill n3`?";
    app.shows(OUTPUT, problem).await;
    app.answers("restart n2", &["n2 is already running"]).await;
}

#[wasm_bindgen_test]
async fn a_script_that_is_dropped_on_the_page_runs_and_can_be_stopped() {
    const PROGRESS: &str = "progress[aria-label='Running the script, line 2 of 2']";
    let app = MountedApp::with(PAUSED).await;
    drop_file(&format!("cluster 3 seed 7\n{SCRIPT}"));
    app.click("Console").await;
    app.shows(OUTPUT, "the script has finished").await;
    app.shows("#card-1", "Follower").await;

    drop_file("kill n1 n2 n3\nwait leader");
    app.find(PROGRESS).await;
    app.click("Stop").await;
    app.shows(OUTPUT, "the script was stopped at line 2").await;
    app.is_gone(PROGRESS).await;

    drop_file("restart all\nwait leader\nexpect leader n9");
    app.sees("Line 3: not as expected: ").await;
}

#[wasm_bindgen_test]
async fn a_line_that_waits_plays_on_until_its_event() {
    let app = MountedApp::with(PAUSED).await;
    app.enter_line("wait leader").await;
    app.shows(OUTPUT, "for a leader").await;
    app.shows("button.play", "Play").await;
    app.leader(None).await;
    app.answers("wait 20ms", &["waited 20ms"]).await;
    let late = "timed out after waiting 50ms of cluster time for the expected state: there is no \
        node n9";
    app.answers("wait until n9 is down for at most 50ms", &[late]).await;
}

#[wasm_bindgen_test]
async fn curl_lines_are_answered_as_over_http() {
    let app = MountedApp::with("seed=42&speed=2000").await;
    let set = r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#;
    app.answers(set, &[r#"{"status":"success"}"#]).await;
    let get = r#"curl "http://localhost:8080/get?key=myKey""#;
    app.answers(get, &[r#"{"value":"myValue"}"#]).await;
    let missing = r#"curl "http://localhost:8080/get?key=nothing""#;
    app.answers(missing, &["HTTP status 404", "Key not found"]).await;
}
