//! The neighbors that the workload broadcast suggests to each node, in Maelstrom's shapes and
//! order.

use clap::ValueEnum;
use serde_json::Value;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Topology {
    #[default]
    Grid,
    Line,
    #[value(alias = "tree")]
    Tree2,
    Tree3,
    Tree4,
    Total,
}

impl Topology {
    /// An object with the list of neighbors for each name.
    pub(super) fn of(self, names: &[String]) -> Value {
        let with_neighbors = |(place, name): (usize, &String)| {
            let neighbors = self.neighbors(place, names.len()).into_iter().flatten();
            let neighbors = neighbors.filter_map(|place| names.get(place).cloned());
            (name.clone(), neighbors.collect::<Value>())
        };
        names.iter().enumerate().map(with_neighbors).collect()
    }

    /// The places next to one. At the edges they are `None`, or beyond the last node.
    fn neighbors(self, place: usize, count: usize) -> Vec<Option<usize>> {
        let tree = |width: usize| {
            let parent = place.checked_sub(1).map(|before| before / width);
            [parent]
                .into_iter()
                .chain((1..=width).map(|child| Some(place * width + child)))
                .collect()
        };
        match self {
            Self::Grid => {
                let width = (count - 1).isqrt() + 1;
                let column = place % width;
                let right = (column + 1 < width).then_some(place + 1);
                let left = (column > 0).then(|| place - 1);
                vec![Some(place + width), place.checked_sub(width), right, left]
            }
            Self::Line => tree(1),
            Self::Tree2 => tree(2),
            Self::Tree3 => tree(3),
            Self::Tree4 => tree(4),
            Self::Total => (0..count).map(|other| (other != place).then_some(other)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_nodes_get_each_shape() {
        let names = ["a", "b", "c", "d", "e"].map(String::from);
        for (topology, wanted) in [
            (Topology::Grid, "{a:[d,b],b:[e,c,a],c:[b],d:[a,e],e:[b,d]}"),
            (Topology::Line, "{a:[b],b:[a,c],c:[b,d],d:[c,e],e:[d]}"),
            (Topology::Tree2, "{a:[b,c],b:[a,d,e],c:[a],d:[b],e:[b]}"),
            (Topology::Tree3, "{a:[b,c,d],b:[a,e],c:[a],d:[a],e:[b]}"),
            (Topology::Tree4, "{a:[b,c,d,e],b:[a],c:[a],d:[a],e:[a]}"),
            (Topology::Total, "{a:[b,c,d,e],b:[a,c,d,e],c:[a,b,d,e],d:[a,b,c,e],e:[a,b,c,d]}"),
        ] {
            assert_eq!(topology.of(&names).to_string().replace('"', ""), wanted);
        }
    }
}
