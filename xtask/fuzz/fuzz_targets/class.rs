//! Fuzzes the messages exchanged by the app and the Kvorum server. Each input must either be
//! rejected with an error or survive a round trip.
#![no_main]

use std::fmt::Debug;

use kvorum_playground::{Archive, Playground};
use kvorum_server_protocol::{
    ClientRequest, FromPage, FromParticipant, FromServer, ToParticipant, add, read, split, write,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

const MAX_MESSAGE_BYTES: usize = 1_000_000;

/// Decodes a message if the bytes contain one, and asserts that it survives a round trip.
fn decode_and_check<T: Serialize + DeserializeOwned + PartialEq + Debug>(
    bytes: &[u8],
) -> Option<T> {
    let message = read::<T>(bytes, MAX_MESSAGE_BYTES).ok()?;
    assert_eq!(read(&write(&message), MAX_MESSAGE_BYTES).as_ref(), Ok(&message));
    Some(message)
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Some(FromPage::Shows(update)) = decode_and_check(bytes) {
        // Neither the server nor a follower may panic on a malformed run.
        let mut archive: Archive = Playground::new(3, 1).archive();
        let _ = update.note_in(&mut archive);
        let _ = update.for_mirror(&Playground::new(3, 1));
    }

    decode_and_check::<FromServer>(bytes);

    // Any HTTP request is either parsed or rejected.
    let _ = kvorum_api::Route::parse_with_query(&String::from_utf8_lossy(bytes));

    if let Some(FromParticipant::Request(line)) = decode_and_check(bytes)
        && let Ok(request) = ClientRequest::parse(&line)
        // Escapes can make a long line too long.
        && line.len() < 1_000
    {
        assert_eq!(ClientRequest::parse(&request.to_string()).as_ref(), Ok(&request));
    }

    decode_and_check::<ToParticipant>(bytes);

    if let Some(messages) = split(bytes) {
        let mut rejoined = Vec::new();
        for message in &messages {
            add(&mut rejoined, message);
        }
        assert_eq!(rejoined, bytes);
    }
});
