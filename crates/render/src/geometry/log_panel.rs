//! Decides whether the log table fits next to the cards, and on which side.
//!
//! The decision depends only on the available area and the number of nodes, so nothing moves while
//! the logs grow. `assets/startup/picture.js` repeats it for five nodes, and a test compares the
//! two.

/// The place of the log table and the height of its rows, in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogPanel {
    pub side: PanelSide,
    pub row_height: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PanelSide {
    Right,
    Below,
}

const MIN_ROW_HEIGHT: usize = 26;
const MAX_ROW_HEIGHT: usize = 48;

/// In a narrower area, the table would leave the cards too little room.
const MIN_WIDTH_ON_THE_RIGHT: usize = 1_000;
const MIN_WIDTH_BELOW: usize = 640;

/// With more nodes, the cards need the whole area.
pub const MAX_NODES_ON_THE_RIGHT: usize = 9;
const MAX_NODES_BELOW: usize = 6;

/// The height of everything but the rows: margins, title, indexes, and legend.
const FRAME_HEIGHT_ON_THE_RIGHT: usize = 156;
const FRAME_HEIGHT_BELOW: usize = 66;

/// The same below a lesson's panel, with and without the title and the legend. `lesson-layout.css`
/// repeats these two.
const FRAME_HEIGHT_BELOW_GUIDE: usize = 128;
const FRAMELESS_HEIGHT_BELOW_GUIDE: usize = 44;

impl LogPanel {
    /// The panel for an area of this size, or `None` if it would leave the cards too little room.
    /// If the table `is_essential`, the cards make do with less.
    pub fn new((width, height): (usize, usize), nodes: usize, is_essential: bool) -> Option<Self> {
        let panel = |side, taken: usize| Self::fit(side, height.saturating_sub(taken), nodes);
        if width >= MIN_WIDTH_ON_THE_RIGHT && nodes <= MAX_NODES_ON_THE_RIGHT {
            panel(PanelSide::Right, FRAME_HEIGHT_ON_THE_RIGHT)
        } else if width >= MIN_WIDTH_BELOW && nodes <= MAX_NODES_BELOW {
            // The height that the cards need above the table.
            let (minimum, comfortable) = match nodes {
                ..=3 => (290, 300),
                4..=5 => (325, 400),
                _ => (360, 440),
            };
            panel(PanelSide::Below, FRAME_HEIGHT_BELOW + comfortable).or_else(|| {
                let cramped = panel(PanelSide::Below, FRAME_HEIGHT_BELOW + minimum)?;
                is_essential.then_some(Self { row_height: MIN_ROW_HEIGHT, ..cramped })
            })
        } else {
            None
        }
    }

    /// The panel for the `height` that's left below a lesson's panel, or `None` if it doesn't fit.
    pub fn below_guide(height: usize, nodes: usize) -> Option<Self> {
        let taken = if is_too_small_for_frame(height, nodes) {
            FRAMELESS_HEIGHT_BELOW_GUIDE
        } else {
            FRAME_HEIGHT_BELOW_GUIDE
        };
        Self::fit(PanelSide::Right, height.saturating_sub(taken), nodes)
    }

    /// Divides `rows_height` among the rows. Returns `None` if they'd be too short to read.
    fn fit(side: PanelSide, rows_height: usize, nodes: usize) -> Option<Self> {
        let row_height = (rows_height / nodes.max(1)).min(MAX_ROW_HEIGHT);
        (row_height >= MIN_ROW_HEIGHT).then_some(Self { side, row_height })
    }
}

/// Whether a table below a lesson's panel has to give up its title and legend to fit in `height`.
pub fn is_too_small_for_frame(height: usize, nodes: usize) -> bool {
    height < FRAME_HEIGHT_BELOW_GUIDE + nodes * MIN_ROW_HEIGHT
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Where the table goes outside a lesson, in an area of this width and height, if it fits.
    fn table_side(area: (usize, usize), nodes: usize) -> Option<PanelSide> {
        LogPanel::new(area, nodes, false).map(|panel| panel.side)
    }

    #[test]
    fn laptops_and_projectors_have_the_table_on_the_right() {
        for nodes in [1, 3, 5, 9] {
            for area in [(1_366, 490), (1_440, 740), (1_113, 440)] {
                assert_eq!(table_side(area, nodes), Some(PanelSide::Right), "{nodes} in {area:?}");
            }
        }
    }

    #[test]
    fn a_phone_has_no_table() {
        for nodes in [1, 3, 5, 9] {
            assert_eq!(table_side((390, 443), nodes), None, "{nodes} nodes");
        }
    }

    #[test]
    fn a_large_cluster_has_no_table() {
        assert_eq!(table_side((1_440, 740), 51), None);
    }

    #[test]
    fn a_tablet_has_the_table_for_three_nodes_but_for_five_only_in_a_lesson() {
        let tablet = (773, 524);

        assert_eq!(table_side(tablet, 3), Some(PanelSide::Below));
        assert_eq!(table_side(tablet, 5), None);
        assert!(LogPanel::new(tablet, 5, true).is_some());
    }

    #[test]
    fn a_lesson_with_six_nodes_keeps_its_table_if_the_window_is_tall_enough() {
        let has_table = |height| LogPanel::new((940, height), 6, true).is_some();

        assert!(!has_table(524));
        assert!(has_table(600));
    }

    #[test]
    fn below_a_lesson_the_table_gives_up_its_frame_before_it_disappears() {
        let row_height = |height| LogPanel::below_guide(height, 5).map(|panel| panel.row_height);

        assert!(!is_too_small_for_frame(400, 5));
        assert_eq!(row_height(400), Some(MAX_ROW_HEIGHT));

        // 174 pixels is the least height that fits five rows.
        assert!(is_too_small_for_frame(174, 5));
        assert_eq!(row_height(174), Some(MIN_ROW_HEIGHT));

        assert_eq!(row_height(173), None);
    }
}
