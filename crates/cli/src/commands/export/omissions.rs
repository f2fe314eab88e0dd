//! Tells the user which parts of a saved run an export doesn't cover.

use kvorum_determinism::text::lists::and_list;
use kvorum_playground::{Playground, ViewSource};
use kvorum_render::format::clock::clock_text;

use crate::output::note;

/// Says that a picture shows the saved moment, if the run continues after it.
pub(super) fn note_future(run: &dyn ViewSource) {
    if run.view().clock.past {
        note!(
            "This picture shows the moment at which the run was saved ({}), but the run continues \
             until {}. Add --end for a picture of its end.",
            clock_text(run.now()),
            clock_text(run.end())
        );
    }
}

/// Names the branches other than the current one, if there are any.
pub(super) fn note_other_branches(playground: &Playground) {
    let branches = playground.view().branches;
    let Some(current) = branches.iter().find(|branch| branch.current) else { return };
    let others = branches.iter().filter(|branch| !branch.current && !branch.is_gone);
    let names: Vec<String> = others.map(|branch| format!("“{}”", branch.name)).collect();

    if !names.is_empty() {
        note!(
            "This export covers the branch “{}” and leaves out {}. To export another branch, \
             switch to it in the app and save the run again.",
            current.name,
            and_list(&names)
        );
    }
}
