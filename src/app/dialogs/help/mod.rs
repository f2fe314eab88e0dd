//! The help dialog, which has a legend, the keyboard shortcuts, the URL parameters, and an
//! introduction to Kvorum.

mod legend;
mod shortcuts;

use yew::{Html, Properties, component, html, use_state_eq};

use crate::browser::release::Release;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::screen;
use crate::ui::handles::Keys;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_then_send};
use crate::ui::widgets::dialog_tabs::DialogTabs;
use crate::ui::widgets::events::set_state;

const INTRODUCTION: &str = "Kvorum is a playground for Raft, a protocol that keeps data in sync \
    across several machines even when some of them fail. It runs a complete key-value store in \
    your browser and shows each node as a card. Set and get keys, add and kill nodes, or split \
    the network, then watch the nodes elect a leader and get back in sync.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The user's keymap, whose custom shortcuts are listed beside the default ones.
    pub(crate) keys: Keys,
    /// The cluster's current term, whose color the legend uses.
    pub(crate) term: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum HelpTab {
    Legend,
    Shortcuts,
    UrlParameters,
    About,
}

impl HelpTab {
    const ALL: [Self; 4] = [Self::Legend, Self::Shortcuts, Self::UrlParameters, Self::About];

    fn title(self) -> &'static str {
        match self {
            Self::Legend => "Legend",
            Self::Shortcuts => "Shortcuts",
            Self::UrlParameters => "URLs",
            Self::About => "About",
        }
    }
}

#[component]
pub(crate) fn HelpDialog(props: &Props) -> Html {
    let tab = use_state_eq(|| HelpTab::Legend);
    let on_tour = close_then_send(&props.session).reform(|_| GuideRequest::Tour);
    let on_settings = close_then_send(&props.session).reform(|_| Shortcut::Settings);

    let contents = match *tab {
        HelpTab::Legend => legend::legend(props.term),
        HelpTab::Shortcuts => shortcuts::shortcuts(&props.keys.keymap()),
        HelpTab::UrlParameters => url_parameters(),
        HelpTab::About => about(),
    };

    html! {
        <Dialog
            class="dialog at-top"
            id="help-title"
            title="Legend and keyboard shortcuts"
            on_close={close_callback(&props.session)}
        >
            <DialogTabs
                label="Help topics"
                titles={HelpTab::ALL.map(HelpTab::title).to_vec()}
                selected={*tab as usize}
                on_select={set_state(&tab).reform(|index: usize| HelpTab::ALL[index])}
            >
                { contents }
            </DialogTabs>
            <div class="dialog-foot">
                { plain_button("button", "Settings…", on_settings) }
                { plain_button("button", "Take the tour", on_tour) }
            </div>
        </Dialog>
    }
}

fn url_parameters() -> Html {
    let row = |(parameter, description): (&'static str, &'static str)| {
        html! {
            <div key={parameter}>
                <dt><code translate="no">{ parameter }</code></dt>
                <dd>{ description }</dd>
            </div>
        }
    };

    html! {
        <section class="group">
            <h3>{ "URL parameters" }</h3>
            <dl class="lined-list url-parameters">{ for screen::QUERY.map(row) }</dl>
        </section>
    }
}

fn about() -> Html {
    html! {
        <section class="group">
            <h3>{ "What is Kvorum?" }</h3>
            <p>{ INTRODUCTION }</p>
            <p class="quiet">{ version_info() }</p>
        </section>
    }
}

/// Renders Kvorum's version. A release also shows its commit and a link to the licenses.
fn version_info() -> Html {
    let version = concat!("Kvorum ", env!("CARGO_PKG_VERSION"));
    let Release { commit, licenses } = Release::current();
    let Some(licenses_url) = licenses else {
        return html! { { format!("{version} (development build)") } };
    };

    let commit = commit.map(|commit| format!(", commit {commit}")).unwrap_or_default();
    html! {
        <>
            { format!("{version}{commit}. ") }
            <a href={licenses_url} target="_blank" rel="noopener">{ "Licenses" }</a>
        </>
    }
}
