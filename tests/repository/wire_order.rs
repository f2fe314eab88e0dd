//! Messages identify their variants and fields by position rather than by name, so reordering them
//! would break the protocol.

use std::fmt::Debug;

use kvorum_hub_protocol::{FromHub, FromPage, FromParticipant, Message, OfferedRun, ToParticipant};
use serde::de::DeserializeOwned;

use crate::source::items;

#[test]
fn the_variants_and_fields_of_messages_keep_their_order() {
    // Each line lists a file, a type in that file, and the type's variants or fields.
    for line in include_str!("wire-order.txt").lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let file = words[0];
        let type_name = words[1];

        let names: Vec<_> = items(file, type_name).into_iter().map(|item| item.name).collect();

        assert_eq!(
            names,
            words[2..],
            "Restore the order of {type_name} in {file}. If you only renamed something or appended \
             a variant, update tests/repository/wire-order.txt."
        );
    }
}

/// A tab and a server from different releases have to understand each other. The test above can't
/// see a change to the fields inside a variant, so this one checks the bytes.
#[test]
fn released_messages_keep_their_encoding() {
    let offer = FromPage::Offer { brings: OfferedRun::Nothing, token: String::new() };
    assert_encoding(&offer, &[2, 0, 0, 0, 0]);
    assert_encoding(&FromHub::Hosted, &[2, 0, 1]);

    let join = FromParticipant::Join { id: "7f3a".into(), name: "Ada".into(), client: None };
    assert_encoding(&join, b"\x02\x00\x00\x047f3a\x03Ada\x00");
    assert_encoding(&ToParticipant::Welcome { client: Some(1) }, &[2, 0, 0, 1, 1]);

    let request = FromParticipant::Request("delete color".to_string());
    assert_encoding(&request, b"\x03\x00\x03\x0cdelete color");
    let response = ToParticipant::Answer { status: 200, body: "{}".to_string() };
    assert_encoding(&response, b"\x02\x00\x04\xc8\x01\x02{}");

    assert_encoding(&FromParticipant::Answer { question: 1, choice: 0 }, &[2, 0, 2, 1, 0]);
}

/// Asserts that `message` is written as `bytes`, and that those bytes are read as `message`.
fn assert_encoding<T: Message + DeserializeOwned + Debug + PartialEq>(message: &T, bytes: &[u8]) {
    let hint = "Restore this message's encoding, and add a new message instead";
    assert_eq!(kvorum_hub_protocol::write(message), bytes, "{hint}: {message:?}");

    let decoded = kvorum_hub_protocol::read::<T>(bytes, bytes.len());
    assert_eq!(decoded.as_ref(), Ok(message), "{hint}.");
}
