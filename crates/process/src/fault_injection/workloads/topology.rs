//! The neighbors that the broadcast workload suggests to each node, in Maelstrom's shapes and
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
    /// Builds a JSON object that maps each node's name to the names of its neighbors.
    pub(super) fn to_json(self, names: &[String]) -> Value {
        let with_neighbors = |(index, name): (usize, &String)| {
            let neighbors = self.neighbors(index, names.len()).into_iter().flatten();
            let neighbors = neighbors.filter_map(|index| names.get(index).cloned());
            (name.clone(), neighbors.collect::<Value>())
        };
        names.iter().enumerate().map(with_neighbors).collect()
    }

    /// Returns the indices of a node's neighbors among `count` nodes. Where the shape ends, a
    /// neighbor is either `None` or an index past the last node, and the caller must skip it.
    fn neighbors(self, index: usize, count: usize) -> Vec<Option<usize>> {
        let tree = |fan_out: usize| {
            let parent = index.checked_sub(1).map(|previous| previous / fan_out);
            let children = (1..=fan_out).map(|child| Some(index * fan_out + child));
            [parent].into_iter().chain(children).collect()
        };
        match self {
            Self::Grid => {
                let width = (count - 1).isqrt() + 1;
                let column = index % width;
                let right = (column + 1 < width).then_some(index + 1);
                let left = (column > 0).then(|| index - 1);
                let below = Some(index + width);
                let above = index.checked_sub(width);
                vec![below, above, right, left]
            }
            Self::Line => tree(1),
            Self::Tree2 => tree(2),
            Self::Tree3 => tree(3),
            Self::Tree4 => tree(4),
            Self::Total => (0..count).map(|other| (other != index).then_some(other)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_topology_assigns_the_expected_neighbors_to_five_nodes() {
        let names = ["a", "b", "c", "d", "e"].map(String::from);

        for (topology, wanted) in [
            (Topology::Grid, "{a:[d,b],b:[e,c,a],c:[b],d:[a,e],e:[b,d]}"),
            (Topology::Line, "{a:[b],b:[a,c],c:[b,d],d:[c,e],e:[d]}"),
            (Topology::Tree2, "{a:[b,c],b:[a,d,e],c:[a],d:[b],e:[b]}"),
            (Topology::Tree3, "{a:[b,c,d],b:[a,e],c:[a],d:[a],e:[b]}"),
            (Topology::Tree4, "{a:[b,c,d,e],b:[a],c:[a],d:[a],e:[a]}"),
            (Topology::Total, "{a:[b,c,d,e],b:[a,c,d,e],c:[a,b,d,e],d:[a,b,c,e],e:[a,b,c,d]}"),
        ] {
            assert_eq!(topology.to_json(&names).to_string().replace('"', ""), wanted);
        }
    }
}
