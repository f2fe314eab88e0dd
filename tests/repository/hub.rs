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

use super::made::{Part, assert_made, code, read, table};
use super::played::apply;
use super::source::{items, limits};

const MESSAGES: &str = "docs/reference/hub-messages.md";

#[test]
fn the_hubs_document_has_the_messages_of_the_code() {
    let [of_terminals, of_pages] = limits_of_the_hub();
    let of_terminals = format!(
        "{of_terminals}\n| The size of a key, in bytes. A key can't be empty. | {} |\n\
        | The size of a value, in bytes. | {} |\n\
        | The number of keys in the store. | {MAX_STORE_KEYS} |\n\
        | The total size of all keys and values, in bytes. | {MAX_STORE_BYTES} |",
        Key::MAX_BYTES,
        Value::MAX_BYTES
    );
    assert_made("docs/reference/http.md", &[("terminal", terminal()), ("limits", of_terminals)]);
    let parts: [Part; 4] = [
        ("bytes", bytes_of_a_message()),
        ("examples", examples()),
        ("limits", of_pages),
        ("version", format!("The current protocol version is {}.", kvorum_hub_protocol::VERSION)),
    ];
    assert_made(MESSAGES, &parts);
    read_examples();
}

/// A table of consecutive HTTP requests to a new cluster, with their answers.
fn terminal() -> String {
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
        let CurlAnswer { status, body } = ask(&mut playground, path);
        vec![code(path), status.to_string(), code(&body)]
    };
    table(&["Request", "Status", "Response"], paths.into_iter().map(row))
}

fn ask(playground: &mut Playground, request: &str) -> CurlAnswer {
    let (_, path) = request.split_once('/').expect("a path");
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let parameters = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
    let request = StoreRequest { path: path.to_string(), parameters, client: None };
    let mut gateway = Gateway::default();
    let at_once = gateway.start_request(1, &request.into(), playground);
    at_once.unwrap_or_else(|| {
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
fn bytes_of_a_message() -> String {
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
    assert_eq!(whole, kvorum_hub_protocol::write(&message));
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

fn examples() -> String {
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

/// Decodes the document's examples with the types that the hub and the page use.
fn read_examples() {
    let text = read(MESSAGES);
    let mut count = 0;
    for row in text.lines().filter(|line| line.starts_with("| `From") || line.starts_with("| `To"))
    {
        let cells: Vec<&str> = row.split('`').skip(1).step_by(2).collect();
        let [name, message, bytes] = cells[..] else { panic!("{row}") };
        let bytes = bytes.split(' ').map(|byte| u8::from_str_radix(byte, 16).expect("a byte"));
        let bytes: Vec<u8> = bytes.collect();
        let decoded = match name {
            "FromPage" => decode::<FromPage>(&bytes),
            "FromHub" => decode::<FromHub>(&bytes),
            "FromParticipant" => decode::<FromParticipant>(&bytes),
            "ToParticipant" => decode::<ToParticipant>(&bytes),
            _ => panic!("{row}"),
        };
        assert_eq!(decoded, message);
        count += 1;
    }
    assert_eq!(count, 8);
}

fn decode<T: DeserializeOwned + Debug>(bytes: &[u8]) -> String {
    format!(
        "{:?}",
        kvorum_hub_protocol::read::<T>(bytes, LIMITS.participant_message_bytes).expect("a message")
    )
}

/// Two tables: the limits of HTTP requests, and those of pages.
fn limits_of_the_hub() -> [String; 2] {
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
    let table = limits("crates/hub-protocol/src/limits.rs", &values);
    let lines: Vec<&str> = table.lines().collect();
    let (head, rows) = lines.split_at(2);
    let (of_terminals, of_pages) = rows.split_at(3);
    [of_terminals, of_pages].map(|rows| [head, rows].concat().join("\n"))
}

/// The bytes have no names, so another order is another protocol. A line of the list has a file,
/// a type, and its variants or fields.
#[test]
fn variants_and_fields_keep_their_order() {
    for line in include_str!("wire-order.txt").lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let names: Vec<_> = items(words[0], words[1]).into_iter().map(|item| item.name).collect();
        assert_eq!(names, words[2..], "{}", words[1]);
    }
}
