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
use kvorum_render::content::log_marks::LogMarks;
use kvorum_render::content::{CardNote, StoreRows, empty_store_text, rows_for_height};
use kvorum_render::format::decimals::Rem;
use kvorum_render::geometry::layout::{Density, Rect};
use kvorum_sim::cluster::Action;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, KeyboardEvent};
use yew::{
    AttrValue, Callback, Html, MouseEvent, Properties, TargetCast, component, html, use_memo,
    use_mut_ref,
};

use crate::browser::keyboard::key_press;
use crate::cluster::cards::badges::badges;
use crate::cluster::cards::buttons::Buttons;
use crate::cluster::cards::header::Header;
use crate::cluster::cards::log_blocks::{LogSpace, log_blocks};
use crate::cluster::cards::store::{self, LostValues};
use crate::cluster::cards::{click, process, program, vote};
use crate::model::keys::{NodeKey, node_key};
use crate::model::layout::main_view::MainViewMessage;
use crate::ui::canvas::palette::hue;
use crate::ui::widgets::events::callback;

// Estimated widths in pixels, for deciding what fits without measuring the DOM.
const BODY_CHAR_WIDTH: f64 = 10.0;
const FOOTER_CHAR_WIDTH: f64 = 7.5;
const FOOTER_TEXT_PADDING: f64 = 20.0;
const MENU_BUTTON_WIDTH: f64 = 27.0;
const NARROW_MENU_BUTTON_WIDTH: f64 = 20.0;
const MIN_WIDTH_FOR_KEY_BESIDE_MENU: f64 = 152.0;
const MIN_WIDTH_FOR_VOTE: f64 = 68.0;
const MIN_LOG_WIDTH: f64 = 56.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) node: Rc<NodeView>,
    pub(crate) rect: Rect,
    /// How far a partition has moved the card. `rect` already includes this offset.
    #[prop_or_default]
    pub(crate) partition_offset: (f64, f64),
    pub(crate) density: Density,
    pub(crate) store: StoreRows,
    pub(crate) notes: Vec<CardNote>,
    pub(crate) membership: Membership,
    /// Whether the inspector is next to the cluster, so that the node's name can link to it.
    #[prop_or_default]
    pub(crate) has_inspector: bool,
    /// Whether to leave out the node's log, because the log table has it or a key needs its line.
    #[prop_or_default]
    pub(crate) omits_log: bool,
    /// A slide's card has no room for buttons, which float on its edge instead.
    #[prop_or_default]
    pub(crate) is_on_slide: bool,
    #[prop_or_default]
    pub(crate) log_marks: LogMarks,
    /// The node's side of a partition, such as `A` or `B`.
    #[prop_or_default]
    pub(crate) side: Option<char>,
    /// Whether the card has to show its side, because the sides haven't been moved apart.
    #[prop_or_default]
    pub(crate) is_side_labeled: bool,
    #[prop_or_default]
    pub(crate) selected: bool,
    /// Whether the current caption or lesson step mentions the node.
    #[prop_or_default]
    pub(crate) highlighted: bool,
    #[prop_or_default]
    pub(crate) tally: Option<Tally>,
    #[prop_or_default]
    pub(crate) menu_open: bool,
    /// The branch name, if the card is in the read-only half of the split view.
    #[prop_or_default]
    pub(crate) other_branch: Option<AttrValue>,
    #[prop_or_default]
    pub(crate) on_action: Callback<Action>,
    #[prop_or_default]
    pub(crate) on_menu: Callback<NodeId>,
    #[prop_or_default]
    pub(crate) on_click: Callback<MainViewMessage>,
    #[prop_or_default]
    pub(crate) on_inspect: Callback<NodeId>,
}

struct VisibleNotes<'a> {
    body: &'a [CardNote],
    footer: &'a [CardNote],
    /// A note that would crowd the log out of the footer goes on the card's bottom edge instead.
    edge: &'a [CardNote],
}

impl Props {
    fn is_read_only(&self) -> bool {
        self.other_branch.is_some()
    }

    /// The split view shows each node twice, so the branch name tells the two cards apart.
    fn accessible_name(&self) -> String {
        match &self.other_branch {
            Some(branch) => format!("{} in {branch}", self.node.id),
            None => self.node.id.to_string(),
        }
    }

    fn shows_store_rows(&self) -> bool {
        !self.store.rows.is_empty() && self.node.failure.is_none()
    }

    /// On a small card with a key, the vote takes the role's place, so it gives that back as soon
    /// as the node stores a write.
    fn has_room_for_vote(&self) -> bool {
        if !self.density.is_small() {
            return true;
        }

        // Any other role or status is worth more than the vote.
        let is_plain_follower =
            role_attribute(&self.node) == "follower" && self.membership == Membership::Member;
        is_plain_follower
            && self.rect.width >= MIN_WIDTH_FOR_VOTE
            && vote::is_vote_recent(&self.node)
    }

    /// Fits up to two notes in the body and one below it, starting with the most important.
    fn visible_notes(&self) -> VisibleNotes<'_> {
        // An empty store still takes up a row for its placeholder.
        let used_rows = self.store.rows.len().max(1);
        let has_free_row =
            self.node.program.is_none() && used_rows < rows_for_height(self.rect.height);
        let first_two_len: usize = self.notes.iter().take(2).map(|note| note.text.len()).sum();
        let two_fit = first_two_len as f64 * BODY_CHAR_WIDTH < self.rect.width;
        let notes_per_row = if two_fit { 2 } else { 1 };
        let body_count = if has_free_row { self.notes.len().min(notes_per_row) } else { 0 };
        let (body, rest) = self.notes.split_at(body_count);

        let footer_has_room = match self.density {
            Density::Full => true,
            Density::Narrow | Density::Brief => body.is_empty(),
            Density::Compact => false,
        };
        let body_only = VisibleNotes { body, footer: &[], edge: &[] };
        if !footer_has_room || self.join_button_label().is_some() || rest.is_empty() {
            return body_only;
        }

        let note = &rest[..1];
        let log_width = self.footer_width() - footer_text_width(&note[0].text);
        if !self.shows_log() || self.node.log.is_empty() || log_width >= MIN_LOG_WIDTH {
            return VisibleNotes { footer: note, ..body_only };
        }

        // The edge has room for one badge, and a fault or a rejection is more urgent than a note.
        if self.node.disk != DiskState::Good || self.log_marks.failed_check.is_some() {
            return body_only;
        }
        VisibleNotes { edge: note, ..body_only }
    }

    /// A node that won't become a voter on its own gets a button that makes it one.
    fn join_button_label(&self) -> Option<&'static str> {
        if self.density.is_small() || self.is_read_only() || self.is_on_slide {
            return None;
        }
        match self.membership {
            Membership::NotJoined => Some("Try again"),
            Membership::Learner => Some("Promote"),
            Membership::Member | Membership::Removed => None,
        }
    }

    fn shows_log(&self) -> bool {
        let has_log = self.node.has(Part::Log) && self.node.failure.is_none();
        has_log && !self.omits_log && self.density != Density::Compact
    }

    /// Whether one row of keys is all there is below the header. It then shares the menu's line.
    fn has_single_row(&self) -> bool {
        if self.is_on_slide {
            return false;
        }

        let is_built_in = self.node.program.is_none() && self.node.process.is_none();
        let is_footer_empty =
            self.omits_log && self.notes.is_empty() && self.join_button_label().is_none();
        let is_wide_enough = self.rect.width >= MIN_WIDTH_FOR_KEY_BESIDE_MENU;
        is_built_in && is_footer_empty && is_wide_enough && self.store.rows.len() <= 1
    }

    /// The footer's width, not counting the menu button.
    fn footer_width(&self) -> f64 {
        let menu_button_width = match self.density {
            _ if self.is_read_only() => 0.0,
            Density::Full => MENU_BUTTON_WIDTH,
            Density::Narrow => NARROW_MENU_BUTTON_WIDTH,
            Density::Brief | Density::Compact => 0.0,
        };
        self.rect.width - menu_button_width
    }

    /// The space left for the log in the footer, or `None` if the card shouldn't show the log.
    fn log_space(&self) -> Option<LogSpace> {
        if !self.shows_log() {
            return None;
        }

        let mut width = self.footer_width();
        let footer_note = self.visible_notes().footer.first().map(|note| note.text.as_str());
        if let Some(text) = footer_note.or(self.join_button_label()) {
            width -= footer_text_width(text);
            if width < MIN_LOG_WIDTH || self.node.log.is_empty() {
                return None;
            }
        }
        Some(LogSpace { width, is_small: self.density.is_small() })
    }
}

fn footer_text_width(text: &str) -> f64 {
    text.len() as f64 * FOOTER_CHAR_WIDTH + FOOTER_TEXT_PADDING
}

#[component]
pub(crate) fn Card(props: &Props) -> Html {
    let style = use_memo((props.rect, props.partition_offset), |&(rect, shift)| {
        position_style(rect, shift)
    });
    let lost_values = use_mut_ref(LostValues::default);

    let node = &props.node;
    let name = props.accessible_name();
    let is_interactive = !props.is_read_only();
    let is_brief = props.density == Density::Brief;
    let log_space = props.log_space();
    let unlabeled_side = if props.is_side_labeled { None } else { props.side };

    // `note_list` isn't in the initial download (see `later.txt`), so call it only when there's
    // something to show.
    let VisibleNotes { body, footer, edge } = props.visible_notes();
    let body_notes = if body.is_empty() { None } else { Some(note_list(body)) };
    let footer_notes = if footer.is_empty() { None } else { Some(note_list(footer)) };

    html! {
        <section
            class="card"
            role="group"
            data-node={node.id.0.to_string()}
            aria-label={name.clone()}
            style={(*style).clone()}
            id={is_interactive.then(|| format!("card-{}", node.id.0))}
            tabindex={is_interactive.then_some("-1")}
            onkeydown={on_keydown(props)}
            onclick={on_click(props)}
            data-role={role_attribute(node)}
            data-pre-vote={(node.role == Some(RoleView::PreCandidate)).then_some("")}
            data-hue={hue(node.term)}
            data-status={status_attribute(node.status)}
            data-density={density_attribute(props.density)}
            data-brief={is_brief.then_some("true")}
            data-side={props.side.map(|side| side.to_string())}
            data-side-labeled={(props.side.is_some() && props.is_side_labeled).then_some("")}
            data-pairs={props.shows_store_rows().then_some("true")}
            data-full={(props.store.rows.len() > rows_for_height(props.rect.height)).then_some("")}
            data-single-row={props.has_single_row().then_some("")}
            data-selected={props.selected.then_some("true")}
            data-named={props.highlighted.then_some("true")}
        >
            <Header
                node={Rc::clone(node)}
                membership={props.membership}
                tally={props.tally}
                has_room_for_vote={props.has_room_for_vote()}
                card_width={props.rect.width}
                density={props.density}
                has_inspector={props.has_inspector}
                is_on_slide={props.is_on_slide}
                {is_interactive}
                on_inspect={props.on_inspect.clone()}
                on_action={props.on_action.clone()}
            />
            <div class="card-body">
                { store_contents(props, &mut lost_values.borrow_mut()) }
                { program_or_process_details(node) }
                { body_notes }
            </div>
            { badges(props, edge) }
            <div class="card-foot">
                { log_space.map(|space| log_blocks(node, &name, space, &props.log_marks)) }
                { footer_notes }
                if is_interactive { { buttons(props) } }
            </div>
            if let Some(side) = unlabeled_side {
                <span class="hidden">{ format!("side {side}") }</span>
            }
            // A card shows only some keys, so the digest lets screen reader users compare stores.
            <span
                class="hidden"
            >
                { node.digest.as_ref().map(|digest| format!("store digest #{digest}")) }
            </span>
        </section>
    }
}

/// Applies the partition's offset as a separate `translate`, which the stylesheet animates.
fn position_style(rect: Rect, (dx, dy): (f64, f64)) -> AttrValue {
    let unshifted = Rect { x: rect.x - dx, y: rect.y - dy, ..rect }.style();
    if dx == 0.0 && dy == 0.0 {
        return AttrValue::from(unshifted);
    }
    AttrValue::from(format!("{unshifted};translate:{} {}", Rem(dx), Rem(dy)))
}

#[inline(never)]
pub(super) fn note_list(notes: &[CardNote]) -> Html {
    let note = |CardNote { text, is_warning }: &CardNote| {
        html! { <span title={text.clone()} data-warning={is_warning.then_some("")}>{ text }</span> }
    };
    html! { <p class="card-notes">{ for notes.iter().map(note) }</p> }
}

fn store_contents(props: &Props, lost_values: &mut LostValues) -> Html {
    let node = &props.node;
    if props.shows_store_rows() {
        return store::rows(node, &props.store, &props.accessible_name(), lost_values);
    }

    let has_fields = node.program.as_ref().is_some_and(|program| !program.card.is_empty());
    let has_room = !has_fields && node.failure.is_none() && !props.density.is_small();
    let placeholder = if has_room { Some(empty_store_text(node)) } else { None };
    html! { <p class="pairs-empty">{ placeholder }</p> }
}

fn program_or_process_details(node: &NodeView) -> Option<Html> {
    if let Some(program) = &node.program {
        return Some(program::details(node, program));
    }
    node.process.as_ref().map(|process| process::details(node, process))
}

fn on_click(props: &Props) -> Callback<MouseEvent> {
    let id = props.node.id;
    callback(props.on_click.clone(), move |on_click, event: MouseEvent| {
        if let Some(target) = event.target_dyn_into::<Element>()
            && let Some(message) = click::message_for(id, &target)
        {
            on_click.emit(message);
        }
    })
}

/// Handles shortcuts only while the card itself has focus, so that its buttons keep their own keys.
fn on_keydown(props: &Props) -> Callback<KeyboardEvent> {
    let node = Rc::clone(&props.node);
    let on_action = props.on_action.clone();
    let on_menu = props.on_menu.clone();
    let on_inspect = props.on_inspect.clone();

    Callback::from(move |event: KeyboardEvent| {
        let Some(target) = event.target_dyn_into::<Element>() else { return };
        let press = key_press(&event);
        if press.is_modified() || !target.class_list().contains("card") {
            return;
        }
        let Some(key) = node_key(&press.name(), &node) else { return };

        event.prevent_default();
        event.stop_propagation();
        match key {
            NodeKey::Act(action) => on_action.emit(action),
            NodeKey::Inspect => on_inspect.emit(node.id),
            NodeKey::Menu => on_menu.emit(node.id),
            NodeKey::Nothing => {}
            NodeKey::Next => focus_if_card(target.next_element_sibling()),
            NodeKey::Previous => focus_if_card(target.previous_element_sibling()),
        }
    })
}

fn focus_if_card(element: Option<Element>) {
    if let Some(element) = element
        && element.class_list().contains("card")
        && let Ok(card) = element.dyn_into::<HtmlElement>()
    {
        let _ = card.focus();
    }
}

fn role_attribute(node: &NodeView) -> &'static str {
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

fn density_attribute(density: Density) -> &'static str {
    match density {
        Density::Full => "full",
        Density::Narrow => "narrow",
        Density::Brief | Density::Compact => "compact",
    }
}

fn status_attribute(status: Status) -> &'static str {
    match status {
        Status::Running => "running",
        Status::Paused => "paused",
        Status::Down => "down",
    }
}

fn buttons(props: &Props) -> Html {
    let Props { node, menu_open, on_action, on_menu, .. } = props;
    html! {
        <Buttons
            id={node.id}
            join_label={props.join_button_label()}
            {menu_open}
            on_action={on_action.clone()}
            on_menu={on_menu.clone()}
        />
    }
}
