//! Several messages in one body, each with its length before it: for pages that poll.

/// Adds a message to a body.
pub fn add(body: &mut Vec<u8>, message: &[u8]) {
    // Messages are far shorter than `u32::MAX` bytes.
    body.extend(u32::try_from(message.len()).unwrap_or(u32::MAX).to_le_bytes());
    body.extend(message);
}

/// The messages in a body; `None` where a length is wrong.
pub fn split(mut body: &[u8]) -> Option<Vec<&[u8]>> {
    let mut messages = Vec::new();
    while let Some((length, rest)) = body.split_first_chunk() {
        let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
        let (message, others) = rest.split_at_checked(length)?;
        messages.push(message);
        body = others;
    }
    body.is_empty().then_some(messages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_read_as_they_were_added() {
        let mut body = Vec::new();
        for message in [&[7, 8][..], &[], &[9]] {
            add(&mut body, message);
        }
        assert_eq!(split(&body), Some(vec![&[7, 8][..], &[], &[9]]));
        for end in [1, 3, 5, 9, 14] {
            assert_eq!(split(&body[..end]), None, "cut at {end}");
        }
        assert_eq!(split(&[255; 8]), None);
        assert_eq!(split(&[]), Some(Vec::new()));
    }
}
