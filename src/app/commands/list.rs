//! The rows of the command palette: everything that the page can do, and the words that find it.

use std::rc::Rc;

use kvorum_board::{FIGURES, Figure};
use kvorum_course::{CHALLENGES, COUNTEREXAMPLES, LESSONS};
use kvorum_playground::Landmark;
use kvorum_playground::view::{DiskState, NodeView, RoleView, Status};
use kvorum_practice::{Kind, Kinds};

use crate::features::course::homework::state::HomeworkDialog;
use crate::model::explore::{TERMINAL_COMMANDS, Topic};
use crate::model::keys::keymap::Keymap;
use crate::model::keys::{DefaultBinding, KEYS, Shortcut};

/// A row of the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    /// The row's label, which the search matches.
    pub(crate) words: String,
    /// The text beside the row: its key, or the line that does the same.
    pub(crate) hint: String,
    pub(crate) action: CommandAction,
    /// The text below the label, in a row that answers a question.
    pub(crate) answer: Option<&'static str>,
}

impl Command {
    pub(super) fn new(
        words: impl Into<String>,
        hint: impl Into<String>,
        action: CommandAction,
    ) -> Self {
        Self { words: words.into(), hint: hint.into(), action, answer: None }
    }

    pub(super) fn key(
        words: impl Into<String>,
        hint: impl Into<String>,
        shortcut: Shortcut,
    ) -> Self {
        Self::new(words, hint, CommandAction::Key(shortcut))
    }

    /// The words under which people look for the command, apart from its label.
    fn synonyms(&self) -> &'static str {
        let shortcut = match &self.action {
            CommandAction::Key(shortcut) => shortcut,
            CommandAction::Line(line) => {
                return match line.split(' ').next() {
                    Some("kill") => "crash, stop, shut down, unplug, fail, node, server",
                    Some("restart") => "revive, recover, start, bring back, node, server",
                    Some("pause") => "freeze, hang, suspend, node, server",
                    Some("remove") => "delete, drop, node, server",
                    Some("partition") => "cut, split, disconnect, split brain, network",
                    Some("timeout") => "election, elect, start election, candidate",
                    Some("transfer") => "hand over, leadership",
                    Some("snapshot") => "compact, log",
                    _ => "",
                };
            }
            CommandAction::Go(..) | CommandAction::Complete(_) => return "",
        };
        match shortcut {
            Shortcut::StartOver => {
                "reset, restart, clear, new, fresh, start again, begin again, new cluster, \
                 everything"
            }
            Shortcut::NewCluster => "size, number of nodes, change, create",
            Shortcut::PlayOrPause => "stop, start, run, resume, continue, freeze",
            Shortcut::StepBack => "rewind, back, go back, backward, previous",
            Shortcut::End => "now, end of the branch",
            Shortcut::AutomaticSpeed => "automatic speed",
            Shortcut::Messages => "read messages",
            Shortcut::Checks => "verdicts, property, properties",
            Shortcut::TakeOver => "terminals",
            Shortcut::Undo => "revert, take back, oops",
            Shortcut::Faster => "speed, speed up, fast, quicker, fast forward",
            Shortcut::Slower => "speed, slow down, slow motion",
            Shortcut::AddNode => "new node, add server, new server, join, grow, member",
            Shortcut::Heal => "reconnect, repair, fix, connect, network, partition",
            Shortcut::Key => "write, read, put, store, value, request",
            Shortcut::Share => "link, save, export, download, file, qr code, embed, screenshot",
            Shortcut::Runs => {
                "open, load, import, history, saved, file, rename, kept in this browser"
            }
            Shortcut::Theme => "theme, dark mode, light mode, night",
            Shortcut::Settings => {
                "preferences, options, font, bigger text, sound, mute, volume, change keys"
            }
            Shortcut::Projector => "fullscreen, full screen, present, presentation, bigger, beamer",
            Shortcut::Mode => "faults, lag, latency, delay, packet loss, slow network",
            Shortcut::Help => "help, keyboard, shortcuts, legend, keys, what the shapes mean",
            Shortcut::Lessons => "tutorial, tour, course, learn, lecture, plan",
            Shortcut::Paper => "figure 2, basic, plain, textbook, original",
            Shortcut::ByHand => "manual, manually, by hand, deliver",
            Shortcut::Blackboard(None) => {
                "board, whiteboard, edit logs, enter logs, type logs, exercise, quiz"
            }
            Shortcut::Practice(None) => "practice, problems, drill, exam, study, test yourself",
            Shortcut::Code => "editor, program, edit",
            Shortcut::Homework(HomeworkDialog::Grade) => "grade answers",
            Shortcut::Homework(HomeworkDialog::Sheets) => "sheets to print",
            Shortcut::Counterexample(_) => "famous, bug",
            _ => "",
        }
    }

    /// A row that runs a line, and shows it as its hint.
    fn line(words: String, line: String) -> Self {
        Self::new(words, line.clone(), CommandAction::Line(line))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CommandAction {
    Key(Shortcut),
    Go(Landmark, bool),
    /// A line of the script language.
    Line(String),
    /// Replaces the field's text with this completion.
    Complete(String),
}

/// The commands that contain every typed word, in their label or among their other names.
pub(crate) fn matching_commands(commands: Vec<Command>, text: &str) -> Vec<Command> {
    const FILLERS: [&str; 9] = ["a", "an", "the", "my", "to", "this", "please", "how", "i"];
    let text = text.to_lowercase();
    let mut typed: Vec<&str> = text
        .split(|c: char| c.is_whitespace() || c == '?')
        .filter(|word| !word.is_empty())
        .collect();
    if typed.iter().any(|word| !FILLERS.contains(word)) {
        typed.retain(|word| !FILLERS.contains(word));
    }
    let has_all = |words: &str| typed.iter().all(|word| words.contains(word));
    let (mut named, mut others) = (Vec::new(), Vec::new());
    for command in commands {
        let label = format!("{} {}", command.words, command.hint).to_lowercase();
        let synonyms = command.synonyms();
        // A whole other name counts more than a part of a label: "reset" means *Start over* rather
        // than a preset.
        let is_name = !typed.is_empty()
            && synonyms.split(", ").any(|name| name.split(' ').eq(typed.iter().copied()));
        if is_name {
            named.push(command);
        } else if has_all(&format!("{label} {synonyms}")) {
            others.push((!has_all(&label), command));
        }
    }
    others.sort_by_key(|(needs_synonym, _)| *needs_synonym);
    named.into_iter().chain(others.into_iter().map(|(_, command)| command)).collect()
}

/// A row that runs the typed line.
pub(super) fn line(text: &str) -> Command {
    let line = text.trim().to_string();
    Command::new(line.clone(), "run", CommandAction::Line(line))
}

/// A row for each completion of the line's last word.
pub(crate) fn completion_rows(text: &str, completions: Vec<String>) -> Vec<Command> {
    let head = text.trim_end_matches(|c: char| !c.is_whitespace());
    let go_on = completions.into_iter().map(|word| {
        let longer = format!("{head}{word}");
        let action = CommandAction::Complete(format!("{longer} "));
        Command::new(format!("{longer} …"), "line", action)
    });
    go_on.collect()
}

/// All commands that the page offers at this moment, apart from typed lines.
pub(crate) fn commands(nodes: &[Rc<NodeView>], keymap: &Keymap) -> Vec<Command> {
    let mut all = Vec::new();
    for (place, DefaultBinding { shortcut, description, .. }) in KEYS.into_iter().enumerate() {
        if !matches!(shortcut, Shortcut::Commands | Shortcut::Node(_)) {
            all.push(Command::key(description, keymap.written(place), shortcut));
        }
    }
    all.push(Command::key("Start over with a new cluster", "", Shortcut::StartOver));
    all.push(Command::key(
        "New cluster: choose the number of nodes and the seed",
        "",
        Shortcut::NewCluster,
    ));
    all.push(Command::key(
        "Basic Raft (as in Figure 2): turn on or off",
        "raft paper",
        Shortcut::Paper,
    ));
    all.push(Command::key(
        "Manual mode: hold or release all timers and messages",
        "hold all",
        Shortcut::ByHand,
    ));
    all.push(Command::key("Blackboard: enter your own logs", "", Shortcut::Blackboard(None)));
    for (place, Figure { name, about, .. }) in FIGURES.iter().enumerate() {
        all.push(Command::key(
            format!("{name} from the paper: {about}"),
            "blackboard",
            Shortcut::Blackboard(Some(place)),
        ));
    }
    for landmark in Landmark::ALL {
        for (word, forth) in [("next", true), ("previous", false)] {
            let hint = if forth { "]" } else { "[" };
            let words = format!("Jump to the {word} {landmark}");
            all.push(Command::new(words, hint, CommandAction::Go(landmark, forth)));
        }
    }
    all.extend(of_network(nodes));
    all.extend(nodes.iter().flat_map(|node| of_node(node, nodes)));
    for entry in LESSONS.iter().chain(CHALLENGES) {
        let kind = if entry.is_challenge() { "Challenge" } else { "Lesson" };
        let words = format!("{kind}: {}", entry.title());
        all.push(Command::key(words, kind.to_lowercase(), Shortcut::Course(entry.id)));
    }
    let words = "Class: see who has joined, ask a question, or open a projector window";
    all.push(Command::key(words, "class", Shortcut::Class));
    let words = "Code: write the protocol yourself in JavaScript";
    all.push(Command::key(words, "mode", Shortcut::Code));
    for (homework, words, about) in HomeworkDialog::MENU {
        let words = format!("{words}: {about}");
        all.push(Command::key(words, "homework", Shortcut::Homework(homework)));
    }
    for (place, counterexample) in COUNTEREXAMPLES.iter().enumerate() {
        let words = format!("Side by side: {}", counterexample.title());
        all.push(Command::key(
            words,
            counterexample.rule.to_string(),
            Shortcut::Counterexample(place),
        ));
    }
    all.extend(of_explore());
    all.extend(of_practice());
    all
}

/// The practice menu, and a set of each kind.
fn of_practice() -> impl Iterator<Item = Command> {
    let menu =
        Command::key("Practice: solve problems as a Raft node", "", Shortcut::Practice(None));
    let sets = Kind::ALL.map(Kinds::from).into_iter().chain([Kinds::MIXED]).map(|kinds| {
        Command::key(format!("Practice: {}", kinds.title()), "", Shortcut::Practice(Some(kinds)))
    });
    [menu].into_iter().chain(sets)
}

/// The dialog *Explore*, its topics, and their items.
fn of_explore() -> Vec<Command> {
    let mut all = vec![Command::key("Explore", "", Shortcut::Explore)];
    for topic in Topic::ALL {
        all.push(Command::key(format!("Explore: {}", topic.title()), "", Shortcut::Topic(topic)));
    }
    let kinds = [
        (Topic::Counterexamples, "Counterexample"),
        (Topic::Incidents, "Incident"),
        (Topic::Protocols, "Protocol"),
        (Topic::BuildIt, "Build it"),
    ];
    for (topic, kind) in kinds {
        for item in topic.items() {
            let words = format!("{kind}: {} ({})", item.title, item.label);
            all.push(Command::key(words, "", item.shortcut));
        }
    }
    for (title, _, line) in TERMINAL_COMMANDS {
        let command = line.split(' ').take(2).collect::<Vec<_>>().join(" ");
        let words = format!("In a terminal: {title}");
        all.push(Command::key(words, command, Shortcut::Topic(Topic::OwnProgram)));
    }
    all
}

/// The ways to split the network.
fn of_network(nodes: &[Rc<NodeView>]) -> Vec<Command> {
    let (few, many) = nodes.split_at(nodes.len() / 2);
    if few.is_empty() {
        return Vec::new();
    }
    let names = |side: &[Rc<NodeView>]| {
        side.iter().map(|node| node.id.to_string()).collect::<Vec<_>>().join(" ")
    };
    let (few, many) = (names(few), names(many));
    let mut all = vec![Command::line(
        format!("Split network: separate {few} from {many}"),
        format!("partition {few} | {many}"),
    )];
    if leads(nodes) {
        all.push(Command::line("Isolate the leader".to_string(), "partition leader".to_string()));
    }
    let isolate = |node: &Rc<NodeView>| {
        let id = node.id;
        Command::line(format!("Isolate {id} from all other nodes"), format!("partition {id}"))
    };
    all.extend(nodes.iter().map(isolate));
    all
}

/// Whether a running node is the leader.
fn leads(nodes: &[Rc<NodeView>]) -> bool {
    let is_leader =
        |node: &Rc<NodeView>| node.status == Status::Running && node.role == Some(RoleView::Leader);
    nodes.iter().any(is_leader)
}

/// The commands for one node; `nodes` is the whole cluster.
fn of_node(node: &NodeView, nodes: &[Rc<NodeView>]) -> Vec<Command> {
    let id = node.id;
    let line =
        |words: &str, line: &str| Command::line(format!("{words} {id}"), format!("{line} {id}"));
    let mut all = vec![Command::key(format!("Go to {id}"), id.0.to_string(), Shortcut::Node(id))];
    all.push(match node.status {
        Status::Down => line("Restart", "restart"),
        _ => line("Kill", "kill"),
    });
    match node.status {
        Status::Running => all.push(line("Pause", "pause")),
        Status::Paused => all.push(line("Resume", "resume")),
        Status::Down => {}
    }
    if node.status == Status::Running && node.role != Some(RoleView::Leader) && !node.is_learner {
        all.push(line("Time out", "timeout"));
        if leads(nodes) {
            all.push(Command::line(format!("Make {id} leader"), format!("transfer {id}")));
        }
    }
    if node.status != Status::Down {
        all.push(line("Take a snapshot of", "snapshot"));
    }
    all.push(Command::line(format!("Wipe {id}'s disk"), format!("wipe {id}")));
    all.push(if node.is_learner { line("Promote", "add") } else { line("Demote", "demote") });
    if nodes.len() > 1 {
        all.push(line("Remove", "remove"));
    }
    all.extend(of_disk(node));
    all
}

/// A command for each other state of the node's disk.
fn of_disk(node: &NodeView) -> impl Iterator<Item = Command> {
    let (id, now) = (node.id, node.disk);
    DiskState::ALL.into_iter().filter(move |state| *state != now).map(move |state| {
        let words = match state {
            DiskState::Good => format!("Restore {id}'s disk"),
            DiskState::Full => format!("Fill {id}'s disk"),
            DiskState::Failing => format!("Break {id}'s disk"),
            DiskState::Lying => format!("Give {id} a lying disk"),
        };
        Command::line(words, format!("disk {id} {state}"))
    })
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;

    use super::*;

    #[test]
    fn ordinary_words_find_their_command_first() {
        let nodes: Vec<_> = Playground::new(3, 1).view().nodes.into_iter().map(Rc::new).collect();
        for (text, words) in [
            ("reset", "Start over"),
            ("Reset the cluster", "Start over"),
            ("start again", "Start over"),
            ("crash n2", "Kill n2"),
            ("rewind", "Step back"),
            ("slow down", "Slower"),
            ("dark mode", "Colors"),
            ("save", "Share this run"),
            ("how to add a server?", "Add a node"),
            ("split brain", "Split network"),
            ("unplug n3", "Kill n3"),
            ("bigger text", "Settings"),
            ("figure 8", "Figure 8 (c)"),
            ("figure 2", "Basic Raft"),
            ("type logs", "Blackboard"),
            ("manual", "Manual mode"),
            ("by hand", "Manual mode"),
            ("practice", "Practice: solve"),
            ("practice requestvote", "Practice: Handle RequestVote"),
            ("verdicts", "Show the checks"),
        ] {
            let found = matching_commands(commands(&nodes, &Keymap::default()), text);
            let first = found.first().map_or("nothing", |command| &command.words);
            assert!(first.starts_with(words), "“{text}” finds “{first}”");
        }
    }
}
