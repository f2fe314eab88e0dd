//! Where an embed loads Kvorum from: two files beside the user's page, or a website.

use kvorum_handout::Content;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, Html, UseStateSetter, html};

use crate::browser::download::download;
use crate::browser::public_address;
use crate::features::runs::embed::frame::{APP_FILE, SCRIPT_FILE};
use crate::features::runs::rows::saved_as_status;
use crate::features::shared::hand_out::{PACKING, PACKING_FAILED, address_field, pack};
use crate::model::link_scope::LinkScope;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::events::callback;

const SCRIPT: &str = include_str!("../../../../assets/slides.js");

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Hosting {
    Files,
    Website,
}

impl Hosting {
    /// A website is only the default if the embed would work for everyone.
    pub(super) fn best() -> Self {
        let is_public = public_address::link_base().scope == LinkScope::Everybody;
        if is_public && !public_address::blocks_frames() { Self::Website } else { Self::Files }
    }

    /// The start of the frame's URL.
    pub(super) fn app_address(self) -> String {
        match self {
            Self::Files => APP_FILE.to_string(),
            Self::Website => public_address::link_base().address,
        }
    }

    pub(super) fn choices(self, on_change: &Callback<Self>) -> Html {
        let choice = |label, hosting: Self| {
            segment("embed-hosting", label, self == hosting, on_change.reform(move |_| hosting))
        };
        html! {
            <Segments legend="Load Kvorum from">
                { choice("Files next to my slides", Self::Files) }
                { choice("A website", Self::Website) }
            </Segments>
        }
    }
}

/// Renders the buttons that save the files. Each has its own, because a browser may block the
/// second download of a single click.
pub(super) fn files(needs_script: bool, status: &UseStateSetter<String>) -> Html {
    let on_app = callback(status.clone(), |status, _| spawn_local(save_app(status.clone())));
    let on_script = callback(status.clone(), |status, _| {
        download(SCRIPT_FILE, SCRIPT);
        status.set(saved_as_status(SCRIPT_FILE));
    });
    let advice = if needs_script {
        "Put both files in your slides' folder, once for all embeds. They work offline, even from \
         a USB stick."
    } else {
        "Put this file in your page's folder. It works offline, even from a USB stick."
    };

    html! {
        <div class="group">
            <div class="row">
                { plain_button("button", &format!("Save {APP_FILE}"), on_app) }
                if needs_script {
                    { plain_button("button", &format!("Save {SCRIPT_FILE}"), on_script) }
                }
            </div>
            <small>{ advice }</small>
        </div>
    }
}

/// Saves a standalone file that opens nothing by itself, so that it serves every embed.
async fn save_app(status: UseStateSetter<String>) {
    status.set(PACKING.to_string());
    let Some(html) = pack(&Content::default()).await else {
        return status.set(PACKING_FAILED.to_string());
    };

    download(APP_FILE, &html);
    status.set(saved_as_status(APP_FILE));
}

/// Renders the field for the website's URL, and says why the embed won't work without one.
pub(super) fn website(on_address: &Callback<()>) -> Html {
    let base = public_address::link_base();
    let warning = if public_address::blocks_frames() {
        Some("Other pages can't embed your Kvorum server. Enter a website's URL, or use the files.")
    } else if base.scope == LinkScope::Nobody {
        Some("Enter the URL of a website that hosts Kvorum, or use the files.")
    } else {
        base.scope.warning()
    };

    html! {
        <div class="group">
            { address_field(&base, on_address) }
            if let Some(warning) = warning {
                <p class="message-box" data-tone="warning">{ warning }</p>
            } else {
                <small>{ "Your slides will need a connection to this website." }</small>
            }
        </div>
    }
}
