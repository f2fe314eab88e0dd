//! Writes a key, kills the leader, and reads the key back from the new leader.
//!
//! Run it with `cargo run --example kill_the_leader --no-default-features`.

use kvorum::cluster::Answer;
use kvorum::script::{Failure, Runner};

fn main() -> Result<(), Failure> {
    let mut runner = Runner::default();
    runner.run_script("cluster 3 seed 42\nwait leader\nset city Oslo")?;
    let first_leader = runner.run().cluster().leader();

    runner.run_script("kill leader\nwait leader\nget city")?;
    assert_ne!(runner.run().cluster().leader(), first_leader);
    let Some(Answer::Value(Some(city))) = runner.answer() else { panic!("the city is lost") };
    println!("The new leader says that city is {}.", city.as_str());

    // Raft's guarantees were checked after every event.
    assert!(runner.run().violation().is_none());
    Ok(())
}
