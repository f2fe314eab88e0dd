//! `docs/reference/http.md`: example requests with their real answers, and the limits.
//! `docs/reference/hub-messages.md`: example messages with their bytes, and the limits.

use std::fmt::Debug;

use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    FromHub, FromPage, FromParticipant, Gateway, LIMITS, Limits, MAX_STORE_BYTES, MAX_STORE_KEYS,
    Message, OfferedRun, StoreRequest, ToParticipant,
};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::store::{Key, Value};
use kvorum_script::CurlAnswer;
use serde::de::DeserializeOwned;

use super::{Section, assert_up_to_date};
use crate::files::read;
use crate::markdown::{code, table};
use crate::playground::apply;
use crate::source::limits_table;

const MESSAGE_REFERENCE: &str = "docs/reference/hub-messages.md";

#[test]
fn the_http_reference_is_up_to_date() {
    let [http_limits, _] = limit_tables();
    let limits = format!(
        "{http_limits}\n| The size of a key, in bytes. A key can't be empty. | {} |\n\
        | The size of a value, in bytes. | {} |\n\
        | The number of keys in the store. | {MAX_STORE_KEYS} |\n\
        | The total size of all keys and values, in bytes. | {MAX_STORE_BYTES} |",
        Key::MAX_BYTES,
        Value::MAX_BYTES
    );

    let sections = [("terminal", example_requests()), ("limits", limits)];
    assert_up_to_date("docs/reference/http.md", &sections);
}

#[test]
fn the_message_reference_is_up_to_date_and_its_examples_decode() {
    let [_, message_limits] = limit_tables();
    let sections: [Section; 4] = [
        ("bytes", annotated_message()),
        ("examples", example_messages()),
        ("limits", message_limits),
        ("version", format!("The current protocol version is {}.", kvorum_hub_protocol::VERSION)),
    ];
    assert_up_to_date(MESSAGE_REFERENCE, &sections);

    // This reads the document, so it has to wait until the sections have been regenerated.
    assert_example_messages_decode();
}

/// A table of consecutive HTTP requests to a new cluster, with their responses.
fn example_requests() -> String {
    let mut playground = Playground::new(3, 1);
    apply(&mut playground, Input::Speed(Speed::new(1_000)));
    let paths = [
        "/set?key=color&value=blue",
        "/get?key=color",
        "/get?key=color&reads=stale&from=n3",
        "/get?key=size",
        "/set?key=color",
        "/set?key=color&value=red&expected=green",
        "/set?key=city&value=Oslo",
        "/keys",
        "/keys?prefix=c&limit=1",
        "/keys?prefix=c&after=city",
        "/keys?limit=1&offset=1",
        "/delete?key=city",
        "/dump",
        "/health",
        "/cluster",
        "POST /nodes",
        "DELETE /nodes/n4",
    ];
    let row = |path: &str| {
        let CurlAnswer { status, body } = send_request(&mut playground, path);
        vec![code(path), status.to_string(), code(&body)]
    };
    table(&["Request", "Status", "Response"], paths.into_iter().map(row))
}

fn send_request(playground: &mut Playground, request: &str) -> CurlAnswer {
    let (_, path) = request.split_once('/').expect("a path");
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let parameters = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
    let request = StoreRequest { path: path.to_string(), parameters, client: None };
    let mut gateway = Gateway::default();
    let immediate_response = gateway.start_request(1, &request.into(), playground);
    immediate_response.unwrap_or_else(|| {
        loop {
            apply(playground, Input::Advance(RealTime::from_millis(10)));
            if let Some((_, answer)) = gateway.take_responses(playground).pop() {
                return answer;
            }
        }
    })
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(" ")
}

/// A table that explains one message byte by byte.
fn annotated_message() -> String {
    let message =
        FromParticipant::Join { id: "7f3a".to_string(), name: "Ada".to_string(), client: None };
    let version = message.since().to_le_bytes();
    let pieces: [(&[u8], &str); 7] = [
        (&version, "The version that introduced this message, least significant byte first"),
        (&[0], "The index of the `Join` variant in `FromParticipant`"),
        (&[4], "The length of `id`, in bytes"),
        (b"7f3a", "The contents of `id`"),
        (&[3], "The length of `name`, in bytes"),
        (b"Ada", "The contents of `name`"),
        (&[0], "The value of `client`, which is `None`"),
    ];
    let whole: Vec<u8> = pieces.iter().flat_map(|(bytes, _)| bytes.to_vec()).collect();
    assert_eq!(
        whole,
        kvorum_hub_protocol::write(&message),
        "Update `pieces` to match the encoding."
    );

    let rows = pieces.map(|(bytes, meaning)| vec![code(&hex(bytes)), meaning.to_string()]);
    table(&["Bytes", "Meaning"], rows)
}

fn example<T: Message + Debug>(name: &str, message: &T) -> Vec<String> {
    vec![
        code(name),
        code(&format!("{message:?}")),
        code(&hex(&kvorum_hub_protocol::write(message))),
    ]
}

fn example_messages() -> String {
    let parameters = vec![("key".to_string(), "color".to_string())];
    let get = StoreRequest { path: "get".to_string(), parameters, client: None };
    let body = r#"{"value":"blue"}"#.to_string();
    let rows = [
        example("FromPage", &FromPage::Offer { brings: OfferedRun::Nothing, token: String::new() }),
        example("FromHub", &FromHub::Hosted),
        example("FromHub", &FromHub::Ask { ticket: 300, request: get.clone() }),
        example("ToParticipant", &ToParticipant::Welcome { client: Some(1) }),
        example("FromParticipant", &FromParticipant::Request("delete color".to_string())),
        example("FromParticipant", &FromParticipant::Ask(get)),
        example("ToParticipant", &ToParticipant::Answer { status: 200, body }),
        example("FromParticipant", &FromParticipant::Answer { question: 1, choice: 0 }),
    ];
    table(&["Type", "Message", "Bytes"], rows)
}

/// Decodes the document's examples with the types that the server and the app use.
fn assert_example_messages_decode() {
    let text = read(MESSAGE_REFERENCE);
    let mut count = 0;
    for row in text.lines().filter(|line| line.starts_with("| `From") || line.starts_with("| `To"))
    {
        let cells: Vec<&str> = row.split('`').skip(1).step_by(2).collect();
        let [name, message, bytes] = cells[..] else {
            panic!("Give this row of {MESSAGE_REFERENCE} a type, a message, and bytes: {row}")
        };
        let bytes = bytes.split(' ').map(|byte| u8::from_str_radix(byte, 16).expect("a byte"));
        let bytes: Vec<u8> = bytes.collect();
        let decoded = match name {
            "FromPage" => decode::<FromPage>(&bytes),
            "FromHub" => decode::<FromHub>(&bytes),
            "FromParticipant" => decode::<FromParticipant>(&bytes),
            "ToParticipant" => decode::<ToParticipant>(&bytes),
            _ => panic!("Add a match arm that decodes {name}."),
        };
        assert_eq!(decoded, message, "Fix the encoding of {name}, which doesn't round-trip.");
        count += 1;
    }

    assert_eq!(count, 8, "If you added or removed an example, update this count.");
}

fn decode<T: DeserializeOwned + Debug>(bytes: &[u8]) -> String {
    format!(
        "{:?}",
        kvorum_hub_protocol::read::<T>(bytes, LIMITS.participant_message_bytes).expect("a message")
    )
}

/// Two tables: the limits of HTTP requests, and the limits of messages.
fn limit_tables() -> [String; 2] {
    let Limits {
        request_bytes,
        waiting,
        patience,
        host_message_bytes,
        participant_message_bytes,
        participant_messages,
        participants,
        name_letters,
        question_letters,
        choices,
        look_bytes,
    } = LIMITS;
    let values = [
        ("request_bytes", request_bytes.to_string()),
        ("waiting", waiting.to_string()),
        ("patience", format!("{} s", patience.as_secs())),
        ("host_message_bytes", host_message_bytes.to_string()),
        ("participant_message_bytes", participant_message_bytes.to_string()),
        ("participant_messages", participant_messages.to_string()),
        ("participants", participants.to_string()),
        ("name_letters", name_letters.to_string()),
        ("question_letters", question_letters.to_string()),
        ("choices", choices.to_string()),
        ("look_bytes", look_bytes.to_string()),
    ];
    let table = limits_table("crates/hub-protocol/src/limits.rs", &values);
    let lines: Vec<&str> = table.lines().collect();
    let (head, rows) = lines.split_at(2);
    // The first three limits apply to HTTP requests.
    let (http_rows, message_rows) = rows.split_at(3);
    [http_rows, message_rows].map(|rows| [head, rows].concat().join("\n"))
}
