//! Helps the user reach people who can't open a local link, by saving the app as a standalone HTML
//! file or by entering the URL of a public copy.

use kvorum_handout::{Content, INDEX_FILE, PackedFile, file_names, to_html};
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, Html, Properties, UseStateHandle, component, html, use_state};

use crate::browser::download::{download, file_name, saved_status};
use crate::browser::handout::read_app_file;
use crate::browser::{dev_server, public_address, task};
use crate::model::link_scope::LinkBase;
use crate::ui::widgets::events::{callback, field_value};

const BYTES_PER_MEGABYTE: usize = 1_000_000;

/// How many bytes to compress before yielding to the browser.
const BYTES_PER_TASK: usize = 200_000;

pub(crate) const PACKING: &str = "Preparing the file…";
pub(crate) const PACKING_FAILED: &str =
    "Part of Kvorum failed to load. Check your connection and try again.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Returns what the file opens with.
    pub(crate) content: Callback<(), Content>,
    /// Called when the user changes the public URL, which changes every link.
    pub(crate) on_address: Callback<()>,
    /// The start of every link. It's a property so that a new public URL triggers a render.
    #[prop_or_else(public_address::link_base)]
    pub(crate) base: LinkBase,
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
pub(crate) fn HandOut(Props { content, on_address, base }: &Props) -> Html {
    let web_page = use_web_page(content.clone());
    let warning = base.scope.warning();
    let description = "This saves all of Kvorum as a single file that anyone can double-click to \
        open, even offline.";

    html! {
        <div class="message-box hand-out" data-tone={warning.map(|_| "warning")}>
            if let Some(warning) = warning {
                <p><b>{ warning }</b>{ " To share with others, save it as a web page instead." }</p>
            }
            <div
                class="row"
            >
                { web_page.button() }
                <p>{ web_page.status(description) }</p>
            </div>
            if let Some(field) = address_field(base, on_address) {
                <details>
                    <summary>{ "Do you host Kvorum on your own site?" }</summary>
                    { field }
                </details>
            }
        </div>
    }
}

/// The two parts of the *Save as a web page* control, which each dialog arranges in its own way.
pub(crate) struct WebPage {
    packing: UseStateHandle<Packing>,
    content: Callback<(), Content>,
}

/// `content` returns what the file opens with.
#[yew::hook]
pub(crate) fn use_web_page(content: Callback<(), Content>) -> WebPage {
    WebPage { packing: use_state(|| Packing::NotRequested), content }
}

impl WebPage {
    pub(crate) fn button(&self) -> Html {
        let captured = (self.content.clone(), self.packing.clone());
        let onclick = callback(captured, |(content, packing), _| {
            if **packing == Packing::InProgress {
                return;
            }

            packing.set(Packing::InProgress);
            let content = content.emit(());
            let packing = packing.setter();
            spawn_local(async move { packing.set(pack_and_download(&content).await) });
        });

        html! { <button type="button" class="button" {onclick}>{ "Save as a web page" }</button> }
    }

    /// Renders `description` until the user clicks the button, and then the progress.
    pub(crate) fn status(&self, description: &str) -> Html {
        let text = match &*self.packing {
            Packing::NotRequested => description.into(),
            Packing::InProgress => PACKING.into(),
            Packing::Saved { name, megabytes } => saved_status(format!(
                "Saved as {name} ({megabytes} MB). You can now upload it or send it to others."
            )),
            Packing::Failed => PACKING_FAILED.into(),
        };
        html! { <span aria-live="polite">{ text }</span> }
    }
}

/// Renders the field for the URL of the user's own copy of the app, unless this copy is public.
pub(crate) fn address_field(base: &LinkBase, on_address: &Callback<()>) -> Option<Html> {
    let value = base.typed_address.clone()?;
    let oninput = on_address.reform(|event| public_address::set(field_value(event)));
    Some(html! {
        <>
            <label class="field">
                <span>{ "Public URL to use in all links" }</span>
                <input
                    type="text"
                    inputmode="url"
                    maxlength="300"
                    placeholder="https://example.org/kvorum/"
                    spellcheck="false"
                    {value}
                    {oninput}
                />
            </label>
            if base.has_invalid_address() {
                <p class="problem">
                    { "This isn't a valid website URL, so it won't be used in links." }
                </p>
            }
        </>
    })
}

async fn pack_and_download(content: &Content) -> Packing {
    let Some(html) = pack(content).await else { return Packing::Failed };
    let name = file_name(&content.title, "html");
    download(&name, &html);

    let megabytes = (html.len() + BYTES_PER_MEGABYTE / 2) / BYTES_PER_MEGABYTE;
    Packing::Saved { name, megabytes }
}

/// Builds the HTML of a handout that opens `content`. Returns `None` if one of the app's files
/// can't be loaded.
///
/// This packs the files as they're served, so nothing that the user has stored ends up in them.
pub(crate) async fn pack(content: &Content) -> Option<String> {
    // The development server builds this file last.
    dev_server::wait_for_file("#kvorum-go-host", || ()).await;
    let index_html = String::from_utf8(read_app_file(&format!("./{INDEX_FILE}")).await?).ok()?;

    let mut files = Vec::new();
    for name in file_names(&index_html) {
        let mut file = PackedFile::new(name);
        for chunk in read_app_file(&format!("./{name}")).await?.chunks(BYTES_PER_TASK) {
            file.write(chunk);
            task::yield_to_browser().await;
        }
        files.push(file);
    }
    Some(to_html(files, content))
}
