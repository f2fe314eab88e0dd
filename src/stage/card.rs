//! The card that represents a node in the cluster view.
//!
//! A card shows the node's name, role, term, election timer, and buttons, followed by its keys and
//! values, status notes, and latest log entries. It gets its position from the layout and its data
//! from the view, and it uses callbacks for everything else. The election timer's ring is animated
//! by the painter rather than by Yew.
//!
//! Unlike the diagrams, cards are rendered as HTML so that screen readers and translation tools can
//! work with their text.

use std::rc::Rc;

use kvorum_playground::director::Tally;
use kvorum_playground::view::{DiskState, Membership, NodeView, Part, RoleView, Status};
use kvorum_raft::NodeId;
use kvorum_render::data::log_marks::{LogMarks, rejection_note, short_rejection_note};
use kvorum_render::data::{CardNote, StoreRows, empty_store_words, rows_in};
use kvorum_render::format::decimals::Fixed;
use kvorum_render::format::words::blocked_words;
use kvorum_render::geometry::layout::{Density, Rect};
use kvorum_sim::cluster::Action;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, KeyboardEvent};
use yew::{
    AttrValue, Callback, Html, MouseEvent, Properties, TargetCast, component, html, use_memo,
    use_mut_ref,
};

use crate::browser::keyboard::key_press;
use crate::model::keys::{NodeKey, node_key};
use crate::model::middle::MiddleMessage;
use crate::stage::card_buttons::Buttons;
use crate::stage::card_head::Head;
use crate::stage::log_blocks::{LogSpace, log};
use crate::stage::store::{self, LostValues};
use crate::stage::tally::tally;
use crate::stage::{card_click, process, program};
use crate::widgets::events::callback;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) node: Rc<NodeView>,
    pub(crate) place: Rect,
    /// How far `place` is from the card's place without a partition.
    #[prop_or_default]
    pub(crate) shift: (f64, f64),
    pub(crate) density: Density,
    pub(crate) store: StoreRows,
    pub(crate) notes: Vec<CardNote>,
    pub(crate) membership: Membership,
    /// Whether the inspector is beside the stage, so that a click on the name can lead there.
    #[prop_or_default]
    pub(crate) has_inspector: bool,
    /// Whether the log table shows the node's log, so that the card doesn't have to.
    #[prop_or_default]
    pub(crate) has_log_table: bool,
    #[prop_or_default]
    pub(crate) log_marks: LogMarks,
    /// The side of a partition that it is on: `A`, `B`.
    #[prop_or_default]
    pub(crate) side: Option<char>,
    #[prop_or_default]
    pub(crate) selected: bool,
    /// Whether the current sentence speaks of the node.
    #[prop_or_default]
    pub(crate) named: bool,
    #[prop_or_default]
    pub(crate) tally: Option<Tally>,
    #[prop_or_default]
    pub(crate) menu_open: bool,
    /// The name of the card's branch, if the card is on the read-only second stage. It then has no
    /// buttons.
    #[prop_or_default]
    pub(crate) other_branch: Option<AttrValue>,
    #[prop_or_default]
    pub(crate) on_act: Callback<Action>,
    #[prop_or_default]
    pub(crate) on_menu: Callback<NodeId>,
    #[prop_or_default]
    pub(crate) on_click: Callback<MiddleMessage>,
    #[prop_or_default]
    pub(crate) on_inspect: Callback<NodeId>,
}

impl Props {
    /// The accessible name, which differs between two stages with the same nodes.
    fn name(&self) -> String {
        let id = self.node.id;
        self.other_branch.as_ref().map_or(id.to_string(), |branch| format!("{id} in {branch}"))
    }

    fn has_pairs(&self) -> bool {
        !self.store.rows.is_empty() && self.node.failure.is_none()
    }

    /// The notes for a free row, and those beside the log. Two fit into a wide row.
    fn notes(&self) -> [&[CardNote]; 2] {
        let has_free_row = self.node.program.is_none()
            && self.store.rows.len().max(1) < rows_in(self.place.height);
        let length: usize = self.notes.iter().take(2).map(|note| note.text.len()).sum();
        let in_row = if length as f64 * 10.0 < self.place.width { 2 } else { 1 };
        let (row, rest) =
            self.notes.split_at(self.notes.len().min(if has_free_row { in_row } else { 0 }));
        let has_room = self.offer().is_none() && (row.is_empty() || self.density == Density::Full);
        let fits = has_room && self.density != Density::Compact;
        [row, &rest[..rest.len().min(usize::from(fits))]]
    }

    /// The button that leads on from a node that would otherwise wait for ever.
    fn offer(&self) -> Option<&'static str> {
        match self.membership {
            _ if self.density.is_small() || self.other_branch.is_some() => None,
            Membership::NotJoined => Some("Try again"),
            Membership::Learner => Some("Promote"),
            Membership::Member | Membership::Removed => None,
        }
    }

    /// The room for the log; `None` if a note or a button takes its place.
    fn room(&self) -> Option<LogSpace> {
        let buttons = match self.density {
            _ if self.other_branch.is_some() => 0.0,
            Density::Full => 27.0,
            Density::Narrow => 20.0,
            Density::Brief | Density::Compact => 0.0,
        };
        let note = self.notes()[1].first().map(|note| note.text.as_str());
        let text = note.or(self.offer()).map_or(0.0, |text| text.len() as f64 * 7.5 + 20.0);
        let width = self.place.width - buttons - text;
        let fits = text == 0.0 || width >= 56.0 && !self.node.log.is_empty();
        let has_log =
            !self.has_log_table && self.node.has(Part::Log) && self.node.failure.is_none();
        (fits && has_log && self.density != Density::Compact)
            .then_some(LogSpace { width, is_small: self.density.is_small() })
    }
}

#[component]
pub(crate) fn Card(props: &Props) -> Html {
    let node = &props.node;
    let style = use_memo((props.place, props.shift), |(place, (x, y))| {
        let home = Rect { x: place.x - x, y: place.y - y, ..*place }.style();
        AttrValue::from(if (*x, *y) == (0.0, 0.0) {
            home
        } else {
            format!("{home};translate:{}px {}px", Fixed(*x), Fixed(*y))
        })
    });
    let lost = use_mut_ref(LostValues::default);
    let is_mine = props.other_branch.is_none();
    let is_brief = props.density == Density::Brief;
    let shown_side = if props.tally.is_none() { props.side } else { None };
    let disk_fault = if node.disk == DiskState::Good { None } else { disk(node) };
    let log_space = props.room();
    let [in_row, in_foot] = props.notes().map(|all| (!all.is_empty()).then(|| notes(all)));
    html! {
        <section
            class="card"
            role="group"
            data-node={node.id.0.to_string()}
            aria-label={props.name()}
            style={(*style).clone()}
            id={is_mine.then(|| format!("card-{}", node.id.0))}
            tabindex={is_mine.then_some("-1")}
            onkeydown={keys(props)}
            onclick={on_click(props)}
            data-role={role_key(node)}
            data-status={status_key(node.status)}
            data-density={density_key(props.density)}
            data-brief={is_brief.then_some("true")}
            data-side={props.side.map(|side| side.to_string())}
            data-pairs={props.has_pairs().then_some("true")}
            data-full={(props.store.rows.len() > rows_in(props.place.height)).then_some("")}
            data-selected={props.selected.then_some("true")}
            data-named={props.named.then_some("true")}
        >
            // The tally takes the place of the label, and the ground still shows the side.
            { shown_side.map(side_label) }
            { disk_fault }
            { blocked(node, props.density).or_else(|| rejection(props)) }
            { props.tally.map(|it| tally(it, props.place.width)) }
            <Head
                node={Rc::clone(node)}
                membership={props.membership}
                has_tally={props.tally.is_some()}
                density={props.density}
                has_inspector={props.has_inspector}
                {is_mine}
                on_inspect={props.on_inspect.clone()}
                on_act={props.on_act.clone()}
            />
            <div class="card-body">
                { pairs(props, &mut lost.borrow_mut()) }
                { own_parts(node) }
                { in_row }
            </div>
            <div class="card-foot">
                { log_space.map(|room| log(node, &props.name(), room, &props.log_marks)) }
                { in_foot }
                if is_mine { { buttons(props) } }
            </div>
            // Cards show only some keys. Equal digests tell a screen reader's user that two stores
            // are equal.
            <span class="hidden" translate="no">
                { node.digest.as_ref().map(|digest| format!("#{digest}")) }
            </span>
        </section>
    }
}

fn side_label(side: char) -> Html {
    html! { <span class="card-side"><span class="card-word">{ "side " }</span>{ side }</span> }
}

#[inline(never)]
fn notes(notes: &[CardNote]) -> Html {
    let note = |CardNote { text, is_warning }: &CardNote| {
        html! { <span title={text.clone()} data-warning={is_warning.then_some("")}>{ text }</span> }
    };
    html! { <p class="card-notes">{ for notes.iter().map(note) }</p> }
}

/// The node's keys and values.
fn pairs(props: &Props, lost: &mut LostValues) -> Html {
    let node = &props.node;
    let has_fields = node.program.as_ref().is_some_and(|program| !program.card.is_empty());
    if props.has_pairs() {
        return store::rows(node, &props.store, &props.name(), lost);
    }
    let is_taken = has_fields || node.failure.is_some() || props.density.is_small();
    html! { <p class="pairs-empty">{ (!is_taken).then(|| empty_store_words(node)) }</p> }
}

/// The parts that only a program or a real process has.
fn own_parts(node: &NodeView) -> Option<Html> {
    let of_program = node.program.as_ref().map(|program| program::parts(node, program));
    of_program.or_else(|| Some(process::parts(node, node.process.as_ref()?)))
}

/// The badge for a disk fault.
#[inline(never)]
fn disk(node: &NodeView) -> Option<Html> {
    let (word, what) = match node.disk {
        DiskState::Good => return None,
        DiskState::Full => ("full", "This node's disk is full"),
        DiskState::Failing => ("fails", "Every fsync fails with an error"),
        DiskState::Lying => {
            ("lies", "The disk reports writes as synced, but a crash will lose them")
        }
    };
    let then = match (node.disk, node.status) {
        (DiskState::Good | DiskState::Lying, _) => "",
        (_, Status::Running | Status::Paused) => ", so the node will stop at its next write",
        (_, Status::Down) => ", so after a restart the node will stop at its next write",
    };
    Some(html! {
        <span class="card-disk" title={format!("{what}{then}")}>
            <span class="card-word">{ "disk " }</span>
            { word }
        </span>
    })
}

/// The badge for a blocked node: what it waits for if there is room, else just "blocked".
fn blocked(node: &NodeView, density: Density) -> Option<Html> {
    let blocked = node.blocked.as_ref()?;
    let is_disk_marked = node.disk != DiskState::Good;
    let words = match (density, is_disk_marked) {
        (Density::Full, false) => blocked_words(&blocked.on),
        (Density::Full | Density::Narrow, true) | (_, false) => "blocked".to_string(),
        (Density::Brief | Density::Compact, true) => return None,
    };
    Some(html! { <span class="card-blocked" title={blocked.to_string()}>{ words }</span> })
}

/// The badge that explains a rejected AppendEntries, if no other badge needs its place.
fn rejection(Props { node, density, log_marks, .. }: &Props) -> Option<Html> {
    let has_room = !density.is_small() && node.disk == DiskState::Good;
    let check = log_marks.failed_check.filter(|_| has_room)?;
    Some(html! {
        <span class="card-blocked" data-rejected="" title={rejection_note(check)}>
            { format!("✕ {}", short_rejection_note(check)) }
        </span>
    })
}

fn on_click(props: &Props) -> Callback<MouseEvent> {
    let id = props.node.id;
    callback(props.on_click.clone(), move |on_click, event: MouseEvent| {
        if let Some(message) =
            event.target_dyn_into().and_then(|target| card_click::meaning(id, &target))
        {
            on_click.emit(message);
        }
    })
}

/// The keys of the card, while the card itself has the focus and none of its buttons.
fn keys(props: &Props) -> Callback<KeyboardEvent> {
    let node = Rc::clone(&props.node);
    let (on_act, on_menu) = (props.on_act.clone(), props.on_menu.clone());
    let on_inspect = props.on_inspect.clone();
    Callback::from(move |event: KeyboardEvent| {
        let Some(card) = event.target_dyn_into::<Element>() else { return };
        let press = key_press(&event);
        if press.is_modified() || !card.class_list().contains("card") {
            return;
        }
        let Some(key) = node_key(&press.name(), &node) else { return };
        event.prevent_default();
        event.stop_propagation();
        match key {
            NodeKey::Act(action) => on_act.emit(action),
            NodeKey::Inspect => on_inspect.emit(node.id),
            NodeKey::Menu => on_menu.emit(node.id),
            NodeKey::Nothing => {}
            NodeKey::Next => focus_card(card.next_element_sibling()),
            NodeKey::Previous => focus_card(card.previous_element_sibling()),
        }
    })
}

fn focus_card(card: Option<Element>) {
    let card = card.filter(|card| card.class_list().contains("card"));
    if let Some(card) = card.and_then(|card| card.dyn_into::<HtmlElement>().ok()) {
        // Cards are focusable, so this can't fail.
        let _ = card.focus();
    }
}

/// The value of `data-role` for CSS.
fn role_key(node: &NodeView) -> &'static str {
    match (node.status, node.role) {
        (Status::Down, _) | (_, None) => "none",
        (_, Some(RoleView::Leader)) => "leader",
        (_, Some(RoleView::OldLeader)) => "old-leader",
        (_, Some(RoleView::PreCandidate | RoleView::Candidate)) => "candidate",
        (_, Some(RoleView::Follower)) => "follower",
        (_, Some(RoleView::Learner)) => "learner",
        (_, Some(RoleView::Joining)) => "joining",
        (_, Some(RoleView::Unknown | RoleView::Running)) => "none",
    }
}

fn density_key(density: Density) -> &'static str {
    match density {
        Density::Full => "full",
        Density::Narrow => "narrow",
        Density::Brief | Density::Compact => "compact",
    }
}

fn status_key(status: Status) -> &'static str {
    match status {
        Status::Running => "running",
        Status::Paused => "paused",
        Status::Down => "down",
    }
}

fn buttons(props: &Props) -> Html {
    let Props { node, menu_open, on_act, on_menu, .. } = props;
    html! {
        <Buttons
            id={node.id}
            offer={props.offer()}
            {menu_open}
            on_act={on_act.clone()}
            on_menu={on_menu.clone()}
        />
    }
}
