//! The request bar's transaction editor, which has a row for each condition and change.

pub(super) mod rows;

use kvorum_playground::Input;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Operation;
use web_sys::InputEvent;
use yew::{Callback, Html, UseStateHandle, html};

use self::rows::{Kind, Part, Row, RowsError, to_txn};
use super::bar::on_enter;
use super::draft::{Draft, Problem};
use crate::browser::focus;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value, selected_index};

/// Renders the *Transaction…* button, and the editor that it reveals. The draft holds the rows,
/// provides the client and the node, and shows the editor's errors.
pub(super) fn transaction_editor(session: &Session, draft: &UseStateHandle<Draft>) -> Html {
    let on_toggle = callback(draft.clone(), |draft, _| {
        let mut toggled =
            Draft { shows_transaction: !draft.shows_transaction, ..(**draft).clone() };
        if toggled.rows.is_empty() {
            toggled.rows = vec![Row::new(Kind::IfValue), Row::new(Kind::Set)];
        }
        if toggled.shows_transaction {
            focus_row(1);
        }
        draft.set(toggled);
    });
    let on_send = send_callback(session, draft);
    let on_add = callback(draft.clone(), |draft, _| {
        focus_row(draft.rows.len() + 1);
        edit(draft, |rows| rows.push(Row::new(Kind::Set)));
    });
    let row_editors = (0..draft.rows.len()).map(|index| row_editor(draft, index, &on_send));

    html! {
        <>
            <button
                type="button"
                class="button"
                title="Change several keys at once, if all conditions hold"
                aria-expanded={draft.shows_transaction.to_string()}
                onclick={on_toggle}
            >
                { "Transaction…" }
            </button>
            if draft.shows_transaction {
                <button type="button" class="button" id="add-row" onclick={on_add}>
                    { "Add row" }
                </button>
                <button type="button" class="button" onclick={on_send.reform(|_| ())}>
                    { "Send transaction" }
                </button>
                <div class="request-rows" role="group" aria-label="Transaction">
                    { for row_editors }
                </div>
            }
        </>
    }
}

/// Focuses a row that's about to appear, which also scrolls it into view. On a phone, it would
/// otherwise be hidden below the other options.
fn focus_row(number: usize) {
    focus::set_when_rendered(format!(".request-row:nth-child({number}) select"));
}

fn edit(draft: &UseStateHandle<Draft>, change: impl FnOnce(&mut Vec<Row>)) {
    let mut edited = (**draft).clone();
    change(&mut edited.rows);
    draft.set(edited);
}

fn field_id(index: usize, part: Part) -> String {
    format!("row-{index}-{}", part as usize)
}

/// Creates a callback that sends the transaction, or else reports why it can't be sent.
fn send_callback(session: &Session, draft: &UseStateHandle<Draft>) -> Callback<()> {
    callback((session.clone(), draft.clone()), |(session, draft), ()| {
        let message = match to_txn(&draft.rows) {
            Ok(txn) => {
                let operation = Operation::Write(txn.into());
                let request = draft.client.clone().request(operation, draft.via);
                session.apply(Input::Act(request)).err()
            }
            Err(RowsError { place, message }) => {
                if let Some((index, part)) = place {
                    focus::set(&format!("#{}", field_id(index, part)));
                }
                Some(sentence(&message))
            }
        };
        let problem = message.map(|message| Problem { field: None, message });
        draft.set(Draft { problem, ..(**draft).clone() });
    })
}

/// The menu for a row's kind, its fields, and the button that removes it.
fn row_editor(draft: &UseStateHandle<Draft>, index: usize, on_send: &Callback<()>) -> Html {
    let row = &draft.rows[index];
    let number = index + 1;

    let onchange = callback(draft.clone(), move |draft, event| {
        let Some(kind) = Kind::ALL.get(selected_index(event)) else { return };
        edit(draft, |rows| rows[index].kind = *kind);
    });
    let on_remove = callback(draft.clone(), move |draft, _| {
        // The button that has the focus is about to disappear.
        focus::set("#add-row");
        edit(draft, |rows| drop(rows.remove(index)));
    });
    let option =
        |kind: Kind| html! { <option selected={kind == row.kind}>{ kind.label() }</option> };
    let fields = row.kind.parts().iter().map(|part| part_field(draft, index, *part, on_send));

    // A menu that the user has changed ignores `selected`, so it can't be reused for another row.
    html! {
        <div class="request-row" key={format!("{index} of {}", draft.rows.len())}>
            <select aria-label={format!("Row {number}")} {onchange}>
                { for Kind::ALL.map(option) }
            </select>
            { for fields }
            <button
                type="button"
                class="button text square"
                aria-label={format!("Remove row {number}")}
                onclick={on_remove}
            >
                { "✕" }
            </button>
        </div>
    }
}

fn part_field(
    draft: &UseStateHandle<Draft>,
    index: usize,
    part: Part,
    on_send: &Callback<()>,
) -> Html {
    let oninput = callback(draft.clone(), move |draft, event: InputEvent| {
        edit(draft, |rows| rows[index].set_text(part, field_value(event)));
    });
    let onkeydown = on_enter(on_send.clone());

    html! {
        <input
            type="text"
            id={field_id(index, part)}
            value={draft.rows[index].text(part).to_string()}
            aria-label={format!("Row {}: {}", index + 1, part.name())}
            placeholder={if part == Part::Lifetime { "expires" } else { part.name() }}
            autocomplete="off"
            autocapitalize="off"
            spellcheck="false"
            {oninput}
            {onkeydown}
        />
    }
}
