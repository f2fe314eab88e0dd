//! Hiding and showing the log table.

use super::paused_after;
use crate::model::layout::appearance::AppearanceMessage;

#[test]
fn hiding_the_table_and_showing_it_again_both_survive_a_reload() {
    let mut world = paused_after(&[], false);

    for is_hidden in [true, false] {
        world.send(AppearanceMessage::LogTable);
        assert_eq!(world.state.appearance.hides_log_table, is_hidden);

        world.reload_and_settle();
        assert_eq!(world.state.appearance.hides_log_table, is_hidden, "after a reload");
    }
}
