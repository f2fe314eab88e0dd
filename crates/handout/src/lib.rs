//! Packs the app into a standalone HTML file that works without a server or a network connection.
//!
//! The code calls this file a *handout*. It contains the app's files, each compressed with gzip and
//! encoded as text (`base91.rs`). When someone opens it, its own copy of `assets/startup/unpack.js`
//! turns those files into `blob:` URLs that the browser can load.
//!
//! Start reading at [`pack`]. The app, `kvorum export page`, and `cargo xtask release` all build
//! handouts with this crate, and differ only in where they get the files. Handouts are built on
//! demand so that neither the binary nor a web host has to store a second copy of the app.

mod base91;

use std::io::Write;

use base64ct::{Base64, Encoding};
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest, Sha256};

/// The app's entry point, which links to all the other files that a handout needs.
pub const INDEX_FILE: &str = "index.html";

/// The name under which [`Content::file`] is packed.
const CONTENT_FILE: &str = "content.txt";

/// The file's only inline script. The first part lets a hidden slide put off unpacking.
const UNPACKER: &str = concat!(
    include_str!("../../../assets/startup/frame.js"),
    include_str!("../../../assets/startup/unpack.js"),
);

/// The run, talk, board, or assignment that a handout opens. The default is a new cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Content {
    pub title: String,
    /// The query and the fragment of a link, such as `?mode=study#run=1.…`.
    pub link: String,
    /// The text of a run or a trace that is too long for a link.
    pub file: Option<String>,
}

impl Content {
    pub fn from_link(title: impl Into<String>, link: String) -> Self {
        Self { title: title.into(), link, file: None }
    }

    pub fn from_file(title: impl Into<String>, text: String) -> Self {
        Self { title: title.into(), link: String::new(), file: Some(text) }
    }
}

/// A file that's being compressed. It accepts data in pieces, so the app can redraw in between.
pub struct PackedFile {
    name: String,
    encoder: GzEncoder<Vec<u8>>,
}

impl PackedFile {
    pub fn new(name: &str) -> Self {
        Self { name: name.to_string(), encoder: GzEncoder::new(Vec::new(), Compression::best()) }
    }

    pub fn write(&mut self, bytes: &[u8]) {
        self.encoder.write_all(bytes).expect("a vector takes all bytes");
    }

    fn from_bytes(name: &str, bytes: &[u8]) -> Self {
        let mut file = Self::new(name);
        file.write(bytes);
        file
    }

    /// Finishes compressing, and returns an inert `<script>` element with the file as text.
    fn into_element(self) -> String {
        let bytes = self.encoder.finish().expect("a vector takes all bytes");
        let name = escape(&self.name);
        let text = base91::encode(&bytes);
        format!("<script type=\"application/gzip\" data-file=\"{name}\">{text}</script>\n")
    }
}

/// Lists the files to pack: [`INDEX_FILE`] itself, and the files that its text, `index`, links to.
pub fn file_names(index: &str) -> Vec<&str> {
    let mut names = vec![INDEX_FILE];
    for attribute in ["href=\"./", "src=\"./"] {
        names.extend(index.split(attribute).skip(1).filter_map(|rest| rest.split('"').next()));
    }

    // The web app manifest is useless, because a standalone file can't be installed as an app.
    names.retain(|name| !name.ends_with(".webmanifest"));
    names
}

/// Builds a handout, calling `read` to get each of the app's files by name.
pub fn pack<E>(read: impl Fn(&str) -> Result<Vec<u8>, E>, content: &Content) -> Result<String, E> {
    let index = read(INDEX_FILE)?;
    let mut files = Vec::new();
    for name in file_names(&String::from_utf8_lossy(&index)) {
        files.push(PackedFile::from_bytes(name, &read(name)?));
    }
    Ok(to_html(files, content))
}

/// Builds a handout from files that are already packed. The result is pure ASCII, so it still works
/// if an email client or a course platform changes its encoding.
pub fn to_html(mut files: Vec<PackedFile>, content: &Content) -> String {
    if let Some(text) = &content.file {
        files.push(PackedFile::from_bytes(CONTENT_FILE, text.as_bytes()));
    }

    // The content security policy allows this script by its hash, which the browser computes after
    // normalizing line endings.
    let unpacker = UNPACKER.replace("\r\n", "\n");
    let title = if content.title.is_empty() { "Kvorum" } else { &content.title };
    format!(
        include_str!("shell.html"),
        hash = Base64::encode_string(&Sha256::digest(&unpacker)),
        // Grading searches a file for `answer=` links, so the title must not contain one.
        title = escape(title).replace('=', "&#61;"),
        link = escape(&content.link),
        unpacker = unpacker,
        files = files.into_iter().map(PackedFile::into_element).collect::<String>(),
    )
}

/// Whether a file's text is a handout, judging by the `<meta>` tag that every handout has.
pub fn is_handout(text: &str) -> bool {
    text.trim_start().starts_with('<') && text.contains("<meta name=\"kvorum-handout\"")
}

/// Escapes text for an HTML element or a quoted attribute, using only ASCII characters.
fn escape(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        if character.is_ascii_alphanumeric() || " -_.,:?#=+/".contains(character) {
            escaped.push(character);
        } else {
            escaped += &format!("&#{};", u32::from(character));
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use std::io::read_to_string;

    use flate2::read::GzDecoder;

    use super::*;

    const PAGE: &str = r#"<meta content="./preview.png"><link href="./a.webmanifest">
        <link href="./a.css"><script src="./a.js"></script>"#;

    /// Packs `content` into a standalone HTML file, along with a small fake app.
    fn pack_with_fake_app(content: &Content) -> String {
        let read = |name: &str| match name {
            INDEX_FILE => Ok(PAGE.into()),
            "a.css" | "a.js" => Ok(format!("</script> of {name}").into()),
            other => Err(other.to_string()),
        };
        pack(read, content).unwrap()
    }

    /// Extracts the file called `name` from a standalone HTML file.
    fn extract_file(html: &str, name: &str) -> String {
        let (_, rest) = html.split_once(&format!("data-file=\"{name}\">")).unwrap();
        let bytes = base91::decode(rest.split('<').next().unwrap());
        read_to_string(GzDecoder::new(&bytes[..])).unwrap()
    }

    #[test]
    fn the_app_and_the_content_can_be_extracted_from_a_handout() {
        let html = pack_with_fake_app(&Content::from_file("", "set city Київ".into()));

        assert_eq!(extract_file(&html, INDEX_FILE), PAGE);
        assert_eq!(extract_file(&html, "a.js"), "</script> of a.js");
        assert_eq!(extract_file(&html, CONTENT_FILE), "set city Київ");

        assert!(is_handout(&html));
        assert!(!is_handout(PAGE));
    }

    #[test]
    fn markup_in_the_title_and_link_is_escaped() {
        let baseline = pack_with_fake_app(&Content::default());

        for text in ["</script><script>a()</script>", "\"><b>", "</title>--><!--", "週 {files}"] {
            let html = pack_with_fake_app(&Content::from_link(text, format!("?logs={text}")));

            // Unescaped text would add HTML delimiters or non-ASCII characters.
            for delimiter in ['<', '>', '"'] {
                assert_eq!(
                    html.matches(delimiter).count(),
                    baseline.matches(delimiter).count(),
                    "{text}"
                );
            }
            assert!(html.is_ascii(), "{text}");
        }
    }

    /// Grading searches a file for `answer=` links, so a title must not look like one.
    #[test]
    fn a_title_cannot_be_mistaken_for_a_submission() {
        let html = pack_with_fake_app(&Content::from_link("answer=1.", String::new()));

        assert!(!html.contains("answer="));
    }
}
