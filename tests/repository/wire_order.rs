//! Messages identify their variants and fields by position rather than by name, so reordering them
//! would break the protocol.

use crate::source::items;

#[test]
fn the_variants_and_fields_of_messages_keep_their_order() {
    // Each line lists a file, a type in that file, and the type's variants or fields.
    for line in include_str!("wire-order.txt").lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let file = words[0];
        let type_name = words[1];

        let names: Vec<_> = items(file, type_name).into_iter().map(|item| item.name).collect();

        assert_eq!(
            names,
            words[2..],
            "Restore the order of {type_name} in {file}. If you only renamed something or appended \
             a variant, update tests/repository/wire-order.txt."
        );
    }
}
