//! The table of commands. It supplies the text of `help`, the words for completion, and each
//! command's parser.
//!
//! # Adding a command
//!
//! Add the command to `GRAMMAR`, and write its parser in `parse/`. If the command is shorthand for
//! existing actions, the parser can pass them to `combined_command` and return the result. Test the
//! command with a script in `tests/data/scripts/`. If the existing `Command` variants can't express
//! it, see "Add another kind of script statement" in `docs/dev/recipes.md`.

use kvorum_sim::cluster::{Action, MessageAction, Status};
use winnow::prelude::ModalResult;

use super::parse::expectation::{expect, wait};
use super::parse::repeat::repeat;
use super::parse::words::Input;
use super::parse::{actors, at, cluster, logs, machines, members, network, requests, settings};
use super::question::question;
use crate::syntax::Command;

/// Parses the words after a command's name.
pub(crate) type ParseFn<T> = fn(Input<'_, '_>) -> ModalResult<T>;

#[derive(Clone, Copy, Debug)]
pub(crate) enum FormParser {
    Command(ParseFn<Command>),
    /// A command that needs a line of its own, so it can't be part of `repeat` or `at`.
    WholeLine(ParseFn<Command>),
}

/// A row in the table of commands, with the command's documentation and parser.
#[derive(Clone, Copy, Debug)]
pub struct Form {
    /// A summary of the syntax, in which capitalized words are placeholders and brackets mark
    /// optional parts.
    pub syntax: &'static str,
    pub help: &'static str,
    /// A valid line.
    pub example: &'static str,
    pub(crate) parser: FormParser,
}

impl Form {
    /// The command's first word.
    pub fn name(&self) -> &'static str {
        self.syntax.split(' ').next().unwrap_or_default()
    }
}

const fn form(
    syntax: &'static str,
    help: &'static str,
    example: &'static str,
    parse: ParseFn<Command>,
) -> Form {
    Form { syntax, help, example, parser: FormParser::Command(parse) }
}

/// The output of `help`: one line for each command.
pub fn help_lines() -> impl Iterator<Item = String> {
    GRAMMAR.iter().map(|form| format!("{} : {}", form.syntax, form.help))
}

/// All commands, in the order in which `help` lists them.
pub const GRAMMAR: &[Form] = &[
    form("cluster SIZE [seed NUMBER]", "starts a new cluster", "cluster 5 seed 42", cluster),
    Form {
        syntax: "logs TERM... [/ TERM...]...",
        help: "starts a new Basic Raft cluster and runs elections and writes until its logs \
            contain these terms; use `-` for an empty log, and add `down` to kill a node",
        example: "logs 5 6 7 / 5 8 / 5 8",
        parser: FormParser::WholeLine(logs::logs),
    },
    form(
        "set KEY VALUE [ttl TIME [real]] [if revision NUMBER] [if value VALUE] [via NODE] [once] [&]",
        "writes a value, which expires if it has a `ttl`; `if revision 0` only creates a missing \
         key; add `once` to stop the client from retrying, or `&` to continue without waiting for \
         the response",
        "set color blue via n2",
        |input| requests::from_user(requests::set, input),
    ),
    form(
        "get KEY [from NODE] [linearizable|lease|leader|stale] [&]",
        "reads a key",
        "get color from n3 stale",
        |input| requests::from_user(requests::get, input),
    ),
    form(
        "delete KEY [if revision NUMBER] [if value VALUE] [via NODE] [once] [&]",
        "deletes a key",
        "delete color",
        |input| requests::from_user(requests::delete, input),
    ),
    form(
        "cas KEY OLD NEW [via NODE] [once] [&]",
        "sets a key to NEW, but only if its current value is OLD",
        "cas color blue green",
        |input| requests::from_user(requests::cas, input),
    ),
    form(
        "txn [if KEY revision NUMBER|if KEY value VALUE]... [set KEY VALUE [ttl TIME [real]]|delete KEY]... \
         [via NODE] [once] [&]",
        "makes all of the changes if all of the conditions hold, and otherwise makes none",
        "txn if a revision 0 set a 50 set b 50",
        |input| requests::from_user(requests::txn, input),
    ),
    form(
        "renew KEY revision NUMBER [via NODE] [once] [&]",
        "restarts a key's lifetime, but only if the key still has this revision",
        "renew lock revision 2",
        |input| requests::from_user(requests::renew, input),
    ),
    form(
        "watch KEY [revision NUMBER] [wait TIME] [via NODE] [&]",
        "reads a key once its revision differs from NUMBER, or from its current one; after \
         waiting for 10s or TIME, it reads the unchanged key",
        "watch color revision 0 wait 2s",
        |input| requests::from_user(requests::watch, input),
    ),
    form(
        "expire KEY since INDEX [and KEY since INDEX]... [via NODE]",
        "ends the lifetime that started with entry INDEX, unless the key was written or renewed \
         later; this is how the Kvorum server records that a `real` lifetime is over",
        "expire lock since 2",
        requests::expire,
    ),
    form(
        "as CLIENT REQUEST",
        "sends a request such as `set` or `get` as a client that you've added with `client`, or as \
         one of c1 to c100, which have no cards; each client has its own session",
        "as c2 set color blue",
        requests::from_named_client,
    ),
    form(
        "curl [-X METHOD] URL",
        "sends the same request that curl would send to this URL",
        "curl \"http://localhost:8080/get?key=color\"",
        requests::curl,
    ),
    form(
        "add NODE [learner] [&]",
        "starts a node and adds it to the cluster; it becomes a voter once it has caught up, \
         unless you add `learner`",
        "add n6",
        members::add,
    ),
    form(
        "members NODE... [via NODE] [&]",
        "replaces the current voters with these nodes",
        "members n1 n2 n6",
        members::members,
    ),
    form(
        "remove NODE [via NODE] [&]",
        "removes a node from the cluster",
        "remove n2",
        members::remove,
    ),
    form(
        "demote NODE [via NODE] [&]",
        "turns a voter into a learner; use `add` to make it a voter again",
        "demote n3",
        members::demote,
    ),
    form(
        "kill NODE...|all [torn]",
        "crashes a node immediately; add `torn` to crash it in the middle of a disk write; if any \
         listed node can't be killed, none of them are",
        "kill n1 torn",
        machines::kill,
    ),
    form("wipe NODE...|all", "crashes a node and erases its disk", "wipe n1", |input| {
        machines::on_nodes("wipe", Action::Wipe, |_| true, input)
    }),
    form(
        "restart NODE...|all",
        "restarts a node from the data on its disk",
        "restart n1",
        |input| {
            machines::on_nodes("restart", Action::Restart, |status| status == Status::Down, input)
        },
    ),
    form(
        "pause NODE...|all",
        "freezes a node's process without clearing its memory",
        "pause n1",
        |input| {
            machines::on_nodes("pause", Action::Pause, |status| status == Status::Running, input)
        },
    ),
    form("resume NODE...|all", "lets a paused node continue", "resume n1", |input| {
        machines::on_nodes("resume", Action::Resume, |status| status == Status::Paused, input)
    }),
    form(
        "partition NODE... [| NODE...]...",
        "splits the network into groups; any nodes you don't list form a group of their own",
        "partition n1 n2 | n3 n4 n5",
        network::partition,
    ),
    form("heal", "restores all links", "heal", |_| {
        Ok(Command::Act { action: Action::Heal, background: false })
    }),
    form(
        "cut NODE ->|<-> NODE",
        "cuts a link in one or both directions",
        "cut n1 -> n3",
        network::cut,
    ),
    form("mend NODE ->|<-> NODE", "restores a link", "mend n1 -> n3", network::mend),
    form(
        "network [latency TIME[..TIME]] [loss PERCENT] [duplicate PERCENT]",
        "sets the latency, loss rate, or duplication rate of all links",
        "network latency 5ms..15ms loss 10% duplicate 2%",
        network::network,
    ),
    form(
        "link NODE ->|<-> NODE [latency TIME[..TIME]] [loss PERCENT] [duplicate PERCENT]",
        "sets the latency, loss rate, or duplication rate of one link, in one or both directions",
        "link n1 -> n3 latency 100ms",
        network::link,
    ),
    form(
        "disk NODE fsync TIME | disk NODE full|failing|lies|ok",
        "sets how long each disk write takes, or makes the disk fail; a `full` or `failing` disk \
         rejects writes, which stops the node, and a disk that `lies` confirms writes but loses \
         them in a crash",
        "disk n2 fsync 40ms",
        machines::disk,
    ),
    form(
        "clock NODE [rate NUMBER] [offset TIME]",
        "makes a node's clock run fast or slow, or show the wrong time",
        "clock n3 rate 1.2",
        machines::clock,
    ),
    form(
        "cpu NODE TIME",
        "sets how long a node takes to process each event",
        "cpu n2 5ms",
        machines::cpu,
    ),
    form("transfer NODE", "transfers leadership to a node", "transfer n2", |input| {
        machines::on_node(Action::Transfer, input)
    }),
    form(
        "snapshot NODE | snapshot every NUMBER [chunk BYTES] | snapshot off [chunk BYTES]",
        "takes a snapshot now, or sets the number of entries between automatic snapshots; `chunk` \
         limits how many bytes of a snapshot are sent in each message",
        "snapshot n1",
        settings::snapshot,
    ),
    form(
        "timing [election TIME..TIME] [heartbeat TIME] [batch NUMBER] [session TIME] [drift \
         PERCENT]",
        "sets the election timeout, the heartbeat interval, the maximum number of entries per \
         message, how long idle client sessions last, and how much clock drift leases tolerate",
        "timing election 150ms..300ms heartbeat 50ms batch 64",
        settings::timing,
    ),
    form(
        "revision-offset NUMBER",
        "makes the revision of each later write this much higher than its log index, as in a \
         restored store",
        "revision-offset 1000",
        settings::revision_offset,
    ),
    form(
        "rule RULE on|off",
        "turns one of Raft's rules on or off",
        "rule step-down off",
        settings::rule,
    ),
    form(
        "raft paper|default",
        "switches between the default rules and Basic Raft (as in Figure 2 of the paper), which \
         leaves out pre-vote, check-quorum, leader stickiness, and the no-op entry",
        "raft paper",
        settings::raft,
    ),
    form(
        "hold all|elections|off",
        "holds timers and messages between nodes until you trigger them with `timeout` and \
         `deliver`; `elections` holds only the election timers",
        "hold all",
        settings::hold,
    ),
    form(
        "timeout NODE",
        "fires a node's election timer, or a leader's heartbeat timer if it's being held",
        "timeout n3",
        |input| machines::on_node(Action::Timeout, input),
    ),
    form(
        "drop MESSAGE NODE -> NODE | drop mNUMBER",
        "drops the oldest matching message, or the message with this number",
        "drop RequestVote n1 -> n3",
        |input| network::message_action(MessageAction::Drop, input),
    ),
    form(
        "delay MESSAGE NODE -> NODE TIME | delay mNUMBER TIME",
        "makes a message arrive later",
        "delay m17 50ms",
        network::delay,
    ),
    form(
        "duplicate MESSAGE NODE -> NODE | duplicate mNUMBER",
        "sends a copy of a message",
        "duplicate AppendEntries n1 -> n3",
        |input| network::message_action(MessageAction::Duplicate, input),
    ),
    form(
        "deliver MESSAGE NODE -> NODE | deliver mNUMBER",
        "delivers a message now, or as soon as its sender finishes the disk write that the message \
         depends on",
        "deliver m17",
        |input| network::message_action(MessageAction::Deliver, input),
    ),
    form(
        "chaos PERCENT | chaos off",
        "injects random faults based on the seed; the higher the percentage, the more often they \
         occur",
        "chaos 30%",
        settings::chaos,
    ),
    form(
        "clients NUMBER keys NUMBER writes PERCENT every TIME [reads \
         linearizable|lease|leader|stale] | clients off",
        "starts or stops background clients that send random requests",
        "clients 5 keys 3 writes 50% every 20ms",
        settings::clients,
    ),
    form(
        "client NAME add|remove|pause|resume|kill|restart|cut|mend|unlock|stop | client NAME rename \
         NAME | client NAME beside NODE | client NAME increment KEY [times NUMBER] [retry] | \
         client NAME lock KEY [ttl TIME] | client NAME write KEY VALUE [fenced] | client NAME \
         watch KEY [KEY] | client NAME transfer KEY KEY NUMBER [atomic]",
        "adds a client with a name and a card, interrupts it, or starts one of its routines; `cut` \
         cuts it off from all nodes, and `beside` puts it on a node's side of any partition",
        "client Ada increment counter retry",
        actors::client,
    ),
    form(
        "program [NODE...] TEXT | program [NODE...] example EXAMPLE",
        "replaces the built-in Raft with your own program or an example, either on the listed \
         nodes or on all of them",
        "program n1 n2 \"({ start(node) { node.log('hello') } })\"",
        settings::program,
    ),
    form(
        "at TIME [EVENTS] COMMAND",
        "waits until TIME and then runs the command; EVENTS is the number of events up to that \
         point, and is only used in recordings",
        "at 1500ms 120 kill n1",
        at,
    ),
    form(
        "wait TIME | wait leader|idle|agree|commit INDEX [on all]|until EXPECTATION [for at most \
         TIME]",
        "waits for a fixed time or until a condition is met; a condition times out after one \
         minute unless you set another limit with `for at most`",
        "wait commit 3 on all for at most 5s",
        |input| wait(input).map(Command::Wait),
    ),
    form(
        "expect NODE leads|follows|is candidate|is down|is paused|is removed | [not] leader NODE \
         | no leader | term TERM [on NODE|all] | vote NODE on NODE|all | no vote on NODE|all | \
         value KEY VALUE on NODE|all | no value KEY on NODE|all | commit [at least|at most] INDEX \
         on NODE|all | log TERM... on NODE | snapshot INDEX on NODE|all | members NODE... [on \
         NODE|all] | learners NODE... [on NODE|all] | no learners [on NODE|all] | lease NODE | no \
         lease NODE | memory FIELD VALUE on NODE|all | agree [on NODE...] | answer \
         ok|not-found|mismatch|none|value VALUE | holds | linearizable | violates PROPERTY | \
         client NAME \
         idle|paused|down|outdated|read|saved|conflict|holding|waiting|lost|released|watching|debited|unsure | \
         count \
         leaders|terms-with-leader|terms-without-leader|overwritten-entries|acknowledged-writes|writes-since-election|slow-writes|failed-writes|stale-reads \
         [at least|at most] NUMBER",
        "checks that something is true right now; `count` checks how often something has happened \
         since the run began",
        "expect value color blue on n3",
        |input| expect(input).map(Command::Expect),
    ),
    form(
        "repeat TIMES { COMMAND [; COMMAND]... }",
        "runs a sequence of commands several times",
        "repeat 5 { kill n1; wait 200ms; restart n1; wait leader }",
        repeat,
    ),
    form(
        "why NODE term|vote|role|commit | why NODE entry INDEX | why NODE key KEY",
        "explains how a node reached its current state (console only)",
        "why n2 term",
        |input| question(input).map(Command::Why),
    ),
    form("help", "lists all commands", "help", |_| Ok(Command::Help)),
];

#[cfg(test)]
mod tests {
    use kvorum_sim::check::Metric;

    use super::*;

    #[test]
    fn every_example_parses_and_uses_its_command() {
        for form in GRAMMAR {
            let parsed = crate::parse_line(form.example);
            assert!(parsed.as_ref().is_ok_and(Option::is_some), "{}: {parsed:?}", form.example);
            assert_eq!(form.example.split(' ').next(), Some(form.name()));
        }
    }

    #[test]
    fn the_syntax_of_expect_lists_every_metric() {
        let expect = GRAMMAR.iter().find(|form| form.name() == "expect").unwrap();
        let (_, counted) = expect.syntax.split_once("| count ").unwrap();

        let names: Vec<&str> = Metric::TABLE.iter().map(|(name, _)| *name).collect();
        assert_eq!(counted, format!("{} [at least|at most] NUMBER", names.join("|")));
    }

    /// The command's action, if it has one. Only actions are printed back as lines.
    fn action(command: &Command) -> Option<&Action> {
        match command {
            Command::Act { action, .. } | Command::At { action, .. } => Some(action),
            _ => None,
        }
    }

    #[test]
    fn every_example_action_survives_printing_and_parsing() {
        let parse = |line: &str| crate::parse_command(line).ok().flatten();

        let mut without_action = Vec::new();
        for form in GRAMMAR {
            let command = crate::parse_line(form.example).unwrap().expect(form.example);
            let Some(action) = action(&command) else {
                without_action.push(form.name());
                continue;
            };

            let reparsed = parse(&action.to_string());
            let expected = Command::Act { action: action.clone(), background: false };
            assert_eq!(reparsed, Some(expected), "`{action}`, from `{}`", form.example);
        }

        // Only these commands were skipped, because their examples aren't a single action.
        assert_eq!(
            without_action,
            ["cluster", "logs", "curl", "raft", "wait", "expect", "repeat", "why", "help"],
            "these rows, in the table's order, are not one action"
        );
    }

    #[test]
    fn command_names_are_unique() {
        let names: std::collections::BTreeSet<&str> = GRAMMAR.iter().map(Form::name).collect();
        assert_eq!(names.len(), GRAMMAR.len());
    }
}
