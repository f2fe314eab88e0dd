//! The dialog in which a teacher writes the captions, notes and questions of a talk, and arranges
//! its steps. Each change is stored.

use std::rc::Rc;

use kvorum_course::{CourseFile, Rehearsal, Slug, Talk, TalkStep};
use kvorum_render::drawing::thumbnail::thumbnail;
use kvorum_render::format::sentences::sentence;
use web_sys::MouseEvent;
use yew::{
    AttrValue, Callback, Html, Properties, component, html, use_callback, use_effect_with,
    use_force_update, use_memo, use_mut_ref,
};

use crate::browser::focus;
use crate::features::course::walkthrough::step::{StepEditor, StepPreview, text_area};
use crate::features::course::walkthrough::stored;
use crate::model::LoadState;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::model::run::programs::ProgramEvent;
use crate::ui::session::Session;
use crate::ui::widgets::confirm::ConfirmButton;
use crate::ui::widgets::dialog::{Dialog, close_now, close_then, closer};
use crate::ui::widgets::text::marked_text::problem_alert;

/// How many changes of the steps can be undone.
const MAX_UNDO: usize = 50;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// A talk with a program can only be played with the JavaScript engine.
    pub(crate) has_engine: bool,
}

pub(super) enum Edit {
    Change(Box<dyn FnOnce(&mut Talk)>),
    Undo,
}

#[derive(Default)]
struct Editor {
    talk: Option<Rc<Talk>>,
    /// The talk before each change that was more than typing.
    earlier: Vec<Rc<Talk>>,
    /// Why the last change was refused.
    refusal: Option<String>,
    /// The version that was played last, and what its steps showed.
    rehearsal: Option<(Rc<Talk>, Vec<StepPreview>)>,
}

impl Editor {
    /// Shows the stored talk. If it is a new version of the one that was shown, as after a
    /// recording, that can be undone.
    fn load(&mut self, stored: Option<Talk>) {
        self.refusal = None;
        if self.talk.as_ref().map(ToString::to_string) == stored.as_ref().map(ToString::to_string) {
            return;
        }
        match self.talk.take() {
            Some(shown) if stored.as_ref().is_some_and(|talk| talk.id == shown.id) => {
                self.earlier.push(shown)
            }
            _ => self.earlier.clear(),
        }
        self.talk = stored.map(Rc::new);
    }

    fn apply(&mut self, edit: Edit) -> Option<&Talk> {
        let before = self.talk.clone()?;
        let after = match edit {
            Edit::Undo => self.earlier.pop()?,
            Edit::Change(change) => {
                let mut after = Talk::clone(&before);
                change(&mut after);
                if let Err(why) = after.to_lesson() {
                    self.refusal = Some(format!("Couldn't apply this change: {why}."));
                    return None;
                }
                if !after.plays_like(&before) {
                    self.earlier.drain(..self.earlier.len().saturating_sub(MAX_UNDO - 1));
                    self.earlier.push(before);
                }
                Rc::new(after)
            }
        };
        self.refusal = None;
        Some(self.talk.insert(after))
    }

    /// A problem that the teacher should know of before presenting.
    fn problem(&self) -> Option<String> {
        let is_stuck = |preview: &StepPreview| matches!(preview, StepPreview::Stuck(_));
        let stuck = || {
            let place = self.rehearsal.as_ref()?.1.iter().position(is_stuck)?;
            Some(format!("Step {} can't be played.", place + 1))
        };
        let blank = || {
            let place = self.talk.as_ref()?.steps.iter().position(TalkStep::has_blank_answer)?;
            Some(format!("Step {} has a blank answer.", place + 1))
        };
        self.refusal.clone().or_else(stuck).or_else(blank)
    }

    /// Plays the talk again if more than its texts have changed.
    fn rehearse(&mut self, session: &Session) {
        let Some(talk) = &self.talk else { return };
        if self.rehearsal.as_ref().is_some_and(|(played, _)| played.plays_like(talk)) {
            return;
        }
        self.rehearsal = None;
        let Ok(lesson) = talk.to_lesson() else { return };
        if lesson.has_program() && session.state().programs.engine() != LoadState::Loaded {
            if session.state().programs.engine() != LoadState::Failed {
                session.send(ProgramEvent::LoadEngine);
            }
            return;
        }
        let Rehearsal { steps, problem } = Rehearsal::of(&lesson);
        let played = steps.into_iter().map(|step| {
            if step.lacks_an_answer() {
                StepPreview::Stuck("None of the answers match what happens.".into())
            } else {
                StepPreview::Played {
                    picture: AttrValue::from(thumbnail(&[step.view])),
                    summary: step.summary.into(),
                }
            }
        });
        let stuck = problem.map(|why| StepPreview::Stuck(sentence(&why).into()));
        self.rehearsal = Some((Rc::clone(talk), played.chain(stuck).collect()));
    }
}

#[component]
pub(crate) fn WalkthroughEditor(props: &Props) -> Html {
    let (editor, render) = (use_mut_ref(Editor::default), use_force_update());
    use_effect_with(props.opening, {
        let (editor, render, session) = (Rc::clone(&editor), render.clone(), props.session.clone());
        move |opening| {
            if opening.is_some() {
                editor.borrow_mut().load(stored::all(&session).into_iter().next());
                render.force_update();
            }
        }
    });
    let on_edit = use_callback((), {
        let (editor, session) = (Rc::clone(&editor), props.session.clone());
        move |edit, ()| {
            let changed = editor.borrow_mut().apply(edit).cloned();
            if let Some(talk) = changed {
                stored::keep(&session, &talk);
            }
            render.force_update();
        }
    });
    let on_ask = Callback::clone(&use_memo((), |()| close_then::<GuideRequest>(&props.session)));
    let on_record = use_callback(on_ask.clone(), {
        let editor = Rc::clone(&editor);
        move |kept: usize, on_ask| {
            let talk = editor.borrow().talk.clone();
            if let Some(talk) = talk {
                on_ask.emit(GuideRequest::Walkthrough(WalkthroughRequest::RecordAfter(talk, kept)))
            }
        }
    });
    if props.opening.is_some() {
        editor.borrow_mut().rehearse(&props.session);
    }
    let editor = editor.borrow();
    let talk = editor.talk.as_ref().filter(|_| props.opening.is_some());
    html! {
        <Dialog
            class="dialog wide talk"
            id="talk-title"
            title="Edit walkthrough"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            if let Some(talk) = talk {
                { form(&editor, talk, &on_edit, &on_record) }
                <div class="dialog-foot">
                    { problem_alert(editor.problem().as_deref()) }
                    { delete_button(props.session.clone(), talk.id.clone()) }
                    <button
                        type="button"
                        class="button"
                        disabled={editor.earlier.is_empty()}
                        onclick={on_edit.reform(|_| Edit::Undo)}
                    >
                        { "Undo" }
                    </button>
                    { play_buttons(talk, &on_ask) }
                </div>
            }
        </Dialog>
    }
}

fn form(
    editor: &Editor,
    talk: &Talk,
    on_edit: &Callback<Edit>,
    on_record: &Callback<usize>,
) -> Html {
    let into = |field: fn(&mut Talk) -> &mut String| {
        on_edit.reform(move |text| Edit::Change(Box::new(move |talk| *field(talk) = text)))
    };
    let count = talk.steps.len();
    let previews = editor.rehearsal.as_ref().map_or(&[][..], |(_, previews)| previews);
    let is_whole = matches!(previews.get(count - 1), Some(StepPreview::Played { .. }));
    let steps = talk.steps.iter().enumerate().map(|(place, step)| {
        html! {
            <StepEditor
                key={place}
                {place}
                is_last={place + 1 == count}
                step={step.clone()}
                preview={previews.get(place).cloned()}
                on_edit={on_edit.clone()}
                on_record={on_record.clone()}
            />
        }
    });
    let on_title = into(|talk| &mut talk.title);
    let on_after = into(|talk| &mut talk.after);
    html! {
        <div class="stack">
            { text_area("Walkthrough title".into(), &talk.title, on_title) }
            <ol role="list" class="talk-steps lined-list">{ for steps }</ol>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    disabled={!is_whole}
                    onclick={on_record.reform(move |_| count)}
                >
                    { "Record more steps" }
                </button>
            </div>
            { text_area("What to remember (one point per line)".into(), &talk.after, on_after) }
            <p class="quiet">
                { "This walkthrough is saved in your browser and listed under Lessons. To keep a \
                   backup, click “Share…” and save it as a file." }
            </p>
        </div>
    }
}

fn play_buttons(talk: &Rc<Talk>, on_ask: &Callback<GuideRequest>) -> Html {
    let with_lesson = |ask: fn(kvorum_course::Lesson) -> GuideRequest| {
        let (talk, on_ask) = (Rc::clone(talk), on_ask.clone());
        Callback::from(move |_: MouseEvent| {
            if let Ok(lesson) = talk.to_lesson() {
                on_ask.emit(ask(lesson));
            }
        })
    };
    let on_share =
        with_lesson(|lesson| GuideRequest::Walkthrough(WalkthroughRequest::Share(Rc::new(lesson))));
    let on_present =
        with_lesson(|lesson| GuideRequest::BeginFile(Rc::new(CourseFile::Lesson(lesson)), 1));
    html! {
        <>
            <button type="button" class="button" onclick={on_share}>{ "Share…" }</button>
            <button type="button" class="button primary" onclick={on_present}>{ "Present" }</button>
        </>
    }
}

fn delete_button(session: Session, id: Slug) -> Html {
    let on_confirm = move |()| {
        stored::stored(&session).change(|talks| talks.delete(&id));
        close_now(&session);
        focus::set_when_rendered("#lessons");
    };
    let labels = ["Delete", "Yes, delete it"];
    html! { <ConfirmButton class="talk-delete" {labels} {on_confirm} /> }
}
