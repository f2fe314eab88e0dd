//! Sharing a recording or a live cluster: its link, the trace as a file, and exports for other
//! tools.

use kvorum_render::format::clock::clock_text;
use kvorum_sim::counts::grouped;
use yew::{Html, Properties, classes, component, html, use_memo};

use crate::browser::download::file_name;
use crate::features::runs::save_as::SaveAs;
use crate::features::runs::share::open_button;
use crate::ui::handles::Handles;
use crate::ui::widgets::dialog::{Dialog, closer};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::link::{Audience, Link, MAX_LINK_BYTES};

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
}

/// The link is made only once, when the dialog opens, since a live cluster keeps changing.
#[component]
pub(crate) fn ShareTrace(props: &Props) -> Html {
    let session = &props.handles.session;
    let made = use_memo((), |()| {
        let link = session
            .state()
            .observation()
            .and_then(|trace| trace.to_fragment())
            .map(|fragment| format!("#{fragment}"));
        (link.filter(|link| link.len() <= MAX_LINK_BYTES), session.now())
    });
    let (link, now) = &*made;
    let name = session.exported().title();
    let save = callback(session.clone(), move |session, _| session.save_recording());
    let is_live = session.state().is_live();
    html! {
        <Dialog
            class="dialog share"
            id="share-title"
            title="Share this recording"
            on_close={closer(session)}
        >
            if let Some(link) = link {
                <p>
                    { format!("The link contains everything recorded from {name}, including all \
                        keys, values, and printed output. It opens at the current moment ({}) and \
                        works without the cluster.", clock_text(*now)) }
                </p>
                <Link
                    id="link"
                    label="Link"
                    target={link.clone()}
                    audience={Audience::Anybody { title: name.clone() }}
                    file={file_name(&name, "txt")}
                />
            } else {
                <p class="problem">
                    { format!("A link to this recording would be more than {} characters long, and \
                        many apps truncate long links. Save the recording as a file \
                        instead.", grouped(MAX_LINK_BYTES as u64)) }
                </p>
            }
            <div class="row">
                <button
                    type="button"
                    class={classes!("button", link.is_none().then_some("primary"))}
                    onclick={save}
                >
                    { "Save recording" }
                </button>
                if !is_live { { open_button(session, closer(session)) } }
            </div>
            <SaveAs handles={props.handles.clone()} {name} />
        </Dialog>
    }
}
