//! Runs scripts of the common language on a real cluster, in real time.
//!
//! The scripts of `tests/real` pass here and on a simulated cluster.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use kvorum_raft::store::ClientId;
use kvorum_script::{Answers, Command, Condition, CurlAnswer, Expect, Wait, parse_script};
use kvorum_sim::cluster::{Action, Answer};
use kvorum_trace::trace;
use kvorum_trace::trace::System;
use tokio::time::{Instant, timeout_at};

use super::{Journal, Live};

/// How long an expectation may take to be met: observations lag behind the real cluster.
const EXPECT_TIMEOUT: Duration = Duration::from_secs(15);

/// A sink for output lines.
pub(super) type OutputSink = Arc<dyn Fn(String) + Send + Sync>;

/// Executes script commands on a real cluster.
#[derive(Clone)]
pub struct LiveScriptRunner {
    cluster: Arc<dyn Live>,
    answers: Arc<Mutex<Answers>>,
    print: OutputSink,
}

/// Parses a script into commands with their line numbers. Fails at the first line that is invalid or that `system` does
/// not support.
pub fn read_script(text: &str, system: System) -> Result<Vec<(usize, Command)>> {
    let commands = parse_script(text).map_err(|mistake| anyhow!("{mistake}"))?;
    for (line, command) in &commands {
        let checked = system.check_command(command);
        if text.trim().contains('\n') {
            checked.with_context(|| format!("line {line}"))?
        } else {
            checked?
        }
        let words = text.lines().nth(line - 1).unwrap_or_default();
        if matches!(command, Command::Cluster(..)) && words.contains("seed") {
            bail!("line {line}: a real cluster has no seed, so its run can't be repeated");
        }
    }
    Ok(commands)
}

impl LiveScriptRunner {
    pub fn new(cluster: Arc<dyn Live>, print: OutputSink) -> Self {
        Self { cluster, answers: Arc::default(), print }
    }

    /// Runs console input, up to the first line that fails.
    pub async fn run(&self, text: &str) -> Result<()> {
        let commands = read_script(text, self.cluster.journal().system())?;
        let has_lines = commands.len() > 1;
        for (line, command) in commands {
            if matches!(command, Command::Cluster(..)) {
                bail!("a new real cluster can only be started in the terminal");
            }
            let done = self.execute(&command).await;
            if has_lines { done.with_context(|| format!("line {line}"))? } else { done? }
        }
        Ok(())
    }

    async fn execute(&self, command: &Command) -> Result<()> {
        match command {
            Command::Act { action, background: true } => {
                let (script, action) = (self.clone(), action.clone());
                // The result is dropped; a later command can check the client's answer.
                tokio::spawn(async move { script.act(&action).await });
            }
            Command::Act { action, .. } => self.act(action).await?,
            Command::Together(actions) => {
                for action in actions {
                    self.cluster.act(action).await?;
                }
            }
            Command::Curl(curl) => {
                let operation = curl.call.clone().map_err(|answer| anyhow!("{}", answer.body))?;
                let action = Action::Request { client: ClientId::YOU, operation, via: curl.via };
                if let Some(told) = self.cluster.act(&action).await? {
                    CurlAnswer::from_answer(&Answer::from(&told))
                        .lines()
                        .into_iter()
                        .for_each(|line| (self.print)(line));
                }
            }
            Command::Wait(Wait::For(span)) => {
                tokio::time::sleep(Duration::from_micros(span.as_micros())).await;
            }
            Command::Wait(Wait::Until { condition, at_most }) => {
                let limit = at_most.unwrap_or(Wait::LIMIT);
                let limit = Duration::from_micros(limit.as_micros());
                self.wait(condition, limit).await.with_context(|| {
                    format!("waited {} s for {condition}, which did not happen", limit.as_secs())
                })?;
            }
            Command::Expect(expect) => {
                let is_decided =
                    matches!(expect, Expect::Answer(_) | Expect::Holds | Expect::Linearizable);
                let limit = if is_decided { Duration::ZERO } else { EXPECT_TIMEOUT };
                self.wait(&Condition::Met(expect.clone()), limit)
                    .await
                    .context("not as expected")?;
            }
            Command::Repeat(repeat) => {
                for command in repeat.all() {
                    Box::pin(self.execute(command)).await?;
                }
            }
            Command::Unresolved(unresolved) => {
                let (leader, servers) =
                    self.cluster.journal().look(|it| (it.leader(), it.servers().collect()));
                let command = unresolved
                    .resolve_for(leader, servers)
                    .map_err(|nobody| anyhow!("{nobody}"))?;
                self.cluster.journal().system().check_command(&command)?;
                Box::pin(self.execute(&command)).await?;
            }
            // `read_script` has refused the others.
            Command::Cluster(..) | Command::At { .. } | Command::Why(_) | Command::Help => {}
        }
        Ok(())
    }

    async fn act(&self, action: &Action) -> Result<()> {
        self.answers().did(action);
        let told = self.cluster.act(action).await?;
        match (told, action) {
            (Some(told), Action::Request { client, .. }) => {
                let answer = Answer::from(&told);
                self.answers().ended(*client, &answer);
                (self.print)(answer.to_string());
            }
            _ => (self.print)(format!("done: {action}")),
        }
        Ok(())
    }

    fn answers(&self) -> std::sync::MutexGuard<'_, Answers> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until `condition` holds. The error describes the state that was observed when the wait timed out.
    async fn wait(&self, condition: &Condition, limit: Duration) -> Result<()> {
        let until = Instant::now() + limit;
        let mut news = self.cluster.journal().listen();
        loop {
            news.borrow_and_update();
            let answer = self.answers().of_last_asker().cloned();
            let met = self.cluster.journal().look(|it| it.check(condition, answer.as_ref()));
            let Err(unmet) = met else { return Ok(()) };
            if timeout_at(until, news.changed()).await.is_err() {
                bail!("{unmet}");
            }
        }
    }
}

/// Prints events as sentences, as `kvorum run` does for a simulated cluster.
struct EventPrinter {
    cluster: kvorum_trace::Cluster,
    read: usize,
}

impl EventPrinter {
    fn tell(&mut self, journal: &Journal) {
        let (text, read) = journal.after(self.read);
        self.read = read;
        for event in trace::read(&text).unwrap_or_default() {
            self.cluster.apply(&event);
            for fact in self.cluster.facts().iter().filter(|fact| !fact.what.is_detail()) {
                println!("  {} {}", fact.at, fact.what);
            }
        }
    }
}

/// Runs a whole script on a fresh cluster, and prints the events.
///
/// Fails at the first line that is invalid, can't be performed, or has an unmet expectation. Also fails if a property
/// is broken, unless the script expects a violation.
pub async fn run_script(cluster: Arc<impl Live>, text: &str) -> Result<()> {
    let commands = read_script(text, cluster.journal().system())?;
    let mut story = EventPrinter { cluster: kvorum_trace::Cluster::default(), read: 0 };
    let script = LiveScriptRunner::new(cluster, Arc::new(|line| println!("  {line}")));
    let expects_violation =
        commands.iter().any(|(_, it)| matches!(it, Command::Expect(Expect::Violates(_))));
    for (number, command) in commands {
        println!("  > {}", text.lines().nth(number - 1).unwrap_or_default().trim());
        let done = script.execute(&command).await;
        story.tell(script.cluster.journal());
        done.with_context(|| format!("line {number}"))?;
    }
    if expects_violation {
        return Ok(());
    }
    script.wait(&Condition::Met(Expect::Holds), Duration::ZERO).await
}
