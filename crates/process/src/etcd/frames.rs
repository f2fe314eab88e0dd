//! Incrementally splits the two kinds of streams between etcd members into frames.
//!
//! A `message` stream carries whole, length-prefixed messages. A `msgapp` stream (`msgappv2` in
//! etcd's source) carries only appends, and most of them omit the fields that follow from the
//! previous one. Its reader therefore keeps state, and dropping one frame would corrupt the next.
//! [`Frame::encode_in_full`] encodes an append with all its fields.

use axum::body::Bytes;
use kvorum_trace::RaftMessage;
use prost::Message as _;

use super::raftpb::{MSG_APP, Message};

/// etcd itself rejects longer frames.
const MAX_FRAME_BYTES: u64 = 512 * 1024 * 1024;

// The first byte of each frame in an append stream gives its type.
const KEEPALIVE_FRAME: u8 = 0;
const ABBREVIATED_FRAME: u8 = 1;
const FULL_FRAME: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamKind {
    Message,
    Append,
}

/// One frame: its exact bytes, and the decoded message.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    pub bytes: Bytes,
    content: Content,
}

#[derive(Clone, Debug, PartialEq)]
enum Content {
    Keepalive,
    Message(Box<Message>),
    /// Bytes that could not be decoded, and everything after them.
    Undecoded,
}

/// Yields each frame of a stream as soon as it is complete. After a decoding error, all buffered
/// bytes form one undecoded frame.
#[derive(Debug)]
pub struct FrameDecoder {
    stream: StreamKind,
    buffer: Vec<u8>,
    /// The term of the previous message, which an abbreviated append omits.
    term: u64,
    /// The index that the previous message ended at, which an abbreviated append continues from.
    index: u64,
    has_failed: bool,
}

/// A cursor over the buffered bytes.
struct ByteCursor<'a> {
    bytes: &'a [u8],
    position: usize,
}

enum FrameError {
    Incomplete,
    Malformed,
}

impl<'a> ByteCursor<'a> {
    fn take(&mut self, length: usize) -> Result<&'a [u8], FrameError> {
        let part = self.bytes[self.position..].get(..length).ok_or(FrameError::Incomplete)?;
        self.position += length;
        Ok(part)
    }

    fn read_u64(&mut self) -> Result<u64, FrameError> {
        let bytes = self.take(8)?.try_into().map_err(|_| FrameError::Malformed)?;
        Ok(u64::from_be_bytes(bytes))
    }

    /// Reads and decodes a length-prefixed protobuf message.
    fn read_protobuf<M: prost::Message + Default>(&mut self) -> Result<M, FrameError> {
        let length = self.read_u64()?;
        if length > MAX_FRAME_BYTES {
            return Err(FrameError::Malformed);
        }
        let length = usize::try_from(length).map_err(|_| FrameError::Malformed)?;
        M::decode(self.take(length)?).map_err(|_| FrameError::Malformed)
    }
}

impl FrameDecoder {
    pub fn new(stream: StreamKind) -> Self {
        Self { stream, buffer: Vec::new(), term: 0, index: 0, has_failed: false }
    }

    /// Buffers received bytes.
    pub fn push_bytes(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the buffered bytes that haven't been yielded as a frame.
    pub(super) fn into_remaining_bytes(self) -> Bytes {
        self.buffer.into()
    }

    /// Decodes the first frame in the buffer, and returns it with its length in bytes.
    fn decode_frame(&mut self) -> Result<(Content, usize), FrameError> {
        let mut cursor = ByteCursor { bytes: &self.buffer, position: 0 };
        let message: Message = match self.stream {
            StreamKind::Message => cursor.read_protobuf()?,
            StreamKind::Append => match cursor.take(1)? {
                [KEEPALIVE_FRAME] => return Ok((Content::Keepalive, cursor.position)),
                [ABBREVIATED_FRAME] => self.read_abbreviated_append(&mut cursor)?,
                [FULL_FRAME] => cursor.read_protobuf()?,
                _ => return Err(FrameError::Malformed),
            },
        };
        let length = cursor.position;

        // The next frame may omit these.
        self.term = message.term;
        self.index = message.entries.last().map_or(message.index, |entry| entry.index);

        let is_keepalive = self.stream == StreamKind::Message && message.from == 0;
        let content =
            if is_keepalive { Content::Keepalive } else { Content::Message(Box::new(message)) };
        Ok((content, length))
    }

    /// Reads an append that has only entries and a commit index, and fills in its term and index
    /// from the previous message.
    fn read_abbreviated_append(&self, cursor: &mut ByteCursor<'_>) -> Result<Message, FrameError> {
        let entry_count = cursor.read_u64()?;
        let mut entries = Vec::new();
        for _ in 0..entry_count {
            entries.push(cursor.read_protobuf()?);
        }
        let commit = cursor.read_u64()?;

        Ok(Message {
            kind: MSG_APP,
            term: self.term,
            log_term: self.term,
            index: self.index,
            entries,
            commit,
            ..Message::default()
        })
    }
}

impl Iterator for FrameDecoder {
    type Item = Frame;

    fn next(&mut self) -> Option<Frame> {
        if self.buffer.is_empty() {
            return None;
        }

        // After an error, we no longer know where the next frame starts.
        let result = if self.has_failed { Err(FrameError::Malformed) } else { self.decode_frame() };
        let (content, length) = match result {
            Ok(frame) => frame,
            Err(FrameError::Incomplete) => return None,
            Err(FrameError::Malformed) => {
                self.has_failed = true;
                (Content::Undecoded, self.buffer.len())
            }
        };

        let rest = self.buffer.split_off(length);
        let bytes = std::mem::replace(&mut self.buffer, rest).into();
        Some(Frame { bytes, content })
    }
}

impl Frame {
    /// Returns the frame's message, or `None` if it's a keepalive or couldn't be decoded.
    pub fn message(&self) -> Option<RaftMessage> {
        match &self.content {
            Content::Message(message) => Some(message.to_observed()),
            Content::Keepalive | Content::Undecoded => None,
        }
    }

    /// Whether this is a keepalive, which does not affect later frames.
    pub fn is_keepalive(&self) -> bool {
        self.content == Content::Keepalive
    }

    pub fn is_undecoded(&self) -> bool {
        self.content == Content::Undecoded
    }

    /// Encodes an abbreviated append in full, for a receiver that missed the previous frame. `from`
    /// and `to` are etcd's member IDs. Other frames are returned unchanged.
    pub fn encode_in_full(&self, from: u64, to: u64) -> Bytes {
        match &self.content {
            Content::Message(message) if self.bytes.first() == Some(&ABBREVIATED_FRAME) => {
                let message = Message { from, to, ..Message::clone(message) }.encode_to_vec();
                let length = (message.len() as u64).to_be_bytes();
                [&[FULL_FRAME], &length[..], &message].concat().into()
            }
            _ => self.bytes.clone(),
        }
    }
}

/// Decodes the body of a request that carries a single message.
pub(super) fn decode_single_message(body: &[u8]) -> Option<RaftMessage> {
    Message::decode(body).ok().map(|message| message.to_observed())
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::rng::Rng;
    use kvorum_trace::Kind;

    use super::*;

    /// Recorded between members of etcd 3.5.1.
    const APPEND: &[u8] = include_bytes!("samples/append.bin");
    const MESSAGE: &[u8] = include_bytes!("samples/message.bin");

    /// Feeds the bytes to a decoder in chunks of random length.
    fn decode_in_chunks(stream: StreamKind, bytes: &[u8], seed: u64) -> Vec<Frame> {
        let (mut rng, mut rest) = (Rng::new(seed, 0), bytes);
        let (mut decoder, mut frames) = (FrameDecoder::new(stream), Vec::new());
        while !rest.is_empty() {
            let length = usize::try_from(rng.range(1..=40)).unwrap().min(rest.len());
            let (piece, after) = rest.split_at(length);
            decoder.push_bytes(piece);
            frames.extend(decoder.by_ref());
            rest = after;
        }
        frames
    }

    #[test]
    fn a_recorded_append_stream_is_decoded() {
        let appends: Vec<_> = decode_in_chunks(StreamKind::Append, APPEND, 1)
            .iter()
            .filter_map(Frame::message)
            .collect();

        assert!(appends.iter().all(|message| message.kind == Kind::App && message.term > 0));
        let entries = appends.iter().flat_map(|message| &message.entries);
        assert!(entries.clone().any(|entry| entry.what == "set color blue"));

        // Every append has its index, also those that were abbreviated on the wire.
        for message in &appends {
            assert!(message.entries.first().is_none_or(|entry| entry.index == message.index + 1));
        }
    }

    #[test]
    fn a_recorded_message_stream_is_decoded() {
        let messages: Vec<_> = decode_in_chunks(StreamKind::Message, MESSAGE, 1)
            .iter()
            .filter_map(Frame::message)
            .collect();

        assert!(messages.iter().any(|message| message.kind == Kind::VoteResp));
        assert!(messages.iter().all(|message| message.kind != Kind::Other));
    }

    #[test]
    fn frames_preserve_the_original_bytes_however_the_input_is_chunked() {
        for (stream, bytes) in [
            (StreamKind::Append, APPEND),
            (StreamKind::Message, MESSAGE),
            // Even a stream of the wrong kind must pass through unchanged.
            (StreamKind::Message, APPEND),
        ] {
            let frames = decode_in_chunks(stream, bytes, 1);
            let joined: Vec<u8> = frames.iter().flat_map(|frame| frame.bytes.clone()).collect();
            assert!(
                bytes.starts_with(&joined) && joined.len() + 64 > bytes.len(),
                "only an incomplete last frame may be missing"
            );

            for seed in 2..50 {
                let rejoined: Vec<u8> = decode_in_chunks(stream, bytes, seed)
                    .iter()
                    .flat_map(|frame| frame.bytes.clone())
                    .collect();
                assert!(bytes.starts_with(&rejoined));
            }
        }
    }

    #[test]
    fn an_append_encoded_in_full_can_be_decoded_without_the_earlier_frames() {
        for frame in decode_in_chunks(StreamKind::Append, APPEND, 1) {
            let mut fresh_decoder = FrameDecoder::new(StreamKind::Append);

            // The member IDs 7 and 8 are arbitrary.
            fresh_decoder.push_bytes(&frame.encode_in_full(7, 8));

            assert_eq!(fresh_decoder.next().unwrap().message(), frame.message());
        }
    }
}
