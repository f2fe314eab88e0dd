//! The *Share* dialog, which offers the run as a link, a QR code, a file, or an embedded frame.
//! During a lesson, the link can lead to the lesson instead, and its steps can be saved as slides.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_handout::Content;
use kvorum_playground::{Chain, LinkStart, demonstrations};
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::LIMITS;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_memo,
    use_node_ref, use_state,
};

use crate::browser::download::saved_status;
use crate::browser::public_address;
use crate::features::runs::embed::{Embed, fragment};
use crate::features::runs::files;
use crate::features::runs::introduction::IntroductionFields;
use crate::features::runs::share_lesson::{LessonLink, SharedLesson};
use crate::features::runs::slides::Slides;
use crate::ui::session::Session;
use crate::ui::view_choices::ViewChoices;
use crate::ui::widgets::dialog::{Dialog, closer, status_line};
use crate::ui::widgets::events::{switch_off, toggle};
use crate::ui::widgets::fields::file_button;
use crate::ui::widgets::hand_out::HandOut;
use crate::ui::widgets::link::{
    MAX_LINK_BYTES, QrButton, copy_link_button, link_field, use_render_again,
};

const ABOUT_GO_CODE: &str = "The link doesn't include your Go code, so recipients also need the \
    module, which you can save under Code. If you save the run as a file, they can open it as a \
    trace without the module.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) choices: ViewChoices,
}

/// What the link opens.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Target {
    /// `None` links to the run.
    lesson: Option<LessonLink>,
    /// Where the run starts.
    start: LinkStart,
}

/// The query and the fragment of the link to the run as it is now, or to a lesson.
fn link_to(session: &Session, Target { lesson, start }: &Target) -> String {
    let mode = session.state().appearance.chosen_mode().map(|mode| format!("mode={}", mode.name()));
    let (query, fragment) = match lesson {
        Some(lesson) => (lesson.query.clone(), lesson.fragment.clone()),
        None => (Vec::new(), Some(fragment(session, *start))),
    };
    let query: Vec<String> = query.into_iter().chain(mode).collect();
    let query = if query.is_empty() { String::new() } else { format!("?{}", query.join("&")) };
    let fragment = fragment.map(|fragment| format!("#{fragment}")).unwrap_or_default();
    query + &fragment
}

/// Returns what the standalone HTML file opens with. That's the same as `link`, except that a
/// walkthrough never includes its private notes.
fn content(session: &Session, target: &Target, link: &str) -> Callback<(), Content> {
    let (session, target, link) = (session.clone(), target.clone(), link.to_string());
    Callback::from(move |()| {
        if let Some(shared) = SharedLesson::of(&session).filter(|_| target.lesson.is_some()) {
            let public = Target { lesson: shared.talk_link().or(target.lesson.clone()), ..target };
            return Content::of_link(&shared.lesson.heading.title, link_to(&session, &public));
        }
        let playground = session.playground();
        if playground.base().is_some() || link.len() >= LIMITS.link {
            return Content::of_file(
                playground.title(),
                playground.saved_run().shown_alone().to_string(),
            );
        }
        Content::of_link(playground.title(), link.clone())
    })
}

#[component]
pub(crate) fn Share(props: &Props) -> Html {
    let session = &props.session;
    let status = use_state(String::new);
    let is_embed_open = use_state(|| false);
    let on_address = use_render_again();

    let lesson = use_memo((), |()| SharedLesson::of(session));
    let lesson = lesson.as_ref().as_ref();
    let target = use_state(|| Target {
        lesson: lesson.and_then(SharedLesson::talk_link),
        start: props.choices.get().link_start,
    });
    let start = target.start;
    let talk = if target.lesson.is_some() { lesson.filter(|it| it.is_talk()) } else { None };

    // The link is kept in a state, so that it doesn't change while the cluster keeps running.
    let relative_link = use_state(|| link_to(session, &target));
    let link = public_address::link(&relative_link);
    let has_base = session.playground().base().is_some();
    let has_link = link.len() <= MAX_LINK_BYTES && !has_base;

    let on_target = on_target(props, relative_link.setter(), status.setter(), target.setter());
    let on_start = on_target.reform(|start| Target { lesson: None, start });
    let on_lesson = on_target.reform(move |lesson| Target { lesson, start });
    let on_save = on_save(session.clone(), talk.cloned(), status.setter());

    html! {
        <Dialog
            class="dialog at-top share"
            id="share-title"
            title={if talk.is_some() { "Share this walkthrough" } else { "Share this run" }}
            on_close={closer(session)}
        >
            { lesson.map(|shared| shared.destinations(target.lesson.as_ref(), &on_lesson)) }
            if has_link {
                <ShareLink link={link.clone()} />
            } else {
                <p class="problem">{ why_no_link(&link, talk.is_some(), has_base) }</p>
            }
            if target.lesson.is_none() {
                if !has_base { { about_run(session, start) } }
                <IntroductionFields session={session.clone()} {start} on_change={on_start} />
            }
            <HandOut content={content(session, &target, &relative_link)} {on_address} {has_link} />
            { lesson.map(|shared| slides(shared, status.setter())) }
            if !has_base { { small_print(session, &link, target.lesson.is_none()) } }
            { footer(session, &status, on_save, (!has_base).then(|| toggle(&is_embed_open))) }
            if *is_embed_open {
                <Embed
                    session={session.clone()}
                    {start}
                    talk={talk.and_then(SharedLesson::to_embed)}
                    on_close={switch_off(&is_embed_open)}
                />
            }
        </Dialog>
    }
}

/// Points the link at another target, and remembers where the run starts.
fn on_target(
    props: &Props,
    link: UseStateSetter<String>,
    status: UseStateSetter<String>,
    chosen: UseStateSetter<Target>,
) -> Callback<Target> {
    let session = props.session.clone();
    let choices = props.choices.clone();
    Callback::from(move |target: Target| {
        link.set(link_to(&session, &target));
        status.set(String::new());
        choices.change(|choices| choices.link_start = target.start);
        chosen.set(target);
    })
}

#[derive(Properties, PartialEq)]
struct ShareLinkProps {
    link: String,
}

/// The link, with the buttons that copy it and show its QR code.
#[component]
fn ShareLink(ShareLinkProps { link }: &ShareLinkProps) -> Html {
    let field = use_node_ref();

    // "Copied the link" is no longer true once the link changes.
    let status = use_state(String::new);
    let set_status = status.setter();
    use_effect_with(link.clone(), move |_| set_status.set(String::new()));

    let is_primary = true;
    html! {
        <div class="stack">
            { link_field("link", "Link", link, &field) }
            <div class="row">
                { copy_link_button(link, &field, status.setter(), is_primary) }
                <QrButton link={link.clone()} />
                { status_line(&status) }
            </div>
        </div>
    }
}

/// Renders the link's length and, if it leads to the run, the digest that identifies the run's state.
fn small_print(session: &Session, link: &str, links_to_run: bool) -> Html {
    html! {
        <small>
            { format!("Link length: {}", counted(link.len() as u64, "character", "characters")) }
            if links_to_run {
                { " · Cluster digest: " }
                <code translate="no">{ session.playground().digest().to_string() }</code>
            }
        </small>
    }
}

/// Renders the dialog's actions. `on_embed` is `None` if the run can't be embedded.
fn footer(
    session: &Session,
    status: &str,
    on_save: Callback<MouseEvent>,
    on_embed: Option<Callback<MouseEvent>>,
) -> Html {
    html! {
        <div class="dialog-foot">
            { status_line(status) }
            { open_button(session, closer(session)) }
            <button
                type="button"
                class="button"
                disabled={on_embed.is_none()}
                onclick={on_embed}
                title="Embed this run or a lesson in a course page or blog"
            >
                { "Embed…" }
            </button>
            <button type="button" class="button" onclick={on_save}>{ "Save as file" }</button>
        </div>
    }
}

fn slides(shared: &SharedLesson, status: UseStateSetter<String>) -> Html {
    html! {
        <Slides
            lesson={Rc::clone(&shared.lesson)}
            feedback={Rc::clone(&shared.feedback)}
            number={shared.number}
            {status}
        />
    }
}

fn why_no_link(link: &str, is_talk: bool, has_base: bool) -> String {
    if has_base {
        return "This cluster has too much data and history for a link. Save it as a file instead."
            .into();
    }
    format!(
        "A link to this {} would be {} long, and many apps truncate long links. Save it as a file \
         instead.",
        if is_talk { "walkthrough" } else { "run" },
        counted(link.len() as u64, "character", "characters")
    )
}

/// Saves the talk as a file, or else the run.
fn on_save(
    session: Session,
    talk: Option<SharedLesson>,
    status: UseStateSetter<String>,
) -> Callback<MouseEvent> {
    Callback::from(move |_| {
        let what = match &talk {
            Some(talk) => {
                talk.save();
                "the walkthrough with your notes"
            }
            None => {
                let name = session.state().saved_as().map(|entry| entry.name.clone());
                files::save(&session, &name.unwrap_or_else(|| session.playground().title()));
                "the run with all its branches"
            }
        };
        status.set(saved_status(format!(
            "Saved {what}. To open it later, click “Open a file…” or drop the file onto this page."
        )));
    })
}

fn about_changed_rules(session: &Session) -> Html {
    let changes = session.playground().recording().modified();
    if changes.is_empty() {
        return Html::default();
    }
    if !demonstrations::has_other_modifications(&session.playground()) {
        let text = format!("This run changes optional rules ({changes}), but Raft is still safe.");
        return html! { <p>{ text }</p> };
    }

    let warning =
        format!("{changes}. Anyone who opens the link will see that this run deviates from Raft.");
    html! { <p class="message-box" data-tone="fault"><b>{ "Modified: " }</b>{ warning }</p> }
}

fn about_run(session: &Session, start: LinkStart) -> Html {
    let events = session.playground().instant().events;
    let contents = format!(
        "The link contains every action in this branch and your current position ({} of cluster \
         time, after {}). {}",
        clock_text(session.now()),
        counted(events, "event", "events"),
        first_seen(start)
    );
    let has_module =
        session.playground().program().is_some_and(|program| program.source.module().is_some());

    html! {
        <>
            <p>{ contents }</p>
            if has_module { <p>{ ABOUT_GO_CODE }</p> } else { { about_changed_rules(session) } }
        </>
    }
}

/// Describes the instant at which the link opens.
fn first_seen(start: LinkStart) -> &'static str {
    match start {
        LinkStart::Shared => "It opens at this exact moment.",
        LinkStart::Beginning => "It opens at the beginning.",
        LinkStart::LastAction => "It opens just before your last action.",
    }
}

/// The button that opens files of any kind, and then closes its dialog.
pub(crate) fn open_button(session: &Session, on_close: Callback<()>) -> Html {
    const KINDS: &str = ".kvorum,.js,.wasm,.trace,.log,.ndjson,.jsonl,.patterns,.txt,text/plain";
    let session = session.clone();
    file_button("Open a file…", Some(KINDS), true, move |chosen| {
        if !chosen.is_empty() {
            files::open_all(session.clone(), chosen);
            on_close.emit(());
        }
    })
}
