//! The panels around the stage: which tab, sheet and dialog is open, and which node the inspector shows.

use kvorum_raft::NodeId;
use serde::{Deserialize, Serialize};

use crate::state::homework::Homework;

/// A tab beside the stage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Tab {
    #[default]
    Events,
    Inspector,
    Verdicts,
    Console,
    Branches,
}

/// The panels that are sheets on a phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sheet {
    Controls,
    /// The paths of requests. It also shows the bar for requests where that is hidden at first, as in a lesson.
    Request,
    Log,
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
    Homework(Homework),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PanelMessage {
    /// Selects a tab; a sheet stays as it is.
    SelectTab(Tab),
    /// Selects a tab and opens the sheet that it is in.
    ShowTab(Tab),
    /// Selects a node and shows it in the inspector.
    Inspect(NodeId),
    /// Opens a sheet, or closes it if it is open.
    ToggleSheet(Sheet),
    ShowSheet(Sheet),
    CloseSheet(Sheet),
    OpenDialog(Dialog),
    /// Closes the dialog that is open.
    CloseDialog,
    /// This dialog has closed itself. Another one may already be open in its place.
    DialogClosed(Dialog),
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
    tab: Tab,
    sheet: Option<Sheet>,
    dialog: Option<Dialog>,
    selected: Option<NodeId>,
}

impl Panels {
    pub(crate) fn update(&mut self, message: PanelMessage) {
        match message {
            PanelMessage::SelectTab(tab) => self.tab = tab,
            PanelMessage::ShowTab(tab) => (self.tab, self.sheet) = (tab, Some(Sheet::Log)),
            PanelMessage::Inspect(node) => {
                self.selected = Some(node);
                self.update(PanelMessage::ShowTab(Tab::Inspector));
            }
            PanelMessage::ToggleSheet(sheet) if self.sheet == Some(sheet) => self.sheet = None,
            PanelMessage::ToggleSheet(sheet) | PanelMessage::ShowSheet(sheet) => {
                self.sheet = Some(sheet);
            }
            PanelMessage::CloseSheet(sheet) => {
                self.sheet = self.sheet.filter(|open| *open != sheet)
            }
            PanelMessage::OpenDialog(dialog) => self.dialog = Some(dialog),
            PanelMessage::CloseDialog => self.dialog = None,
            PanelMessage::DialogClosed(dialog) => {
                self.dialog = self.dialog.filter(|open| *open != dialog);
            }
        }
    }

    /// Clears the selected node, for a new cluster.
    pub(crate) fn deselect(&mut self) {
        self.selected = None;
    }

    pub(crate) fn tab(&self) -> Tab {
        self.tab
    }

    pub(crate) fn sheet(&self) -> Option<Sheet> {
        self.sheet
    }

    pub(crate) fn is_open(&self, dialog: Dialog) -> bool {
        self.dialog == Some(dialog)
    }

    pub(crate) fn has_dialog(&self) -> bool {
        self.dialog.is_some()
    }

    /// The open homework dialog.
    pub(crate) fn homework(&self) -> Option<Homework> {
        match self.dialog {
            Some(Dialog::Homework(homework)) => Some(homework),
            _ => None,
        }
    }

    /// The node that was selected last.
    pub(crate) fn selected(&self) -> Option<NodeId> {
        self.selected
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
        messages.iter().for_each(|message| panels.update(*message));
        panels
    }

    #[test]
    fn a_sheet_that_is_asked_for_again_closes_and_another_takes_its_place() {
        let toggle = PanelMessage::ToggleSheet;
        assert_eq!(after(&[toggle(Sheet::Request)]).sheet(), Some(Sheet::Request));
        assert_eq!(after(&[toggle(Sheet::Request), toggle(Sheet::Request)]).sheet(), None);
        let other = after(&[toggle(Sheet::Request), toggle(Sheet::Controls)]);
        assert_eq!(other.sheet(), Some(Sheet::Controls));
        let again = [PanelMessage::ShowSheet(Sheet::Log), PanelMessage::ShowSheet(Sheet::Log)];
        assert_eq!(after(&again).sheet(), Some(Sheet::Log));
    }

    #[test]
    fn a_dialog_that_opened_another_leaves_that_one_open() {
        let open = PanelMessage::OpenDialog;
        let closed = PanelMessage::DialogClosed(Dialog::Commands);
        let panels = after(&[open(Dialog::Commands), open(Dialog::Help), closed]);
        assert!(panels.is_open(Dialog::Help));
        assert!(!after(&[open(Dialog::Commands), closed]).is_open(Dialog::Commands));
        assert!(!after(&[open(Dialog::Help), PanelMessage::CloseDialog]).is_open(Dialog::Help));
    }

    #[test]
    fn a_node_is_inspected_only_while_the_inspector_is_seen() {
        let mut panels = after(&[PanelMessage::Inspect(NodeId(2))]);
        assert_eq!((panels.tab(), panels.sheet()), (Tab::Inspector, Some(Sheet::Log)));
        assert_eq!(panels.inspected(), Some(NodeId(2)));
        panels.update(PanelMessage::SelectTab(Tab::Events));
        assert_eq!((panels.inspected(), panels.selected()), (None, Some(NodeId(2))));
        panels.update(PanelMessage::SelectTab(Tab::Inspector));
        panels.deselect();
        assert_eq!(panels.inspected(), None);
    }
}
