//! The dialog *Explore*: counterexamples, incidents, other protocols, *Build it*, and the user's
//! own programs.
//!
//! `model/explore.rs` lists its contents.

mod terminal;

use kvorum_course::Scene;
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser::focus;
use crate::features::explore::terminal::TerminalCommands;
use crate::model::explore::{Item, Topic};
use crate::model::keys::Shortcut;
use crate::model::run::programs::ProgramEvent;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_then, closer};
use crate::ui::widgets::events::next_tab;
use crate::ui::widgets::figures::figures;
use crate::ui::widgets::thumbnail::Thumbnail;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) topic: Topic,
    pub(crate) session: Session,
    pub(crate) has_engine: bool,
}

#[component]
pub(crate) fn ExploreDialog(props: &Props) -> Html {
    let (session, topic) = (props.session.clone(), props.topic);
    use_effect_with(topic, move |&topic| {
        focus::set(&format!("#{}", tab_id(topic)));
        if topic == Topic::Protocols {
            // Their pictures and their lessons run programs.
            session.send(ProgramEvent::LoadEngine);
        }
    });
    let on_choose = close_then(&props.session);
    let tile_of = |item| tile(item, props.has_engine, &on_choose);
    html! {
        <Dialog
            class="dialog explore"
            id="explore-title"
            title="Explore"
            on_close={closer(&props.session)}
        >
            { figures(&on_choose) }
            { tabs(topic, &props.session.sender::<Shortcut>()) }
            // The key makes a new element for each topic, which begins at its top.
            <div
                key={topic.title()}
                class="explore-topic"
                id="explore-topic"
                role="tabpanel"
                aria-labelledby={tab_id(topic)}
            >
                <p>{ topic.description() }</p>
                if topic == Topic::OwnProgram {
                    <TerminalCommands on_code={on_choose.reform(|()| Shortcut::Code)} />
                } else {
                    <ul role="list" class="tiles">
                        { for topic.items().into_iter().map(tile_of) }
                    </ul>
                }
            </div>
        </Dialog>
    }
}

fn tab_id(topic: Topic) -> String {
    format!("explore-tab-{}", topic as usize)
}

/// The tabs of the topics. They are one stop for the Tab key; arrows, Home and End choose.
fn tabs(shown: Topic, on_key: &Callback<Shortcut>) -> Html {
    let on_arrow = on_key.clone();
    let onkeydown = move |event: KeyboardEvent| {
        if let Some(next) = next_tab(&event.key(), shown as usize, Topic::ALL.len()) {
            event.prevent_default();
            on_arrow.emit(Shortcut::Topic(Topic::ALL[next]));
        }
    };
    let tab = |topic: Topic| {
        let is_shown = topic == shown;
        html! {
            <button
                key={topic.title()}
                type="button"
                role="tab"
                id={tab_id(topic)}
                aria-selected={is_shown.to_string()}
                aria-controls="explore-topic"
                tabindex={if is_shown { "0" } else { "-1" }}
                onclick={on_key.reform(move |_| Shortcut::Topic(topic))}
            >
                { topic.title() }
            </button>
        }
    };
    html! {
        <div class="explore-tabs" role="tablist" aria-label="Topics" {onkeydown}>
            { for Topic::ALL.map(tab) }
        </div>
    }
}

/// An item with its picture. Only the title is its accessible name.
fn tile(item: Item, has_engine: bool, on_choose: &Callback<Shortcut>) -> Html {
    let Item { title, label, description, source, scene, shortcut } = item;
    let description = description.replace('`', "");
    // Counterexamples and incidents are many, and their titles tell their story.
    let is_brief = matches!(scene, Scene::Counterexample(_) | Scene::Incident(_));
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
