//! Correct Rafts in many styles, each made from a program in `data/` by replacing parts of its
//! text. Lines keep their numbers.

/// An independent implementation that uses the paper's names.
pub(super) const PAPER_NAMES: &str = include_str!("data/paper-names.js");

/// Its own names for everything, a nested state, and lengths instead of indexes.
pub(super) const OWN_NAMES: &str = include_str!("data/own-names.js");

/// A class with ticks and nested messages. One type of message has the number of a term.
pub(super) const TICKS_AND_NUMBERS: &str = include_str!("data/ticks-and-numbers.js");

/// Replaces every occurrence of each `from` with its `to`. Panics if a `from` is missing.
pub(super) fn edited(program: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(program.to_owned(), |program, (from, to)| {
        assert!(program.contains(from), "{from}");
        program.replace(from, to)
    })
}

/// Gives every field, role and message of the paper another name. The term is called `log`.
pub(super) fn renamed(program: &str) -> String {
    let rename = |piece: &str| {
        let word = piece.trim_end_matches(|letter: char| !letter.is_alphanumeric());
        let other = match word {
            "currentTerm" => "log",
            "votedFor" => "choice",
            "log" => "journal",
            "state" => "mode",
            "commitIndex" => "safe",
            "term" => "era",
            "RequestVote" => "Poll",
            "RequestVoteResponse" => "Ballot",
            "AppendEntries" => "Copy",
            "AppendEntriesResponse" => "Copied",
            "voteGranted" => "yes",
            "success" => "fits",
            "lastLogIndex" => "size",
            "lastLogTerm" => "newest",
            "prevLogIndex" => "after",
            "prevLogTerm" => "afterEra",
            "entries" => "batch",
            "leaderCommit" => "upTo",
            same => same,
        };
        format!("{other}{}", &piece[word.len()..])
    };
    let text: String =
        program.split_inclusive(|letter: char| !letter.is_alphanumeric()).map(rename).collect();
    text.replace("\"follower\"", "0").replace("\"candidate\"", "1").replace("\"leader\"", "2")
}

const SAVE: &str = "{ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log }";

/// Indexes count from 0 in memory and in messages, and -1 means none.
fn from_zero() -> String {
    let edits = [
        ("this.commitIndex = n;", "this.commitIndex = n - 1;"),
        ("commitIndex: 0", "commitIndex: -1"),
        ("n > this.commitIndex", "n > this.commitIndex + 1"),
        ("this.lastApplied < this.commitIndex", "this.lastApplied <= this.commitIndex"),
        ("Math.min(msg.leaderCommit, index)", "Math.min(msg.leaderCommit, index - 1)"),
        ("lastLogIndex: this.log.length", "lastLogIndex: this.log.length - 1"),
        ("msg.lastLogIndex >=", "msg.lastLogIndex + 1 >="),
        ("      prevLogIndex,", "      prevLogIndex: prevLogIndex - 1,"),
        ("const refuse =", "msg.prevLogIndex++; const refuse ="),
        ("index === 0 ? 0", "index === 0 ? -1"),
    ];
    edited(PAPER_NAMES, &edits)
}

/// The log begins with `null`, so that an index is a place in the list.
fn with_dummy() -> String {
    let edits = [
        ("this.log.length = index - 1", "this.log.splice(index)"),
        ("this.log.length", "(this.log.length - 1)"),
        ("log: [],", "log: [null],"),
        ("this.log[index - 1]", "this.log[index]"),
        ("this.log.slice(prevLogIndex)", "this.log.slice(prevLogIndex + 1)"),
        ("this.log[this.lastApplied - 1]", "this.log[this.lastApplied]"),
    ];
    edited(PAPER_NAMES, &edits)
}

/// A node asks whether it could win before it raises its term, with the same types of messages.
fn with_pre_vote() -> String {
    let ask = r#"{ this.votes = [node.id]; this.state = "follower"; this.resetElectionTimer(node); for (const peer of node.peers) node.send(peer, { type: "RequestVote", pre: true, term: this.currentTerm + 1 }); }"#;
    let answer = r#"if (msg.pre && msg.type === "RequestVote") return node.send(from, { type: "RequestVoteResponse", pre: true, term: msg.term, voteGranted: true }); if (msg.pre) return msg.term === this.currentTerm + 1 && this.state === "follower" && this.startElection(node); if (msg.term > this.currentTerm)"#;
    let edits = [("this.startElection(node);", ask), ("if (msg.term > this.currentTerm)", answer)];
    edited(PAPER_NAMES, &edits)
}

/// The same program as a class, whose constructor sets the term.
pub(super) fn as_class(program: &str) -> String {
    let line = |line: &str| match line.strip_suffix(',') {
        _ if line == "({" => "class Raft {".to_owned(),
        _ if line == "})" => "}".to_owned(),
        Some("  currentTerm: 0") => "  constructor() { this.currentTerm = 0; }".to_owned(),
        Some(member) if !member.starts_with("   ") => member.replacen(':', " =", 1) + ";",
        _ => line.to_owned(),
    };
    program.lines().map(line).collect::<Vec<_>>().join("\n")
}

/// Every style, with its name.
pub(super) fn all() -> Vec<(&'static str, String)> {
    [paper_name_styles(), own_name_styles()].concat()
}

fn paper_name_styles() -> Vec<(&'static str, String)> {
    let paper = |edits: &[(&str, &str)]| edited(PAPER_NAMES, edits);
    let other_name = [("saved.votedFor", "saved.vote"), ("votedFor: this", "vote: this")];
    let as_text = [
        (SAVE, "JSON.stringify([this.currentTerm, this.votedFor, this.log])"),
        ("node.saved.currentTerm", "JSON.parse(node.saved)[0]"),
        ("node.saved.votedFor", "JSON.parse(node.saved)[1]"),
        ("node.saved.log", "JSON.parse(node.saved)[2]"),
    ];
    let no_vote = [
        ("votedFor: null", "votedFor: \"\""),
        ("votedFor = null", "votedFor = \"\""),
        ("votedFor === null", "votedFor === \"\""),
    ];
    let never_votes_again =
        [("node.saved.votedFor", "\"nobody\""), (" votedFor: this.votedFor,", "")];
    vec![
        ("the paper's names", PAPER_NAMES.to_owned()),
        ("the vote has another name on disk", paper(&other_name)),
        ("an empty text is no vote", paper(&no_vote)),
        ("the disk holds one text", paper(&as_text)),
        ("no vote after a restart", paper(&never_votes_again)),
        ("indexes from 0", from_zero()),
        ("indexes from 0, renamed", renamed(&from_zero())),
        ("a dummy entry, renamed", renamed(&with_dummy())),
        ("pre-vote, renamed", renamed(&with_pre_vote())),
        ("a class", as_class(PAPER_NAMES)),
    ]
}

fn own_name_styles() -> Vec<(&'static str, String)> {
    let own = |edits: &[(&str, &str)]| edited(OWN_NAMES, edits);
    let vote_with_term = [
        ("persistent: { term: 0,", "persistent: { voteTerm: 0, term: 0,"),
        ("p.vote = null;", ""),
        ("p.vote = node.id;", "p.vote = node.id; p.voteTerm = p.term;"),
        ("p.vote = from;", "p.vote = from; p.voteTerm = p.term;"),
        ("p.vote === null", "p.voteTerm < p.term"),
    ];
    let flags = [
        ("role: FOLLOWER,", "leads: false, runs: false,"),
        ("this.role = FOLLOWER", "this.leads = this.runs = false"),
        ("this.role = CANDIDATE", "this.runs = true"),
        ("this.role = LEADER", "this.leads = true; this.runs = false"),
        ("this.role === LEADER", "this.leads"),
        ("this.role !== LEADER", "!this.leads"),
        ("this.role === CANDIDATE", "this.runs"),
    ];
    let marked = [
        ("cmd: op }", "cmd: op, ran: false }"),
        (
            "const { req, cmd } =",
            "this.persistent.entries[this.applied].ran = true; const { req, cmd } =",
        ),
    ];
    let lists = [
        ("{ t: p.term, req: id, cmd: op }", "[id, p.term, op]"),
        ("].t ", "][1] "),
        ("].t)", "][1])"),
        ("const { req, cmd }", "const [req, , cmd]"),
        ("  committed: 0,\n  applied: 0,", "  applied: 0,\n  committed: 0,"),
    ];
    let ticks = [
        (
            "node.setTimer(\"timeout\", 150 + node.random() * 150);",
            "this.due = node.now + 150 + node.random() * 150;",
        ),
        ("= node.saved;", "= node.saved; node.setTimer(\"tick\", 25);"),
        ("if (node.saved !== null)", "if (node.saved)"),
        (
            "    this.rearm(node);\n    if (this.role ===",
            "    node.setTimer(\"tick\", 25); if (node.now < this.due) return; \
             this.rearm(node);\n    if (this.role ===",
        ),
    ];
    vec![
        ("own names", OWN_NAMES.to_owned()),
        ("the vote has its own term", own(&vote_with_term)),
        ("flags for roles", own(&flags)),
        ("entries are marked when they run", own(&marked)),
        ("entries are lists", own(&lists)),
        ("one timer that ticks", own(&ticks)),
        ("a class with own names", as_class(OWN_NAMES)),
    ]
}

/// One of the Rafts of the benchmark of mutations.
pub(super) fn raft_named(name: &str) -> &'static str {
    crate::mutation::subjects::RAFTS.iter().find(|(own, _)| *own == name).unwrap().1
}
