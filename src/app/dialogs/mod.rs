//! The page's dialogs.

pub(crate) mod basic;
pub(crate) mod confirmation;
pub(crate) mod settings;

use yew::{Html, html};

use crate::app::App;
use crate::app::commands::palette::CommandPalette;
use crate::app::dialogs::basic::{HelpDialog, NewCluster};
use crate::app::dialogs::confirmation::TakeBackDialog;
use crate::app::dialogs::settings::Settings;
use crate::features::class::panel::{ClassButton, ClassPanel, Invitation};
use crate::features::course::comparison::ProtocolComparison;
use crate::features::course::contents::CourseContents;
use crate::features::course::homework::state::HomeworkDialog;
use crate::features::course::homework::{self};
use crate::features::course::plan_homework::PlanHomeworkDialog;
use crate::features::course::walkthrough::editor::WalkthroughEditor;
use crate::features::explore::ExploreDialog;
use crate::features::runs::dialog::RunsDialog;
use crate::features::runs::share::Share;
use crate::features::runs::share_trace::ShareTrace;
use crate::model::layout::panels::Dialog;
use crate::model::{AppState, LoadState};

impl App {
    /// The open dialog, and those that keep unsaved work or count the answers of a class while they
    /// are closed.
    #[inline(never)]
    pub(super) fn dialogs(&self, page: &AppState) -> Html {
        let session = || self.session().clone();
        let opening = |dialog| (page.panels.dialog == Some(dialog)).then_some(page.panels.opening);
        let of_homework = |homework| opening(Dialog::Homework(homework));
        let class = page.hub.class().cloned();
        let addresses =
            class.iter().filter(|class| !class.has_ended).flat_map(|class| class.addresses.clone());
        let has_engine = page.programs.engine() == LoadState::Loaded;
        let dialog = self.open_dialog(page, has_engine);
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
                    addresses={addresses.collect::<Vec<_>>()}
                    has_lesson={page.has_or_resumes_course()}
                />
                <WalkthroughEditor
                    session={session()}
                    opening={opening(Dialog::Talk)}
                    {has_engine}
                />
                <homework::NewAssignmentDialog
                    session={session()}
                    opening={of_homework(HomeworkDialog::Give)}
                />
                <homework::ChallengeBuilder
                    session={session()}
                    opening={of_homework(HomeworkDialog::Build)}
                />
                <homework::GradingDialog
                    session={session()}
                    opening={of_homework(HomeworkDialog::Grade)}
                    link={page.homework.submission_link.clone()}
                    collected={page.homework.class_submissions.clone()}
                    assignment={page.homework.class_assignment_link.clone()}
                />
            </>
        }
    }

    fn open_dialog(&self, page: &AppState, has_engine: bool) -> Option<Html> {
        let (key, session) = (page.panels.opening, self.session().clone());
        let (handles, keys) = (self.handles.clone(), self.handles.keys.clone());
        let (progress, solutions) = (self.guide.progress.clone(), self.guide.solutions.clone());
        let responses = self.handles.practice_responses.clone();
        let student = homework::StudentProps {
            session: session.clone(),
            progress: progress.clone(),
            solutions,
            responses,
        };
        Some(match page.panels.dialog? {
            Dialog::Lessons => html! {
                <CourseContents
                    {key}
                    session={session.clone()}
                    {has_engine}
                    progress={progress.get()}
                >
                    <ClassButton {session} />
                </CourseContents>
            },
            Dialog::Explore => {
                html! { <ExploreDialog {key} {session} topic={page.panels.topic} {has_engine} /> }
            }
            Dialog::Help => html! { <HelpDialog {key} {session} {keys} /> },
            Dialog::Settings => {
                html! { <Settings {key} {session} {keys} on_change={&self.on_settings} /> }
            }
            Dialog::Share if page.observation().is_some() => {
                html! { <ShareTrace {key} {handles} /> }
            }
            Dialog::Share => html! { <Share {key} {session} choices={handles.choices} /> },
            Dialog::Runs => {
                html! { <RunsDialog {key} {handles} storage={self.runtime.storage.clone()} /> }
            }
            Dialog::Commands => {
                html! {
                    <CommandPalette {key} {session} {keys} nodes={self.view_cache.nodes.clone()} />
                }
            }
            Dialog::Confirmation => {
                let question = page.take_back()?;
                html! { <TakeBackDialog {key} {session} {question} /> }
            }
            Dialog::PlanHomework(plan) => html! { <PlanHomeworkDialog {key} {session} {plan} /> },
            Dialog::New => html! { <NewCluster {key} {session} /> },
            Dialog::Homework(HomeworkDialog::Assignment) => {
                let link = page.homework.assignment_link.clone();
                html! { <homework::AssignmentDialog {key} {student} {link} /> }
            }
            Dialog::Homework(HomeworkDialog::Answer) => {
                html! { <homework::HandInDialog {key} ..student /> }
            }
            Dialog::Homework(HomeworkDialog::Progress) => {
                html! { <homework::ProgressFile {key} ..student /> }
            }
            Dialog::Homework(HomeworkDialog::Sheets) => {
                html! { <homework::WorksheetDialog {key} {session} /> }
            }
            Dialog::Homework(
                HomeworkDialog::Give | HomeworkDialog::Build | HomeworkDialog::Grade,
            )
            | Dialog::Protocols
            | Dialog::Class
            | Dialog::Talk => return None,
        })
    }
}
