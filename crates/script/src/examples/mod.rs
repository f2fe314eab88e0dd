//! The programs that come with Kvorum, by the names that scripts and the editor know.

pub(crate) mod gaps;

/// A file of `content/programs/`.
#[derive(Debug, PartialEq, Eq)]
pub struct Example {
    /// The name of its file, without `.js`.
    pub name: &'static str,
    pub about: &'static str,
    pub text: &'static str,
    /// The name of its version without a rule, and the constant that switches that rule off.
    switch: Option<(&'static str, &'static str)>,
}

macro_rules! example {
    ($folder:literal, $name:literal, $about:literal, $switch:expr) => {
        Example {
            name: $name,
            about: $about,
            text: include_str!(concat!("../../../../content/programs/", $folder, $name, ".js")),
            switch: $switch,
        }
    };
}

/// The editor begins with the first.
pub static EXAMPLES: [Example; 6] = [
    example!("", "raft", "a full Raft implementation", None),
    example!("", "store", "a single-node store", None),
    example!("protocols/", "primary-backup", "a primary and its backups", None),
    example!(
        "protocols/",
        "quorum",
        "majority reads and writes",
        Some(("quorum-without-write-back", "WRITE_BACK"))
    ),
    example!("protocols/", "paxos", "Paxos for each key", Some(("paxos-without-leader", "LEADER"))),
    example!(
        "protocols/",
        "two-phase-commit",
        "transactions across two keys",
        Some(("two-phase-commit-without-waiting", "WAITING"))
    ),
];

impl Example {
    pub fn file(&self) -> String {
        format!("{}.js", self.name)
    }

    /// The names of all examples, and of their versions without a rule.
    pub fn names() -> impl Iterator<Item = &'static str> + Clone {
        let names =
            |example: &Self| [example.name].into_iter().chain(example.switch.map(|(name, _)| name));
        EXAMPLES.iter().flat_map(names)
    }

    /// The program of one of these [names](Self::names).
    pub fn program(name: &str) -> Option<String> {
        if name == gaps::NAME {
            return Some(gaps::cut_from(EXAMPLES[0].text));
        }
        EXAMPLES.iter().find_map(|example| match example.switch {
            Some((without, rule)) if without == name => {
                let line = |is_on: bool| format!("const {rule} = {is_on};");
                Some(example.text.replacen(&line(true), &line(false), 1))
            }
            _ => (example.name == name).then(|| example.text.to_string()),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Example;

    #[test]
    fn each_name_is_another_program() {
        let programs: BTreeSet<String> = Example::names().filter_map(Example::program).collect();
        assert_eq!(programs.len(), Example::names().count());
        assert_eq!(Example::program("paxos.js"), None);
    }
}
