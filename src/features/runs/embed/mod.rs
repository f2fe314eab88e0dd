//! The *Embed* dialog, which has everything that it takes to put Kvorum on a slide or a course
//! page: the HTML, the files that it loads, a preview, and pictures for slides that can't run it.

mod choices;
mod frame;
mod hosting;
mod preview;
mod subject;

use kvorum_playground::LinkStart;
use yew::{
    Callback, Html, NodeRef, Properties, UseStateSetter, component, html, use_effect_with,
    use_memo, use_node_ref, use_state,
};

use self::choices::{size_and_layout, step_selects, subject_select};
use self::frame::Frame;
use self::hosting::Hosting;
use self::preview::Preview;
use self::subject::{Catalog, Subject};
use crate::browser::handout;
use crate::features::course::homework::lesson_check::{
    LessonCheck, mistakes_box, use_lesson_check,
};
use crate::features::runs::moment::Moment;
#[cfg(feature = "extras")]
use crate::features::runs::slides::{StillSource, StillsRow};
use crate::features::shared::link::{copy_to_clipboard, select_all_on_focus, use_rerender};
use crate::model::features::programs::ProgramEvent;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, menu_item, status_line};
use crate::ui::widgets::events::{callback, set_false, toggle};

#[derive(Properties, PartialEq)]
pub(crate) struct ButtonProps {
    pub(crate) session: Session,
}

/// The menu item that opens the dialog from the tools for teachers.
#[component]
pub(crate) fn EmbedButton(ButtonProps { session }: &ButtonProps) -> Html {
    let is_open = use_state(|| false);
    let run_fragment = use_memo(*is_open, |&is_open| {
        // A real cluster has no run that a link could replay.
        let has_run = is_open && session.observed().is_none();
        if has_run { Moment::now(session, LinkStart::Shared).fragment } else { None }
    });

    let description = "Put a live cluster or its pictures on your own slides.";
    html! {
        <>
            { menu_item("Embed…", description, toggle(&is_open)) }
            if *is_open {
                <Embed
                    session={session.clone()}
                    run_fragment={(*run_fragment).clone()}
                    on_close={set_false(&is_open)}
                />
            }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    /// The fragment of a link to the run, without the `#`, or `None` if a link can't hold the run.
    pub(super) run_fragment: Option<String>,
    /// Whether to start with the run selected even if a lesson is on screen.
    #[prop_or_default]
    pub(super) prefers_run: bool,
    pub(super) on_close: Callback<()>,
}

#[component]
pub(super) fn Embed(Props { session, run_fragment, prefers_run, on_close }: &Props) -> Html {
    let markup_ref = use_node_ref();
    let status = use_state(String::new);
    let rerender = use_rerender();
    let hosting = use_state(Hosting::best);
    let catalog = use_memo((), |()| Catalog::new(session, run_fragment.clone(), *prefers_run));
    let frame = use_state(|| {
        let (subject, step) = catalog.current.clone();
        Frame::new(subject, step)
    });

    let own_texts = match &frame.subject {
        Subject::Own { text, .. } => vec![text.clone()],
        _ => Vec::new(),
    };
    let check = use_lesson_check(session, own_texts);
    let has_passed = matches!(*check, LessonCheck::Passed);

    // The pictures of a built-in lesson with a program need the JavaScript engine too.
    let has_program = frame.subject.lesson().is_some_and(|lesson| lesson.has_program());
    let send = session.sender::<ProgramEvent>();
    use_effect_with(has_program, move |&has_program| {
        if has_program {
            send.emit(ProgramEvent::LoadEngine);
        }
    });

    // "Copied the HTML" is no longer true once the HTML changes.
    let on_address = callback(status.setter(), move |status, ()| {
        status.set(String::new());
        rerender.emit(());
    });
    let on_change = callback((frame.setter(), status.setter()), |(frame, status), new_frame| {
        frame.set(new_frame);
        status.set(String::new());
    });
    let on_hosting = callback((hosting.setter(), status.setter()), |(hosting, status), choice| {
        hosting.set(choice);
        status.set(String::new());
    });

    let markup = frame.markup(&hosting.app_address());
    let on_copy = callback((markup.clone(), markup_ref.clone(), status.setter()), |captured, _| {
        let (markup, markup_ref, status) = captured.clone();
        copy_to_clipboard("HTML", markup, markup_ref, status);
    });

    // The standalone HTML file's content security policy doesn't allow frames.
    let has_preview = handout::start_link().is_none();
    let results = match &*check {
        LessonCheck::NeedsEngine(reason) => html! { <p class="quiet">{ *reason }</p> },
        LessonCheck::Failed { mistakes, .. } => mistakes_box(mistakes),
        LessonCheck::Passed => html! {
            <>
                if has_preview { <Preview frame={(*frame).clone()} on_escape={on_close} /> }
                { stills(&frame, status.setter()) }
            </>
        },
    };

    html! {
        <Dialog
            class={if has_preview { "dialog wide at-top embed" } else { "dialog at-top embed" }}
            id="embed-title"
            title="Embed in a slide or page"
            {on_close}
        >
            <div class="embed-form" data-layout={if frame.is_slide() { "slide" } else { "app" }}>
                <div class="stack">
                    { subject_select(&catalog, &frame, &on_change) }
                    { step_selects(&frame, &on_change) }
                    if has_passed {
                        { hosting.choices(&on_hosting) }
                        if *hosting == Hosting::Files {
                            { hosting::files(frame.is_slide(), &status.setter()) }
                        } else {
                            { hosting::website(&on_address) }
                        }
                        { markup_field(markup, markup_ref) }
                        { size_and_layout(&frame, &on_change) }
                    }
                </div>
                <div class="stack">{ results }</div>
            </div>
            <div class="dialog-foot">
                { status_line(&status) }
                <button
                    type="button"
                    class="button primary"
                    disabled={!has_passed}
                    onclick={on_copy}
                >
                    { "Copy HTML" }
                </button>
            </div>
        </Dialog>
    }
}

/// Renders the row that saves the chosen steps as pictures. A challenge has none.
#[cfg(feature = "extras")]
fn stills(frame: &Frame, status: UseStateSetter<String>) -> Option<Html> {
    let steps = frame.steps.clone();
    let source = match &frame.subject {
        Subject::Course(_) | Subject::Own { .. } => {
            StillSource::Lesson(frame.subject.lesson()?, steps)
        }
        Subject::Demonstration(demonstration) => StillSource::Demonstration(*demonstration, steps),
        Subject::Board(board) => StillSource::Board(board.logs.clone(), steps),
        Subject::Run { title, fragment, .. } => {
            StillSource::Run { title: title.clone(), fragment: fragment.clone(), steps }
        }
    };
    Some(html! { <ul role="list" class="lined-list run-list"><StillsRow {source} {status} /></ul> })
}

#[cfg(not(feature = "extras"))]
fn stills(_: &Frame, _: UseStateSetter<String>) -> Option<Html> {
    Some(crate::features::shared::unbuilt::button("Pictures"))
}

fn markup_field(markup: String, node_ref: NodeRef) -> Html {
    html! {
        <label class="field">
            <span>{ "HTML to paste into your page" }</span>
            <textarea
                ref={node_ref}
                class="copyable"
                rows="5"
                readonly=true
                spellcheck="false"
                translate="no"
                value={markup}
                onfocus={select_all_on_focus()}
            />
        </label>
    }
}
