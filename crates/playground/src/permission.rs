//! Restricts the actions that are allowed in a run, for example during a challenge.
//!
//! The playground enforces the restriction. The app also wraps each affected control in a `Permit`
//! (`src/ui/widgets/permit.rs`), which disables it.

use std::fmt;
use std::sync::LazyLock;

use kvorum_sim::cluster::{Action, Cluster};

/// The commands that send requests to the store. Forbidding any of them also forbids `client`.
const SENDS_REQUESTS: [&str; 8] =
    ["clients", "set", "get", "delete", "cas", "txn", "renew", "watch"];

/// The actions that are allowed in a run. Each is identified by the first word of its command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Only these actions are allowed.
    Only(Vec<String>),
    /// Every action is allowed except these.
    AllBut(Vec<String>),
    /// Every action is allowed except these, which this kind of cluster doesn't support.
    Impossible { words: Vec<String>, why: String },
}

impl Permission {
    /// Whether an action is allowed.
    pub fn allows(&self, action: &Action) -> bool {
        // A named client's request would get around a ban on using that client.
        if matches!(action, Action::Actor { .. }) && !self.allows_line("client") {
            return false;
        }
        self.allows_line(&action.to_string())
    }

    /// Whether the action on this script line is allowed.
    pub fn allows_line(&self, line: &str) -> bool {
        let name = permission_name(line);
        match self {
            Self::Only(words) => words.iter().any(|allowed| allowed == name),
            Self::AllBut(words) | Self::Impossible { words, .. } => {
                // A client's routines send requests, so they'd get around a ban on those.
                let covers_name = |word: &str| name == "client" && SENDS_REQUESTS.contains(&word);
                !words.iter().any(|forbidden| forbidden == name || covers_name(forbidden))
            }
        }
    }
}

/// Explains the restriction, as in `only these actions are allowed here: kill, restart`.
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

/// The name by which permissions refer to the action on a script line. It's usually the first word.
fn permission_name(line: &str) -> &str {
    let mut words = line.split(' ');
    let first = words.next().unwrap_or_default();
    match first {
        // Skip the client in a line such as `as c2 get color`.
        "as" => words.nth(1).unwrap_or_default(),
        // Older challenges forbid `timing` but predate `hold`, which would make them easier.
        "hold" => "timing",
        _ => first,
    }
}

/// The permission for a cluster with custom programs, which excludes the actions that only the
/// built-in Raft supports. Rules and timing are still allowed if some nodes run the built-in Raft.
#[inline(never)]
pub(crate) fn for_programs(cluster: &Cluster) -> &'static Permission {
    fn all_but(commands: &str, reason: &str) -> Permission {
        Permission::Impossible {
            words: commands.split(' ').map(String::from).collect(),
            why: reason.to_string(),
        }
    }

    static MIXED_CLUSTER: LazyLock<Permission> = LazyLock::new(|| {
        all_but(
            "add remove demote members transfer snapshot client",
            "this only works if every node runs Kvorum's built-in Raft, but some are running a \
             custom program",
        )
    });
    static ONLY_PROGRAMS: LazyLock<Permission> = LazyLock::new(|| {
        all_but(
            "add remove demote members transfer snapshot rule timing client",
            "this only works with Kvorum's built-in Raft, but the nodes are running a custom \
             program",
        )
    });

    let all_run_programs = cluster.machines().all(|machine| machine.program().is_some());
    if all_run_programs { &ONLY_PROGRAMS } else { &MIXED_CLUSTER }
}

#[cfg(test)]
mod tests {
    use crate::{Input, Permission, Playground, Problem};

    #[test]
    fn an_allowlist_rejects_other_commands_until_a_new_run_starts() {
        let mut playground = Playground::new(3, 1);
        let only = Permission::Only(vec!["kill".to_string(), "set".to_string()]);
        playground.apply(Input::Permit(Some(only.clone()))).unwrap();

        let mut enter = |line: &str| playground.apply(Input::Console(line.to_string()));
        assert_eq!(enter("kill n1"), Ok(()));
        assert_eq!(enter("as c2 set color blue"), Ok(()));

        // Naming a client or starting with an allowed command doesn't get around the list.
        for line in ["restart n1", "as c2 get color", "heal", "kill n2\nrestart n1"] {
            let rejection = enter(line).unwrap_err().to_string();
            assert!(rejection.contains(&only.to_string()), "{line}: {rejection}");
        }

        // The restriction ends with the run.
        playground.apply(Input::Restart { nodes: 3, seed: 1 }).unwrap();
        let pause = Input::Console("pause n1".to_string());
        assert_eq!(playground.apply(pause), Ok(()));
    }

    #[test]
    fn a_client_does_not_get_around_a_restriction() {
        let words = |text: &str| text.split(' ').map(String::from).collect();

        assert!(!Permission::Only(words("kill set")).allows_line("client Ada kill"));
        assert!(!Permission::AllBut(words("rule clients")).allows_line("client Ada add"));
        assert!(!Permission::AllBut(words("set")).allows_line("client Ada increment counter"));
        assert!(Permission::AllBut(words("rule")).allows_line("client Ada add"));
    }

    #[test]
    fn a_named_clients_request_needs_both_commands_to_be_allowed() {
        for (allowed, is_accepted) in [("set", false), ("client", false), ("client set", true)] {
            let mut playground = Playground::new(3, 1);
            playground.apply(Input::Console("client Ada add".to_string())).unwrap();
            let words = allowed.split(' ').map(String::from).collect();
            playground.apply(Input::Permit(Some(Permission::Only(words)))).unwrap();

            let result = playground.apply(Input::Console("as Ada set lock Ada".to_string()));

            assert_eq!(result.is_ok(), is_accepted, "{allowed}: {result:?}");
        }
    }

    #[test]
    fn a_denylist_rejects_only_the_listed_commands() {
        let mut playground = Playground::new(3, 1);
        let all_but_timeout = Permission::AllBut(vec!["timeout".to_string()]);
        playground.apply(Input::Permit(Some(all_but_timeout.clone()))).unwrap();

        let rejection = playground.apply(Input::Console("timeout n1".to_string()));
        assert_eq!(rejection, Err(Problem::NotPermitted(all_but_timeout)));

        assert_eq!(playground.apply(Input::Console("kill n1".to_string())), Ok(()));
    }
}
