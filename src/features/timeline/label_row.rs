//! Finds room for labels in one row of the timeline, so that none touches another or a mark.

/// The minimum distance between a label and its neighbor, in pixels.
const GAP: f64 = 4.0;

pub(super) struct LabelRow {
    width: f64,
    /// The left and right ends of the labels and marks in the row.
    occupied: Vec<(f64, f64)>,
}

impl LabelRow {
    pub(super) fn new(width: f64) -> Self {
        Self { width, occupied: Vec::new() }
    }

    /// Keeps labels out of the range from `left` to `right`.
    pub(super) fn reserve(&mut self, left: f64, right: f64) {
        self.occupied.push((left, right));
    }

    /// Reserves room for a label at the first candidate position where it fits, and returns the
    /// label's left edge.
    pub(super) fn place(&mut self, candidate_lefts: &[f64], width: f64) -> Option<f64> {
        let left = candidate_lefts.iter().copied().find(|&left| self.has_room(left, width))?;

        // Two labels need a wider gap, or they would read as one.
        self.reserve(left - 2.0 * GAP, left + width + 2.0 * GAP);
        Some(left)
    }

    fn has_room(&self, left: f64, width: f64) -> bool {
        let right = left + width;
        let is_inside_row = left >= 0.0 && left <= self.width - width;
        let is_clear_of = |&(from, to): &(f64, f64)| right + GAP <= from || to + GAP <= left;
        is_inside_row && self.occupied.iter().all(is_clear_of)
    }
}

#[cfg(test)]
mod tests {
    use super::LabelRow;

    #[test]
    fn a_label_avoids_marks_other_labels_and_the_edges() {
        let mut row = LabelRow::new(300.0);
        row.reserve(100.0, 110.0);

        // At 90, the label would cover the mark.
        assert_eq!(row.place(&[90.0, 40.0], 50.0), Some(40.0));

        // This one would end too close to the label at 40.
        assert_eq!(row.place(&[0.0], 35.0), None);

        // The first two positions stick out of the row.
        assert_eq!(row.place(&[-5.0, 290.0, 280.0], 20.0), Some(280.0));
    }
}
