//! The contents of the *Explore* dialog. The command palette offers the same items.
//!
//! To add a topic, add a variant to `Topic` and list it in `Topic::ALL`.

use kvorum_course::{COUNTEREXAMPLES, EXERCISES, Entry, INCIDENTS, PROTOCOLS, ThumbnailScene};

use crate::model::keys::Shortcut;

/// A page of the dialog.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Topic {
    #[default]
    Counterexamples,
    Incidents,
    Clients,
    Protocols,
    BuildIt,
    OwnProgram,
}

/// A run, lesson, or exercise that the user can open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Item {
    pub(crate) title: &'static str,
    /// A few words beside the title, such as a rule's title or a system and year.
    pub(crate) label: String,
    /// A description in a sentence or two.
    pub(crate) description: String,
    /// The URL of the report that an incident is based on.
    pub(crate) source: Option<String>,
    pub(crate) scene: ThumbnailScene,
    pub(crate) shortcut: Shortcut,
}

/// Commands that work with the user's own system, each as `(title, description, command line)`.
pub(crate) const TERMINAL_COMMANDS: [(&str, &str, &str); 5] = [
    (
        "Watch your program",
        "Run five copies of your program and see each one as a card. You can use any language, as \
         long as the program speaks Maelstrom’s protocol.",
        "kvorum nodes python3 raft.py",
    ),
    (
        "Test it under faults",
        "Clients read and write for a minute while nodes crash and links fail. Kvorum then checks \
         the responses.",
        "kvorum run --on \"python3 raft.py\" --storm 60s",
    ),
    (
        "Reproduce a bug",
        "If your program uses Kvorum’s clock, Kvorum can run a thousand trials and shrink a \
         failing one to a small example.",
        "kvorum swarm --on \"python3 raft.py\" --shrink",
    ),
    (
        "Watch a real etcd cluster",
        "Start a three-member cluster from your etcd installation, slowed down so you can follow \
         along.",
        "kvorum etcd",
    ),
    (
        "Replay your logs",
        "Convert logs from etcd, Consul, Nomad, Vault, or MIT’s Raft labs into a trace that you \
         can open here.",
        "kvorum import node1.log node2.log node3.log",
    ),
];

impl Topic {
    pub(crate) const ALL: [Self; 6] = [
        Self::Counterexamples,
        Self::Incidents,
        Self::Clients,
        Self::Protocols,
        Self::BuildIt,
        Self::OwnProgram,
    ];

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Counterexamples => "Counterexamples",
            Self::Incidents => "Incidents",
            Self::Clients => "Clients",
            Self::Protocols => "Other protocols",
            Self::BuildIt => "Build it",
            Self::OwnProgram => "Bring your own program",
        }
    }

    /// The introduction at the top of this topic's page.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Counterexamples => {
                "Why does Raft need each of its rules? In these short lessons, you predict \
                 what goes wrong when one is missing. In each picture, the left cluster runs \
                 without the rule and the right one follows it."
            }
            Self::Incidents => {
                "These failures were reported in real systems and are recreated here on a \
                 simulated cluster. The ones in red violate a property. The original problems may \
                 have been fixed since."
            }
            Self::Clients => {
                "A correct cluster doesn't make the programs that use it correct. Each of these \
                 demonstrations shows a client's mistake, and then the same run with its fix."
            }
            Self::Protocols => {
                "Raft is just one way to replicate data. Each of these lessons introduces a \
                 different approach and shows where it fails."
            }
            Self::BuildIt => {
                "Implement Raft in JavaScript, one exercise at a time. Kvorum injects faults to \
                 test your program and shows you where it goes wrong."
            }
            Self::OwnProgram => {
                "Kvorum’s command-line tool runs real processes and shows them here. See the \
                 README for installation instructions."
            }
        }
    }

    /// The items on this topic's page. [`Topic::Clients`] shows the demonstrations instead, and
    /// [`Topic::OwnProgram`] shows [`TERMINAL_COMMANDS`].
    pub(crate) fn items(self) -> Vec<Item> {
        match self {
            Self::Counterexamples => counterexamples(),
            Self::Incidents => incidents(),
            Self::Protocols => protocols(),
            Self::BuildIt => exercises(),
            Self::Clients | Self::OwnProgram => Vec::new(),
        }
    }
}

fn counterexamples() -> Vec<Item> {
    COUNTEREXAMPLES
        .iter()
        .map(|counterexample| {
            let rule = counterexample.rule;
            let lesson_id = rule.about().name;
            let change = if rule.on_by_default() { "Missing rule" } else { "Added rule" };

            // Use the lesson's summary, because the counterexample's own description would give
            // away the outcome that the lesson asks the user to predict.
            let summary = Entry::named(lesson_id).map_or("", Entry::about);
            Item {
                title: counterexample.title(),
                label: format!("{change}: {}", rule.about().title),
                description: summary.to_string(),
                source: None,
                scene: ThumbnailScene::Counterexample(rule),
                shortcut: Shortcut::Course(lesson_id),
            }
        })
        .collect()
}

fn incidents() -> Vec<Item> {
    INCIDENTS
        .iter()
        .map(|incident| Item {
            title: incident.title(),
            label: incident.system_and_year(),
            description: incident.report_summary(),
            source: Some(incident.report_url()),
            scene: ThumbnailScene::Incident(incident),
            shortcut: Shortcut::Course(incident.id),
        })
        .collect()
}

/// Lists each protocol that has both a lesson and a known weakness, followed by the table that
/// compares them with Raft.
fn protocols() -> Vec<Item> {
    let lessons = PROTOCOLS.iter().filter_map(|protocol| {
        let lesson = Entry::named(protocol.name)?;
        let weakness = protocol.weakness.as_ref()?;
        Some(Item {
            title: protocol.title,
            label: format!("Weakness: {}", weakness.words),
            description: lesson.about().to_string(),
            source: None,
            scene: ThumbnailScene::Course(lesson),
            shortcut: Shortcut::Course(lesson.id),
        })
    });

    let comparison = Item {
        title: "Compare them with Raft",
        label: "Table".to_string(),
        description:
            "See what a write costs in each protocol and what happens when a node or link fails."
                .to_string(),
        source: None,
        scene: ThumbnailScene::protocol_comparison(),
        shortcut: Shortcut::CompareProtocols,
    };
    lessons.chain([comparison]).collect()
}

fn exercises() -> Vec<Item> {
    EXERCISES
        .iter()
        .map(|exercise| Item {
            title: exercise.title,
            label: format!("Exercise {}", exercise.number),
            description: exercise.missing.to_string(),
            source: None,
            scene: ThumbnailScene::Exercise(exercise),
            shortcut: Shortcut::Exercise(exercise.id),
        })
        .collect()
}
