//! The example programs that come with Kvorum, which scripts and the editor refer to by name.

pub(crate) mod gaps;

/// A program from `content/programs/`.
#[derive(Debug, PartialEq, Eq)]
pub struct Example {
    /// The name of its file, without `.js`.
    pub name: &'static str,
    pub about: &'static str,
    pub text: &'static str,
    variant: Option<Variant>,
}

/// A version of an example that has one of its rules turned off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Variant {
    name: &'static str,
    /// The JavaScript constant that's `true` in the example and `false` in this variant.
    constant: &'static str,
}

macro_rules! example {
    ($folder:literal, $name:literal, $about:literal, $variant:expr) => {
        Example {
            name: $name,
            about: $about,
            text: include_str!(concat!("../../../../content/programs/", $folder, $name, ".js")),
            variant: $variant,
        }
    };
}

/// The editor starts with the first example.
pub static EXAMPLES: [Example; 6] = [
    example!("", "raft", "a full Raft implementation", None),
    example!("", "store", "a single-node store", None),
    example!("protocols/", "primary-backup", "a primary and its backups", None),
    example!(
        "protocols/",
        "quorum",
        "majority reads and writes",
        Some(Variant { name: "quorum-without-write-back", constant: "WRITE_BACK" })
    ),
    example!(
        "protocols/",
        "paxos",
        "Paxos for each key",
        Some(Variant { name: "paxos-without-leader", constant: "LEADER" })
    ),
    example!(
        "protocols/",
        "two-phase-commit",
        "transactions across two keys",
        Some(Variant { name: "two-phase-commit-without-waiting", constant: "WAITING" })
    ),
];

impl Example {
    pub fn file(&self) -> String {
        format!("{}.js", self.name)
    }

    /// The names of all the examples, each followed by its variant's name if it has one.
    pub fn names() -> impl Iterator<Item = &'static str> + Clone {
        EXAMPLES.iter().flat_map(|example| {
            let variant_name = example.variant.map(|variant| variant.name);
            [example.name].into_iter().chain(variant_name)
        })
    }

    /// Returns the source code for one of the [names](Self::names), or for the unlisted
    /// `raft-gaps`.
    pub fn program(name: &str) -> Option<String> {
        if name == gaps::NAME {
            let raft = &EXAMPLES[0];
            return Some(gaps::cut_from(raft.text));
        }

        for example in &EXAMPLES {
            if example.name == name {
                return Some(example.text.to_string());
            }
            if let Some(variant) = example.variant
                && variant.name == name
            {
                let rule_on = format!("const {} = true;", variant.constant);
                let rule_off = format!("const {} = false;", variant.constant);
                return Some(example.text.replacen(&rule_on, &rule_off, 1));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Example;

    #[test]
    fn every_name_has_a_distinct_program() {
        let programs: BTreeSet<String> = Example::names().filter_map(Example::program).collect();

        assert_eq!(programs.len(), Example::names().count());
    }

    #[test]
    fn a_file_name_is_not_an_example_name() {
        assert_eq!(Example::program("paxos.js"), None);
    }
}
