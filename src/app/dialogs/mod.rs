//! Renders the app's dialogs.
//!
//! # Adding a dialog
//!
//! Add a variant to the `Dialog` enum in `src/model/layout/panels.rs`. Write a component that wraps
//! its contents in `ui::widgets::dialog::Dialog`, and render it from `temporary_dialog`. If it has
//! to keep its state while it's closed, render it from `dialogs` instead.

pub(crate) mod confirmation;
mod help;
mod new_cluster;
pub(crate) mod settings;

use yew::{Html, html};

use crate::app::App;
use crate::app::commands::palette::CommandPalette;
use crate::app::dialogs::confirmation::ConfirmationDialog;
use crate::app::dialogs::help::HelpDialog;
use crate::app::dialogs::new_cluster::NewClusterDialog;
use crate::app::dialogs::settings::SettingsDialog;
use crate::features::class::panel::{ClassButton, ClassPanel, Invitation};
use crate::features::course::comparison::ProtocolComparison;
use crate::features::course::contents::CourseContents;
use crate::features::course::homework;
use crate::features::course::plan_homework::PlanHomeworkDialog;
use crate::features::course::walkthrough::editor::WalkthroughEditor;
use crate::features::explore::ExploreDialog;
use crate::features::runs::dialog::RunsDialog;
use crate::features::runs::embed::EmbedButton;
use crate::features::runs::share::ShareDialog;
use crate::features::runs::share_trace::ShareRecordingDialog;
use crate::features::shared::student;
#[cfg(not(feature = "extras"))]
use crate::features::shared::unbuilt;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::layout::panels::Dialog;
use crate::model::{AppState, LoadState};

impl App {
    /// Renders the dialog that's open. Some dialogs are rendered even while they're closed, because
    /// they hold unsaved work or count the answers of a class.
    #[inline(never)]
    pub(super) fn dialogs(&self, state: &AppState) -> Html {
        let session = || self.session().clone();
        let has_engine = state.programs.engine() == LoadState::Loaded;
        let dialog = self.temporary_dialog(state, has_engine);

        // A dialog's `opening` is `None` while it's closed, and a new number each time it opens.
        let opening = |dialog| {
            (state.panels.dialog == Some(dialog)).then_some(state.panels.dialog_generation)
        };

        let class = state.server.class().cloned();
        let join_addresses = match &class {
            Some(class) if !class.has_ended => class.addresses.clone(),
            _ => Vec::new(),
        };

        let grading_opening = opening(Dialog::Homework(HomeworkDialog::Grade));
        let grading = cfg_select! {
            feature = "extras" => html! {
                <homework::GradingDialog
                    session={session()}
                    opening={grading_opening}
                    link={state.homework.submission_link.clone()}
                    collected={state.homework.class_submissions.clone()}
                />
            },
            _ => unbuilt::dialog(self.session(), "Grade submissions", grading_opening),
        };

        html! {
            <>
                { dialog.unwrap_or_else(|| html! { <div hidden=true /> }) }
                <ProtocolComparison session={session()} opening={opening(Dialog::Protocols)} />
                <ClassPanel
                    session={session()}
                    opening={opening(Dialog::Class)}
                    class={class.clone()}
                />
                <Invitation
                    session={session()}
                    addresses={join_addresses}
                    has_lesson={state.has_or_resumes_course()}
                />
                <WalkthroughEditor
                    session={session()}
                    opening={opening(Dialog::Walkthrough)}
                    {has_engine}
                />
                <homework::NewAssignmentDialog
                    session={session()}
                    opening={opening(Dialog::Homework(HomeworkDialog::NewAssignment))}
                />
                <homework::ChallengeBuilder
                    session={session()}
                    opening={opening(Dialog::Homework(HomeworkDialog::ChallengeBuilder))}
                />
                { grading }
            </>
        }
    }

    /// Renders the open dialog if it's one that exists only while it's open. Returns `None` for the
    /// dialogs that are always rendered.
    fn temporary_dialog(&self, state: &AppState, has_engine: bool) -> Option<Html> {
        let dialog = state.panels.dialog?;

        // The key changes each time a dialog opens, so that it starts with fresh state.
        let key = state.panels.dialog_generation;
        let session = self.session().clone();
        let handles = self.handles.clone();
        let keys = self.handles.keys.clone();
        let term = self.view_cache.view.summary.term;

        Some(match dialog {
            Dialog::Lessons => {
                let record = student::record(&session);
                html! {
                    <CourseContents
                        {key}
                        session={session.clone()}
                        {has_engine}
                        progress={record.progress.clone()}
                        student={record.name().to_string()}
                    >
                        <EmbedButton session={session.clone()} />
                        <ClassButton {session} />
                    </CourseContents>
                }
            }
            Dialog::Explore => {
                html! { <ExploreDialog {key} {session} topic={state.panels.topic} {has_engine} /> }
            }
            Dialog::Help => html! { <HelpDialog {key} {session} {keys} {term} /> },
            Dialog::Settings => {
                html! {
                    <SettingsDialog {key} {session} {keys} on_change={&self.on_settings_change} />
                }
            }
            Dialog::Share if state.observation().is_some() => {
                html! { <ShareRecordingDialog {key} {handles} /> }
            }
            Dialog::Share => html! { <ShareDialog {key} {session} choices={handles.choices} /> },
            Dialog::Runs => {
                html! { <RunsDialog {key} {handles} storage={self.runtime.storage.clone()} /> }
            }
            Dialog::Commands => {
                html! {
                    <CommandPalette {key} {session} {keys} nodes={self.view_cache.nodes.clone()} />
                }
            }
            Dialog::Confirmation => {
                let question = state.pending_confirmation()?;
                html! { <ConfirmationDialog {key} {session} {question} /> }
            }
            Dialog::PlanHomework(plan) => html! { <PlanHomeworkDialog {key} {session} {plan} /> },
            Dialog::New => html! { <NewClusterDialog {key} {session} /> },
            Dialog::Homework(dialog) => self.temporary_homework_dialog(state, dialog)?,
            Dialog::Protocols | Dialog::Class | Dialog::Walkthrough => return None,
        })
    }

    /// Does the same as [`Self::temporary_dialog`] for the homework dialogs.
    fn temporary_homework_dialog(&self, state: &AppState, dialog: HomeworkDialog) -> Option<Html> {
        let key = state.panels.dialog_generation;
        let session = self.session().clone();
        let student = homework::student::StudentProps {
            session: session.clone(),
            record: student::record(&session),
            generation: state.student.generation,
        };

        Some(match dialog {
            HomeworkDialog::Assignment => {
                let link = state.homework.assignment_link.clone();
                html! { <homework::AssignmentDialog {key} {student} {link} /> }
            }
            HomeworkDialog::HandIn => html! { <homework::HandInDialog {key} ..student /> },
            HomeworkDialog::Progress => html! { <homework::ProgressDialog {key} ..student /> },
            HomeworkDialog::Worksheets => cfg_select! {
                feature = "extras" => html! { <homework::WorksheetDialog {key} {session} /> },
                _ => unbuilt::dialog(&session, "Printable worksheets", Some(key)),
            },
            HomeworkDialog::NewAssignment
            | HomeworkDialog::ChallengeBuilder
            | HomeworkDialog::Grade => return None,
        })
    }
}
