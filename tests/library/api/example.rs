//! The example of `docs/reference/library.md`.

use kvorum::cluster::Answer;
use kvorum::script::{Failure, Runner};

fn main() -> Result<(), Failure> {
    let mut runner = Runner::default();
    runner.run_script("cluster 3 seed 42\nwait leader\nset city Oslo")?;
    let first_leader = runner.run().cluster().leader();

    runner.run_script("kill leader\nwait leader\nget city")?;
    assert_ne!(runner.run().cluster().leader(), first_leader);
    let Some(Answer::Value(Some(city))) = runner.answer() else { panic!("the city is lost") };
    assert_eq!(city.as_str(), "Oslo");

    // The judges have checked Raft's guarantees after every event.
    assert!(runner.run().violation().is_none());
    Ok(())
}

#[test]
fn the_example_of_the_library_works_as_it_is_printed() {
    let (_, rest) =
        include_str!("../../../docs/reference/library.md").split_once("```rust\n").unwrap();
    let (printed, _) = rest.split_once("```").unwrap();
    assert!(include_str!("example.rs").contains(printed));
    assert_eq!(main(), Ok(()));
}
