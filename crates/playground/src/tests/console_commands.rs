//! Commands that are typed into the console.

use expect_test::expect;

use super::*;

#[test]
fn curl_commands_in_the_console_get_the_same_responses_as_over_http() {
    let mut playground = Playground::new(5, 3);
    play_for_millis(&mut playground, 500);

    run_command(&mut playground, r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#);
    play_for_millis(&mut playground, 500);
    run_command(&mut playground, r#"curl "http://localhost:8080/get?key=myKey""#);
    play_for_millis(&mut playground, 500);
    run_command(&mut playground, r#"curl "http://localhost:8080/get?key=other""#);
    play_for_millis(&mut playground, 500);

    let output = playground.console(0).filter(|line| line.kind != ConsoleKind::Input);
    let output: Vec<&str> = output.map(|line| line.text.as_str()).collect();
    let expected =
        [r#"{"status":"success"}"#, r#"{"value":"myValue"}"#, "HTTP status 404", "Key not found"];
    assert_eq!(output, expected);
}

#[test]
fn curl_commands_support_compare_and_swap_listing_deletion_and_membership_changes() {
    let mut playground = Playground::new(3, 3);
    for (arguments, expected_response) in [
        ("'URL/set?key=a&value=1'", r#"{"status":"success"}"#),
        ("'URL/set?key=a&value=2&expected=0'", "not changed: the value is 1"),
        ("'URL/keys?prefix=a'", r#"{"keys":["a"]}"#),
        ("'URL/delete?key=a'", r#"{"status":"success"}"#),
        ("-X POST URL/nodes", r#"{"status":"success","node":"n4"}"#),
        ("-X DELETE URL/nodes/n4", r#"{"status":"success"}"#),
    ] {
        let line =
            format!("curl {arguments}").replace("URL", "http://localhost:8080").replace('\'', "\"");
        playground.apply(Input::Console(line)).unwrap();
        play_for_millis(&mut playground, 1_000);

        assert_eq!(playground.console(0).last().unwrap().text, expected_response);
    }
}

#[test]
fn an_invalid_command_reports_an_error_and_leaves_the_cluster_unchanged() {
    let mut playground = Playground::new(3, 1);
    let before = playground.run().cluster().digest();

    let problem = try_command(&mut playground, "kill n9").unwrap_err();
    assert_eq!(problem.to_string(), "there is no node n9");

    // The value is missing.
    let problem = try_command(&mut playground, "set k").unwrap_err();
    expect![
        "line 1, column 6: expected a value of at most 65536 bytes, but reached the end of the line"
    ]
    .assert_eq(&problem.to_string());

    assert_eq!(playground.run().cluster().digest(), before);
    // The console shows both commands and both errors.
    assert_eq!(playground.console(0).count(), 4);
}
