//! The files that `kvorum test` writes: the JUnit report, and the saved run for `kvorum open`.

use kvorum_playground::ViewSource;
use kvorum_trace::Observation;
use roxmltree::{Document, Node};
use test_server::{Client, Server};

use super::{Folder, ROOT, assert_contains_all, votes_twice};

fn elements<'a>(xml: &'a Document<'a>, name: &str) -> Vec<Node<'a, 'a>> {
    xml.descendants().filter(|node| node.has_tag_name(name)).collect()
}

#[test]
fn markup_and_control_characters_from_a_program_are_escaped_in_reports() {
    let program = r#"({ request() { throw new Error("</failure><b a=\"&amp;\">]]>\u001b[2J\u0000\uffff") } })"#;
    let folder = Folder::with_files(&[("a&<\"b>.js", program)]);

    let report = folder.stdout("test a&<\"b>.js --junit result.xml", 1);
    assert!(!report.contains(['\u{1b}', '\0']), "{report:?}");

    // The XML parses, and the file name and the error message are intact.
    let text = folder.read("result.xml");
    let xml = Document::parse(&text).expect(&text);
    let [suite] = elements(&xml, "testsuite")[..] else { panic!("{text}") };
    let [failure] = elements(&xml, "failure")[..] else { panic!("{text}") };
    assert_eq!(suite.attribute("name"), Some("a&<\"b>.js"));
    assert_eq!(failure.parent().and_then(|case| case.attribute("name")), Some("program"));
    assert_eq!(failure.text(), Some(&*report));
    assert_contains_all(&report, &["</failure><b a=\"&amp;\">]]>"]);

    // The totals match the elements.
    for (count, element) in [("tests", "testcase"), ("failures", "failure"), ("skipped", "skipped")]
    {
        assert_eq!(suite.attribute(count), Some(&*elements(&xml, element).len().to_string()));
    }
}

#[test]
fn a_test_that_cannot_run_replaces_the_previous_junit_report() {
    let hangs = "({ start() { new Set({ [Symbol.iterator]: () => ({ next: Object }) }) } })";
    let folder = Folder::with_files(&[("result.xml", "<testsuites/>"), ("hangs.js", hangs)]);
    let junit_error = || {
        let text = folder.read("result.xml");
        let xml = Document::parse(&text).expect(&text);
        elements(&xml, "error").first().and_then(Node::text).expect(&text).to_owned()
    };

    // The JUnit report has the same error as the JSON.
    let report = folder.json("test missing.js --junit result.xml", 2);
    assert_eq!([&report["outcome"], &report["error"]], ["error", &junit_error()]);

    // So does a test that exceeds a limit.
    let mut command = folder.command("test hangs.js --junit result.xml");
    let output = command.env("KVORUM_STEP_SECONDS", "1").output().expect("it starts");
    assert_contains_all(&super::assert_status(output, 2).1, &["took more than 1 s"]);
    assert_contains_all(&junit_error(), &["took more than 1 s"]);
}

#[test]
#[cfg(unix)]
fn a_test_that_gets_killed_leaves_an_error_in_the_junit_report() {
    let folder = Folder::with_files(&[("result.xml", "<testsuites/>")]);

    // The shell notes the process ID that `kvorum` takes over, and the node kills that process.
    folder.add_executable("node", "#!/bin/sh\nkill -9 $(cat pid)");
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", r#"echo $$ > pid; exec "$0" test ./node --junit result.xml"#]);
    shell.arg(folder.command("test").get_program()).current_dir(folder.0.path());

    assert_eq!(shell.output().expect("it starts").status.code(), None);
    assert_contains_all(&folder.read("result.xml"), &["<error message=\"The test didn"]);
}

/// Runs `kvorum open` on a file, and returns the link that it redirects the browser to.
fn opened_link(folder: &Folder, file: &str) -> String {
    let mut command = folder.command("open --no-open --port 0");
    let mut server = Server::start(command.args([file, "--page", ROOT]));
    let first = server.wait_for_first_line();
    let address = first.strip_prefix("Kvorum shows the run at http://localhost:").expect(&first);
    let (port, path) = address.split_once('/').expect(&first);

    let answer =
        Client::from_url(&format!("localhost:{port}")).fetch_ok(&format!("GET /{path}"), "");
    let (_, link) = answer.split_once("url=/#").expect(&answer);
    link.split_once('"').expect(&answer).0.to_owned()
}

#[test]
fn a_saved_run_opens_at_its_violation() {
    let folder = Folder::with_files(&[("raft.js", &votes_twice())]);
    let report = folder.json("test raft.js --runs 20 --save found.kvorum", 1);

    let opened = folder.json(&format!("replay {}", opened_link(&folder, "found.kvorum")), 1);
    assert_eq!(opened["at_us"], report["failure"]["at_us"]);
}

#[test]
fn a_trace_opens_at_its_violation() {
    let folder = Folder::with_files(&[]);

    let link = opened_link(&folder, &format!("{ROOT}/tests/observed/two_leaders.trace"));
    let opened = Observation::of_link(&link).expect("a link to a trace");

    // This is when the second leader appears in the trace.
    assert_eq!(opened.now().as_micros(), 135_000);
}
