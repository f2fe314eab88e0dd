//! The panels around the stage: which tab, sheet and dialog is open, and which node the inspector
//! shows.

use kvorum_raft::NodeId;
use serde::{Deserialize, Serialize};

use crate::features::course::homework::state::HomeworkDialog;
use crate::model::explore::Topic;
use crate::model::layout::screen::Drawer;

/// A tab beside the stage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Tab {
    #[default]
    Events,
    Inspector,
    Checks,
    Console,
    Branches,
}

impl Tab {
    pub(crate) const ALL: [Self; 5] =
        [Self::Events, Self::Inspector, Self::Checks, Self::Console, Self::Branches];
}

/// The panels that are sheets on a phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sheet {
    Controls,
    /// The paths of requests. It also shows the bar for requests where that is hidden at first, as
    /// in a lesson.
    Request,
    Log,
}

impl Sheet {
    pub(crate) fn of(drawer: Drawer) -> Self {
        match drawer {
            Drawer::Faults => Self::Controls,
            Drawer::Details => Self::Log,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialog {
    Help,
    /// The course: its lessons and challenges.
    Lessons,
    Explore,
    /// The comparison of the protocols.
    Protocols,
    New,
    Share,
    Runs,
    Commands,
    Settings,
    /// The participants of a class, and the second window.
    Class,
    /// The editor of a talk.
    Talk,
    Homework(HomeworkDialog),
    /// The homework of the lecture plan with this index.
    PlanHomework(usize),
    /// Asks before acknowledged writes are taken back.
    Confirmation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PanelMessage {
    /// Selects a tab; a sheet stays as it is.
    SelectTab(Tab),
    /// Selects a tab and opens the sheet that it is in.
    ShowTab(Tab),
    /// Selects a node and shows it in the inspector.
    Inspect(NodeId),
    ShowSheet(Sheet),
    CloseSheet(Sheet),
    /// Closes the dialog of this [opening](Panels::opening). The browser reports a closing late,
    /// when the same dialog or another one may be open again.
    CloseDialog(u32),
}

impl PanelMessage {
    /// Whether the message makes a tab visible.
    pub(crate) fn shows_a_tab(self) -> bool {
        matches!(self, Self::ShowTab(_) | Self::Inspect(_))
    }
}

/// Which panels are open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Panels {
    pub(crate) tab: Tab,
    pub(crate) sheet: Option<Sheet>,
    pub(crate) dialog: Option<Dialog>,
    /// Counts the openings of dialogs.
    pub(crate) opening: u32,
    /// The topic that the dialog *Explore* shows.
    pub(crate) topic: Topic,
    /// The node that was selected last.
    pub(crate) selected: Option<NodeId>,
}

impl Panels {
    pub(crate) fn update(&mut self, message: PanelMessage) {
        match message {
            PanelMessage::SelectTab(tab) => self.tab = tab,
            PanelMessage::ShowTab(tab) => {
                self.tab = tab;
                self.sheet = Some(Sheet::Log);
            }
            PanelMessage::Inspect(node) => {
                self.selected = Some(node);
                self.update(PanelMessage::ShowTab(Tab::Inspector));
            }
            PanelMessage::ShowSheet(sheet) => self.sheet = Some(sheet),
            PanelMessage::CloseSheet(sheet) if self.sheet == Some(sheet) => self.sheet = None,
            PanelMessage::CloseDialog(opening) if opening == self.opening => self.dialog = None,
            PanelMessage::CloseSheet(_) | PanelMessage::CloseDialog(_) => {}
        }
    }

    pub(in crate::model) fn open(&mut self, dialog: Dialog) {
        self.dialog = Some(dialog);
        self.opening = self.opening.wrapping_add(1);
    }

    /// The selected node, while the inspector is the active tab.
    pub(crate) fn inspected(&self) -> Option<NodeId> {
        self.selected.filter(|_| self.tab == Tab::Inspector)
    }
}

#[cfg(test)]
mod tests {
    use super::{Dialog, NodeId, PanelMessage, Panels, Sheet, Tab};

    fn after(messages: &[PanelMessage]) -> Panels {
        let mut panels = Panels::default();
        for message in messages {
            panels.update(*message);
        }
        panels
    }

    #[test]
    fn a_sheet_takes_the_place_of_another_and_only_the_open_one_closes() {
        let (show, close) = (PanelMessage::ShowSheet, PanelMessage::CloseSheet);
        assert_eq!(after(&[show(Sheet::Request)]).sheet, Some(Sheet::Request));
        assert_eq!(after(&[show(Sheet::Request), close(Sheet::Request)]).sheet, None);
        let other = after(&[show(Sheet::Request), show(Sheet::Controls), close(Sheet::Request)]);
        assert_eq!(other.sheet, Some(Sheet::Controls));
        assert_eq!(after(&[show(Sheet::Log), show(Sheet::Log)]).sheet, Some(Sheet::Log));
    }

    #[test]
    fn a_late_report_of_a_closing_leaves_the_next_dialog_open() {
        for next in [Dialog::Help, Dialog::Commands] {
            let mut panels = Panels::default();
            panels.open(Dialog::Commands);
            let closed = PanelMessage::CloseDialog(panels.opening);
            panels.update(closed);
            assert_eq!(panels.dialog, None);
            panels.open(next);
            panels.update(closed);
            assert_eq!(panels.dialog, Some(next));
            panels.update(PanelMessage::CloseDialog(panels.opening));
            assert_eq!(panels.dialog, None);
        }
    }

    #[test]
    fn a_node_is_inspected_only_while_the_inspector_is_seen() {
        let mut panels = after(&[PanelMessage::Inspect(NodeId(2))]);
        assert_eq!((panels.tab, panels.sheet), (Tab::Inspector, Some(Sheet::Log)));
        assert_eq!(panels.inspected(), Some(NodeId(2)));
        panels.update(PanelMessage::SelectTab(Tab::Events));
        assert_eq!((panels.inspected(), panels.selected), (None, Some(NodeId(2))));
        panels.update(PanelMessage::SelectTab(Tab::Inspector));
        panels.selected = None;
        assert_eq!(panels.inspected(), None);
    }
}
