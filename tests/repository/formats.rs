//! `docs/reference/formats.md`: Kvorum generates its examples, and decoders that follow only the
//! document read them back.

use std::rc::Rc;

use base64ct::{Base64UrlUnpadded, Encoding};
use kvorum_course::{
    Answer, Assignment, Challenge, Entry, Part as Task, Slug, check_challenge, try_solution,
};
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::{Archive, Bookmark, Input, Introduction, LinkStart, Playground, Speed};
use kvorum_script::recording::{LIMITS, Limits, Recording};
use kvorum_trace::format;
use kvorum_trace::format::{SystemInfo, TraceAnswer, TraceEvent, TraceEventKind};
use miniz_oxide::inflate::decompress_to_vec;
use xxhash_rust::xxh64::xxh64;

use super::made::{Part, assert_made, block, read};
use super::played::{apply, go, open, play};
use super::source::{limits, types};

/// The run of the examples.
const SCRIPT: &str =
    "cluster 3 seed 9\ntimeout n1\nwait leader\nset color blue\nkill n1\nwait 300ms";

const TRACE: &str = "crates/trace/src/format/mod.rs";

#[test]
fn the_formats_document_has_examples_that_other_readers_can_read() {
    let mut playground = play(SCRIPT);
    apply(&mut playground, Input::Speed(Speed::Automatic));
    let recording = playground.recording().to_string();
    let bookmark = playground.bookmark();
    let link = bookmark.to_fragment();
    let unpacked = unpack(&link, "run=");
    check_link(&link, &unpacked);

    let file = with_another_branch(playground).archive().to_string();
    check_file(&file);

    let assignment = assignment().to_fragment();
    let answer = answer().to_fragment();
    assert!(Assignment::parse(&assignment).is_ok() && Answer::parse(&answer).is_ok());

    let said = Bookmark {
        introduction: Introduction::new("Who is the leader?", "Look at n2."),
        start: LinkStart::Beginning,
        ..bookmark
    };
    let parts: [Part; 12] = [
        ("recording", block("text", &recording)),
        ("file", block("text", &file)),
        ("position", types("crates/hub-protocol/src/run/update/mod.rs", &["Position"])),
        ("link", block("text", &link)),
        ("unpacked", block("text", &unpacked)),
        ("introduced", block("text", &unpack(&said.to_fragment(), "run="))),
        ("assignment", block("text", &unpack(&assignment, "assignment="))),
        ("answer", block("text", &unpack(&answer, "answer="))),
        ("limits", limits_of_a_run()),
        ("trace", block("text", &trace_example())),
        ("events", types(TRACE, &["TraceEventKind"])),
        ("parts of events", parts_of_events()),
    ];
    assert_made("docs/reference/formats.md", &parts);
}

/// Unpacks a link by the document's instructions.
fn unpack(link: &str, mark: &str) -> String {
    let packed = link.strip_prefix(mark).and_then(|rest| rest.strip_prefix("1.")).expect("a mark");
    let bytes = Base64UrlUnpadded::decode_vec(packed).expect("the URL-safe alphabet");
    let (checksum, deflated) = bytes.split_at(4);
    let text = decompress_to_vec(deflated).expect("plain DEFLATE");
    assert_eq!(checksum, &xxh64(&text, 0).to_le_bytes()[..4]);
    String::from_utf8(text).expect("UTF-8")
}

/// Parses a link's text by the document's instructions, and compares the result with Kvorum's own
/// parser.
fn check_link(link: &str, text: &str) {
    let bookmark = Bookmark::parse(link).expect("a link");
    let number = |word: &str| word.parse::<u64>().expect("a number");
    let mut lines = text.lines();
    let head: Vec<u64> = lines.next().expect("a first line").split(' ').map(number).collect();
    let config = bookmark.recording.cluster_config;
    let digest = bookmark.digest.expect("a new link has it").0;
    let shown = [bookmark.shown.events, bookmark.shown.at.as_micros()];
    assert_eq!(head, [u64::from(config.nodes), config.seed, shown[0], shown[1], 0, digest]);
    let behavior = bookmark.behavior.expect("a new link has it");
    assert_eq!(lines.next(), Some(format!("behavior {behavior}").as_str()));
    let (mut events, mut at) = (0, 0);
    let told = lines.map(|line| {
        let [more, later, action] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!() };
        events += number(more);
        at += number(later);
        (events, at, action.to_string())
    });
    let actions = bookmark.recording.actions.iter();
    let known = actions.map(|it| (it.when.events, it.when.at.as_micros(), it.action.to_string()));
    assert_eq!(told.collect::<Vec<_>>(), known.collect::<Vec<_>>());
    assert_eq!(open(link).digest().0, digest, "it leads to the same state");
}

/// The same run with a second branch, in which another node is killed.
fn with_another_branch(mut playground: Playground) -> Playground {
    let killed = playground.recording().actions.last().expect("an action").when.at;
    go(&mut playground, Input::Seek(killed - Duration::from_millis(5)));
    go(&mut playground, Input::Console("kill n2".to_string()));
    apply(&mut playground, Input::Rename(1, "what if".to_string()));
    playground
}

fn check_file(file: &str) {
    let (first, rest) = file.split_once('\n').expect("lines");
    assert_eq!(first, "# Kvorum recording, version 1");
    let (checksum, rest) = rest.split_once('\n').expect("lines");
    assert_eq!(checksum, format!("#: checksum {:016x}", xxh64(rest.as_bytes(), 0)));
    let archive = Archive::parse(file).expect("a file");
    assert_eq!((archive.branches.len(), archive.current), (2, 1));
    let text = read("docs/reference/formats.md");
    let introduced = Archive { introduction: Introduction::new("a", "b"), ..archive }.to_string();
    let file = format!("{file}{introduced}");
    for word in file.lines().filter_map(|line| line.strip_prefix("#: ")?.split(' ').next()) {
        assert!(text.contains(&format!("| `#: {word} ")), "`#: {word}` is not explained");
    }
    // Each branch alone is a recording.
    let start = file.rfind(first).expect("a second branch");
    assert!(Recording::parse(&file[start..]).is_ok());
}

fn assignment() -> Assignment {
    let known = |id: &str| Task::Known(Slug::new(id).expect("an id"));
    Assignment {
        title: "Elections".to_string(),
        note: "Due Friday".to_string(),
        parts: vec![known("first-election"), known("quiet-election")],
        locks_solutions: false,
    }
}

/// The homework answer that a challenge's own solution produces.
fn answer() -> Answer {
    let text = Entry::named("quiet-election").expect("a challenge").text;
    let challenge: Rc<Challenge> = Challenge::parse(text).map(Rc::new).expect("a challenge");
    let solved = check_challenge(&challenge).expect("it is sound");
    let (_, recording, _) = try_solution(&challenge).expect("it can be played");
    Answer { name: "Ada".to_string(), ..Answer::new(&challenge, &recording, solved, 0) }
}

fn limits_of_a_run() -> String {
    let Limits { time, events, actions, branches, bytes, branch_bytes, link, name, title, note } =
        LIMITS;
    let values = [
        ("time", time.since(Time::ZERO).to_string()),
        ("events", events.to_string()),
        ("actions", actions.to_string()),
        ("branches", branches.to_string()),
        ("bytes", bytes.to_string()),
        ("branch_bytes", branch_bytes.to_string()),
        ("link", link.to_string()),
        ("name", name.to_string()),
        ("title", title.to_string()),
        ("note", note.to_string()),
    ];
    limits("crates/script/src/recording/limits.rs", &values)
}

/// The beginning of a trace, and a request.
fn trace_example() -> String {
    let at = Time::from_micros;
    let about = SystemInfo {
        engine: "etcd 3.5.1".to_string(),
        heartbeat: Duration::from_secs(1),
        election_timeout: Duration::from_secs(5),
        latency: Duration::from_millis(400),
        ..SystemInfo::default()
    };
    let asked = TraceEventKind::Asked {
        request: 1,
        action: "set color blue".to_string(),
        to: 1,
        arrives_at: at(2_400_000),
    };
    let events = [
        (0, TraceEventKind::Begun(about)),
        (0, TraceEventKind::Members { voters: vec![1, 2, 3], learners: Vec::new() }),
        (2_000_000, asked),
        (3_200_000, TraceEventKind::Answered { request: 1, answer: TraceAnswer::Written }),
        (5_000_000, TraceEventKind::Done { action: "kill n2".to_string() }),
    ];
    let events = events.map(|(micros, what)| TraceEvent { at: at(micros), what });
    let text: String = events.iter().map(format::write).collect();
    assert_eq!(format::read(&text), Ok(events.to_vec()));
    text
}

fn parts_of_events() -> String {
    let of_trace =
        types(TRACE, &["SystemInfo", "System", "Status", "Health", "Mail", "Fate", "TraceAnswer"]);
    of_trace
        + &types(TRACE, &["Report"])
        + &types(TRACE, &["Role"])
        + &types("crates/trace/src/format/message.rs", &["RaftMessage", "Kind", "Entry"])
}
