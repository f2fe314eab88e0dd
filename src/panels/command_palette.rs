//! The command palette: everything the page can do, found by typing, and any line of the script language.
//!
//! The palette is a dialog with a field and a list, in which one row is always selected. The app or the console
//! executes that row.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_course::{CHALLENGES, COUNTEREXAMPLES, LESSONS};
use kvorum_playground::view::{DiskState, NodeView, RoleView, Status};
use kvorum_playground::{Input, Landmark};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::counts::counted;
use web_sys::{HtmlInputElement, KeyboardEvent, SubmitEvent};
use yew::prelude::{Callback, Html, NodeRef, Properties, component, html};
use yew::{use_effect_with, use_force_update, use_mut_ref, use_node_ref};

use crate::browser::page;
use crate::state::explore::{TERMINAL_COMMANDS, Topic};
use crate::state::handles::Keys;
use crate::state::homework::Homework;
use crate::state::keys::keymap::Keymap;
use crate::state::keys::{KEYS, Shortcut};
use crate::state::session::Session;
use crate::widgets::dialog::{close_now, use_dialog};
use crate::widgets::events::field_value;
use crate::widgets::text::marked_text::problem_text;

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) is_open: bool,
    pub(crate) session: Session,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) keys: Keys,
    pub(crate) on_key: Callback<Shortcut>,
    pub(crate) on_close: Callback<()>,
}

/// A row of the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    /// The row's label, which the search matches.
    pub(crate) words: String,
    /// The text beside the row: its key, or the line that does the same.
    pub(crate) hint: String,
    pub(crate) action: CommandAction,
}

impl Command {
    fn key(words: impl Into<String>, hint: impl Into<String>, shortcut: Shortcut) -> Self {
        Self { words: words.into(), hint: hint.into(), action: CommandAction::Key(shortcut) }
    }

    /// A row that runs a line, and shows it as its hint.
    fn line(words: String, line: String) -> Self {
        Self { words, hint: line.clone(), action: CommandAction::Line(line) }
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

const MAX_ROWS: usize = 60;

/// The field's text, the selected row, and the last error.
#[derive(Clone, Default)]
struct PaletteState {
    text: String,
    row: usize,
    problem: Option<String>,
}

/// A `RefCell` instead of a Yew state, since fast typing outruns the rendering.
type SharedPaletteState = Rc<RefCell<PaletteState>>;

/// Replaces the palette's state, and renders it.
type SetPaletteState = Callback<PaletteState>;

#[component]
pub(crate) fn CommandPalette(props: &Props) -> Html {
    let (dialog, field) = (use_dialog(props.is_open, &props.on_close), use_node_ref());
    let (draft, render) = (use_mut_ref(PaletteState::default), use_force_update());
    let set: SetPaletteState = {
        let draft = Rc::clone(&draft);
        Callback::from(move |new: PaletteState| {
            draft.replace(new);
            render.force_update();
        })
    };
    use_effect_with(props.is_open, {
        let set = set.clone();
        move |_| set.emit(PaletteState::default())
    });
    let PaletteState { text, row, problem } = draft.borrow().clone();
    let rows = if props.is_open { rows(props, &text) } else { Vec::new() };
    let problem = problem.or_else(|| mistake(props, &text).filter(|_| rows.is_empty()));
    let chosen = row.min(rows.len().saturating_sub(1));
    use_effect_with((chosen, text.clone()), |(chosen, _)| show_row(*chosen));
    let choose = choose(props, (&draft, &set), (&dialog, &field));
    let oninput =
        set.reform(|event| PaletteState { text: field_value(event), ..PaletteState::default() });
    let onkeydown = walk(props, &draft, &set);
    let onsubmit = submit(props, &draft, &choose);
    let list = rows.iter().enumerate();
    let list = list.map(|(number, command)| option(number, command, number == chosen, &choose));
    html! {
        <dialog class="dialog commands" ref={dialog} aria-label="Commands">
            <form {onsubmit}>
                <input type="text" role="combobox" ref={field} aria-label="Command" aria-controls="command-list" aria-expanded="true" aria-autocomplete="list"
                    aria-activedescendant={(!rows.is_empty()).then(|| format!("command-{chosen}"))} aria-describedby="command-problem"
                    value={text} {oninput} {onkeydown} placeholder="Find a command, or type one: set city Rome"
                    autocomplete="off" autocapitalize="off" spellcheck="false" enterkeyhint="go" />
                <p class="problem" id="command-problem" role="alert">{ problem_text(problem.as_deref()) }</p>
                <ul id="command-list" class="command-list" role="listbox" aria-label="Commands">{ for list }</ul>
                <p class="hidden" role="status">{ counted(rows.len() as u64, "command", "commands") }</p>
            </form>
        </dialog>
    }
}

fn option(number: usize, command: &Command, is_chosen: bool, choose: &Callback<Command>) -> Html {
    let onclick = {
        let (choose, command) = (choose.clone(), command.clone());
        Callback::from(move |_| choose.emit(command.clone()))
    };
    html! {
        <li key={number} id={format!("command-{number}")} class="command" role="option" aria-selected={is_chosen.to_string()} {onclick}>
            <span>{ &command.words }</span>
            if !command.hint.is_empty() { <kbd translate="no">{ &command.hint }</kbd> }
        </li>
    }
}

/// Executes a row and closes the dialog, or shows why the row was refused.
fn choose(
    props: &Props,
    (draft, set): (&SharedPaletteState, &SetPaletteState),
    (dialog, field): (&NodeRef, &NodeRef),
) -> Callback<Command> {
    let (session, draft, set) = (props.session.clone(), Rc::clone(draft), set.clone());
    let (dialog, field) = (dialog.clone(), field.clone());
    let (on_key, on_close) = (props.on_key.clone(), props.on_close.clone());
    Callback::from(move |command: Command| {
        let done = match command.action {
            CommandAction::Complete(text) => {
                set.emit(PaletteState { text, ..PaletteState::default() });
                if let Some(field) = field.cast::<HtmlInputElement>() {
                    let _ = field.focus();
                }
                return;
            }
            CommandAction::Key(shortcut) => {
                // The dialog closes at once, so that what the row opens remembers the element that had the focus
                // before.
                close_now(&dialog);
                on_close.emit(());
                on_key.emit(shortcut);
                return;
            }
            CommandAction::Go(landmark, true) => session.apply(Input::Next(landmark)),
            CommandAction::Go(landmark, false) => session.apply(Input::Previous(landmark)),
            CommandAction::Line(line) => session.apply(Input::Console(line)),
        };
        match done {
            Ok(()) => on_close.emit(()),
            Err(problem) => {
                let draft = draft.borrow().clone();
                set.emit(PaletteState { problem: Some(problem), ..draft });
            }
        }
    })
}

/// Moves the selection with the arrow keys.
fn walk(
    props: &Props,
    draft: &SharedPaletteState,
    set: &SetPaletteState,
) -> Callback<KeyboardEvent> {
    let (props, draft, set) = (props.clone(), Rc::clone(draft), set.clone());
    Callback::from(move |event: KeyboardEvent| {
        let draft = draft.borrow().clone();
        let last = rows(&props, &draft.text).len().saturating_sub(1);
        let row = match event.key().as_str() {
            "ArrowDown" if draft.row < last => draft.row + 1,
            "ArrowDown" => 0,
            "ArrowUp" => draft.row.min(last).checked_sub(1).unwrap_or(last),
            _ => return,
        };
        event.prevent_default();
        set.emit(PaletteState { row, ..draft });
    })
}

/// Enter executes the selected row.
fn submit(
    props: &Props,
    draft: &SharedPaletteState,
    choose: &Callback<Command>,
) -> Callback<SubmitEvent> {
    let (props, draft, choose) = (props.clone(), Rc::clone(draft), choose.clone());
    Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        let PaletteState { text, row, .. } = draft.borrow().clone();
        let mut rows = rows(&props, &text);
        let row = row.min(rows.len().saturating_sub(1));
        if !rows.is_empty() {
            choose.emit(rows.swap_remove(row));
        }
    })
}

/// Scrolls the selected row into view.
fn show_row(row: usize) {
    let Some(row) = page::find_html(&format!("#command-{row}")) else { return };
    if let Some(list) = row.parent_element() {
        let (top, bottom) = (row.offset_top(), row.offset_top() + row.offset_height());
        let min_scroll = bottom - list.client_height();
        list.set_scroll_top(list.scroll_top().max(min_scroll).min(top));
    }
}

/// The rows for the typed text: the text itself if it parses as a script line, then the page's commands that contain
/// all its words, then completions.
fn rows(props: &Props, text: &str) -> Vec<Command> {
    let mut rows = Vec::new();
    if !text.trim().is_empty() && mistake(props, text).is_none() {
        rows.push(line(text));
    }
    let mut all = commands(&props.nodes, &props.keys.look());
    if props.session.observed().is_some() {
        let shown = props.session.shown();
        all.retain(|command| match &command.action {
            CommandAction::Key(shortcut) => shortcut.is_for_observed(),
            CommandAction::Line(line) => shown.permission().is_none_or(|it| it.allows_line(line)),
            CommandAction::Go(..) | CommandAction::Complete(_) => true,
        });
    }
    rows.extend(matching_commands(all, text));
    if !text.trim().is_empty() {
        rows.extend(completion_rows(text, props.session.shown().completions(text)));
    }
    rows.truncate(MAX_ROWS);
    rows
}

/// The parse error of the typed line, if any.
fn mistake(props: &Props, text: &str) -> Option<String> {
    let mistake = props.session.look().mistake_in(text);
    mistake.map(|mistake| sentence(&mistake.to_string()))
}

/// The commands that contain every typed word.
pub(crate) fn matching_commands(commands: Vec<Command>, text: &str) -> Vec<Command> {
    let text = text.to_lowercase();
    let fits = |command: &Command| {
        // “famous” is an alias that also finds the counterexamples.
        let is_counterexample =
            matches!(command.action, CommandAction::Key(Shortcut::Counterexample(_)));
        let also = if is_counterexample { "famous" } else { "" };
        let words = format!("{} {} {also}", command.words, command.hint).to_lowercase();
        text.split_whitespace().all(|word| words.contains(word))
    };
    commands.into_iter().filter(fits).collect()
}

/// A row that runs the typed line.
fn line(text: &str) -> Command {
    let line = text.trim().to_string();
    Command { words: line.clone(), hint: "run".to_string(), action: CommandAction::Line(line) }
}

/// A row for each completion of the line's last word.
pub(crate) fn completion_rows(text: &str, completions: Vec<String>) -> Vec<Command> {
    let begun = text.rfind(char::is_whitespace).map_or(0, |space| space + 1);
    let head = &text[..begun];
    let go_on = completions.into_iter().map(|word| {
        let longer = format!("{head}{word}");
        let action = CommandAction::Complete(format!("{longer} "));
        Command { words: format!("{longer} …"), hint: "line".to_string(), action }
    });
    go_on.collect()
}

/// All commands that the page offers at this moment, apart from typed lines.
pub(crate) fn commands(nodes: &[Rc<NodeView>], keymap: &Keymap) -> Vec<Command> {
    let mut all = Vec::new();
    for (place, (_, _, shortcut, what)) in KEYS.into_iter().enumerate() {
        if !matches!(shortcut, Shortcut::Commands | Shortcut::Node(_)) {
            all.push(Command::key(what, keymap.written(place), shortcut));
        }
    }
    for landmark in Landmark::ALL {
        for (word, forth) in [("next", true), ("previous", false)] {
            let hint = if forth { "]" } else { "[" }.to_string();
            let words = format!("To the {word} {landmark}");
            all.push(Command { words, hint, action: CommandAction::Go(landmark, forth) });
        }
    }
    all.extend(of_network(nodes));
    all.extend(nodes.iter().flat_map(|node| of_node(node, nodes)));
    for entry in LESSONS.iter().chain(CHALLENGES) {
        let kind = if entry.is_challenge() { "Challenge" } else { "Lesson" };
        let words = format!("{kind}: {}", entry.title());
        all.push(Command::key(words, kind.to_lowercase(), Shortcut::Course(entry.id)));
    }
    let words = "Class: see who takes part, ask a question, open a second window for a projector";
    all.push(Command::key(words, "class", Shortcut::Class));
    let words = "Code: write the protocol yourself, in JavaScript";
    all.push(Command::key(words, "mode", Shortcut::Code));
    for (homework, words, about) in Homework::MENU {
        let words = format!("{words}: {about}");
        all.push(Command::key(words, "homework", Shortcut::Homework(homework)));
    }
    for (place, counterexample) in COUNTEREXAMPLES.iter().enumerate() {
        let words = format!("Counterexample: {}", counterexample.title());
        all.push(Command::key(
            words,
            counterexample.rule.to_string(),
            Shortcut::Counterexample(place),
        ));
    }
    all.extend(of_explore());
    all
}

/// The dialog *Explore*, its topics, and their items other than the counterexamples.
fn of_explore() -> Vec<Command> {
    let mut all = vec![Command::key("Explore", "", Shortcut::Explore)];
    for topic in Topic::ALL {
        all.push(Command::key(format!("Explore: {}", topic.title()), "", Shortcut::Topic(topic)));
    }
    let kinds = [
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
        format!("Partition: {few} from {many}"),
        format!("partition {few} | {many}"),
    )];
    if leads(nodes) {
        all.push(Command::line("Isolate the leader".to_string(), "partition leader".to_string()));
    }
    let isolate = |node: &Rc<NodeView>| {
        let id = node.id;
        Command::line(format!("Isolate {id} from all others"), format!("partition {id}"))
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
            all.push(line("Hand over to", "transfer"));
        }
    }
    if node.status != Status::Down {
        all.push(line("Take snapshot of", "snapshot"));
    }
    all.push(line("Wipe the disk of", "wipe"));
    all.push(match node.is_learner {
        true => line("Promote", "add"),
        false => line("Demote", "demote"),
    });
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
            DiskState::Good => "Restore the disk of",
            DiskState::Full => "Fill the disk of",
            DiskState::Failing => "Break the disk of",
            DiskState::Lying => "Use a lying disk for",
        };
        Command::line(format!("{words} {id}"), format!("disk {id} {state}"))
    })
}
