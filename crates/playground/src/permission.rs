//! The actions that are allowed in a run: a challenge allows some actions, or forbids some.
//!
//! The playground itself refuses what a challenge forbids. On the page, each control for such an
//! action is inside a `Permit` (`src/ui/widgets/permit.rs`), which disables it.

use std::fmt;
use std::sync::LazyLock;

use kvorum_sim::cluster::{Action, Cluster};

/// The actions that are allowed in a run, each named by the first word of its command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Permission {
    /// These, and nothing else.
    Only(Vec<String>),
    /// Everything but these.
    AllBut(Vec<String>),
    /// Everything but these, which this kind of cluster does not support.
    Impossible { words: Vec<String>, why: String },
}

impl Permission {
    /// Whether an action may be done.
    pub fn allows(&self, action: &Action) -> bool {
        self.allows_line(&action.to_string())
    }

    /// Whether the action in a line of the script language may be done.
    pub fn allows_line(&self, line: &str) -> bool {
        let word = word(line);
        match self {
            Self::Only(words) => words.iter().any(|allowed| allowed == word),
            Self::AllBut(words) | Self::Impossible { words, .. } => {
                !words.iter().any(|forbidden| forbidden == word)
            }
        }
    }
}

/// `only kill and restart can be done here`.
impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Only(words) => {
                write!(f, "only these actions are allowed here: {}", words.join(", "))
            }
            Self::AllBut(words) => {
                write!(f, "these actions aren't allowed here: {}", words.join(", "))
            }
            Self::Impossible { why, .. } => f.write_str(why),
        }
    }
}

/// The command word of an action's line, skipping a prefix such as `as c2`.
fn word(line: &str) -> &str {
    let mut words = line.split(' ');
    let first = words.next().unwrap_or_default();
    match first {
        "as" => words.nth(1).unwrap_or_default(),
        // Challenges that were written before `hold` existed must not get easier.
        "hold" => "timing",
        _ => first,
    }
}

/// Everything except the actions that only Kvorum's own Raft has. In a mixed cluster, rules and
/// timing still apply to its nodes.
#[inline(never)]
pub(crate) fn for_programs(cluster: &Cluster) -> &'static Permission {
    fn all_but(words: &str, why: &str) -> Permission {
        Permission::Impossible {
            words: words.split(' ').map(String::from).collect(),
            why: why.to_string(),
        }
    }
    static MIXED: LazyLock<Permission> = LazyLock::new(|| {
        all_but(
            "add remove demote members transfer snapshot",
            "this only works if every node runs Kvorum's built-in Raft, but some are running a \
             custom program",
        )
    });
    static ALONE: LazyLock<Permission> = LazyLock::new(|| {
        all_but(
            "add remove demote members transfer snapshot rule timing",
            "this only works with Kvorum's built-in Raft, but the nodes are running a custom \
             program",
        )
    });
    if cluster.servers().all(|server| server.program().is_some()) { &ALONE } else { &MIXED }
}

#[cfg(test)]
mod tests {
    use crate::{Input, Permission, Playground, Problem};

    #[test]
    fn what_a_run_does_not_permit_is_refused_however_it_is_done() {
        let mut playground = Playground::new(3, 1);
        let only = Permission::Only(vec!["kill".to_string(), "set".to_string()]);
        playground.apply(Input::Permit(Some(only.clone()))).unwrap();
        let mut types = |line: &str| playground.apply(Input::Console(line.to_string()));
        assert_eq!(types("kill n1"), Ok(()));
        assert_eq!(types("as c2 set color blue"), Ok(()));
        for line in ["restart n1", "as c2 get color", "heal", "kill n2\nrestart n1"] {
            let refused = types(line).unwrap_err().to_string();
            assert!(refused.contains(&only.to_string()), "{line}: {refused}");
        }
        playground.apply(Input::Restart { nodes: 3, seed: 1 }).unwrap();
        let restart = Input::Console("pause n1".to_string());
        assert_eq!(playground.apply(restart), Ok(()), "it belongs to the run");
    }

    #[test]
    fn all_but_the_forbidden_can_be_done() {
        let mut playground = Playground::new(3, 1);
        let but = Permission::AllBut(vec!["timeout".to_string()]);
        playground.apply(Input::Permit(Some(but.clone()))).unwrap();
        let refused = playground.apply(Input::Console("timeout n1".to_string()));
        assert_eq!(refused, Err(Problem::NotPermitted(but)));
        assert_eq!(playground.apply(Input::Console("kill n1".to_string())), Ok(()));
    }
}
