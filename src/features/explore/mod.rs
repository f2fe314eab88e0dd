//! The *Explore* dialog, which offers counterexamples, incidents, demonstrations with clients, other
//! protocols, *Build it*, and ways to run the user's own programs.
//!
//! `model/explore.rs` lists its contents.

mod clients;
mod terminal;

use kvorum_course::ThumbnailScene;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::features::explore::terminal::TerminalCommands;
use crate::features::shared::figures::blackboard_buttons;
use crate::features::shared::thumbnail::Thumbnail;
use crate::model::explore::{Item, Topic};
use crate::model::features::programs::ProgramEvent;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_then_send};
use crate::ui::widgets::dialog_tabs::DialogTabs;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) topic: Topic,
    pub(crate) session: Session,
    pub(crate) has_engine: bool,
}

#[component]
pub(crate) fn ExploreDialog(props: &Props) -> Html {
    let topic = props.topic;
    let session = props.session.clone();
    use_effect_with(topic, move |&topic| {
        // The other protocols are programs, so their pictures and lessons need the engine.
        if topic == Topic::Protocols {
            session.send(ProgramEvent::LoadEngine);
        }
    });

    let on_topic = props.session.sender().reform(|index: usize| Shortcut::Topic(Topic::ALL[index]));
    let on_choose = close_then_send(&props.session);
    let tiles = topic.items().into_iter().map(|item| tile(item, props.has_engine, &on_choose));

    html! {
        <Dialog
            class="dialog wide at-top explore"
            id="explore-title"
            title="Explore"
            on_close={close_callback(&props.session)}
        >
            <DialogTabs
                label="Topics"
                titles={Topic::ALL.map(Topic::title).to_vec()}
                selected={topic as usize}
                on_select={on_topic}
            >
                <p class="explore-introduction">{ topic.description() }</p>
                if topic == Topic::OwnProgram {
                    <TerminalCommands on_code={on_choose.reform(|()| Shortcut::Code)} />
                } else if topic == Topic::Clients {
                    { clients::demonstrations(&on_choose) }
                } else {
                    <ul role="list" class="tiles">{ for tiles }</ul>
                }
            </DialogTabs>
            <div class="dialog-foot">{ blackboard_buttons(&on_choose) }</div>
        </Dialog>
    }
}

/// An item with its picture. Only the title is its accessible name.
fn tile(item: Item, has_engine: bool, on_choose: &Callback<Shortcut>) -> Html {
    let Item { title, label, description, source, scene, shortcut } = item;
    let description = description.replace('`', "");

    // There are many counterexamples and incidents, so their descriptions go in a tooltip.
    let is_brief = matches!(scene, ThumbnailScene::Counterexample(_) | ThumbnailScene::Incident(_));

    html! {
        <li key={title}>
            <button
                type="button"
                class="tile"
                aria-description={format!("{label}. {description}")}
                title={is_brief.then(|| description.clone())}
                onclick={on_choose.reform(move |_| shortcut)}
            >
                <Thumbnail {scene} {has_engine} />
                <b>{ title }</b>
                if source.is_none() { <small aria-hidden="true">{ &label }</small> }
                if !is_brief { <span class="tile-about" aria-hidden="true">{ &description }</span> }
            </button>
            if let Some(source) = source {
                <a
                    href={source}
                    target="_blank"
                    rel="noopener noreferrer"
                    aria-label={format!("{label}: read the report on “{title}”")}
                >
                    { format!("{label}\u{a0}↗") }
                </a>
            }
        </li>
    }
}
