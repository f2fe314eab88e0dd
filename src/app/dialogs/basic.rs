//! The two dialogs: help, and a new cluster.

use kvorum_playground::view::{MarkKind, Shape};
use kvorum_render::format::words::MESSAGES;
use kvorum_render::geometry::signs;
use web_sys::SubmitEvent;
use yew::{Callback, Html, Properties, UseStateHandle, component, html, use_state, use_state_eq};

use crate::browser::page;
use crate::browser::release::Release;
use crate::features::programs::module_runs;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::keymap::key_name;
use crate::model::keys::{DefaultBinding, KEYS, NODE_KEYS, Shortcut};
use crate::ui::handles::Keys;
use crate::ui::session::{Session, SessionProps};
use crate::ui::widgets::dialog::{Dialog, close_button, close_then, closer};
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::icons;
use crate::ui::widgets::text::marked_text::problem_alert;

const INTRODUCTION: &str = "Kvorum is a playground for Raft, a protocol that keeps data in sync \
    across several machines even when some of them fail. It runs a complete key-value store in \
    your browser and shows each node as a card. Set and get keys, add and kill nodes, or split \
    the network, then watch the nodes elect a leader and get back in sync.";

const LESSON_KEYS: &str = "During a lesson or the tour, press Enter or PgDn to continue, PgUp to \
    go back, 1 to 9 to choose an answer, and Esc to exit.";

const ABOUT_ENTRIES: &str = "An entry's number and color show its term. The log table also shows \
    its index and command. Click an entry to learn more about it.";

const ABOUT_NEW_CLUSTER: &str = "This replaces your current cluster. The same seed and number of \
    nodes always produce the same run.";

/// The size of a sign in the legend.
const SIGN_SIZE: (i32, i32) = (32, 28);

#[derive(Properties, PartialEq)]
pub(crate) struct HelpProps {
    pub(crate) session: Session,
    /// The user's own keys are listed beside the usual ones.
    pub(crate) keys: Keys,
}

#[component]
pub(crate) fn HelpDialog(props: &HelpProps) -> Html {
    let on_close = closer(&props.session);
    let on_tour = close_then(&props.session).reform(|_| GuideRequest::Tour);
    let on_settings = close_then(&props.session).reform(|_| Shortcut::Settings);
    let keymap = props.keys.look();
    let key = |(place, binding): (usize, &DefaultBinding)| {
        let DefaultBinding { label: keys, description: what, .. } = binding;
        let own = keymap
            .chosen(place)
            .map(|own| html! { <>{ " " }<kbd translate="no">{ key_name(own) }</kbd></> });
        let usual = keymap.has_defaults().then(|| html! { <kbd translate="no">{ *keys }</kbd> });
        html! { <div key={place}><dt>{ usual }{ own }</dt><dd>{ *what }</dd></div> }
    };
    html! {
        <Dialog class="dialog" title="Legend and keyboard shortcuts" on_close={&on_close}>
            <div class="dialog-head">
                <h2>{ "What is Kvorum?" }</h2>
                <button type="button" class="button" onclick={on_tour}>{ "Take the tour" }</button>
                <button type="button" class="button" onclick={on_settings}>
                    { "Settings…" }
                </button>
                { close_button(&on_close) }
            </div>
            <p class="help-introduction">{ INTRODUCTION }</p>
            <h2 id="help-title" class="help-title">{ "Legend and keyboard shortcuts" }</h2>
            <div class="legend-columns">
                <section class="legend-keys">
                    <h3>{ "Shortcuts" }</h3>
                    <dl class="keys">{ for KEYS.iter().enumerate().map(key) }</dl>
                    <p class="quiet">{ LESSON_KEYS }</p>
                </section>
                <section>
                    <h3>{ "Messages" }</h3>
                    { messages() }
                    <h3>{ "Card shortcuts" }</h3>
                    { pairs("keys", &NODE_KEYS) }
                </section>
                <section>
                    <h3>{ "Values on a card" }</h3>
                    { values() }
                    <h3>{ "Log entries" }</h3>
                    { blocks() }
                    <h3>{ "Timeline" }</h3>
                    { marks() }
                    <h3>{ "URL parameters" }</h3>
                    { pairs("keys", &crate::model::layout::screen::QUERY) }
                </section>
            </div>
            <p class="quiet about">{ about() }</p>
        </Dialog>
    }
}

/// The version, the commit, and a link to the licenses.
fn about() -> Html {
    let Release { commit, licenses } = Release::here();
    let version = concat!("Kvorum ", env!("CARGO_PKG_VERSION"));
    match (licenses, commit) {
        (None, _) => html! { { format!("{version} (development build)") } },
        (Some(licenses), commit) => {
            let commit = commit.map(|commit| format!(", commit {commit}")).unwrap_or_default();
            html! {
                <>
                    { format!("{version}{commit}. ") }
                    <a href={licenses} target="_blank" rel="noopener">{ "Licenses" }</a>
                </>
            }
        }
    }
}

/// A list of keys or query parameters, each with its description.
fn pairs(class: &'static str, rows: &[(&'static str, &'static str)]) -> Html {
    let row = |(typed, words): &(&'static str, &'static str)| {
        html! {
            <div key={*typed}><dt><kbd translate="no">{ *typed }</kbd></dt><dd>{ *words }</dd></div>
        }
    };
    html! { <dl {class}>{ for rows.iter().map(row) }</dl> }
}

fn values() -> Html {
    let rows = [
        ("applied", "Applied: the value is in this node's store."),
        ("waiting", "Pending: the value is in this node's log but hasn't been applied yet."),
        ("stale", "Out of date: another node has applied a newer write."),
    ];
    let row = |(state, words): (&'static str, &'static str)| {
        html! {
            <div key={state}>
                <dt><span class="pair-value" data-state={state}>{ "7" }</span></dt>
                <dd>{ words }</dd>
            </div>
        }
    };
    html! { <dl class="legend">{ for rows.into_iter().map(row) }</dl> }
}

fn blocks() -> Html {
    let row = |(safety, words): (&'static str, &'static str)| {
        html! {
            <div key={safety}>
                <dt><span class="block" data-hue="3" data-safety={safety}>{ "4" }</span></dt>
                <dd>{ words }</dd>
            </div>
        }
    };
    let rows = [
        ("committed", "Filled: the entry is committed, so it can't be lost."),
        ("disk", "Hollow: the entry is on disk but isn't known to be committed."),
        ("memory", "Dashed: the entry is only in memory and would be lost in a crash."),
    ];
    html! {
        <>
            <dl class="legend">{ for rows.into_iter().map(row) }</dl>
            <p class="quiet">{ ABOUT_ENTRIES }</p>
        </>
    }
}

fn marks() -> Html {
    let rows = [
        (MarkKind::Elected, "A leader was elected"),
        (MarkKind::Commit, "An entry was committed"),
        (MarkKind::Answer, "You received a response"),
        (MarkKind::Fault, "A fault occurred"),
        (MarkKind::Repair, "A fault ended"),
        (MarkKind::Violation, "A property was violated"),
    ];
    let row = |(mark, words)| {
        html! {
            <div key={words}>
                <dt>{ icons::picture(signs::mark(mark), SIGN_SIZE, "") }</dt>
                <dd>{ words }</dd>
            </div>
        }
    };
    html! { <dl class="legend">{ for rows.into_iter().map(row) }</dl> }
}

/// The signs of messages, as they are on the stage.
fn messages() -> Html {
    let row = |(shape, words)| {
        let label = if let Shape::Append | Shape::Snapshot = shape { "#8" } else { "" };
        html! {
            <div key={words}>
                <dt data-hue="3">{ icons::picture(signs::message(shape), SIGN_SIZE, label) }</dt>
                <dd>{ words }</dd>
            </div>
        }
    };
    // The legend leaves out the generic sign for a program's messages.
    let seen = MESSAGES.into_iter().filter(|(shape, _)| *shape != Shape::Message);
    html! { <dl class="legend">{ for seen.map(row) }</dl> }
}

#[component]
pub(crate) fn NewCluster(props: &SessionProps) -> Html {
    let on_close = closer(&props.session);
    // The texts as they were typed, also those that were refused.
    let nodes = use_state_eq(|| props.session.view().nodes.len().to_string());
    let seed = use_state_eq(|| page::random_seed().to_string());
    let problem = use_state(|| None::<String>);
    let onsubmit = {
        let (session, on_close) = (props.session.clone(), on_close.clone());
        let (nodes, seed, problem) = (nodes.clone(), seed.clone(), problem.setter());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let result = read(&nodes, &seed)
                .and_then(|(nodes, seed)| module_runs::begin_cluster(&session, nodes, seed));
            if result.is_ok() {
                on_close.emit(());
            }
            problem.set(result.err());
        })
    };
    let presets = ["3", "5", "7"].iter().map(|count| preset_button(count, &nodes));
    let on_cancel = on_close.reform(|_| ());
    html! {
        <Dialog class="dialog small" title="New cluster" on_close={&on_close}>
            <form {onsubmit} novalidate=true>
                <div class="dialog-head"><h2 id="new-title">{ "New cluster" }</h2></div>
                <p class="quiet">{ ABOUT_NEW_CLUSTER }</p>
                <div class="field">
                    <label for="new-nodes">
                        { format!("Nodes (1 to {})", page::MAX_START_NODES) }
                    </label>
                    <div class="row">{ for presets }{ number_input("new-nodes", &nodes) }</div>
                </div>
                <div class="field">
                    <label for="new-seed">{ "Seed" }</label>
                    { number_input("new-seed", &seed) }
                </div>
                { problem_alert(problem.as_deref()) }
                <div class="row dialog-foot">
                    <button type="button" class="button" onclick={on_cancel}>{ "Cancel" }</button>
                    <button type="submit" class="button primary">{ "Create" }</button>
                </div>
            </form>
        </Dialog>
    }
}

fn preset_button(count: &'static str, nodes: &UseStateHandle<String>) -> Html {
    let (is_chosen, nodes) = (nodes.trim() == count, nodes.setter());
    let onclick = Callback::from(move |_| nodes.set(count.to_string()));
    html! {
        <button
            key={count}
            type="button"
            class="button"
            {onclick}
            aria-label={format!("{count} nodes")}
            aria-pressed={is_chosen.to_string()}
        >
            { count }
        </button>
    }
}

fn number_input(id: &'static str, text: &UseStateHandle<String>) -> Html {
    let oninput = set_state(text).reform(field_value);
    html! {
        <input
            {id}
            type="text"
            inputmode="numeric"
            value={(**text).clone()}
            {oninput}
            autocomplete="off"
        />
    }
}

fn read(nodes: &str, seed: &str) -> Result<(u32, u64), String> {
    let nodes =
        nodes.trim().parse().ok().filter(|nodes| (1..=page::MAX_START_NODES).contains(nodes));
    let nodes = nodes.ok_or_else(|| {
        format!("The number of nodes must be between 1 and {}.", page::MAX_START_NODES)
    })?;
    let seed = seed.trim().parse();
    let seed =
        seed.map_err(|_| format!("The seed must be a whole number from 0 to {}.", u64::MAX))?;
    Ok((nodes, seed))
}
