//! Lets an expectation name index 0, which stands for no entry at all.
//!
//! The released `Expect` type stores an [`Index`], which can't be 0. The highest index takes its
//! place, since no log ever gets that long.

use kvorum_raft::Index;

const ENCODED_ZERO: u64 = u64::MAX;

/// Parses an index that may be 0. Use [`decode`] to get the number back.
pub(crate) fn parse(text: &str) -> Option<Index> {
    match text.parse().ok()? {
        0 => Index::new(ENCODED_ZERO),
        // This index is taken, but no log reaches the one below it either, so the check has the
        // same outcome.
        ENCODED_ZERO => Index::new(ENCODED_ZERO - 1),
        number => Index::new(number),
    }
}

/// Returns the number that an index from [`parse`] stands for.
pub(crate) fn decode(index: Index) -> u64 {
    if index.get() == ENCODED_ZERO { 0 } else { index.get() }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_sim::check::Run;
    use kvorum_sim::cluster::ClusterConfig;

    use crate::{Command, parse_script};

    fn check(run: &mut Run, expectation: &str) -> Result<(), String> {
        let (_, command) = parse_script(&format!("expect {expectation}")).unwrap().remove(0);
        let Command::Expect(expect) = command else { panic!("{expectation}") };
        expect.check(run, None).map_err(|unmet| unmet.0)
    }

    #[test]
    fn the_commit_index_is_0_until_the_first_entry_is_committed() {
        let run = &mut Run::new(ClusterConfig { nodes: 3, seed: 7 });

        assert_eq!(check(run, "commit 0 on n2"), Ok(()));
        assert_eq!(check(run, "commit at most 0 on all"), Ok(()));
        assert_eq!(check(run, "snapshot 0 on n2"), Ok(()));
        assert!(check(run, &format!("commit {} on n2", u64::MAX)).is_err());

        // Within a second, a leader is elected and commits its no-op.
        while run.cluster().now() < Time::from_micros(1_000_000) {
            run.step();
        }

        let error = check(run, "commit 0 on n2").unwrap_err();
        assert_eq!(error, "n2's commit index should be 0, not 1");
        assert!(check(run, "commit at most 0 on all").is_err());
        assert_eq!(check(run, "commit at least 0 on all"), Ok(()));
    }
}
