//! Packs text into a URL fragment by compressing it, adding a checksum, and encoding the result as
//! URL-safe Base64.
//!
//! A fragment such as `run=1.AbCd` consists of a prefix that says what kind of link it is (the
//! *mark*), a format version, and the payload. Fragments are untrusted input, so we limit how much
//! they can decompress to.
//!
//! People also paste links into sentences, emails, and tables, where it can be hard to tell where a
//! link ends. Fortunately, the compressed stream marks its own end. We can therefore read every
//! character that might belong to the link, even from later lines, and ignore the excess.

use base64ct::{Base64UrlUnpadded, Encoding};
use kvorum_determinism::digest::Digest;
use kvorum_script::recording::LIMITS;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};

/// The payload starts with this many bytes of the text's digest.
const CHECKSUM_BYTES: usize = 4;

/// DEFLATE's highest standard level, which keeps links short.
const COMPRESSION_LEVEL: u8 = 9;

/// An error message repeats at most this many digits of an unsupported version.
const MAX_VERSION_DIGITS: usize = 12;

/// The ways that a mark's `=` can appear: in a quoted-printable email, as is, or percent-encoded.
/// `=3D` has to come before `=`, or its `3` would be mistaken for the version.
const EQUALS_SIGNS: [&str; 4] = ["=3D", "=", "%3D", "%3d"];

/// Invisible characters that some apps insert into long words so that lines can wrap.
const INVISIBLE_CHARS: [char; 4] = ['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}'];

/// Why a text can't be unpacked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnpackError {
    /// The text doesn't contain a link with the given mark.
    NoMark,
    /// The link uses this format version, which isn't supported.
    Version(String),
    /// The fragment or its unpacked text exceeds the size limit.
    TooLong,
    /// Part of the link is missing or has been changed.
    Damaged,
}

/// Packs `text` into a URL fragment, without the leading `#`. `mark` is the prefix that says what
/// kind of link this is, such as `run=`.
pub fn pack(mark: &str, version: &str, text: &str) -> String {
    let digest = Digest::of(text.as_bytes()).0.to_le_bytes();
    let compressed = compress_to_vec(text.as_bytes(), COMPRESSION_LEVEL);
    let payload = [&digest[..CHECKSUM_BYTES], &compressed].concat();
    format!("{mark}{version}.{}", Base64UrlUnpadded::encode_string(&payload))
}

/// Finds the first link or bare fragment with the given mark, such as `run=`, and unpacks it.
pub fn unpack(mark: &str, version: &str, text: &str) -> Result<String, UnpackError> {
    let location = places(text, mark).next().ok_or(UnpackError::NoMark)?;
    let payload = strip_version(&text[location.version_start..], version)?;
    unpack_payload(payload)
}

/// The location of a link's fragment in a longer text.
#[derive(Clone, Copy, Debug)]
pub struct LinkLocation {
    /// The byte offset of the link's mark.
    pub at: usize,
    /// The byte offset of the version, which comes right after the mark.
    version_start: usize,
}

/// Finds every link in `text` that has the given mark, such as `run=`, followed by a version.
pub fn places<'t>(text: &'t str, mark: &'t str) -> impl Iterator<Item = LinkLocation> + 't {
    // The equals sign may have been escaped, so search for the name alone.
    let name = mark.strip_suffix('=').unwrap_or(mark);

    text.match_indices(name).filter_map(move |(at, _)| {
        // `rerun=1.` isn't a link, but `%23run%3D1.` is, because `%23` is an escaped `#`.
        let before = &text[..at];
        let is_inside_word = before.ends_with(char::is_alphanumeric) && !before.ends_with("%23");
        if is_inside_word {
            return None;
        }

        let name_end = at + name.len();
        let equals_sign = EQUALS_SIGNS.into_iter().find(|sign| {
            let after_sign = text[name_end..].strip_prefix(sign);
            after_sign.is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
        })?;
        Some(LinkLocation { at, version_start: name_end + equals_sign.len() })
    })
}

/// Extracts the fragment of the first link with the given mark, such as `run=`. It leaves out the
/// surrounding text and any line breaks that were inserted into the link.
pub fn fragment(text: &str, mark: &str) -> Option<String> {
    let location = places(text, mark).next()?;
    let (version, payload) = text[location.version_start..].split_once('.')?;
    Some(format!("{mark}{version}.{}", collect_base64(payload)))
}

/// Returns the Base64 payload of a link, given a text that starts at the link's mark.
pub fn base64_payload(text: &str) -> String {
    text.split_once('.').map(|(_, payload)| collect_base64(payload)).unwrap_or_default()
}

/// Checks that `text` starts with the expected version and a dot, and returns what follows them.
fn strip_version<'t>(text: &'t str, expected_version: &str) -> Result<&'t str, UnpackError> {
    let digit_count = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (version, rest) = text.split_at(digit_count);
    let payload = rest.strip_prefix('.').ok_or(UnpackError::Damaged)?;

    if version != expected_version {
        return Err(UnpackError::Version(version.chars().take(MAX_VERSION_DIGITS).collect()));
    }
    Ok(payload)
}

/// Decodes and decompresses the payload at the start of `text`, and verifies its checksum.
fn unpack_payload(text: &str) -> Result<String, UnpackError> {
    // The excess might be text that follows the link, so reaching the limit isn't an error yet.
    let mut base64 = collect_base64(text);
    let reached_limit = base64.len() >= LIMITS.link;
    base64.truncate(LIMITS.link);

    let payload = decode_base64(base64).ok_or(UnpackError::Damaged)?;
    let (checksum, compressed) =
        payload.split_first_chunk::<CHECKSUM_BYTES>().ok_or(UnpackError::Damaged)?;

    let unpacked = match decompress_to_vec_with_limit(compressed, LIMITS.branch_bytes) {
        Ok(bytes) => bytes,
        Err(error) if error.status == TINFLStatus::HasMoreOutput || reached_limit => {
            return Err(UnpackError::TooLong);
        }
        Err(_) => return Err(UnpackError::Damaged),
    };

    let digest = Digest::of(&unpacked).0.to_le_bytes();
    if digest[..CHECKSUM_BYTES] != checksum[..] {
        return Err(UnpackError::Damaged);
    }
    String::from_utf8(unpacked).map_err(|_| UnpackError::Damaged)
}

/// Collects the Base64 characters at the start of `text`, skipping any line wrapping that an app
/// has added. It stops at the first character that can't belong to a link, or once it has collected
/// more than the longest allowed link.
fn collect_base64(text: &str) -> String {
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let mut base64 = String::new();
    let mut rest = text;

    while base64.len() <= LIMITS.link {
        let chunk_len = rest.find(|c| !is_base64(c)).unwrap_or(rest.len());
        let (chunk, after_chunk) = rest.split_at(chunk_len);
        base64.push_str(chunk);

        let Some(continuation) = skip_line_wrap(after_chunk) else { break };
        rest = continuation;
    }
    base64
}

/// Skips a line break or an invisible wrapping character at the start of `text`, and returns the
/// rest. Returns `None` if `text` starts with anything else.
fn skip_line_wrap(text: &str) -> Option<&str> {
    if let Some(rest) = text.strip_prefix(INVISIBLE_CHARS) {
        return Some(rest);
    }

    // Mail clients end a wrapped line with `=`, and start a quoted line with `>`.
    let line_end = text.strip_prefix('=').unwrap_or(text).trim_start_matches([' ', '\t', '\r']);
    let next_line = line_end.strip_prefix('\n')?;
    Some(next_line.trim_start_matches(['>', ' ', '\t']))
}

/// Decodes Base64, ignoring any bits at the end that don't make up a whole byte. A strict decoder
/// would reject them, but they may just come from the text that follows a link.
fn decode_base64(mut base64: String) -> Option<Vec<u8>> {
    // Each group of four characters encodes three bytes. A lone character is less than a byte.
    if base64.len() % 4 == 1 {
        base64.pop();
    }
    let (full_groups, partial_group) = base64.split_at(base64.len() / 4 * 4);
    let mut bytes = Base64UrlUnpadded::decode_vec(full_groups).ok()?;

    // Pad the last group with zero bits (`A`), and keep only the bytes that were already complete.
    if !partial_group.is_empty() {
        let padded = Base64UrlUnpadded::decode_vec(&format!("{partial_group:A<4}")).ok()?;
        let complete_bytes = partial_group.len() - 1;
        bytes.extend(&padded[..complete_bytes]);
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::rng::Rng;

    use super::*;

    /// Returns pairs of a link and the text packed into it. The texts have many lengths, so that
    /// every Base64 length modulo 4 occurs.
    fn samples() -> impl Iterator<Item = (String, String)> {
        let mut rng = Rng::new(5, 0);
        (0..60_usize).map(move |length| {
            let letter = |_| char::from(b' ' + rng.range(0..=90) as u8);
            let text: String = (0..length * 3).map(letter).collect();
            (pack("run=", "1", &text), text)
        })
    }

    fn wrapped(text: &str, width: usize, end: &str) -> String {
        let letters: Vec<char> = text.chars().collect();
        let lines: Vec<String> = letters.chunks(width).map(|line| line.iter().collect()).collect();
        lines.join(end)
    }

    #[test]
    fn a_link_is_found_in_prose_markup_spreadsheets_and_email() {
        for (link, text) in samples() {
            let address = format!("http://localhost:8080/?seed=3#{link}");
            let forms = [
                link.clone(),
                address.clone(),
                format!("See {address}."),
                format!("({address})"),
                format!("<{address}>"),
                format!("_{address}_"),
                format!("**{address}**, and more"),
                format!("<a href=\"{address}\">my run</a>"),
                format!("Ada;{address};12"),
                format!("\"Ada\",\"{address}\"\r\n\"Bob\",\"\""),
                format!("Ada\t{address}\t12"),
                format!("{address}&utm_source=x"),
                format!("{address}?fbclid=IwAR0x"),
                format!("Hi,\r\n{address}\r\nAda\r\n"),
                format!("{address}\nhttp://localhost:8080/#run=1.AAAA"),
                // Percent-encoded.
                address.replace('#', "%23").replace("run=", "run%3D"),
                // Wrapped by an email client, then also quoted or encoded as quoted-printable.
                wrapped(&address, 76, "\n"),
                wrapped(&address, 76, "\r\n"),
                format!("{}\nAda\n", wrapped(&address, 76, "\r\n> ")),
                format!("{}\n-- \nAda\n", wrapped(&address.replace('=', "=3D"), 75, "=\r\n")),
            ];

            for form in forms {
                assert_eq!(unpack("run=", "1", &form), Ok(text.clone()), "{form}");
            }
        }
    }

    #[test]
    fn a_truncated_link_is_damaged_whatever_follows_it() {
        for (link, text) in samples() {
            for end in "run=1.".len()..link.len() {
                for tail in ["", ".", ")"] {
                    let cut = format!("{}{tail}", &link[..end]);
                    assert_eq!(unpack("run=", "1", &cut), Err(UnpackError::Damaged), "{cut}");
                }

                // Trailing letters may happen to complete the link, but must never yield a
                // different text.
                let followed = unpack("run=", "1", &format!("{}\nAda", &link[..end]));
                assert!(followed == Err(UnpackError::Damaged) || followed.as_ref() == Ok(&text));
            }
        }
    }

    #[test]
    fn text_that_only_resembles_the_mark_is_not_a_link() {
        for text in ["rerun=1.AAAA", "run=", "run", "a run = 1.AAAA", "run=fast", "trun%3D1."] {
            assert_eq!(unpack("run=", "1", text), Err(UnpackError::NoMark), "{text}");
        }
    }

    #[test]
    fn a_link_is_found_after_text_that_resembles_the_mark() {
        let (link, text) = samples().last().expect("a sample");
        assert_eq!(unpack("run=", "1", &format!("run=fast, see {link}")), Ok(text));
    }

    #[test]
    fn every_link_in_a_text_is_located() {
        let links: Vec<String> = samples().map(|(link, _)| link).collect();
        let text = links.join("\n");

        assert_eq!(places(&text, "run=").count(), links.len());
    }
}
