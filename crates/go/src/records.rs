//! Turns the outputs of a step into the node's new memory and its effects.
//!
//! A record is a JSON array whose first item is its kind. [`StepReader::read_record`] and
//! [`StepReader::read_state`] list them.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_program::ProgramValue::{self, List, Null, Text};
use kvorum_program::module::{APPLIED, HIDDEN, MISTAKE, ModuleRef, Part, SNAPSHOT_END, STALE};
use kvorum_program::{Context, Effect, EffectKind, Event, Failure, StepOutput};
use kvorum_raft::NodeId;
use kvorum_raft::store::Value;

use crate::command::{entry, unescaped};
use crate::json::{self, number};
use crate::memory::{FIELD_NAMES, Fields, NO_SNAPSHOTS, OWN_COMMIT};
use crate::module::Manifest;
use crate::wasi::Output;
use crate::{crash, maelstrom};

/// A node's one timer, which runs out when a goroutine wakes up or a call times out.
const TIMER: &str = "sleep";

/// Goroutines wake up late by at most so many microseconds. Otherwise nodes with the same timeouts
/// would stay in step for ever.
const MAX_JITTER: u64 = 500;

/// Fields of the hidden record: when the timer runs out, and when the harness wants a step.
const DEADLINE: &str = "deadline";
const ALARM: &str = "alarm";
/// The last saved snapshot, in base64.
const SNAPSHOT: &str = "snapshot";

pub(crate) struct StepReader<'a> {
    module: ModuleRef,
    manifest: &'a Manifest,
    context: &'a Context,
    event: &'a Event,
    visible: Fields,
    hidden: Fields,
    pub(crate) effects: Vec<Effect>,
    /// The lines that the node has reached for the first time.
    pub(crate) reached: Vec<u32>,
    failed: Option<Failure>,
}

impl<'a> StepReader<'a> {
    pub(crate) fn new(
        module: ModuleRef,
        manifest: &'a Manifest,
        (context, event): (&'a Context, &'a Event),
        memory: Option<&ProgramValue>,
        mut hidden: Fields,
    ) -> Self {
        hidden.remove(MISTAKE);
        let mut visible = Fields::of(memory);
        if let Event::Start { saved } = event
            && module.part != Part::LinKv
        {
            let on_disk = saved.as_ref().and_then(|saved| saved.get(HIDDEN)?.as_list());
            if let Some([_, snapshot]) = on_disk {
                hidden.set(SNAPSHOT, snapshot.clone());
            }
            // The order of the fields is the same in every node.
            visible.set("state", Null);
            visible.set("currentTerm", Null);
        }
        let (effects, reached) = (Vec::new(), Vec::new());
        Self { module, manifest, context, event, visible, hidden, effects, reached, failed: None }
    }

    /// Whether the node's timer was made to run out before its time.
    pub(crate) fn is_hurried(hidden: &Fields, context: &Context, event: &Event) -> bool {
        matches!(event, Event::Timer { .. })
            && hidden.whole(DEADLINE) > Some(context.now.as_micros())
    }

    pub(crate) fn fail(&mut self, failure: impl FnOnce() -> Failure) {
        self.failed.get_or_insert_with(failure);
    }

    pub(crate) fn read(&mut self, output: Output) {
        match output {
            Output::Print(line, text) => self.act(line, EffectKind::Log(text.into())),
            Output::Message(line, text) => match maelstrom::effect(self.names(), &text) {
                Ok(Some(does)) => self.act(line, does),
                Ok(None) => {}
                Err(why) => self.fail(|| crash::failure(line, why)),
            },
            Output::Record(line, text) => {
                let record = json::parse(&text).unwrap_or_default();
                let understood = match record.as_list() {
                    Some([Text(kind), items @ ..]) => self.read_record(line, kind, items),
                    _ => None,
                };
                if understood.is_none() {
                    self.fail(|| crash::failure(0, "its module wasn't built by Kvorum"));
                }
            }
        }
    }

    fn names(&self) -> maelstrom::Names<'_> {
        maelstrom::Names::new(self.module, self.context)
    }

    fn act(&mut self, line: u32, does: EffectKind) {
        self.effects.push(Effect { line, does });
    }

    fn read_record(&mut self, line: u32, kind: &str, items: &[ProgramValue]) -> Option<()> {
        let small = |value: &ProgramValue| u32::try_from(value.as_whole()?).ok();
        match (kind, items) {
            ("reached", []) => self.reached.push(line),
            ("send", [to, wire, message, reports_loss @ ..]) => {
                let mut fields = Fields::of(Some(message));
                if let Some(List(entries)) = message.get("entries") {
                    fields.splice("entries", 0, entries.iter().map(entry));
                }
                let hidden = [wire].into_iter().chain(reports_loss).cloned();
                let message = fields.with_hidden(List(hidden.collect()));
                self.act(line, EffectKind::Send { to: node(to)?, message });
            }
            ("answer", [id, value @ ..]) => {
                let before =
                    value.first().and_then(|value| Value::new(unescaped(value.as_str()?)).ok());
                self.act(line, EffectKind::Reply { id: id.as_whole()?, before });
            }
            ("redirect", [id, to]) => {
                self.act(line, EffectKind::Redirect { id: id.as_whole()?, to: node(to) });
            }
            ("save", [state, snapshot, promises @ ..]) => {
                self.save(line, state, snapshot, promises)
            }
            ("alarm", [at]) => self.hidden.set(ALARM, at.clone()),
            ("mistake", [words, List(stack)]) => {
                let line = stack
                    .iter()
                    .find_map(|place| self.manifest.line_of(place.as_str()?))
                    .unwrap_or(line);
                self.hidden.set(MISTAKE, List([number(line.into()), words.clone()].into()));
            }
            ("busy", [line]) if self.module.is_strict => {
                let line = small(line)?;
                self.fail(|| crash::failure(line, crash::BUSY_LOOP));
            }
            ("busy", [line]) => {
                let place = self.manifest.listing.place(small(line)?)?;
                let words = format!("{place}: {}. Kvorum added a sleep.", crash::BUSY_LOOP);
                self.act(small(line)?, EffectKind::Log(words.into()));
            }
            ("fail", [line, Text(why)]) => {
                let line = small(line)?;
                self.fail(|| crash::failure(line, why.clone()));
            }
            ("refuse", [Text(why)]) => {
                self.fail(|| crash::failure(0, format!("{}: {why}", crash::NOT_UNDERSTOOD)));
            }
            ("stuck", [Text(function), waited, lock, Text(stacks)]) => {
                let stuck = (&**function, waited.as_whole()?, small(lock)?);
                let failure = crash::deadlock(self.manifest, stuck, stacks);
                self.fail(|| failure);
            }
            _ => self.read_state(kind, items)?,
        }
        Some(())
    }

    fn read_state(&mut self, kind: &str, items: &[ProgramValue]) -> Option<()> {
        let place = |value: &ProgramValue| usize::try_from(value.as_whole()?).ok();
        match (kind, items) {
            ("fields", [names]) => self.hidden.set(FIELD_NAMES, names.clone()),
            ("noSnapshots", []) => self.hidden.set(NO_SNAPSHOTS, ProgramValue::Bool(true)),
            ("stale", [is_stale]) => self.hidden.set(STALE, is_stale.clone()),
            ("role", [role, term]) => {
                self.visible.set("state", role.clone());
                self.visible.set("currentTerm", term.clone());
            }
            ("vote", [peer]) => self.visible.set("votedFor", name(peer)),
            ("log", [kept, List(entries)]) => {
                self.visible.splice("log", place(kept)?, entries.iter().map(entry));
            }
            ("snapshotEnd", [index]) => self.hidden.set(SNAPSHOT_END, index.clone()),
            ("commit", [index]) => self.hidden.set(OWN_COMMIT, index.clone()),
            ("indexes", [Text(field), List(indexes)]) if indexes.is_empty() => {
                self.visible.remove(field)
            }
            ("indexes", [Text(field), List(indexes)]) => {
                let names = (1..).map(|number| NodeId(number).to_string().into());
                self.visible
                    .set(field, ProgramValue::Record(names.zip(indexes.to_vec()).collect()));
            }
            ("applied", [kept, List(commands)]) => {
                self.hidden.splice(APPLIED, place(kept)?, commands.to_vec());
                self.visible.set("lastApplied", number(self.hidden.list(APPLIED).len() as u64));
                if place(kept)? == 0 {
                    self.visible.set("store", ProgramValue::record([]));
                }
            }
            ("store", [Text(key), value @ ..]) => {
                let mut store = Fields::of(self.visible.get("store"));
                match value.first().and_then(ProgramValue::as_str) {
                    Some(value) => {
                        store.set(&unescaped(key), ProgramValue::text(&unescaped(value)))
                    }
                    None => store.remove(&unescaped(key)),
                }
                self.visible.set("store", store.into_record());
            }
            _ => return None,
        }
        Some(())
    }

    /// The disk gets the bytes, and beside them what the node knew when it saved them. `snapshot`
    /// is null if it is unchanged.
    fn save(
        &mut self,
        line: u32,
        state: &ProgramValue,
        snapshot: &ProgramValue,
        promises: &[ProgramValue],
    ) {
        if *snapshot != Null {
            self.hidden.set(SNAPSHOT, snapshot.clone());
        }
        let mut saved = Fields::default();
        if let [term, vote] = promises {
            saved.set("currentTerm", term.clone());
            saved.set("votedFor", name(vote));
        }
        if let Some(log) = self.visible.get("log") {
            saved.set("log", log.clone());
        }
        let bytes =
            List([state.clone(), self.hidden.get(SNAPSHOT).cloned().unwrap_or_default()].into());
        self.act(line, EffectKind::Save(saved.with_hidden(bytes)));
    }

    /// `wake` is when the first goroutine wakes up.
    pub(crate) fn finish(mut self, wake: Option<Time>) -> StepOutput {
        if let Some(relayed) = maelstrom::relayed_answer(self.event) {
            self.act(0, relayed);
        }
        self.show_commit();
        self.set_timer(wake);
        let Self { visible, hidden, effects, failed, .. } = self;
        StepOutput { memory: visible.with_hidden(hidden.into_record()), effects, failed }
    }

    /// Figure 2, followed to the letter, can lower a follower's commit index, and many labs let it
    /// run ahead of the log. Neither does harm.
    fn show_commit(&mut self) {
        let is_stale = self.hidden.get(STALE) == Some(&ProgramValue::Bool(true));
        if is_stale || self.visible.get("log").is_none() {
            return;
        }
        let own = self.hidden.get(OWN_COMMIT).and_then(json::integer);
        let Some((own, offset)) = own.zip(self.module.numbering.commit_index) else { return };
        let own = u64::try_from(own.saturating_add(offset.into())).unwrap_or(0);
        let shown = self.visible.whole("commitIndex");
        let index = shown.max(Some(own.min(self.visible.list("log").len() as u64)));
        if index != shown {
            self.visible.set("commitIndex", number(index.unwrap_or(0)));
        }
    }

    fn set_timer(&mut self, wake: Option<Time>) {
        let jitter =
            |at: u64| Digest(self.context.id.0.into()).then(&at.to_le_bytes()).0 % MAX_JITTER;
        let wake = wake.map(Time::as_micros).map(|at| at + jitter(at));
        let deadline = wake.into_iter().chain(self.hidden.whole(ALARM).filter(|at| *at > 0)).min();
        if deadline == self.hidden.whole(DEADLINE) && !matches!(self.event, Event::Timer { .. }) {
            return;
        }
        self.hidden.set(DEADLINE, deadline.map_or(Null, number));
        let (name, now) = (TIMER.into(), self.context.now);
        let effect = match deadline {
            Some(at) => EffectKind::SetTimer { name, after: Time::from_micros(at).since(now) },
            None => EffectKind::StopTimer { name },
        };
        self.act(0, effect);
    }
}

/// The node for a peer's number; `None` for -1.
fn node(peer: &ProgramValue) -> Option<NodeId> {
    u32::try_from(peer.as_whole()?).ok()?.checked_add(1).map(NodeId)
}

fn name(peer: &ProgramValue) -> ProgramValue {
    node(peer).map_or(Null, |node| ProgramValue::text(&node.to_string()))
}
