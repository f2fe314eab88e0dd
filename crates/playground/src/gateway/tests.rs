use expect_test::expect;

use super::*;

/// Sends a request such as `get?key=city`, and runs the cluster until it has finished.
fn send(playground: &mut Playground, request: &str) -> ApiResponse {
    send_as(playground, request, None)
}

fn send_as(playground: &mut Playground, request: &str, client: Option<ClientId>) -> ApiResponse {
    let mut gateway = Gateway::default();
    let mut finished = gateway.start(call(request, client), playground);
    loop {
        if let Some((_, response)) = finished {
            return response;
        }
        playground.finish_outside_requests().unwrap();
        finished = gateway.take_responses(playground).pop();
    }
}

fn call(request: &str, client: Option<ClientId>) -> Call<()> {
    let route = Route::parse_with_query(request).unwrap();
    Call { request: LiveRequest { client, ..LiveRequest::http(route) }, caller: () }
}

#[test]
fn the_http_endpoints_reflect_a_write() {
    let mut playground = Playground::new(3, 1);

    for (request, status, body, revision) in [
        ("set?key=myKey&value=myValue", 200, r#"{"status":"success"}"#, Some(2)),
        ("get?key=myKey", 200, r#"{"value":"myValue"}"#, Some(2)),
        ("get?key=other", 404, "Key not found", Some(0)),
        ("keys", 200, r#"{"keys":["myKey"]}"#, None),
    ] {
        let response = send(&mut playground, request);
        assert_eq!((response.status(), response.revision), (status, revision.map(Revision)));
        assert_eq!(response.into_text(), body);
    }

    // The cluster's status names the leader and no broken property.
    let response = send(&mut playground, "cluster");
    let leader = playground.view().summary.leader.unwrap();
    assert_eq!(response.status(), 200);
    let body = response.into_text();
    assert!(body.contains(&format!(r#""leader":"{leader}""#)), "{body}");
    assert!(body.contains(r#""broken":[]"#), "{body}");
}

#[test]
fn a_request_is_recorded_under_its_client() {
    let mut playground = Playground::new(3, 1);
    let mut recorded_line = |request: &str, client: Option<ClientId>| {
        send_as(&mut playground, request, client);
        playground.recording().actions.last().unwrap().action.to_string()
    };
    let c1 = ClientId::named(1);

    assert_eq!(recorded_line("set?key=my+city&value=Oslo", c1), "as c1 set \"my city\" Oslo");

    let stale = recorded_line("get?key=my+city&from=n2&reads=stale", c1);
    assert_eq!(stale, "as c1 get \"my city\" from n2 stale");

    // A request without a client gets c2, because c1 is taken.
    assert_eq!(recorded_line("get?key=my+city", None), "as c2 get \"my city\"");
}

#[test]
fn a_write_without_a_majority_times_out_with_503() {
    let mut playground = Playground::new(3, 1);
    act(&mut playground, "kill n1 n2");

    let response = send(&mut playground, "set?key=k&value=v");

    assert_eq!(response.status(), 503);
    expect!["no response within 3s of simulated time, so the write may or may not have happened; check /cluster to see if there is a leader"].assert_eq(&response.into_text());
}

#[test]
fn the_health_check_needs_a_majority_and_an_unpaused_cluster() {
    let mut playground = Playground::new(3, 1);

    for (line, status) in [("kill n1", 200), ("partition n2 | n3", 503), ("heal", 200)] {
        act(&mut playground, line);
        assert_eq!(send(&mut playground, "health").status(), status, "{line}");
    }

    playground.apply(Input::Pause).unwrap();
    assert_eq!(send(&mut playground, "health").status(), 503);
}

#[test]
fn a_paused_cluster_responds_with_503() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Pause).unwrap();

    let response = send(&mut playground, "get?key=k");

    assert_eq!(response, ApiResponse::unavailable(Problem::StandsStill.to_string()));
}

fn act(playground: &mut Playground, line: &str) {
    playground.apply(Input::Console(line.to_string())).unwrap();
}

/// Returns a working cluster whose client has kept trying to write throughout a long outage.
fn after_outage() -> Playground {
    let mut playground = Playground::new(1, 1);
    assert_eq!(send(&mut playground, "set?key=city&value=Oslo").status(), 200);
    act(&mut playground, "kill n1");
    for _ in 0..25 {
        assert_eq!(send(&mut playground, "set?key=city&value=Rome").status(), 503);
    }
    act(&mut playground, "restart n1");
    playground
}

#[test]
fn a_write_is_resent_if_its_session_had_already_expired() {
    let mut playground = after_outage();

    // The client's session expired during the outage, so this only succeeds if the gateway
    // resends it.
    assert_eq!(send(&mut playground, "set?key=city&value=Lima&expected=Oslo").status(), 200);
}

#[test]
fn a_write_is_not_resent_if_its_session_may_have_expired_after_it_was_executed() {
    // After a change to the session timeout or to a clock, the gateway can't tell when the
    // session expired.
    let responses = ["timing session 20s", "clock n1 offset 100s"].map(|experiment| {
        let mut playground = after_outage();
        act(&mut playground, experiment);

        send(&mut playground, "set?key=city&value=Lima").into_text()
    });

    expect![[r#"
        [
            "the session has expired: the write may or may not have happened",
            "the session has expired: the write may or may not have happened",
        ]
    "#]]
    .assert_debug_eq(&responses);
}

#[test]
fn a_removal_that_would_leave_no_running_majority_is_rejected() {
    let mut playground = Playground::new(5, 1);
    act(&mut playground, "kill n5");

    let statuses = ["nodes/n1", "nodes/n3", "nodes/n4", "set?key=k&value=v", "nodes/n5"]
        .map(|request| send(&mut playground, request).status());

    assert_eq!(statuses, [200, 200, 409, 200, 200]);
}

#[test]
fn a_removal_counts_the_ones_that_are_still_in_progress() {
    let mut playground = Playground::new(4, 1);
    act(&mut playground, "kill n4");
    send(&mut playground, "set?key=k&value=v");
    let mut gateway = Gateway::default();

    let [first, second] = [1, 2].map(|node| {
        let finished = gateway.start(call(&format!("nodes/n{node}"), None), &mut playground);
        finished.map(|(_, response)| response.status())
    });

    assert_eq!([first, second], [None, Some(409)]);
}

#[test]
fn the_health_check_fails_whenever_a_write_would() {
    for faults in
        [&["kill n3", "remove n1"][..], &["network latency 2s"], &["disk n1 full", "disk n2 full"]]
    {
        let mut playground = Playground::new(3, 1);
        send(&mut playground, "set?key=k&value=v");
        faults.iter().for_each(|fault| act(&mut playground, fault));
        assert_eq!(send(&mut playground, "set?key=k&value=w").status(), 503, "{faults:?}");

        assert_eq!(send(&mut playground, "health").status(), 503, "{faults:?}");
    }
}
