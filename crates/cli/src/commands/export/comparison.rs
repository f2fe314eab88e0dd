//! Chooses what the `states` and `branches` images compare. In the app, the user does that.

use anyhow::{Context, Result};
use kvorum_determinism::time::RealTime;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_playground::{DiffBase, Input, Playground};

/// Gets a run ready to be drawn as `picture`, and returns the options to draw it with.
pub(super) fn prepare(picture: Picture, playground: &mut Playground) -> Result<PictureOptions> {
    let mut options = PictureOptions::default();
    if picture == Picture::Branches {
        compare_with_other_branch(playground)?;
    }
    if picture == Picture::States {
        let view = playground.view();
        let first_node = view.nodes.first().map(|node| node.id);
        let base = view.summary.leader.or(first_node).context("This cluster has no nodes.")?;
        options.compared = (None, DiffBase::Node(base));
    }
    Ok(options)
}

/// Compares the current branch with the one that it was forked from, or else with the first other
/// branch.
fn compare_with_other_branch(playground: &mut Playground) -> Result<()> {
    let branches = playground.view().branches;
    let current = branches.iter().find(|branch| branch.current);
    let parent = current.and_then(|branch| branch.left).map(|(parent, _)| parent);

    let is_other =
        |index: &usize| branches.get(*index).is_some_and(|it| !it.current && !it.is_gone);
    let other = parent.into_iter().chain(0..branches.len()).find(is_other).context(
        "This run has only one branch, so there's nothing to compare. Fork it in the app and save \
         it as a file, because a link holds only one branch.",
    )?;

    playground.apply(Input::Pause)?;
    playground.apply(Input::Compare(Some(other)))?;

    // The other branch is replayed a slice at a time.
    while playground.view().comparison.is_some_and(|comparison| comparison.nodes.is_none()) {
        playground.apply(Input::Advance(RealTime::ZERO))?;
    }
    Ok(())
}
