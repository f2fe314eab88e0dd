//! Lets a teacher run a whole lecture from a presenter's remote. The Next button goes to the first
//! of these that can use it: the class poll, the blackboard's hidden answers, the lesson, and the
//! lecture plan.
//!
//! A plan does nothing but start its parts. It stays active if the teacher takes a detour to the
//! blackboard or a story, and ends when they click *Leave*.

use kvorum_course::{LECTURE_PLANS, LecturePart};
use kvorum_playground::Input;
use kvorum_server_protocol::Command;

use crate::model::AppState;
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::notice::{Notice, Offer};
use crate::model::server::ServerEvent;
use crate::model::startup::StorageKey;

const PROJECTOR_QUESTION: &str = "Presenting to a room? Projector mode makes the text larger.";

const END_OF_LECTURE: &str = "That was the last part of the lecture.";

/// A step number past the end of any lesson, which opens the lesson at its last step.
const LAST_STEP: usize = usize::MAX;

/// Identifies a part of one of the [`LECTURE_PLANS`] by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PlanPosition {
    pub(crate) plan: usize,
    pub(crate) part: usize,
}

impl PlanPosition {
    /// The part at this position, or `None` if the position is past the end of the plan.
    pub(crate) fn get(self) -> Option<&'static LecturePart> {
        LECTURE_PLANS.get(self.plan)?.parts.get(self.part)
    }

    pub(crate) fn next(self) -> Self {
        Self { part: self.part + 1, ..self }
    }

    /// The part's title. Every plan ends with a homework link after its last part.
    pub(crate) fn title(self) -> &'static str {
        self.get().map_or("Homework link", LecturePart::title)
    }

    /// Parses a stored position, which is the two indexes separated by a space.
    fn parse(stored: &str) -> Option<Self> {
        let (plan, part) = stored.split_once(' ')?;
        Some(Self { plan: plan.parse().ok()?, part: part.parse().ok()? })
    }

    /// A notice with this part's discussion prompt and the title of the next part. Lessons don't
    /// get one because they show the prompt in their summary.
    fn prompt_notice(self) -> Option<Notice> {
        let part = self.get()?;
        let is_lesson = part.entry().is_some_and(|entry| !entry.is_challenge());
        if is_lesson {
            return None;
        }

        let text = format!("{} Up next (PgDn): {}.", part.prompt, self.next().title());
        let notice = Notice::info(text);
        let is_homework = part.id.is_some_and(|id| LECTURE_PLANS[self.plan].homework.contains(&id));
        Some(if is_homework { notice.with_offer(Offer::Homework) } else { notice })
    }
}

impl AppState {
    /// Whether the presenter's remote has something to control besides the lesson.
    pub(crate) fn is_lecturing(&self) -> bool {
        self.plan.is_some()
            || self.plan_end.is_some()
            || self.server.poll().is_some()
            || self.next_hidden_answer().is_some()
            || self.is_lesson_behind_board()
    }

    /// Whether `PgDn` and `PgUp` belong to the presenter's remote, no matter which control has the
    /// focus. The code editor needs those keys for scrolling.
    pub(crate) fn accepts_remote(&self) -> bool {
        let has_steps = matches!(self.activity, Activity::Lesson(_) | Activity::Tour(_));
        (has_steps || self.is_second_window() || self.shows_story() || self.is_lecturing())
            && !self.is_editor_open()
    }

    /// Whether the blackboard is covering an active lesson.
    fn is_lesson_behind_board(&self) -> bool {
        self.shows_blackboard() && matches!(self.activity, Activity::Lesson(_))
    }

    /// The plan's discussion prompt for the active lesson, unless the teacher has left the plan for
    /// a different lesson.
    pub(crate) fn plan_prompt(&self) -> Option<&'static str> {
        let part = self.plan?.get()?;
        let is_planned_lesson = part.id? == self.caption()?.id.as_str();
        is_planned_lesson.then_some(part.prompt)
    }

    /// The index of the next blackboard answer to reveal. Participants can't reveal answers.
    fn next_hidden_answer(&self) -> Option<usize> {
        if !self.shows_blackboard() || self.is_mirror() {
            return None;
        }
        self.blackboard.hidden.iter().position(|is_hidden| *is_hidden)
    }

    /// Gives the lecture the first chance to handle a request. Returns false if the request should
    /// go on to the current activity.
    #[inline(never)]
    pub(in crate::model) fn steer_lecture(&mut self, request: &GuideRequest) -> bool {
        self.withdraw_projector_offer();

        match request {
            GuideRequest::Next => self.steer_lecture_forward(),
            GuideRequest::Back => self.steer_lecture_back(),
            GuideRequest::Leave if self.plan.is_some() => {
                self.set_plan(None);
                // The current activity has to end too.
                false
            }
            _ if self.plan_end.is_some() && request.begins_run() => {
                self.set_plan(None);
                false
            }
            _ => false,
        }
    }

    /// Handles the remote's Next button. Returns false if the current activity should handle it.
    fn steer_lecture_forward(&mut self) -> bool {
        // The first press reveals a poll's results, and the second closes the poll.
        if let Some(poll) = self.server.poll() {
            let command = if poll.tally.is_none() { Command::Reveal } else { Command::Withdraw };
            self.on_server_event(ServerEvent::Command(command));
            return true;
        }

        if let Some(index) = self.next_hidden_answer() {
            let mut hidden = self.blackboard.hidden;
            hidden[index] = false;
            self.on_board_event(BoardEvent::Hide(hidden));
            return true;
        }

        if self.is_lesson_behind_board() {
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
            return true;
        }

        let Some(position) = self.loaded_plan_position() else { return false };
        let is_part_finished = match &self.activity {
            Activity::Lesson(lesson) => lesson.shows_summary,
            Activity::Free { .. } | Activity::Challenge(_) => true,
            Activity::Tour(_) | Activity::Recording(_) => false,
        };
        if !is_part_finished {
            return false;
        }
        self.handle(GuideRequest::TurnToPart(position.next()).into());
        true
    }

    /// Handles the remote's Back button. Returns false if the current activity should handle it.
    fn steer_lecture_back(&mut self) -> bool {
        if matches!(self.panels.dialog, Some(Dialog::PlanHomework(_))) {
            self.leave_homework_backward();
            return true;
        }
        if self.plan_end.is_some() && matches!(self.activity, Activity::Free { .. }) {
            self.show_homework(self.plan_end);
            return true;
        }

        if self.is_lesson_behind_board() {
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
            return true;
        }

        let Some(position) = self.loaded_plan_position() else { return false };
        let is_at_start_of_part = match &self.activity {
            Activity::Lesson(_) => self.caption().is_some_and(|caption| caption.number == 1),
            Activity::Free { .. } | Activity::Challenge(_) => true,
            Activity::Tour(_) | Activity::Recording(_) => false,
        };
        if !is_at_start_of_part || position.part == 0 {
            return false;
        }

        let previous = PlanPosition { part: position.part - 1, ..position };
        self.handle(GuideRequest::TurnToPart(previous).into());
        true
    }

    /// Closes the homework link. If it ended the plan, this returns to the plan's last part.
    fn leave_homework_backward(&mut self) {
        self.panels.dialog = None;

        if let Some(end) = self.plan_end {
            self.notice.take_if(|notice| notice.text == END_OF_LECTURE);
            let last_part = PlanPosition { part: end.part.saturating_sub(1), ..end };
            self.handle(GuideRequest::TurnToPart(last_part).into());
        }
    }

    /// The position in the lecture plan, or `None` while a reload is still in progress. Until then,
    /// the part's lesson hasn't been restored, so the remote would skip right past it.
    fn loaded_plan_position(&self) -> Option<PlanPosition> {
        if self.has_pending_user_events() { None } else { self.plan }
    }

    /// Starts the part that the teacher has picked, and offers projector mode if this is the start
    /// of a lecture.
    #[inline(never)]
    pub(in crate::model) fn begin_plan(&mut self, position: PlanPosition) {
        let is_new_lecture = self.plan.is_none_or(|current| current.plan != position.plan);
        self.begin_part(position, 1);

        // A second window is always in projector mode.
        let has_projector = self.appearance.screen.projector || self.second_window.is_open();
        if is_new_lecture && !has_projector {
            let notice =
                position.prompt_notice().unwrap_or_else(|| Notice::info(PROJECTOR_QUESTION));
            self.show_notice(notice.with_offer(Offer::Projector));
        }
    }

    /// Whether `position` comes after the part that the teacher is in.
    pub(in crate::model) fn is_ahead_in_plan(&self, position: PlanPosition) -> bool {
        self.plan.is_some_and(|current| current.part < position.part)
    }

    /// Starts a later part from its first step, or an earlier one from its last.
    #[inline(never)]
    pub(super) fn steer_to_part(&mut self, position: PlanPosition) {
        let step = if self.is_ahead_in_plan(position) { 1 } else { LAST_STEP };
        self.begin_part(position, step);
    }

    /// Stops offering projector mode, once the teacher has accepted the offer or moved on.
    pub(in crate::model) fn withdraw_projector_offer(&mut self) {
        self.notice.take_if(|notice| notice.text == PROJECTOR_QUESTION);
        if let Some(notice) = &mut self.notice {
            notice.offers.retain(|offer| *offer != Offer::Projector);
        }
    }

    /// Opens the dialog with the homework link for a plan, if there's a plan.
    pub(in crate::model) fn show_homework(&mut self, position: Option<PlanPosition>) {
        if let Some(position) = position {
            self.panels.open(Dialog::PlanHomework(position.plan));
        }
    }

    /// Starts a part of a plan. If the part is a lesson, it opens at `step`. If the position is
    /// past the last part, shows the homework link over the running cluster.
    fn begin_part(&mut self, position: PlanPosition, step: usize) {
        if let Some(entry_id) = position.get().and_then(|part| part.id) {
            self.begin_course_entry(entry_id, step);
        } else {
            // There's no lesson or challenge to start, so just let the cluster run.
            self.leave_activity();
            self.apply_or_notify(Input::Play);
            self.focus(".stage");
        }

        self.set_plan(Some(position));
        if self.plan.is_none() {
            self.show_notice(Notice::info(END_OF_LECTURE));
            self.show_homework(Some(position));
        }
    }

    /// Saves the position in the plan, and replaces the old part's prompt with the new one's. The
    /// plan ends if the position is `None` or past the last part.
    fn set_plan(&mut self, position: Option<PlanPosition>) {
        let old_prompt = self.plan.and_then(PlanPosition::prompt_notice);
        if self.notice == old_prompt {
            self.notice = None;
        }

        self.plan = position.filter(|position| position.get().is_some());
        self.plan_end = position.filter(|position| position.get().is_none());
        let text = position.map(|PlanPosition { plan, part }| format!("{plan} {part}"));
        self.store(StorageKey::Plan, text);

        if let Some(new_prompt) = position.and_then(PlanPosition::prompt_notice) {
            self.show_notice(new_prompt);
        }
    }

    /// Restores the position in the lecture plan after a reload.
    pub(in crate::model) fn resume_plan(&mut self) {
        if self.startup.is_reload
            && let Some(stored) = self.startup.stored(StorageKey::Plan)
        {
            self.set_plan(PlanPosition::parse(stored));
        }
    }
}
