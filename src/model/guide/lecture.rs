//! A lecture with only a presenter's remote. Its "next" goes to the first that needs it: the host's
//! poll, the hidden answers of the board, the lesson, and the plan.
//!
//! A plan only begins its parts. It outlasts a detour to a board or a story, and ends with *Leave*.

use kvorum_course::{Entry, LECTURE_PLANS, LecturePart};
use kvorum_hub_protocol::Command;
use kvorum_playground::Input;

use crate::features::blackboard::state::BoardEvent;
use crate::model::AppState;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::hub::HubEvent;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::notice::{Notice, Offer};
use crate::model::startup::StorageKey;

const PROJECTOR_QUESTION: &str = "Presenting to a room? Projector mode makes the text larger.";

/// The indexes of one of the [`LECTURE_PLANS`], and of its part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PlanPosition {
    pub(crate) plan: usize,
    pub(crate) part: usize,
}

impl PlanPosition {
    /// `None` after the last part.
    pub(crate) fn get(self) -> Option<&'static LecturePart> {
        LECTURE_PLANS.get(self.plan)?.parts.get(self.part)
    }

    pub(crate) fn next(self) -> Self {
        Self { part: self.part + 1, ..self }
    }

    pub(crate) fn title(self) -> &'static str {
        self.get().map_or("Homework link", LecturePart::title)
    }

    fn parse(stored: &str) -> Option<Self> {
        let (plan, part) = stored.split_once(' ')?;
        Some(Self { plan: plan.parse().ok()?, part: part.parse().ok()? })
    }

    /// The prompt of a part that has no summary to show it in.
    fn notice(self) -> Option<Notice> {
        let part = self.get().filter(|part| part.entry().is_none_or(Entry::is_challenge))?;
        let text = format!("{} Up next (PgDn): {}.", part.prompt, self.next().title());
        let is_homework = part.id.is_some_and(|id| LECTURE_PLANS[self.plan].homework.contains(&id));
        let notice = Notice::news(text);
        Some(if is_homework { notice.offering(Offer::Homework) } else { notice })
    }
}

impl AppState {
    /// Whether the remote has more to steer than a lesson.
    pub(crate) fn is_lecturing(&self) -> bool {
        self.plan.is_some()
            || self.hub.poll().is_some()
            || self.hidden_answer().is_some()
            || self.is_lesson_behind_board()
    }

    fn is_lesson_behind_board(&self) -> bool {
        self.shows_blackboard() && matches!(self.activity, Activity::Lesson(_))
    }

    /// The plan's question about the active lesson.
    pub(crate) fn plan_prompt(&self) -> Option<&'static str> {
        let part = self.plan?.get()?;
        (part.id? == self.caption()?.id.as_str()).then_some(part.prompt)
    }

    fn hidden_answer(&self) -> Option<usize> {
        let first = self.blackboard.hidden.iter().position(|is_hidden| *is_hidden);
        first.filter(|_| self.shows_blackboard() && !self.follows())
    }

    /// Returns whether it has handled the request, which is otherwise the activity's.
    #[inline(never)]
    pub(in crate::model) fn steer_lecture(&mut self, request: &GuideRequest) -> bool {
        self.withdraw_projector_offer();
        let (is_at_start, is_at_end) = match &self.activity {
            Activity::Lesson(lesson) => {
                (self.caption().is_some_and(|caption| caption.number == 1), lesson.is_after)
            }
            Activity::Free { .. } | Activity::Challenge(_) => (true, true),
            Activity::Tour(_) | Activity::Recording(_) => (false, false),
        };
        match (request, self.hub.poll(), self.hidden_answer(), self.plan) {
            (GuideRequest::Next, Some(poll), ..) => {
                let command =
                    if poll.tally.is_none() { Command::Reveal } else { Command::Withdraw };
                self.on_hub_event(HubEvent::Command(command));
            }
            (GuideRequest::Next, _, Some(answer), _) => {
                let mut hidden = self.blackboard.hidden;
                hidden[answer] = false;
                self.on_board_event(BoardEvent::Hide(hidden));
            }
            (GuideRequest::Next | GuideRequest::Back, ..) if self.is_lesson_behind_board() => {
                self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
            }
            // While a reload is not finished, the activity is not yet that of the part.
            (GuideRequest::Next | GuideRequest::Back, ..) if self.is_waiting() => return false,
            (GuideRequest::Next, .., Some(at)) if is_at_end => self.begin_part(at.next(), 1),
            (GuideRequest::Back, .., Some(at)) if is_at_start && at.part > 0 => {
                self.begin_part(PlanPosition { part: at.part - 1, ..at }, usize::MAX);
            }
            (GuideRequest::Leave, .., Some(_)) => {
                self.set_plan(None);
                return false;
            }
            _ => return false,
        }
        true
    }

    /// Begins the part that the teacher has chosen. If that starts the lecture, this also offers
    /// projector mode.
    #[inline(never)]
    pub(in crate::model) fn begin_plan(&mut self, at: PlanPosition) {
        let is_start = self.plan.is_none_or(|current| current.plan != at.plan);
        self.begin_part(at, 1);
        // A second window is already in projector mode.
        if is_start && !self.appearance.screen.projector && !self.windows.is_open() {
            let notice = at.notice().unwrap_or_else(|| Notice::news(PROJECTOR_QUESTION));
            self.show_notice(notice.offering(Offer::Projector));
        }
    }

    /// The offer ends as soon as the teacher accepts it or moves on.
    pub(in crate::model) fn withdraw_projector_offer(&mut self) {
        self.notice.take_if(|notice| notice.text == PROJECTOR_QUESTION);
        if let Some(notice) = &mut self.notice {
            notice.offers.retain(|offer| *offer != Offer::Projector);
        }
    }

    pub(in crate::model) fn show_homework(&mut self, at: Option<PlanPosition>) {
        if let Some(at) = at {
            self.panels.open(Dialog::PlanHomework(at.plan));
        }
    }

    /// Begins a part, and a lesson at this step or its last. After the last part, the homework link
    /// appears over the running cluster.
    #[inline(never)]
    fn begin_part(&mut self, at: PlanPosition, step: usize) {
        if let Some(id) = at.get().and_then(|part| part.id) {
            self.begin_entry(id, step);
        } else {
            self.leave_activity();
            self.apply_or_notify(Input::Play);
            self.focus(".stage");
        }
        self.set_plan(Some(at));
        if self.plan.is_none() {
            self.show_notice(Notice::news("That was the last part of the lecture."));
            self.show_homework(Some(at));
        }
    }

    fn set_plan(&mut self, at: Option<PlanPosition>) {
        if self.notice == self.plan.and_then(PlanPosition::notice) {
            self.notice = None;
        }
        self.plan = at.filter(|at| at.get().is_some());
        self.store(StorageKey::Plan, self.plan.map(|at| format!("{} {}", at.plan, at.part)));
        if let Some(notice) = at.and_then(PlanPosition::notice) {
            self.show_notice(notice);
        }
    }

    pub(in crate::model) fn resume_plan(&mut self) {
        if let Some(stored) = self.visit.stored(StorageKey::Plan).filter(|_| self.visit.is_reload) {
            self.set_plan(PlanPosition::parse(stored));
        }
    }
}
