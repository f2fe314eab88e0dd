//! The status of the lab's build under `kvorum nodes FOLDER`. The page asks the hub over HTTP,
//! since any tab may follow the lab, not only the host of the live run.

use std::fmt;

use kvorum_sim::program::module::{ModuleRef, Part};

/// `GET /lab?after=VERSION` is answered with the [`LabStatus`] once it has another
/// [version](LabStatus::version).
pub const LAB_PATH: &str = "/lab";

/// `GET /modules/DIGEST` is answered with the file of a module.
pub const MODULES_PATH: &str = "/modules";

/// The host of a module keeps only a dozen nodes running. A larger cluster would start them again
/// for each step.
pub const MAX_MODULE_NODES: u32 = 9;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabStatus {
    /// A random number, by which a page notices that the command was started again.
    pub server: u64,
    /// The number of changes of this status.
    pub changes: u64,
    /// The size of the cluster, if the command has named one.
    pub nodes: Option<u32>,
    /// The last build that has succeeded.
    pub program: ModuleRef,
    pub build: BuildState,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BuildState {
    Done,
    Running,
    /// With Go's own message.
    Failed(String),
}

impl LabStatus {
    pub fn version(&self) -> String {
        format!("{}-{}", self.server, self.changes)
    }

    /// How a run that has the module `own` continues with this build. `previous` is the build
    /// before it. A run of another part than that build's, such as a finding of `kvorum test`,
    /// keeps its part.
    pub fn program_for(&self, own: ModuleRef, previous: Option<ModuleRef>) -> ModuleRef {
        let keeps_part = previous.is_some_and(|previous| previous.part != own.part)
            && ![own.part, self.program.part].contains(&Part::LinKv);
        let part = if keeps_part { own.part } else { self.program.part };
        ModuleRef { part, is_strict: own.is_strict, ..self.program }
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(text: &str) -> Option<Self> {
        let mut lines = text.splitn(5, '\n');
        let (server, changes) = lines.next()?.split_once('-')?;
        Some(Self {
            server: server.parse().ok()?,
            changes: changes.parse().ok()?,
            nodes: lines.next()?.parse().ok(),
            program: ModuleRef::parse(lines.next()?)?,
            build: match lines.next()? {
                "done" => BuildState::Done,
                "running" => BuildState::Running,
                "failed" => BuildState::Failed(lines.next()?.to_owned()),
                _ => return None,
            },
        })
    }
}

/// One line each for the version, the number of nodes, the program and the state of the build. Go's
/// message follows.
impl fmt::Display for LabStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes = self.nodes.map(|nodes| nodes.to_string()).unwrap_or_default();
        write!(f, "{}\n{nodes}\n{}\n", self.version(), self.program)?;
        match &self.build {
            BuildState::Done => f.write_str("done"),
            BuildState::Running => f.write_str("running"),
            BuildState::Failed(message) => write!(f, "failed\n{message}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::digest::Digest;
    use kvorum_sim::program::module::Numbering;

    use super::*;

    fn module(digest: u64, part: Part) -> ModuleRef {
        ModuleRef {
            digest: Digest(digest),
            part,
            numbering: Numbering::default(),
            is_strict: false,
            node_count: None,
        }
    }

    fn status(program: ModuleRef) -> LabStatus {
        LabStatus { server: 7, changes: 2, nodes: None, program, build: BuildState::Done }
    }

    #[test]
    fn a_status_is_read_as_it_was_written() {
        let failed = BuildState::Failed("# raft\n./raft.go:1:1: expected 'package'".into());
        for (nodes, build) in
            [(None, BuildState::Done), (Some(3), BuildState::Running), (None, failed)]
        {
            let status = LabStatus { nodes, build, ..status(module(1, Part::Log)) };
            assert_eq!(LabStatus::parse(&status.to_string()), Some(status));
        }
        assert_eq!(LabStatus::parse("<!DOCTYPE html>"), None);
    }

    #[test]
    fn a_run_follows_the_lab_to_its_next_part_unless_it_has_a_part_of_its_own() {
        let (old, new) = (module(1, Part::Log), module(2, Part::Persistence));
        let strict = |digest| ModuleRef { is_strict: true, ..module(digest, Part::Elections) };
        assert_eq!(status(new).program_for(old, Some(old)), new);
        assert_eq!(status(new).program_for(strict(1), Some(old)), strict(2));
        assert_eq!(status(new).program_for(module(1, Part::Elections), None), new);
        assert_eq!(status(new).program_for(module(1, Part::LinKv), Some(old)), new);
    }
}
