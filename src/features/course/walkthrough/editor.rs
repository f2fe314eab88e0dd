//! The dialog in which a teacher arranges a lesson's steps and writes their captions, notes,
//! and questions. Every change is saved right away.

use std::rc::Rc;

use kvorum_course::{
    CourseFile, Lesson, LessonMistake, LessonTranscript, Walkthrough, WalkthroughStep, check_steps,
};
use kvorum_render::format::sentences::sentence;
use kvorum_render::thumbnail::thumbnail;
use web_sys::MouseEvent;
use yew::{
    AttrValue, Callback, Html, Properties, component, html, use_callback, use_effect_with,
    use_force_update, use_memo, use_mut_ref,
};

use crate::browser::focus;
use crate::features::course::walkthrough::step::{StepEditor, StepPreview, text_area};
use crate::features::course::walkthrough::stored;
use crate::model::LoadState;
use crate::model::features::programs::ProgramEvent;
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::ui::session::Session;
use crate::ui::widgets::confirm::ConfirmButton;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_now, close_then_send};
use crate::ui::widgets::text::marked_text::problem_alert;

/// How many edits can be undone.
const MAX_UNDO: usize = 50;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// Whether the JavaScript engine is loaded, which is needed to preview a program.
    pub(crate) has_engine: bool,
}

pub(super) enum Edit {
    Change(Box<dyn FnOnce(&mut Walkthrough)>),
    Undo,
}

/// The state of the editor, which persists while the dialog is closed.
#[derive(Default)]
struct Editor {
    walkthrough: Option<Rc<Walkthrough>>,
    /// The version before each edit that affected the run, with the most recent one last.
    undo_stack: Vec<Rc<Walkthrough>>,
    /// Why the last edit was rejected.
    rejection: Option<String>,
    preview: Option<Preview>,
}

/// The result of running one version of the walkthrough.
struct Preview {
    version: Rc<Walkthrough>,
    steps: Vec<StepPreview>,
    mistakes: Vec<LessonMistake>,
}

impl Editor {
    /// Switches to the `saved` walkthrough. If it's a new version of the current one, as it is
    /// after a recording, the switch can be undone.
    fn load(&mut self, saved: Option<Walkthrough>) {
        self.rejection = None;

        let current_text = self.walkthrough.as_ref().map(ToString::to_string);
        let saved_text = saved.as_ref().map(ToString::to_string);
        if current_text == saved_text {
            return;
        }

        if let Some(current) = self.walkthrough.take()
            && saved.as_ref().is_some_and(|saved| saved.id == current.id)
        {
            self.undo_stack.push(current);
        } else {
            self.undo_stack.clear();
        }
        self.walkthrough = saved.map(Rc::new);
    }

    /// Applies an edit and returns the new version. Returns `None` if there's nothing to undo, or
    /// if the result wouldn't be a valid lesson.
    fn apply(&mut self, edit: Edit) -> Option<&Walkthrough> {
        let before = self.walkthrough.clone()?;
        let after = match edit {
            Edit::Undo => self.undo_stack.pop()?,
            Edit::Change(change) => {
                let mut after = Walkthrough::clone(&before);
                change(&mut after);
                if let Err(error) = after.to_lesson() {
                    self.rejection = Some(format!("Couldn't apply this change: {error}."));
                    return None;
                }

                // Changes to the wording alone don't get an undo step.
                if !after.has_same_run_as(&before) {
                    self.push_undo(before);
                }
                Rc::new(after)
            }
        };

        self.rejection = None;
        Some(self.walkthrough.insert(after))
    }

    /// Adds a version to the undo stack, dropping the oldest ones to stay within [`MAX_UNDO`].
    fn push_undo(&mut self, version: Rc<Walkthrough>) {
        let excess = (self.undo_stack.len() + 1).saturating_sub(MAX_UNDO);
        self.undo_stack.drain(..excess);
        self.undo_stack.push(version);
    }

    fn step_previews(&self) -> &[StepPreview] {
        match &self.preview {
            Some(preview) => &preview.steps,
            None => &[],
        }
    }

    fn mistakes(&self) -> &[LessonMistake] {
        match &self.preview {
            Some(preview) => &preview.mistakes,
            None => &[],
        }
    }

    /// Returns the first problem that the teacher should know about before presenting.
    fn problem(&self) -> Option<String> {
        if let Some(rejection) = &self.rejection {
            return Some(rejection.clone());
        }

        if let Some(mistake) = self.mistakes().first() {
            return Some(match mistake.step {
                Some(step) => format!("Step {step} has a mistake."),
                None => sentence(&mistake.message),
            });
        }

        let index =
            self.walkthrough.as_ref()?.steps.iter().position(WalkthroughStep::has_blank_answer)?;
        Some(format!("Step {} has a blank answer.", index + 1))
    }

    /// Runs the walkthrough to preview its steps, unless only its wording has changed since the
    /// last run.
    fn update_preview(&mut self, session: &Session) {
        let Some(walkthrough) = &self.walkthrough else { return };
        if self.preview.as_ref().is_some_and(|preview| preview.version.has_same_run_as(walkthrough))
        {
            return;
        }

        self.preview = None;
        let Ok(lesson) = walkthrough.to_lesson() else { return };

        // A program can't run until the JavaScript engine has loaded.
        if lesson.has_program() && session.state().programs.engine() != LoadState::Loaded {
            if session.state().programs.engine() != LoadState::Failed {
                session.send(ProgramEvent::LoadEngine);
            }
            return;
        }

        let steps = preview_steps(&lesson);
        let mistakes = check_steps(&lesson).err().map(|mistakes| mistakes.0).unwrap_or_default();
        self.preview = Some(Preview { version: Rc::clone(walkthrough), steps, mistakes });
    }
}

/// Runs a lesson and returns a preview of each step, up to and including any that can't run.
fn preview_steps(lesson: &Lesson) -> Vec<StepPreview> {
    let LessonTranscript { steps, problem } = LessonTranscript::run(lesson);
    let previews = steps.into_iter().map(|step| StepPreview::Succeeded {
        picture: AttrValue::from(thumbnail(&[step.view])),
        summary: step.summary.into(),
    });
    previews.chain(problem.map(|_| StepPreview::Failed)).collect()
}

/// The dialog that edits the most recently saved walkthrough.
#[component]
pub(crate) fn WalkthroughEditor(props: &Props) -> Html {
    let editor = use_mut_ref(Editor::default);
    let render = use_force_update();
    use_effect_with(props.opening, {
        let (editor, render, session) = (Rc::clone(&editor), render.clone(), props.session.clone());
        move |opening| {
            if opening.is_some() {
                editor.borrow_mut().load(stored::saved_walkthroughs(&session).into_iter().next());
                render.force_update();
            }
        }
    });

    let on_edit = use_callback((), {
        let (editor, session) = (Rc::clone(&editor), props.session.clone());
        move |edit, ()| {
            let edited = editor.borrow_mut().apply(edit).cloned();
            if let Some(walkthrough) = edited {
                stored::save(&session, &walkthrough);
            }
            render.force_update();
        }
    });
    let on_request =
        Callback::clone(&use_memo((), |()| close_then_send::<GuideRequest>(&props.session)));
    let on_record = use_callback(on_request.clone(), {
        let editor = Rc::clone(&editor);
        move |kept_steps: usize, on_request| {
            let Some(walkthrough) = editor.borrow().walkthrough.clone() else { return };
            let request = WalkthroughRequest::RecordAfter(walkthrough, kept_steps);
            on_request.emit(GuideRequest::Walkthrough(request));
        }
    });

    let is_open = props.opening.is_some();
    if is_open {
        editor.borrow_mut().update_preview(&props.session);
    }
    let editor = editor.borrow();
    let walkthrough = if is_open { editor.walkthrough.as_ref() } else { None };

    html! {
        <Dialog
            class="dialog wide talk"
            id="talk-title"
            title="Edit lesson"
            opening={props.opening}
            on_close={close_callback(&props.session)}
        >
            if let Some(walkthrough) = walkthrough {
                { form(walkthrough, editor.step_previews(), editor.mistakes(), &on_edit, &on_record) }
                <div class="dialog-foot">
                    { problem_alert(editor.problem().as_deref()) }
                    { delete_button(props.session.clone(), Rc::clone(walkthrough)) }
                    { undo_button(&editor, &on_edit) }
                    { share_and_present_buttons(walkthrough, &on_request) }
                </div>
            }
        </Dialog>
    }
}

/// Renders the fields for the title, each step, and the points to remember.
fn form(
    walkthrough: &Walkthrough,
    previews: &[StepPreview],
    mistakes: &[LessonMistake],
    on_edit: &Callback<Edit>,
    on_record: &Callback<usize>,
) -> Html {
    let edit_field = |field: fn(&mut Walkthrough) -> &mut String| {
        on_edit.reform(move |text| Edit::Change(Box::new(move |edited| *field(edited) = text)))
    };
    let on_title = edit_field(|edited| &mut edited.title);
    let on_takeaways = edit_field(|edited| &mut edited.takeaways);

    // A new recording continues where the last step ends, so that step has to work.
    let step_count = walkthrough.steps.len();
    let can_record_more =
        matches!(previews.get(step_count - 1), Some(StepPreview::Succeeded { .. }));

    let steps = walkthrough.steps.iter().enumerate().map(|(index, step)| {
        let in_step = mistakes.iter().filter(|mistake| mistake.step == Some(index + 1));
        let mistakes: Vec<String> = in_step.map(|mistake| sentence(&mistake.message)).collect();
        html! {
            <StepEditor
                key={index}
                {index}
                is_last={index + 1 == step_count}
                step={step.clone()}
                preview={previews.get(index).cloned()}
                {mistakes}
                on_edit={on_edit.clone()}
                on_record={on_record.clone()}
            />
        }
    });
    let takeaways_label = "What to remember (one point per line)";

    html! {
        <div class="stack">
            { text_area("Lesson title".into(), &walkthrough.title, on_title) }
            <p class="quiet" hidden={walkthrough.setup.is_empty()}>
                { "Setup commands run before step 1. To change them, edit the lesson's file." }
            </p>
            <ol role="list" class="talk-steps lined-list">{ for steps }</ol>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    disabled={!can_record_more}
                    onclick={on_record.reform(move |_| step_count)}
                >
                    { "Record more steps" }
                </button>
            </div>
            { text_area(takeaways_label.into(), &walkthrough.takeaways, on_takeaways) }
            <p class="quiet">
                { "This lesson is saved in your browser and listed under Lessons. To keep a \
                   backup, click “Share…”, include your private notes, and save it as a file." }
            </p>
        </div>
    }
}

fn undo_button(editor: &Editor, on_edit: &Callback<Edit>) -> Html {
    html! {
        <button
            type="button"
            class="button"
            disabled={editor.undo_stack.is_empty()}
            onclick={on_edit.reform(|_| Edit::Undo)}
        >
            { "Undo" }
        </button>
    }
}

fn share_and_present_buttons(
    walkthrough: &Rc<Walkthrough>,
    on_request: &Callback<GuideRequest>,
) -> Html {
    // Both requests take a lesson, which isn't built until the button is clicked.
    let send_lesson = |to_request: fn(Lesson) -> GuideRequest| {
        let walkthrough = Rc::clone(walkthrough);
        let on_request = on_request.clone();
        Callback::from(move |_: MouseEvent| {
            if let Ok(lesson) = walkthrough.to_lesson() {
                on_request.emit(to_request(lesson));
            }
        })
    };
    let on_share =
        send_lesson(|lesson| GuideRequest::Walkthrough(WalkthroughRequest::Share(Rc::new(lesson))));
    let on_present =
        send_lesson(|lesson| GuideRequest::BeginFile(Rc::new(CourseFile::Lesson(lesson)), 1));

    html! {
        <>
            <button type="button" class="button" onclick={on_share}>{ "Share…" }</button>
            <button type="button" class="button primary" onclick={on_present}>{ "Present" }</button>
        </>
    }
}

/// Renders the button that deletes the walkthrough after a confirmation and closes the editor.
fn delete_button(session: Session, walkthrough: Rc<Walkthrough>) -> Html {
    let on_confirm = move |()| {
        close_now(&session);
        stored::delete(&session, &walkthrough);
        focus::set_when_rendered("#lessons");
    };

    let labels = ["Delete", "Yes, delete it"];
    html! { <ConfirmButton class="talk-delete" {labels} {on_confirm} /> }
}
