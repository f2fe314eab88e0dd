//! The *Share* dialog for a recording or a live cluster. It offers a link, the trace as a file, and
//! exports for other tools.

use kvorum_determinism::text::counts::grouped;
use kvorum_render::format::clock::clock_text;
use yew::{Html, Properties, classes, component, html, use_memo, use_state};

use crate::browser::download::file_name;
#[cfg(feature = "extras")]
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_file_button;
use crate::features::shared::link::{Audience, Link, MAX_LINK_BYTES};
#[cfg(not(feature = "extras"))]
use crate::features::shared::unbuilt;
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::callback;

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
}

#[component]
pub(crate) fn ShareRecordingDialog(props: &Props) -> Html {
    let session = &props.handles.session;
    let status = use_state(String::new);
    // A live cluster keeps changing, so the link is only made once, when the dialog opens.
    let link = use_memo((), |()| link_to_recording(session));
    let opened_at = use_memo((), |()| session.now());

    let name = session.exportable().title();
    let on_save = callback(session.clone(), |session, _| session.save_recording());

    let save_as = cfg_select! {
        feature = "extras" => html! {
            <SaveAs handles={props.handles.clone()} name={name.clone()} status={status.setter()} />
        },
        _ => unbuilt::button("Save as"),
    };

    html! {
        <Dialog
            class="dialog at-top share"
            id="share-title"
            title="Share this recording"
            on_close={close_callback(session)}
        >
            if let Some(link) = &*link {
                <Link
                    id="link"
                    label="Link"
                    target={link.clone()}
                    audience={Audience::Anybody { title: name.clone() }}
                    file={file_name(&name, "txt")}
                />
                <p>{ link_description(&name, &clock_text(*opened_at)) }</p>
            } else {
                <p class="problem">{ link_too_long_message() }</p>
            }
            { save_as }
            <div class="dialog-foot">
                { status_line(&status) }
                if !session.state().is_live() {
                    { open_file_button(session, close_callback(session)) }
                }
                <button
                    type="button"
                    class={classes!("button", link.is_none().then_some("primary"))}
                    onclick={on_save}
                >
                    { "Save recording" }
                </button>
            </div>
        </Dialog>
    }
}

/// Returns the fragment of a link to the recording, or `None` if it would be too long.
fn link_to_recording(session: &Session) -> Option<String> {
    let link = format!("#{}", session.state().observation()?.to_fragment()?);
    (link.len() <= MAX_LINK_BYTES).then_some(link)
}

fn link_description(cluster_name: &str, current_time: &str) -> String {
    format!(
        "The link contains everything recorded from {cluster_name}, including all keys, values, \
         and printed output. It opens at the current moment ({current_time}) and works without the \
         cluster."
    )
}

fn link_too_long_message() -> String {
    format!(
        "A link to this recording would be more than {} characters long, and many apps truncate \
         long links. Save the recording as a file instead.",
        grouped(MAX_LINK_BYTES as u64)
    )
}
