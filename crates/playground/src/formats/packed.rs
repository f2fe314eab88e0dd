//! Text in the fragment of a URL: compressed (`miniz_oxide`), with a checksum, in the URL-safe
//! alphabet (`base64ct`).
//!
//! A fragment holds a prefix (the *mark*) that names its kind, a version, and the packed text. It
//! is untrusted input, so decompression is bounded.
//!
//! Links are also found inside sentences, emails and tables. Trailing text is harmless, since the
//! compressed stream encodes its own end: the reader takes all characters that could belong to the
//! link, also from the following lines, and ignores the surplus.

use base64ct::{Base64UrlUnpadded, Encoding};
use kvorum_determinism::digest::Digest;
use kvorum_script::recording::LIMITS;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};

/// Why a text can't be unpacked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnpackError {
    /// It has no such mark.
    NoMark,
    /// Its version is not supported.
    Version(String),
    /// The fragment or its unpacked text exceeds the size limit.
    TooLong,
    /// A part is missing or was changed.
    Damaged,
}

/// The fragment of a URL that holds a text, without the `#`.
pub fn pack(mark: &str, version: &str, text: &str) -> String {
    let checksum = Digest::of(text.as_bytes()).0.to_le_bytes();
    let packed = compress_to_vec(text.as_bytes(), 9);
    let bytes = [&checksum[..4], &packed].concat();
    format!("{mark}{version}.{}", Base64UrlUnpadded::encode_string(&bytes))
}

/// Finds the first link or bare fragment with this mark, and unpacks it.
pub fn unpack(mark: &str, version: &str, text: &str) -> Result<String, UnpackError> {
    let place = places(text, mark).next().ok_or(UnpackError::NoMark)?;
    unpack_at(version, &text[place.behind..])
}

/// The location of a link's fragment in a text.
#[derive(Clone, Copy, Debug)]
pub struct LinkLocation {
    /// The first byte of its mark.
    pub at: usize,
    /// The first byte after the mark.
    behind: usize,
}

/// The places of all links with this mark.
pub fn places<'t>(text: &'t str, mark: &'t str) -> impl Iterator<Item = LinkLocation> + 't {
    let name = mark.strip_suffix('=').unwrap_or(mark);
    text.match_indices(name).filter_map(move |(at, name)| {
        // `rerun=1.` is not a link, but `%23run%3D1.` is.
        let before = &text[..at];
        let is_whole = !before.ends_with(|c: char| c.is_alphanumeric()) || before.ends_with("%23");
        let behind = at + name.len();
        let equals = ["=3D", "=", "%3D", "%3d"].into_iter();
        let equals = equals.filter(|sign| text[behind..].starts_with(sign));
        let mut after = equals.map(|sign| behind + sign.len());
        let is_version = |after: &usize| text[*after..].starts_with(|c: char| c.is_ascii_digit());
        let behind = after.find(is_version).filter(|_| is_whole)?;
        Some(LinkLocation { at, behind })
    })
}

/// The fragment of the first link with this mark, without the surrounding text and inserted line
/// breaks.
pub fn fragment(text: &str, mark: &str) -> Option<String> {
    let rest = &text[places(text, mark).next()?.behind..];
    let (version, packed) = rest.split_once('.')?;
    Some(format!("{mark}{version}.{}", letters(packed)))
}

/// The Base64 payload of the link at the start of a text.
pub fn base64_payload(text: &str) -> String {
    text.split_once('.').map(|(_, rest)| letters(rest)).unwrap_or_default()
}

/// Unpacks a link, given the text after its mark.
fn unpack_at(version: &str, link: &str) -> Result<String, UnpackError> {
    let digits = link.find(|c: char| !c.is_ascii_digit()).unwrap_or(link.len());
    let (other, rest) = link.split_at(digits);
    let rest = rest.strip_prefix('.').ok_or(UnpackError::Damaged)?;
    if other != version {
        return Err(UnpackError::Version(other.chars().take(12).collect()));
    }
    let mut packed = letters(rest);
    let is_cut = packed.len() >= LIMITS.link;
    packed.truncate(LIMITS.link);
    let bytes = decode(packed).ok_or(UnpackError::Damaged)?;
    let (checksum, packed) = bytes.split_first_chunk::<4>().ok_or(UnpackError::Damaged)?;
    let text = decompress_to_vec_with_limit(packed, LIMITS.branch_bytes);
    let text = text.map_err(|error| match error.status {
        TINFLStatus::HasMoreOutput => UnpackError::TooLong,
        _ if is_cut => UnpackError::TooLong,
        _ => UnpackError::Damaged,
    })?;
    if Digest::of(&text).0.to_le_bytes()[..4] != checksum[..] {
        return Err(UnpackError::Damaged);
    }
    String::from_utf8(text).map_err(|_| UnpackError::Damaged)
}

/// Collects Base64 characters up to the first one that can't belong to a link. Skips the line
/// wrapping of mail clients: `=` at the end of a continued line, and `>` before a quoted one. Stops
/// once the maximum length is exceeded.
fn letters(text: &str) -> String {
    let mut letters = String::new();
    let mut rest = text;
    while letters.len() <= LIMITS.link {
        let is_letter = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        let end = rest.find(|c| !is_letter(c)).unwrap_or(rest.len());
        letters.push_str(&rest[..end]);
        rest = &rest[end..];
        // Some apps insert invisible characters at which a long word may break.
        if let Some(after) = rest.strip_prefix(['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}']) {
            rest = after;
            continue;
        }
        let line_end = rest.strip_prefix('=').unwrap_or(rest).trim_start_matches([' ', '\t', '\r']);
        let Some(next) = line_end.strip_prefix('\n') else { break };
        rest = next.trim_start_matches(['>', ' ', '\t']);
    }
    letters
}

/// Decodes Base64, ignoring an incomplete last byte.
fn decode(mut letters: String) -> Option<Vec<u8>> {
    // A leftover character, like leftover bits, belongs to the text after the link.
    if letters.len() % 4 == 1 {
        letters.pop();
    }
    let whole = letters.len() / 4 * 4;
    let mut bytes = Base64UrlUnpadded::decode_vec(&letters[..whole]).ok()?;
    let last = &letters[whole..];
    if !last.is_empty() {
        let filled = format!("{last:A<4}");
        let last_bytes = Base64UrlUnpadded::decode_vec(&filled).ok()?;
        bytes.extend(&last_bytes[..last.len() - 1]);
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::rng::Rng;

    use super::*;

    /// Texts of many lengths, so that every Base64 length modulo 4 occurs.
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
    fn a_link_is_found_wherever_people_leave_it() {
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
                address.replace('#', "%23").replace("run=", "run%3D"),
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
    fn a_link_that_was_cut_is_damaged_whatever_follows() {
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
    fn words_that_only_look_like_a_mark_are_no_link() {
        for text in ["rerun=1.AAAA", "run=", "run", "a run = 1.AAAA", "run=fast", "trun%3D1."] {
            assert_eq!(unpack("run=", "1", text), Err(UnpackError::NoMark), "{text}");
        }
        let (link, text) = samples().last().expect("a sample");
        assert_eq!(unpack("run=", "1", &format!("run=fast, see {link}")), Ok(text));
    }

    #[test]
    fn every_link_of_a_text_has_its_place() {
        let links: Vec<String> = samples().map(|(link, _)| link).collect();
        let text = links.join("\n");
        assert_eq!(places(&text, "run=").count(), links.len());
    }
}
