//! Sharing the run: its link, the link as a QR code for a class to scan, the run as a file, and a
//! frame for another page. During a lesson, the link can lead to that instead (`share_lesson.rs`),
//! and its steps can be saved as slides.

use std::rc::Rc;

use kvorum_handout::Content;
use kvorum_playground::{Chain, LinkStart, demonstrations};
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::LIMITS;
use kvorum_sim::counts::counted;
use web_sys::MouseEvent;
use yew::{
    Callback, Html, NodeRef, Properties, UseStateSetter, component, html, use_memo, use_node_ref,
    use_state,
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
use crate::ui::widgets::dialog::{Dialog, closer};
use crate::ui::widgets::events::{switch_off, toggle};
use crate::ui::widgets::fields::file_button;
use crate::ui::widgets::hand_out::HandOut;
use crate::ui::widgets::link::{MAX_LINK_BYTES, QrDialog, copy, select_all, use_render_again};

const ABOUT_GO_CODE: &str = "The link doesn't include your Go code, so recipients also need the \
    module, which you can save under Code. If you save the run as a file, they can open it as a \
    trace without the module.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) choices: ViewChoices,
}

/// Where the link leads to.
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

/// What the page as one file opens with: the same as `link`, but a talk never has its notes.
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
    let field = use_node_ref();
    let status = use_state(String::new);
    let (is_editor_open, shows_frame) = (use_state(|| false), use_state(|| false));
    let lesson = use_memo((), |()| SharedLesson::of(&props.session));
    let target = use_state(|| Target {
        lesson: lesson.as_ref().as_ref().and_then(SharedLesson::talk_link),
        start: props.choices.get().link_start,
    });
    let link = use_state(|| link_to(&props.session, &target));
    let on_target = on_target(props, link.setter(), status.setter(), target.setter());
    let on_start = on_target.reform(|start| Target { lesson: None, start });
    let start = target.start;
    let on_lesson = on_target.reform(move |lesson| Target { lesson, start });
    let lesson = lesson.as_ref().as_ref();
    let talk = lesson.filter(|shared| shared.is_talk() && target.lesson.is_some());
    let has_base = props.session.playground().base().is_some();
    let (content, on_address) = (content(&props.session, &target, &link), use_render_again());
    let link = public_address::link(&link);
    let is_short = link.len() <= MAX_LINK_BYTES && !has_base;
    let on_copy = {
        let (field, link, status) = (field.clone(), link.clone(), status.setter());
        Callback::from(move |_| copy("link", link.clone(), field.clone(), status.clone()))
    };
    let on_save = on_save(props.session.clone(), talk.cloned(), status.setter());
    let actions = Actions {
        on_copy,
        on_save,
        on_code: toggle(&is_editor_open),
        on_embed: toggle(&shows_frame),
    };
    let destinations = lesson.map(|shared| shared.destinations(target.lesson.as_ref(), &on_lesson));
    let slides = lesson.map(|shared| slides(shared, status.setter()));
    html! {
        <Dialog
            class="dialog share"
            id="share-title"
            title={if talk.is_some() { "Share this walkthrough" } else { "Share this run" }}
            on_close={closer(&props.session)}
        >
            <div class="share-about" hidden={talk.is_some() || has_base}>
                { about_run(&props.session, start) }
            </div>
            <div hidden={lesson.is_none()}>{ destinations }</div>
            if target.lesson.is_none() {
                <IntroductionFields session={props.session.clone()} {start} on_change={on_start} />
            } else {
                <div hidden=true />
            }
            if is_short {
                { link_field(field, &link) }
                <p class="quiet">{ counted(link.len() as u64, "character", "characters") }</p>
            } else {
                <p class="problem">{ why_no_link(&link, talk.is_some(), has_base) }</p>
            }
            <HandOut {content} {on_address} has_link={is_short} />
            { buttons(&props.session, actions, is_short, has_base) }
            <div hidden={lesson.is_none()}>{ slides }</div>
            <p role="status" class="share-said">{ (*status).clone() }</p>
            if *is_editor_open {
                <QrDialog link={link.clone()} on_close={switch_off(&is_editor_open)} />
            }
            if *shows_frame {
                <Embed
                    session={props.session.clone()}
                    {start}
                    talk={talk.and_then(SharedLesson::to_embed)}
                    on_close={switch_off(&shows_frame)}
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
    let (session, choices) = (props.session.clone(), props.choices.clone());
    Callback::from(move |target: Target| {
        link.set(link_to(&session, &target));
        status.set(String::new());
        choices.change(|choices| choices.link_start = target.start);
        chosen.set(target);
    })
}

fn link_field(field: NodeRef, link: &str) -> Html {
    html! {
        <label class="field">
            <span>{ "Link" }</span>
            <textarea
                ref={field}
                id="link"
                rows="3"
                readonly=true
                spellcheck="false"
                value={link.to_string()}
                onfocus={select_all()}
            />
        </label>
    }
}

/// The callbacks of the buttons below the link.
struct Actions {
    on_copy: Callback<MouseEvent>,
    on_save: Callback<MouseEvent>,
    on_code: Callback<MouseEvent>,
    on_embed: Callback<MouseEvent>,
}

fn buttons(session: &Session, actions: Actions, is_short: bool, has_base: bool) -> Html {
    let Actions { on_copy, on_save, on_code, on_embed } = actions;
    html! {
        <div class="row">
            if is_short {
                <button type="button" class="button primary" onclick={on_copy}>
                    { "Copy link" }
                </button>
                <button type="button" class="button" onclick={on_code}>{ "Show QR code" }</button>
            }
            <button
                type="button"
                class="button"
                onclick={on_save}
            >
                { "Save as file" }
            </button>
            <button
                type="button"
                class="button"
                disabled={has_base}
                onclick={on_embed}
                title="Embed this run or a lesson in a course page or blog"
            >
                { "Embed…" }
            </button>
            { open_button(session, closer(session)) }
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
    html! { <p class="modified"><b>{ "Modified: " }</b>{ warning }</p> }
}

fn about_run(session: &Session, start: LinkStart) -> Html {
    let (now, events) = (session.now(), session.playground().instant().events);
    let contents = format!(
        "The link contains every action in this branch and your current position ({} of cluster \
         time, after {}). {}",
        clock_text(now),
        counted(events, "event", "events"),
        first_seen(start)
    );
    let has_module =
        session.playground().program().is_some_and(|program| program.source.module().is_some());
    html! {
        <>
            <p>{ contents }</p>
            if has_module { <p>{ ABOUT_GO_CODE }</p> } else { { about_changed_rules(session) } }
            <p class="quiet">
                { "Cluster digest: " }
                <code translate="no">{ session.playground().digest().to_string() }</code>
            </p>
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
