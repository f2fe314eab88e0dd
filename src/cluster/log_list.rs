//! The log as one list of whole commands, with their senders and outcomes. It takes the place of
//! the log table while there are clients and the nodes' logs agree.

use std::rc::Rc;

use kvorum_playground::view::{ClientView, LogRow, RowKind, RowOutcome, Subject};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::{Html, NodeRef, Properties, component, html, use_effect_with, use_node_ref};

use crate::cluster::client_cards::Clients;
use crate::cluster::client_cards::card::face;
use crate::ui::canvas::palette::hue;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) clients: Rc<Clients>,
    pub(crate) subject: Subject,
}

/// Shows the newest rows, or the one that the caption is about.
#[component]
pub(crate) fn LogListRows(Props { clients, subject }: &Props) -> Html {
    let rows = clients.log_list.as_ref().map_or(&[][..], |list| &list.rows);
    let scroller = use_node_ref();

    // The stylesheet keeps the newest row in view, so only an older one needs scrolling.
    let older_rows = rows.split_last().map_or(&[][..], |(_, older)| older);
    let is_about_newest = rows.last().is_some_and(|row| subject.has_row(row));
    let older_subject = older_rows.iter().rposition(|row| subject.has_row(row));
    let target = if is_about_newest { None } else { older_subject.map(|row| (row, rows.len())) };
    use_effect_with(target, {
        let scroller = scroller.clone();
        move |target| {
            reveal(&scroller, target.map(|(position, _)| position));
        }
    });

    let row = |row| row_html(row, clients, subject.has_row(row));
    html! {
        <div class="log-list" ref={scroller} tabindex="0" role="group" aria-label="Entries">
            <ol role="list">{ for rows.iter().map(row) }</ol>
        </div>
    }
}

/// Shows only the rows that a step is about, for a screen that has no room for the list.
pub(crate) fn cited_rows(clients: &Clients, subject: &Subject) -> Html {
    /// Any more would crowd out the step's text.
    const MAX_ROWS: usize = 3;

    let rows = clients.log_list.iter().flat_map(|list| &list.rows);
    let cited: Vec<&LogRow> = rows.filter(|row| subject.has_row(row)).collect();
    let newest = &cited[cited.len().saturating_sub(MAX_ROWS)..];

    html! {
        <div class="cited-rows" role="group" aria-label="Log entries in this step">
            if !newest.is_empty() {
                <ol role="list">{ for newest.iter().map(|row| row_html(row, clients, false)) }</ol>
            }
        </div>
    }
}

fn row_html(row: &LogRow, clients: &Clients, is_subject: bool) -> Html {
    let sender = row.sender.and_then(|id| clients.find(id));
    let sender = sender.map(|(position, client)| Sender(position, Rc::clone(client)));
    html! { <Row key={row.first} row={row.clone()} {sender} {is_subject} /> }
}

/// Scrolls back just far enough to show the row at `position`, or else to the newest row.
fn reveal(scroller: &NodeRef, position: Option<usize>) -> Option<()> {
    /// Room for the row's outline, in pixels.
    const MARGIN: i32 = 4;

    // The scroller is reversed, so its position is 0 at the end and negative before that.
    let scroller = scroller.cast::<HtmlElement>()?;
    let Some(position) = position else {
        scroller.set_scroll_top(0);
        return Some(());
    };

    let list: HtmlElement = scroller.first_element_child()?.dyn_into().ok()?;
    let row = list.query_selector(&format!("li:nth-child({})", position + 1)).ok()??;
    let height_from_row = list.offset_height() - row.dyn_ref::<HtmlElement>()?.offset_top();
    scroller.set_scroll_top((scroller.client_height() - height_from_row - MARGIN).min(0));
    Some(())
}

/// A client and its position. Only what a row shows counts, or every request would render them all.
struct Sender(usize, Rc<ClientView>);

impl PartialEq for Sender {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0 && self.1.name == other.1.name
    }
}

#[derive(Properties, PartialEq)]
struct RowProps {
    row: LogRow,
    sender: Option<Sender>,
    is_subject: bool,
}

#[component]
fn Row(RowProps { row, sender, is_subject }: &RowProps) -> Html {
    let indexes = if row.first == row.last {
        row.first.to_string()
    } else {
        format!("{}–{}", row.first, row.last)
    };
    let kind = match row.kind {
        RowKind::Write => "write",
        RowKind::Renewal => "renewal",
        RowKind::System => "system",
    };

    // Where the outcome is only a mark or a border, screen readers get words instead.
    let (outcome, text, description) = match &row.outcome {
        RowOutcome::Pending => ("pending", String::new(), "not applied yet"),
        RowOutcome::Done => ("done", "✓".to_string(), "done"),
        RowOutcome::Failed(reason) => ("failed", format!("✕\u{a0}{reason}"), "failed"),
        RowOutcome::Repeated => ("repeated", "repeat".to_string(), "not run again"),
        RowOutcome::Unknown => ("unknown", String::new(), "committed"),
    };

    html! {
        <li
            data-hue={hue(row.term)}
            data-kind={kind}
            data-outcome={outcome}
            data-subject={is_subject.then_some("")}
        >
            <span class="log-index" title={format!("term {}", row.term)}>{ indexes }</span>
            <span class="log-sender" title={sender.as_ref().map(|it| it.1.name.clone())}>
                if let Some(Sender(position, client)) = sender {
                    { face(client, *position) }
                    <span class="hidden">{ format!("{}:", client.name) }</span>
                }
            </span>
            <span class="log-words" translate="no">
                <span class="log-command">{ &row.text }</span>
                <span class="log-outcome">{ text }</span>
            </span>
            <span class="hidden">{ description }</span>
        </li>
    }
}
