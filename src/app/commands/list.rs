//! The rows of the command palette: everything that the app can do, and the search terms for it.

use std::rc::Rc;

use kvorum_board::{FIGURES, Figure};
use kvorum_course::{CHALLENGES, COUNTEREXAMPLES, LESSONS, ThumbnailScene};
use kvorum_playground::Landmark;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{DiskState, NodeView, RoleView, Status};
use kvorum_practice::{Kind, Kinds};

use crate::model::explore::{TERMINAL_COMMANDS, Topic};
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::keys::keymap::Keymap;
use crate::model::keys::{DefaultBinding, KEYS, Shortcut};

/// Words that are ignored in a search, unless it consists of nothing else.
const STOP_WORDS: [&str; 9] = ["a", "an", "the", "my", "to", "this", "please", "how", "i"];

/// A row in the command palette.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    /// The row's label.
    pub(crate) label: String,
    /// The text beside the label, such as the keyboard shortcut or the equivalent script line.
    pub(crate) hint: String,
    pub(crate) action: CommandAction,
    /// The text below the label, if the row answers a question.
    pub(crate) answer: Option<&'static str>,
}

/// What happens when the user chooses a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CommandAction {
    Shortcut(Shortcut),
    JumpToNext(Landmark),
    JumpToPrevious(Landmark),
    /// Runs a line of the script language.
    Line(String),
    /// Replaces the search text with this completion.
    Complete(String),
}

impl Command {
    pub(super) fn new(
        label: impl Into<String>,
        hint: impl Into<String>,
        action: CommandAction,
    ) -> Self {
        Self { label: label.into(), hint: hint.into(), action, answer: None }
    }

    /// Creates a row that triggers a shortcut.
    pub(super) fn shortcut(
        label: impl Into<String>,
        hint: impl Into<String>,
        shortcut: Shortcut,
    ) -> Self {
        Self::new(label, hint, CommandAction::Shortcut(shortcut))
    }

    /// Creates a row that runs a script line and shows that line as its hint.
    fn script(label: String, line: String) -> Self {
        Self::new(label, line.clone(), CommandAction::Line(line))
    }

    /// A comma-separated list of other terms that people might use to search for this command.
    pub(super) fn synonyms(&self) -> &'static str {
        match &self.action {
            CommandAction::Shortcut(shortcut) => shortcut_synonyms(shortcut),
            CommandAction::Line(line) => script_synonyms(line),
            CommandAction::JumpToNext(_)
            | CommandAction::JumpToPrevious(_)
            | CommandAction::Complete(_) => "",
        }
    }
}

/// Comma-separated search terms for a script line, based on its first word.
fn script_synonyms(line: &str) -> &'static str {
    match line.split(' ').next() {
        Some("kill") => "crash, stop, shut down, unplug, fail, node, server",
        Some("restart") => "revive, recover, start, bring back, node, server",
        Some("pause") => "freeze, hang, suspend, node, server",
        Some("remove") => "delete, drop, node, server",
        Some("partition") => "cut, split, disconnect, split brain, network",
        Some("timeout") => "election, elect, start election, candidate",
        Some("transfer") => "hand over, leadership",
        Some("snapshot") => "compact, log",
        _ => "",
    }
}

/// Comma-separated search terms for a shortcut, in addition to the words in its label.
fn shortcut_synonyms(shortcut: &Shortcut) -> &'static str {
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
        Shortcut::AddClient => "new client",
        Shortcut::Heal => "reconnect, repair, fix, connect, network, partition",
        Shortcut::ReviveAll => "revive, bring back, recover, killed, crashed, dead, server",
        Shortcut::Pin => "bookmark, mark",
        Shortcut::Key => "write, read, put, store, value, request",
        Shortcut::Share => {
            "link, save, export, download, file, qr code, embed, screenshot, iframe, slide, slides, \
             powerpoint"
        }
        Shortcut::Runs => "open, load, import, history, saved, file, rename, kept in this browser",
        Shortcut::Theme => "theme, dark mode, light mode, night",
        Shortcut::Settings => {
            "preferences, options, font, bigger text, sound, mute, volume, change keys"
        }
        Shortcut::Projector => "fullscreen, full screen, present, presentation, bigger, beamer",
        Shortcut::Mode => "faults, lag, latency, delay, packet loss, slow network",
        Shortcut::Help => "help, keyboard, shortcuts, legend, keys, what the shapes mean",
        Shortcut::Lessons => {
            "tutorial, tour, course, learn, lecture, plan, walkthrough, walkthroughs, talk, teacher"
        }
        Shortcut::Paper => "figure 2, basic, plain, textbook, original",
        Shortcut::ByHand => "manual, manually, by hand, deliver",
        Shortcut::Blackboard(None) => {
            "board, whiteboard, edit logs, enter logs, type logs, exercise, quiz"
        }
        Shortcut::Practice(None) => "practice, problems, drill, exam, study, test yourself",
        Shortcut::Code => "editor, program, edit",
        Shortcut::Homework(HomeworkDialog::Grade) => "grade answers",
        Shortcut::Homework(HomeworkDialog::Worksheets) => "sheets to print",
        Shortcut::Counterexample(_) => "famous, bug",
        _ => "",
    }
}

/// Returns the commands that contain every search word in their label, hint, or synonyms, with the
/// best matches first.
pub(crate) fn matching_commands(commands: Vec<Command>, text: &str) -> Vec<Command> {
    let text = text.to_lowercase();
    let words = search_words(&text);
    let contains_all_words = |haystack: &str| words.iter().all(|word| haystack.contains(word));
    let equals_search = |synonym: &str| synonym.split(' ').eq(words.iter().copied());

    let mut exact_synonym_matches = Vec::new();
    let mut label_matches = Vec::new();
    let mut partial_synonym_matches = Vec::new();
    for command in commands {
        let label = format!("{} {}", command.label, command.hint).to_lowercase();
        let synonyms = command.synonyms();

        if !words.is_empty() && synonyms.split(", ").any(equals_search) {
            exact_synonym_matches.push(command);
        } else if contains_all_words(&label) {
            label_matches.push(command);
        } else if contains_all_words(&format!("{label} {synonyms}")) {
            partial_synonym_matches.push(command);
        }
    }

    // An exact synonym beats part of a label, so "reset" finds *Start over* before any "preset".
    let mut matches = exact_synonym_matches;
    matches.append(&mut label_matches);
    matches.append(&mut partial_synonym_matches);
    matches
}

/// Splits a search into words. Stop words are dropped, unless that would leave nothing.
fn search_words(text: &str) -> Vec<&str> {
    let mut words: Vec<&str> = text
        .split(|c: char| c.is_whitespace() || c == '?')
        .filter(|word| !word.is_empty())
        .collect();

    if words.iter().any(|word| !STOP_WORDS.contains(word)) {
        words.retain(|word| !STOP_WORDS.contains(word));
    }
    words
}

/// Creates a row that runs the user's text as a script line.
pub(super) fn run_line_row(text: &str) -> Command {
    let line = text.trim().to_string();
    Command::new(line.clone(), "run", CommandAction::Line(line))
}

/// Creates a row for each way to complete the last word of a script line.
pub(crate) fn completion_rows(text: &str, completions: Vec<String>) -> Vec<Command> {
    let before_last_word = text.trim_end_matches(|c: char| !c.is_whitespace());

    let row = |word: String| {
        let completed = format!("{before_last_word}{word}");
        let action = CommandAction::Complete(format!("{completed} "));
        Command::new(format!("{completed} …"), "line", action)
    };
    completions.into_iter().map(row).collect()
}

/// Lists the commands for a cluster with these nodes, in the order that the palette shows them.
pub(crate) fn commands(nodes: &[Rc<NodeView>], keymap: &Keymap) -> Vec<Command> {
    let mut commands = keyboard_commands(keymap);
    commands.extend(cluster_commands());
    commands.extend(blackboard_commands());
    commands.extend(timeline_commands());
    commands.extend(network_commands(nodes));
    for node in nodes {
        commands.extend(node_commands(node, nodes));
    }
    commands.extend(course_commands());
    commands.extend(explore_commands());
    commands.extend(practice_commands());
    commands
}

/// The commands that have a keyboard shortcut, each with its keys as the hint.
fn keyboard_commands(keymap: &Keymap) -> Vec<Command> {
    let mut commands = Vec::new();
    for (index, DefaultBinding { shortcut, description, .. }) in KEYS.into_iter().enumerate() {
        // The palette is already open, and each node gets its own "Go to" command.
        if !matches!(shortcut, Shortcut::Commands | Shortcut::Node(_)) {
            commands.push(Command::shortcut(description, keymap.label(index), shortcut));
        }
    }
    commands
}

/// The commands that replace the cluster or change how it runs.
fn cluster_commands() -> Vec<Command> {
    vec![
        Command::shortcut("Add a client", "", Shortcut::AddClient),
        Command::shortcut("Start over with a new cluster", "", Shortcut::StartOver),
        Command::shortcut(
            "New cluster: choose the number of nodes and the seed",
            "",
            Shortcut::NewCluster,
        ),
        Command::shortcut(
            "Basic Raft (as in Figure 2): turn on or off",
            "raft paper",
            Shortcut::Paper,
        ),
        Command::shortcut(
            "Manual mode: hold or release all timers and messages",
            "hold all",
            Shortcut::ByHand,
        ),
    ]
}

/// The commands that open the blackboard, optionally with a figure from the Raft paper.
fn blackboard_commands() -> Vec<Command> {
    let mut commands =
        vec![Command::shortcut("Blackboard: enter your own logs", "", Shortcut::Blackboard(None))];

    for (index, Figure { name, about, .. }) in FIGURES.iter().enumerate() {
        let label = format!("{name} from the paper: {about}");
        commands.push(Command::shortcut(label, "blackboard", Shortcut::Blackboard(Some(index))));
    }
    commands
}

/// The commands that jump to the next or previous event of each notable kind.
fn timeline_commands() -> Vec<Command> {
    let mut commands = Vec::new();
    for landmark in Landmark::ALL {
        let label = format!("Jump to the next {landmark}");
        commands.push(Command::new(label, "]", CommandAction::JumpToNext(landmark)));

        let label = format!("Jump to the previous {landmark}");
        commands.push(Command::new(label, "[", CommandAction::JumpToPrevious(landmark)));
    }
    commands
}

/// The commands for lessons, challenges, classes, the code editor, homework, and counterexamples.
fn course_commands() -> Vec<Command> {
    let mut commands = Vec::new();
    for entry in LESSONS.iter().chain(CHALLENGES) {
        let kind = if entry.is_challenge() { "Challenge" } else { "Lesson" };
        let label = format!("{kind}: {}", entry.title());
        commands.push(Command::shortcut(label, kind.to_lowercase(), Shortcut::Course(entry.id)));
    }

    let label = "Class: see who has joined, ask a question, or open a projector window";
    commands.push(Command::shortcut(label, "class", Shortcut::Class));
    let label = "Code: write the protocol yourself in JavaScript";
    commands.push(Command::shortcut(label, "mode", Shortcut::Code));

    for (dialog, title, description) in HomeworkDialog::MENU {
        let label = format!("{title}: {description}");
        commands.push(Command::shortcut(label, "homework", Shortcut::Homework(dialog)));
    }

    for (index, counterexample) in COUNTEREXAMPLES.iter().enumerate() {
        let label = format!("Side by side: {}", counterexample.title());
        let hint = counterexample.rule.to_string();
        commands.push(Command::shortcut(label, hint, Shortcut::Counterexample(index)));
    }
    commands
}

/// The commands that open the practice menu or start a set of problems.
fn practice_commands() -> Vec<Command> {
    let label = "Practice: solve problems as a Raft node";
    let mut commands = vec![Command::shortcut(label, "", Shortcut::Practice(None))];

    // There's a set for each kind of problem, and one that mixes them.
    for kinds in Kind::ALL.map(Kinds::from).into_iter().chain([Kinds::MIXED]) {
        let label = format!("Practice: {}", kinds.title());
        commands.push(Command::shortcut(label, "", Shortcut::Practice(Some(kinds))));
    }
    commands
}

/// The commands that open the *Explore* dialog, one of its topics, or an item in a topic.
fn explore_commands() -> Vec<Command> {
    let mut commands = vec![Command::shortcut("Explore", "", Shortcut::Explore)];
    for topic in Topic::ALL {
        let label = format!("Explore: {}", topic.title());
        commands.push(Command::shortcut(label, "", Shortcut::Topic(topic)));
    }

    let item_prefixes = [
        (Topic::Counterexamples, "Counterexample"),
        (Topic::Incidents, "Incident"),
        (Topic::Protocols, "Protocol"),
        (Topic::BuildIt, "Build it"),
    ];
    for (topic, prefix) in item_prefixes {
        for item in topic.items() {
            let label = format!("{prefix}: {}", item.title);

            // A rule's title is too long for a hint, and people search by its name in scripts.
            let hint = match item.scene {
                ThumbnailScene::Counterexample(rule) => rule.to_string(),
                _ => item.label,
            };
            commands.push(Command::shortcut(label, hint, item.shortcut));
        }
    }

    for demonstration in Demonstration::OF_CLIENTS {
        let shortcut = Shortcut::Demonstrate(demonstration);
        commands.push(Command::shortcut(demonstration.label(), "demonstration", shortcut));
    }

    // The app can't run terminal commands, so these rows open the topic that describes them.
    for (title, _, command_line) in TERMINAL_COMMANDS {
        let label = format!("In a terminal: {title}");
        let subcommand = command_line.split(' ').take(2).collect::<Vec<_>>().join(" ");
        commands.push(Command::shortcut(label, subcommand, Shortcut::Topic(Topic::OwnProgram)));
    }
    commands
}

/// The commands that partition the network, either down the middle or by isolating one node.
fn network_commands(nodes: &[Rc<NodeView>]) -> Vec<Command> {
    if nodes.len() < 2 {
        return Vec::new();
    }

    let join_ids = |side: &[Rc<NodeView>]| {
        side.iter().map(|node| node.id.to_string()).collect::<Vec<_>>().join(" ")
    };
    let (first_half, second_half) = nodes.split_at(nodes.len() / 2);
    let first_half = join_ids(first_half);
    let second_half = join_ids(second_half);
    let mut commands = vec![Command::script(
        format!("Split network: separate {first_half} from {second_half}"),
        format!("partition {first_half} | {second_half}"),
    )];

    if has_running_leader(nodes) {
        let label = "Isolate the leader".to_string();
        commands.push(Command::script(label, "partition leader".to_string()));
    }
    for node in nodes {
        let label = format!("Isolate {} from all other nodes", node.id);
        commands.push(Command::script(label, format!("partition {}", node.id)));
    }
    commands
}

fn has_running_leader(nodes: &[Rc<NodeView>]) -> bool {
    nodes.iter().any(|node| node.status == Status::Running && node.role == Some(RoleView::Leader))
}

/// The commands that make sense for `node` in its current state.
fn node_commands(node: &NodeView, all_nodes: &[Rc<NodeView>]) -> Vec<Command> {
    let id = node.id;
    let for_node =
        |label: &str, verb: &str| Command::script(format!("{label} {id}"), format!("{verb} {id}"));
    let mut commands =
        vec![Command::shortcut(format!("Go to {id}"), id.0.to_string(), Shortcut::Node(id))];

    // Stopping and starting.
    commands.push(match node.status {
        Status::Down => for_node("Restart", "restart"),
        Status::Running | Status::Paused => for_node("Kill", "kill"),
    });
    match node.status {
        Status::Running => commands.push(for_node("Pause", "pause")),
        Status::Paused => commands.push(for_node("Resume", "resume")),
        Status::Down => {}
    }

    // Elections.
    let can_become_leader =
        node.status == Status::Running && node.role != Some(RoleView::Leader) && !node.is_learner;
    if can_become_leader {
        commands.push(for_node("Time out", "timeout"));
        if has_running_leader(all_nodes) {
            commands.push(Command::script(format!("Make {id} leader"), format!("transfer {id}")));
        }
    }

    // Storage.
    if node.status != Status::Down {
        commands.push(for_node("Take a snapshot of", "snapshot"));
    }
    commands.push(Command::script(format!("Wipe {id}'s disk"), format!("wipe {id}")));

    // Membership.
    if node.is_learner {
        commands.push(for_node("Promote", "add"));
    } else {
        commands.push(for_node("Demote", "demote"));
    }
    if all_nodes.len() > 1 {
        commands.push(for_node("Remove", "remove"));
    }

    commands.extend(disk_commands(node));
    commands
}

/// The commands that switch a node's disk to each state other than its current one.
fn disk_commands(node: &NodeView) -> impl Iterator<Item = Command> {
    let id = node.id;
    let other_states = DiskState::ALL.into_iter().filter(|state| *state != node.disk);

    other_states.map(move |state| {
        let label = match state {
            DiskState::Good => format!("Restore {id}'s disk"),
            DiskState::Full => format!("Fill {id}'s disk"),
            DiskState::Failing => format!("Break {id}'s disk"),
            DiskState::Lying => format!("Give {id} a lying disk"),
        };
        Command::script(label, format!("disk {id} {state}"))
    })
}

#[cfg(test)]
mod tests {
    use kvorum_playground::Playground;

    use super::*;

    #[test]
    fn searching_in_everyday_words_ranks_the_intended_command_first() {
        let nodes: Vec<_> = Playground::new(3, 1).view().nodes.into_iter().map(Rc::new).collect();

        for (text, label_prefix) in [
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
            ("walkthrough", "Lessons"),
            ("talk", "Lessons"),
            ("slides", "Share this run"),
            ("verdicts", "Show the checks"),
        ] {
            let found = matching_commands(commands(&nodes, &Keymap::default()), text);
            let first = found.first().map_or("nothing", |command| &command.label);
            assert!(first.starts_with(label_prefix), "“{text}” finds “{first}”");
        }
    }
}
