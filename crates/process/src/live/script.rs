//! Runs scripts of the common language on a real cluster, in real time.
//!
//! The scripts of `tests/data/real` pass here and on a simulated cluster.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::FutureExt;
use kvorum_script::{Answers, Command, Condition, Expect, Interpreter, Step, Wait, http_answer};
use kvorum_sim::cluster::{Action, Answer};
use kvorum_trace::format;
use kvorum_trace::format::System;
use tokio::time::{Instant, timeout_at};

use super::{Journal, Live};
use crate::lock;

/// How long an expectation may take to be met: observations lag behind the real cluster.
const EXPECT_TIMEOUT: Duration = Duration::from_secs(15);

/// A sink for output lines.
pub(super) type OutputSink = Arc<dyn Fn(String) + Send + Sync>;

/// Executes script commands on a real cluster.
#[derive(Clone)]
pub struct LiveScriptRunner {
    cluster: Arc<dyn Live>,
    answers: Arc<Mutex<Answers>>,
    /// Describes a background action that was refused after its line had ended.
    late_refusal: Arc<Mutex<Option<String>>>,
    print: OutputSink,
}

/// Parses a script. Fails at the first line that is invalid or that `system` does not support.
pub fn read_script(text: &str, system: System) -> Result<Interpreter> {
    let script = Interpreter::parse(text).map_err(|mistake| anyhow!("{mistake}"))?;
    for (line, command) in script.commands() {
        let checked = system.check_command(command);
        if text.trim().contains('\n') {
            checked.with_context(|| format!("line {line}"))?
        } else {
            checked?
        }
        let words = text.lines().nth(line - 1).unwrap_or_default();
        let words = words.split('#').next().unwrap_or_default();
        if matches!(command, Command::Cluster(..)) && words.contains("seed") {
            bail!("line {line}: a real cluster has no seed because its runs aren't reproducible");
        }
    }
    Ok(script)
}

impl LiveScriptRunner {
    pub fn new(cluster: Arc<dyn Live>, print: OutputSink) -> Self {
        Self { cluster, answers: Arc::default(), late_refusal: Arc::default(), print }
    }

    /// Runs console input, up to the first line that fails.
    pub async fn run(&self, text: &str) -> Result<()> {
        let mut script = read_script(text, self.cluster.journal().system())?;
        let has_lines = script.commands().len() > 1;
        loop {
            let done = match self.next_step(&mut script) {
                Ok(None) => return Ok(()),
                Ok(Some(Step::NewCluster(..))) => {
                    bail!("a new real cluster can only be started in the terminal")
                }
                Ok(Some(step)) => self.perform(step).await,
                Err(error) => Err(error),
            };
            if has_lines { done.with_context(|| format!("line {}", script.line()))? } else { done? }
        }
    }

    /// The script's next step. Fails if an alias matches no node, or makes a command that the
    /// system does not support.
    fn next_step(&self, script: &mut Interpreter) -> Result<Option<Step>> {
        let journal = self.cluster.journal();
        script.next_step(|unresolved| {
            let (leader, servers) =
                journal.look(|cluster| (cluster.leader(), cluster.servers().collect()));
            let command =
                unresolved.resolve_for(leader, servers).map_err(|nobody| anyhow!("{nobody}"))?;
            journal.system().check_command(&command)?;
            Ok(command)
        })
    }

    async fn perform(&self, step: Step) -> Result<()> {
        match step {
            Step::Act { action, background: true } => self.act_in_background(action)?,
            Step::Act { action, .. } => self.act(&action).await?,
            Step::ActAll(actions) => {
                for action in &actions {
                    self.cluster.act(action).await?;
                }
            }
            Step::Curl { action, operation } => {
                if let Some(answer) = self.cluster.act(&action).await? {
                    let lines = http_answer(&operation, &Answer::from(&answer)).lines();
                    for line in lines {
                        (self.print)(line);
                    }
                }
            }
            Step::Listed(answer) => (self.print)(answer.body),
            Step::BadCurl(answer) => bail!("{}", answer.body),
            Step::Wait(Wait::For(span)) => {
                tokio::time::sleep(Duration::from_micros(span.as_micros())).await;
            }
            Step::Wait(Wait::Until { condition, at_most }) => {
                let limit = at_most.unwrap_or(Wait::LIMIT);
                let limit = Duration::from_micros(limit.as_micros());
                self.wait(&condition, limit).await.with_context(|| {
                    format!("timed out after waiting {} s for {condition}", limit.as_secs())
                })?;
            }
            Step::Check(expect) => {
                let is_decided =
                    matches!(expect, Expect::Answer(_) | Expect::Holds | Expect::Linearizable);
                let limit = if is_decided { Duration::ZERO } else { EXPECT_TIMEOUT };
                self.wait(&Condition::Met(expect), limit).await.context("not as expected")?;
            }
            // The caller prints lines and starts clusters, and `read_script` has refused `at` and
            // `why`.
            Step::Line(_)
            | Step::NewCluster(..)
            | Step::PassTo { .. }
            | Step::Why(_)
            | Step::Help => return Ok(()),
        }
        lock(&self.late_refusal).take().map_or(Ok(()), |refusal| Err(anyhow!(refusal)))
    }

    /// Starts an action, and does not wait for its end. An immediate refusal fails this line, as in
    /// a simulated cluster. A later one is printed, and fails the line that runs by then.
    fn act_in_background(&self, action: Action) -> Result<()> {
        let (script, label) = (self.clone(), action.label());
        let mut acting = Box::pin(async move { script.act(&action).await });
        if let Some(result) = acting.as_mut().now_or_never() {
            return result;
        }
        let script = self.clone();
        tokio::spawn(async move {
            if let Err(error) = acting.await {
                let refusal = format!("`{label} &` was rejected: {error:#}");
                (script.print)(refusal.clone());
                lock(&script.late_refusal).get_or_insert(refusal);
            }
        });
        Ok(())
    }

    async fn act(&self, action: &Action) -> Result<()> {
        lock(&self.answers).did(action);
        match (self.cluster.act(action).await?, action) {
            (Some(answer), Action::Request { client, .. }) => {
                let answer = Answer::from(&answer);
                lock(&self.answers).ended(*client, &answer);
                (self.print)(answer.to_string());
            }
            _ => (self.print)(format!("done: {action}")),
        }
        Ok(())
    }

    /// Waits until `condition` holds. The error describes the state that was observed when the wait
    /// timed out.
    async fn wait(&self, condition: &Condition, limit: Duration) -> Result<()> {
        let until = Instant::now() + limit;
        let mut news = self.cluster.journal().listen();
        loop {
            news.borrow_and_update();
            let answer = lock(&self.answers).of_last_asker().cloned();
            let met =
                self.cluster.journal().look(|cluster| cluster.check(condition, answer.as_ref()));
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
    offset: usize,
    print: fn(&str),
}

impl EventPrinter {
    fn print_new(&mut self, journal: &Journal) {
        for event in format::read(&journal.read_from(&mut self.offset)).unwrap_or_default() {
            self.cluster.apply(&event);
            for fact in self.cluster.facts().iter().filter(|fact| !fact.what.is_detail()) {
                (self.print)(&format!("{} {}", fact.at, fact.what));
            }
        }
    }
}

/// Runs a whole script on a fresh cluster, and passes each line of output to `print`.
///
/// Fails at the first line that is invalid, can't be performed, or has an unmet expectation. Also
/// fails if a property is broken, unless the script expects a violation.
pub async fn run_script(cluster: Arc<impl Live>, text: &str, print: fn(&str)) -> Result<()> {
    let mut script = read_script(text, cluster.journal().system())?;
    let mut printer = EventPrinter { cluster: kvorum_trace::Cluster::default(), offset: 0, print };
    let runner = LiveScriptRunner::new(cluster, Arc::new(move |line| print(&line)));
    let expects_violation = script
        .commands()
        .iter()
        .any(|(_, command)| matches!(command, Command::Expect(Expect::Violates(_))));
    let first_line = script.commands().front().map(|(line, _)| *line);
    let result = async {
        while let Some(step) = runner.next_step(&mut script)? {
            if let Step::Line(line) = &step {
                // The events of a line are printed once it has ended.
                if Some(script.line()) != first_line {
                    printer.print_new(runner.cluster.journal());
                }
                print(&format!("> {line}"));
            }
            runner.perform(step).await?;
        }
        anyhow::Ok(())
    }
    .await;
    if first_line.is_some() {
        printer.print_new(runner.cluster.journal());
    }
    result.with_context(|| format!("line {}", script.line()))?;
    if expects_violation {
        return Ok(());
    }
    runner.wait(&Condition::Met(Expect::Holds), Duration::ZERO).await
}

#[cfg(test)]
mod tests {
    use futures_util::future::BoxFuture;
    use kvorum_trace::TraceEventKind;
    use kvorum_trace::format::{SystemInfo, TraceAnswer};

    use super::*;

    /// A cluster that refuses requests at once, and all other actions after a moment.
    struct RefusingCluster(Arc<Journal>);

    impl Live for RefusingCluster {
        fn journal(&self) -> &Arc<Journal> {
            &self.0
        }

        fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<TraceAnswer>>> {
            Box::pin(async move {
                if !matches!(action, Action::Request { .. }) {
                    tokio::task::yield_now().await;
                }
                bail!("not today")
            })
        }

        fn end(&self) -> BoxFuture<'_, ()> {
            Box::pin(async {})
        }
    }

    /// Runs a script on a cluster that has broken these properties. Returns its error, and its
    /// output.
    async fn run(broken: &[&str], script: &str) -> (Option<String>, Vec<String>) {
        let journal = Journal::new(SystemInfo { system: System::Etcd, ..SystemInfo::default() });
        for property in broken {
            let (property, sentence) = (property.to_string(), "It broke.".to_string());
            journal.record(TraceEventKind::Violated { property, sentence });
        }
        let (sender, printed) = std::sync::mpsc::channel();
        let print = Arc::new(move |line| sender.send(line).unwrap());
        let runner = LiveScriptRunner::new(Arc::new(RefusingCluster(Arc::new(journal))), print);
        let error = runner.run(script).await.err().map(|error| format!("{error:#}"));
        (error, printed.try_iter().collect())
    }

    #[tokio::test]
    async fn expect_linearizable_fails_only_for_linearizability() {
        assert_eq!(run(&["election-safety"], "expect linearizable").await.0, None);
        assert!(run(&["election-safety"], "expect holds").await.0.is_some());
        let (error, _) = run(&["election-safety", "linearizability"], "expect linearizable").await;
        assert!(error.unwrap().ends_with("the cluster violated linearizability: It broke"));
    }

    #[tokio::test]
    async fn an_expected_violation_that_is_missing_names_the_one_that_happened() {
        let script = "wait until violates linearizability for at most 1ms";
        let error = run(&["election-safety"], script).await.0.unwrap();
        assert!(error.ends_with("the cluster violated election-safety: It broke"), "{error}");
        let error = run(&[], script).await.0.unwrap();
        assert!(error.ends_with("no checked property is violated"), "{error}");
        assert_eq!(run(&["election-safety", "linearizability"], script).await.0, None);
    }

    #[tokio::test]
    async fn a_background_action_that_is_refused_at_once_fails_its_line() {
        let (error, _) = run(&[], "wait 1ms\nset a 1 &\nwait 1ms").await;
        assert_eq!(error.as_deref(), Some("line 2: not today"));
    }

    #[tokio::test]
    async fn a_background_action_that_is_refused_later_is_printed_and_fails_the_script() {
        let (error, printed) = run(&[], "remove n2 &\nwait 200ms").await;
        assert_eq!(printed, ["`remove n2 &` was rejected: not today"]);
        assert_eq!(error, Some(format!("line 2: {}", printed[0])));
    }

    #[test]
    fn a_seed_is_refused_but_not_the_word_in_a_comment() {
        assert!(read_script("cluster 3 # any seed", System::Program).is_ok());
        let refused = read_script("cluster 3 seed 1 # the default", System::Program).unwrap_err();
        assert!(refused.to_string().contains("has no seed"), "{refused}");
    }
}
