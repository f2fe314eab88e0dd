//! Helps the user reach people who can't open a local link, by saving the app as a standalone HTML
//! file or by entering the URL of a public copy.

use kvorum_handout::Content;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::browser::download::{download, file_name, saved_status};
use crate::browser::{handout, public_address};
use crate::model::link_scope::LinkBase;
use crate::ui::widgets::events::{callback, field_value};

const BYTES_PER_MEGABYTE: usize = 1_000_000;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Returns what the file opens with.
    pub(crate) content: Callback<(), Content>,
    /// Called when the user changes the public URL, which changes every link.
    pub(crate) on_address: Callback<()>,
    /// The start of every link. It's a property so that a new public URL triggers a render.
    #[prop_or_else(public_address::link_base)]
    pub(crate) base: LinkBase,
    /// Whether a link is offered too. If not, the warning and the URL field are left out.
    #[prop_or(true)]
    pub(crate) has_link: bool,
}

/// The progress of building the standalone HTML file.
#[derive(PartialEq)]
enum Packing {
    NotRequested,
    InProgress,
    Saved { name: String, megabytes: usize },
    Failed,
}

/// Offers the standalone HTML file, with a warning if other people can't open the link.
#[component]
pub(crate) fn HandOut(props: &Props) -> Html {
    let packing = use_state(|| Packing::NotRequested);

    let on_save = callback((props.content.clone(), packing.clone()), |(content, packing), _| {
        if **packing == Packing::InProgress {
            return;
        }

        packing.set(Packing::InProgress);
        let content = content.emit(());
        let packing = packing.setter();
        spawn_local(async move { packing.set(pack_and_download(&content).await) });
    });

    let status = status_text(&packing);
    let warning = if props.has_link { props.base.scope.warning() } else { None };
    let typed_address = if props.has_link { props.base.typed_address.as_ref() } else { None };

    html! {
        <div class="message-box hand-out" data-tone={warning.map(|_| "warning")}>
            if let Some(warning) = warning {
                <p><b>{ warning }</b>{ " To share with others, save it as a web page instead." }</p>
            }
            <div
                class="row"
            >
                <button type="button" class="button" onclick={on_save}>
                    { "Save as a web page" }
                </button>
                <p aria-live="polite">{ status }</p>
            </div>
            if let Some(address) = typed_address { { address_field(address, props) } }
        </div>
    }
}

fn status_text(packing: &Packing) -> String {
    match packing {
        Packing::NotRequested => {
            "This saves all of Kvorum as a single file that anyone can double-click to open, even \
             offline."
                .into()
        }
        Packing::InProgress => "Preparing the file…".into(),
        Packing::Saved { name, megabytes } => saved_status(format!(
            "Saved as {name} ({megabytes} MB). You can now upload it or send it to others."
        )),
        Packing::Failed => {
            "Part of Kvorum failed to load. Check your connection and try again.".into()
        }
    }
}

/// Renders the collapsed field for the URL of the user's own copy of the app.
fn address_field(typed_address: &str, props: &Props) -> Html {
    let oninput = props.on_address.reform(|event| public_address::set(field_value(event)));
    html! {
        <details>
            <summary>{ "Do you host Kvorum on your own site?" }</summary>
            <label class="field">
                <span>{ "Public URL to use in all links" }</span>
                <input
                    type="text"
                    inputmode="url"
                    maxlength="300"
                    placeholder="https://example.org/kvorum/"
                    spellcheck="false"
                    value={typed_address.to_string()}
                    {oninput}
                />
            </label>
            if props.base.has_invalid_address() {
                <p class="problem">
                    { "This isn't a valid website URL, so it won't be used in links." }
                </p>
            }
        </details>
    }
}

async fn pack_and_download(content: &Content) -> Packing {
    let Some(html) = handout::pack(content).await else { return Packing::Failed };
    let name = file_name(&content.title, "html");
    download(&name, &html);

    let megabytes = (html.len() + BYTES_PER_MEGABYTE / 2) / BYTES_PER_MEGABYTE;
    Packing::Saved { name, megabytes }
}
