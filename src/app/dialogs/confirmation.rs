//! The dialog that asks before acknowledged writes are taken back, or a store loses its majority.

use kvorum_sim::counts::counted;
use yew::{Html, Properties, component, html};

use crate::model::Event;
use crate::model::run::confirmation::Confirmation;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, closer};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) question: Confirmation,
}

struct Words {
    title: String,
    paragraphs: [String; 2],
    meanwhile: &'static str,
    keep: String,
    confirm: String,
}

fn of_writes(count: u64, replaces_cluster: bool) -> Words {
    let writes = counted(count, "write", "writes");
    let them = if count == 1 { "it" } else { "them" };
    let result = if replaces_cluster {
        "This replaces the whole cluster"
    } else {
        "This rolls the cluster back to an earlier point"
    };
    Words {
        title: format!("Discard {writes}?"),
        paragraphs: [
            format!("An external client has already been told that {writes} succeeded."),
            format!("{result}, so reads will no longer return {them}."),
        ],
        meanwhile: "Requests are on hold until you decide.",
        keep: format!("Keep {them}"),
        confirm: format!("Discard {them}"),
    }
}

fn of_store(is_undo: bool, has_folder: bool) -> Words {
    let (title, result, confirm) = if is_undo {
        let result = "All clients will see the keys that the store had when Start over last \
                      emptied it, whether in this tab or another.";
        ("Restore the previous store?", result, "Restore it")
    } else {
        ("Empty the store?", "All clients will switch to a new cluster with no keys.", "Empty it")
    };
    let kept = match (has_folder, is_undo) {
        (true, _) => "The current data will be saved in the store's folder as replaced-N.kvorum.",
        (false, false) => {
            "You can get the current data back with Undo, until someone clicks \
             Start over again or the server stops."
        }
        (false, true) => "The current data will be lost.",
    };
    Words {
        title: title.into(),
        paragraphs: [result.into(), kept.into()],
        meanwhile: "The store will keep serving requests while you decide.",
        keep: "Keep the data".into(),
        confirm: confirm.into(),
    }
}

fn of_majority() -> Words {
    Words {
        title: "Take the store offline?".into(),
        paragraphs: [
            "This would leave the live store without a majority, so its clients' reads and writes \
             would fail."
                .into(),
            "No data will be lost. The store will recover once a majority of its nodes are \
             running and can reach each other again."
                .into(),
        ],
        meanwhile: "The store will keep serving requests while you decide.",
        keep: "Keep it online".into(),
        confirm: "Take it offline".into(),
    }
}

#[component]
pub(crate) fn TakeBackDialog(Props { session, question }: &Props) -> Html {
    let Words { title, paragraphs: [first, second], meanwhile, keep, confirm } = match *question {
        Confirmation::Writes { writes, replaces_cluster } => of_writes(writes, replaces_cluster),
        Confirmation::Store { is_undo, has_folder } => of_store(is_undo, has_folder),
        Confirmation::Majority => of_majority(),
    };
    html! {
        <Dialog class="dialog small take-back" title={title.clone()} on_close={closer(session)}>
            <div class="dialog-head"><h2>{ title }</h2></div>
            <p>{ first }</p>
            <p>{ second }</p>
            <p class="quiet">{ meanwhile }</p>
            <div class="row dialog-foot">
                <button
                    type="button"
                    class="button primary"
                    onclick={closer(session).reform(|_| ())}
                >
                    { keep }
                </button>
                <button
                    type="button"
                    class="button"
                    onclick={session.sender().reform(|_| Event::Confirmed)}
                >
                    { confirm }
                </button>
            </div>
        </Dialog>
    }
}
