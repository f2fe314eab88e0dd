//! Accepts submissions for earlier wordings of the built-in challenges. Their goals are the same,
//! so they're graded like any other submission.

use kvorum_determinism::digest::Digest;

use crate::course_file::challenge::Challenge;
use crate::homework::is_built_in;

/// The ID and digest of each earlier wording of a built-in challenge.
const OLD_DIGESTS: [(&str, u64); 28] = [
    // Version 0.2.0.
    ("broken-lease", 0x7493_31d3_3c98_2384),
    ("erased-entry", 0x48d5_28e3_7a3c_ca7b),
    ("figure-8", 0x6235_be6a_c342_9d80),
    ("five-new-nodes", 0x8e5e_f802_c0e8_9388),
    ("leaderless-terms", 0xc5f0_8873_798e_6329),
    ("lost-write", 0x7f76_d901_f49f_8473),
    ("old-news", 0x75a8_ed77_e399_eb70),
    ("one-term-two-leaders", 0x5f9b_f45d_614b_ef76),
    ("patient-client", 0x3127_b87f_be71_7592),
    ("quiet-election", 0xf154_bbe3_4132_b7cf),
    ("two-believe", 0x3a0a_a9bb_eb12_a2ae),
    ("unnoticed", 0xa475_5a74_f168_ba8e),
    // Versions 0.3.0 to 0.5.0.
    ("broken-lease", 0xa331_81ec_ac86_c002),
    ("erased-entry", 0xf509_a96a_d76c_25d8),
    ("figure-8", 0x0ffc_6c05_c4be_205f),
    ("five-new-nodes", 0x51b3_297a_5f52_7e94),
    ("leaderless-terms", 0xa78a_352b_5146_0a1c),
    ("lost-write", 0xc621_365a_8604_3d81),
    ("old-news", 0x272f_5b62_3106_41f7),
    ("one-term-two-leaders", 0x7e16_ff55_8d8b_ded0),
    ("patient-client", 0x4d3e_2667_c005_2b79),
    ("quiet-election", 0x1653_4855_129a_93a1),
    ("two-believe", 0x8ef1_c25c_cdc2_5359),
    ("unnoticed", 0x3542_e5b0_4863_356f),
    // Version 0.6.0.
    ("five-new-nodes", 0xbee9_964c_99f0_af85),
    // Versions 0.6.0 and 0.7.0.
    ("two-believe", 0xad39_8e6b_0607_a951),
    // Version 0.7.0.
    ("outdated-leader", 0x7a7a_e602_746a_f136),
    ("unsaved-vote", 0x4af8_1abc_4fd7_e050),
];

/// Whether an earlier wording of this built-in challenge had this digest. This is always false for
/// a teacher's own challenge, even if it reuses a built-in ID.
pub(super) fn had_digest(challenge: &Challenge, digest: Digest) -> bool {
    OLD_DIGESTS.contains(&(challenge.id().as_str(), digest.0)) && is_built_in(challenge)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Entry;

    #[test]
    fn an_old_digest_is_accepted_only_for_the_unedited_built_in_challenge() {
        for (id, digest) in OLD_DIGESTS {
            let text = Entry::named(id).expect("it is still in the course").text;
            let challenge = Challenge::parse(text).expect("a challenge");

            assert!(had_digest(&challenge, Digest(digest)), "{id}");
            assert!(!had_digest(&challenge, challenge.digest()), "{id}: the words have changed");

            let edited = Challenge::parse(&text.replacen("#hint ", "#hint My own: ", 1))
                .expect("a challenge");
            assert!(!had_digest(&edited, Digest(digest)), "{id} with a teacher's hint");
        }
    }
}
