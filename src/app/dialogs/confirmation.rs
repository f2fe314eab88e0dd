//! The dialog that asks for confirmation before discarding acknowledged writes or changing a live
//! store.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::excerpt;
use kvorum_raft::store::Key;
use yew::{Html, Properties, component, html};

use crate::model::Event;
use crate::model::run::confirmation::Confirmation;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) question: Confirmation,
}

struct DialogText {
    title: String,
    paragraphs: [String; 2],
    /// What happens to clients' requests while the dialog is open.
    footnote: &'static str,
    cancel_label: String,
    confirm_label: String,
}

/// The text that asks whether to discard `count` writes that clients were told had succeeded.
fn discard_writes_text(count: u64, replaces_cluster: bool) -> DialogText {
    let writes = counted(count, "write", "writes");
    let them = if count == 1 { "it" } else { "them" };
    let consequence = if replaces_cluster {
        "This replaces the whole cluster"
    } else {
        "This rolls the cluster back to an earlier point"
    };

    DialogText {
        title: format!("Discard {writes}?"),
        paragraphs: [
            format!("An external client has already been told that {writes} succeeded."),
            format!("{consequence}, so reads will no longer return {them}."),
        ],
        footnote: "Requests are on hold until you decide.",
        cancel_label: format!("Keep {them}"),
        confirm_label: format!("Discard {them}"),
    }
}

/// The text that asks whether to empty a store, or to undo that if `is_undo` is set. A store that
/// `has_folder` keeps a copy of the replaced data on disk.
fn replace_store_text(is_undo: bool, has_folder: bool) -> DialogText {
    let (title, consequence, confirm_label) = if is_undo {
        let consequence = "All clients will see the keys that the store had when Start over last \
                      emptied it, whether in this tab or another.";
        ("Restore the previous store?", consequence, "Restore it")
    } else {
        ("Empty the store?", "All clients will switch to a new cluster with no keys.", "Empty it")
    };

    let recovery_note = match (has_folder, is_undo) {
        (true, _) => "The current data will be saved in the store's folder as replaced-N.kvorum.",
        (false, false) => {
            "You can get the current data back with Undo, until someone clicks \
             Start over again or the server stops."
        }
        (false, true) => "The current data will be lost.",
    };

    DialogText {
        title: title.into(),
        paragraphs: [consequence.into(), recovery_note.into()],
        footnote: "The store will keep serving requests while you decide.",
        cancel_label: "Keep the data".into(),
        confirm_label: confirm_label.into(),
    }
}

/// The text that asks whether to go ahead with an action that leaves a store without a majority.
fn lose_majority_text() -> DialogText {
    DialogText {
        title: "Take the store offline?".into(),
        paragraphs: [
            "This would leave the live store without a majority, so its clients' reads and writes \
             would fail."
                .into(),
            "No data will be lost. The store will recover once a majority of its nodes are \
             running and can reach each other again."
                .into(),
        ],
        footnote: "The store will keep serving requests while you decide.",
        cancel_label: "Keep it online".into(),
        confirm_label: "Take it offline".into(),
    }
}

/// The text that asks whether to start changing a store from this tab. `later_questions` completes
/// the sentence that says when the user will be asked again.
fn change_store_text(later_questions: &str) -> DialogText {
    DialogText {
        title: "Change the live store?".into(),
        paragraphs: [
            "This cluster is a live store. Your writes, faults, and membership changes will affect \
             all of its clients, and Undo can't take them back."
                .into(),
            format!("In this tab, you'll only be asked again before you {later_questions}."),
        ],
        footnote: "The store will keep serving requests while you decide.",
        cancel_label: "Leave it alone".into(),
        confirm_label: "Change it".into(),
    }
}

/// The text that asks whether to delete `keys` from a store, or `None` if there are none.
fn delete_keys_text(keys: &[Key]) -> Option<DialogText> {
    const MAX_KEY_CHARS: usize = 60;

    let (first, others) = keys.split_first()?;
    let mut lost = format!("the key “{}”", excerpt(first, MAX_KEY_CHARS));
    if !others.is_empty() {
        lost += &format!(" and {}", counted(others.len() as u64, "other key", "other keys"));
    }
    let (them, the_keys) = if others.is_empty() { ("it", "the key") } else { ("them", "the keys") };

    Some(DialogText {
        title: "Delete from the live store?".into(),
        paragraphs: [
            format!("All clients will lose {lost}."),
            format!("Undo can't bring {them} back."),
        ],
        footnote: "The store will keep serving requests while you decide.",
        cancel_label: format!("Keep {the_keys}"),
        confirm_label: format!("Delete {them}"),
    })
}

/// Asks the user to confirm an action that would affect external clients. The safe choice is the
/// primary button, and it starts with the focus.
#[component]
pub(crate) fn ConfirmationDialog(Props { session, question }: &Props) -> Html {
    let change_text = |later_questions| {
        delete_keys_text(&session.state().keys_to_delete())
            .unwrap_or_else(|| change_store_text(later_questions))
    };
    let text = match *question {
        Confirmation::Writes { writes, replaces_cluster } => {
            discard_writes_text(writes, replaces_cluster)
        }
        Confirmation::Store { is_undo, has_folder } => replace_store_text(is_undo, has_folder),
        Confirmation::Change => change_text("delete data or take the store offline"),
        Confirmation::EtcdChange => change_text("delete a key"),
        Confirmation::Majority => lose_majority_text(),
    };
    let DialogText { title, paragraphs, footnote, cancel_label, confirm_label } = text;
    let [first_paragraph, second_paragraph] = paragraphs;

    let on_confirm = session.sender().reform(|_| Event::Confirmed);
    let on_cancel = close_callback(session).reform(|_| ());

    html! {
        <Dialog
            class="dialog small"
            id="confirmation-title"
            {title}
            on_close={close_callback(session)}
        >
            <p>{ first_paragraph }</p>
            <p>{ second_paragraph }</p>
            <p class="quiet">{ footnote }</p>
            if session.state().unconfirmed_remote_key().is_some() {
                <p class="quiet">{ "With a remote, press the same button again to go ahead." }</p>
            }
            <div
                class="dialog-foot"
            >
                <button type="button" class="button" onclick={on_confirm}>{ confirm_label }</button>
                <button type="button" class="button primary" autofocus=true onclick={on_cancel}>
                    { cancel_label }
                </button>
            </div>
        </Dialog>
    }
}
