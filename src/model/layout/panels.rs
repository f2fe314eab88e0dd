//! The panels around the cluster: which tab, sheet, and dialog are open, and which node the
//! inspector is showing.

use kvorum_raft::NodeId;
use serde::{Deserialize, Serialize};

use crate::model::explore::Topic;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::layout::screen::Drawer;

/// A tab in the Details drawer. Tabs are stored and sent to followers by index, so don't reorder
/// them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Tab {
    #[default]
    Events,
    Inspector,
    Checks,
    Console,
    Branches,
    Requests,
}

impl Tab {
    pub(crate) const ALL: [Self; 6] = [
        Self::Events,
        Self::Inspector,
        Self::Checks,
        Self::Console,
        Self::Branches,
        Self::Requests,
    ];
}

/// A panel that slides over the cluster on a phone. Only one can be open at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sheet {
    Controls,
    /// Reveals the request bar in places where it starts out hidden, such as lessons. It also shows
    /// the *Requests* panel, in the modes that have one.
    Request,
    Log,
}

impl Sheet {
    /// The sheet that stands in for a drawer on a phone.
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
    /// The list of lessons and challenges.
    Lessons,
    Explore,
    /// The table that compares the protocols.
    Protocols,
    New,
    Share,
    Runs,
    Commands,
    Settings,
    /// Lists the participants in a class, and offers a second window.
    Class,
    /// The walkthrough editor.
    Walkthrough,
    Homework(HomeworkDialog),
    /// The homework for the lecture plan with this index.
    PlanHomework(usize),
    /// Asks for confirmation before acknowledged writes are lost.
    Confirmation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PanelMessage {
    /// Selects a tab without opening or closing a sheet.
    SelectTab(Tab),
    /// Selects a tab and opens the sheet that contains it.
    ShowTab(Tab),
    /// Selects a node and shows it in the inspector.
    Inspect(NodeId),
    ShowSheet(Sheet),
    CloseSheet(Sheet),
    /// Closes the dialog with this [opening number](Panels::opening). The browser reports that a
    /// dialog has closed after a delay, and by then a new one may be open.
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
    /// Increases whenever a dialog opens, so that it identifies the current one.
    pub(crate) dialog_generation: u32,
    /// The topic that the *Explore* dialog is showing.
    pub(crate) topic: Topic,
    /// The most recently selected node.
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
            PanelMessage::CloseDialog(dialog_generation)
                if dialog_generation == self.dialog_generation =>
            {
                self.dialog = None
            }
            PanelMessage::CloseSheet(_) | PanelMessage::CloseDialog(_) => {}
        }
    }

    pub(in crate::model) fn open(&mut self, dialog: Dialog) {
        self.dialog = Some(dialog);
        self.dialog_generation = self.dialog_generation.wrapping_add(1);
    }

    /// The selected node, while the inspector is the active tab.
    pub(crate) fn inspected(&self) -> Option<NodeId> {
        if self.tab == Tab::Inspector { self.selected } else { None }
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
    fn closing_a_sheet_has_an_effect_only_if_that_sheet_is_open() {
        use PanelMessage::{CloseSheet, ShowSheet};

        assert_eq!(after(&[ShowSheet(Sheet::Request)]).sheet, Some(Sheet::Request));
        assert_eq!(after(&[ShowSheet(Sheet::Request), CloseSheet(Sheet::Request)]).sheet, None);

        // The controls have replaced the sheet that's being closed.
        let panels = after(&[
            ShowSheet(Sheet::Request),
            ShowSheet(Sheet::Controls),
            CloseSheet(Sheet::Request),
        ]);
        assert_eq!(panels.sheet, Some(Sheet::Controls));
    }

    #[test]
    fn showing_a_sheet_twice_leaves_it_open() {
        let show_log = PanelMessage::ShowSheet(Sheet::Log);

        assert_eq!(after(&[show_log, show_log]).sheet, Some(Sheet::Log));
    }

    #[test]
    fn a_late_close_event_does_not_close_the_next_dialog() {
        for next in [Dialog::Help, Dialog::Commands] {
            let mut panels = Panels::default();
            panels.open(Dialog::Commands);
            let closed = PanelMessage::CloseDialog(panels.dialog_generation);
            panels.update(closed);
            assert_eq!(panels.dialog, None);

            // The first dialog's close event arrives again after the next one has opened.
            panels.open(next);
            panels.update(closed);
            assert_eq!(panels.dialog, Some(next));

            // The new dialog's own event closes it.
            panels.update(PanelMessage::CloseDialog(panels.dialog_generation));
            assert_eq!(panels.dialog, None);
        }
    }

    #[test]
    fn a_node_is_inspected_only_while_it_is_selected_and_the_inspector_is_visible() {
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
