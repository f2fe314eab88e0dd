//! Runs scripts on a real cluster, in real time.
//!
//! The language is the same as for simulated clusters, and the scripts in `tests/data/real` pass on
//! both. [`run_script`] runs a whole script, and [`LiveScriptRunner`] runs console input.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::FutureExt;
use kvorum_script::{Answers, Command, Condition, Expect, Interpreter, Step, Wait};
use kvorum_sim::cluster::Action;
use kvorum_trace::format;
use kvorum_trace::format::System;
use tokio::time::{Instant, timeout_at};

use super::{Journal, LiveCluster};
use crate::lock;

/// How long `expect` waits for its condition, since observations lag behind the real cluster.
const EXPECT_TIMEOUT: Duration = Duration::from_secs(15);

/// Receives each line of output.
pub(super) type OutputSink = Arc<dyn Fn(String) + Send + Sync>;

/// Executes script commands on a real cluster.
#[derive(Clone)]
pub struct LiveScriptRunner {
    cluster: Arc<dyn LiveCluster>,
    answers: Arc<Mutex<Answers>>,
    /// The error from a background action that was rejected after its line had finished.
    background_error: Arc<Mutex<Option<String>>>,
    print: OutputSink,
}

/// Parses a script. Fails at the first line that's invalid or that `system` doesn't support.
pub fn parse_script(text: &str, system: System) -> Result<Interpreter> {
    let script = Interpreter::parse(text).map_err(|error| anyhow!("{error}"))?;
    let is_multiline = text.trim().contains('\n');

    for (line, command) in script.commands() {
        let supported = system.check_command(command);
        if is_multiline {
            supported.with_context(|| format!("line {line}"))?
        } else {
            supported?
        }

        if matches!(command, Command::Cluster(..)) && mentions_seed(text, *line) {
            bail!("line {line}: a real cluster has no seed because its runs aren't reproducible");
        }
    }
    Ok(script)
}

/// Whether a line of the script says `seed` outside of a comment. Lines are numbered from 1.
fn mentions_seed(script: &str, line_number: usize) -> bool {
    let line = script.lines().nth(line_number - 1).unwrap_or_default();
    let before_comment = line.split('#').next().unwrap_or_default();
    before_comment.contains("seed")
}

impl LiveScriptRunner {
    pub fn new(cluster: Arc<dyn LiveCluster>, print: OutputSink) -> Self {
        Self { cluster, answers: Arc::default(), background_error: Arc::default(), print }
    }

    /// Runs console input, stopping at the first line that fails. If there are several commands,
    /// the error includes the line number.
    pub async fn run(&self, text: &str) -> Result<()> {
        let mut script = parse_script(text, self.cluster.journal().system())?;
        let has_several_commands = script.commands().len() > 1;

        loop {
            let result = match self.next_step(&mut script) {
                Ok(None) => return Ok(()),
                Ok(Some(Step::NewCluster(..))) => {
                    bail!("a new real cluster can only be started in the terminal")
                }
                Ok(Some(step)) => self.perform(step).await,
                Err(error) => Err(error),
            };

            if has_several_commands {
                result.with_context(|| format!("line {}", script.line()))?
            } else {
                result?
            }
        }
    }

    /// Returns the script's next step, resolving aliases such as `leader` against the cluster's
    /// current state. Fails if an alias matches no node or if the resolved command is unsupported.
    fn next_step(&self, script: &mut Interpreter) -> Result<Option<Step>> {
        let journal = self.cluster.journal();
        script.next_step(|unresolved| {
            let (leader, servers) =
                journal.with_cluster(|cluster| (cluster.leader(), cluster.servers().collect()));
            let command =
                unresolved.resolve_for(leader, servers).map_err(|error| anyhow!("{error}"))?;
            journal.system().check_command(&command)?;
            Ok(command)
        })
    }

    /// Performs one step. It also fails if a background action has been rejected in the meantime.
    async fn perform(&self, step: Step) -> Result<()> {
        match step {
            Step::Act { action, background: true } => self.act_in_background(action)?,
            Step::Act { action, .. } => self.act_and_print(&action).await?,
            Step::ActAll(actions) => {
                for action in &actions {
                    self.cluster.perform_action(action).await?;
                }
            }
            Step::Curl { action, operation } => {
                if let Some(response) = self.cluster.perform_action(&action).await? {
                    for line in response.to_http(&operation).into_lines() {
                        (self.print)(line);
                    }
                }
            }
            Step::Listed(response) => (self.print)(response.into_text()),
            Step::BadCurl(response) => bail!("{}", response.into_text()),
            Step::Wait(Wait::For(duration)) => {
                tokio::time::sleep(Duration::from_micros(duration.as_micros())).await;
            }
            Step::Wait(Wait::Until { condition, at_most }) => {
                let limit = Duration::from_micros(at_most.unwrap_or(Wait::LIMIT).as_micros());
                self.wait_until(&condition, limit).await.with_context(|| {
                    format!("timed out after waiting {} s for {condition}", limit.as_secs_f64())
                })?;
            }
            Step::Check(expect) => self.check_expectation(expect).await?,
            // The caller prints lines and starts clusters, and `parse_script` has already rejected
            // `at` and `why`.
            Step::Line(_)
            | Step::NewCluster(..)
            | Step::PassTo { .. }
            | Step::Why(_)
            | Step::Help => return Ok(()),
        }

        let background_error = lock(&self.background_error).take();
        match background_error {
            Some(message) => Err(anyhow!(message)),
            None => Ok(()),
        }
    }

    /// Checks an `expect` command, giving Kvorum's observations time to catch up if necessary.
    async fn check_expectation(&self, expect: Expect) -> Result<()> {
        // These expectations are about what has already happened, so they don't wait.
        let is_final = matches!(expect, Expect::Answer(_) | Expect::Holds | Expect::Linearizable);
        let limit = if is_final { Duration::ZERO } else { EXPECT_TIMEOUT };
        self.wait_until(&Condition::Met(expect), limit).await.context("not as expected")
    }

    /// Starts an action without waiting for it to finish. If it's rejected right away, this line
    /// fails, as in a simulated cluster. A later rejection fails whichever line is running by then.
    fn act_in_background(&self, action: Action) -> Result<()> {
        let label = action.label();
        let runner = self.clone();
        let mut pending_action = Box::pin(async move { runner.act_and_print(&action).await });
        if let Some(result) = pending_action.as_mut().now_or_never() {
            return result;
        }

        let runner = self.clone();
        tokio::spawn(async move {
            if let Err(error) = pending_action.await {
                let message = format!("`{label} &` was rejected: {error:#}");
                (runner.print)(message.clone());
                lock(&runner.background_error).get_or_insert(message);
            }
        });
        Ok(())
    }

    /// Performs an action and prints its result. A client's response is kept for `expect answer`.
    async fn act_and_print(&self, action: &Action) -> Result<()> {
        lock(&self.answers).did(action);

        match (self.cluster.perform_action(action).await?, action) {
            (Some(response), Action::Request { client, .. }) => {
                let answer = response.answer();
                lock(&self.answers).ended(*client, &answer);
                (self.print)(answer.to_string());
            }
            _ => (self.print)(format!("done: {action}")),
        }
        Ok(())
    }

    /// Waits until `condition` holds, checking it again whenever the journal has new events. On a
    /// timeout, the error describes the last state that was observed.
    async fn wait_until(&self, condition: &Condition, limit: Duration) -> Result<()> {
        let deadline = Instant::now() + limit;
        let journal = self.cluster.journal();
        let mut new_events = journal.subscribe();

        loop {
            // Mark events as seen before checking, so that any later event wakes us up.
            new_events.borrow_and_update();
            let last_response = lock(&self.answers).of_last_asker().cloned();
            let result =
                journal.with_cluster(|cluster| cluster.check(condition, last_response.as_ref()));
            let Err(reason) = result else { return Ok(()) };

            if timeout_at(deadline, new_events.changed()).await.is_err() {
                bail!("{reason}");
            }
        }
    }
}

/// Prints events as sentences, as `kvorum run` does for a simulated cluster.
struct EventPrinter {
    /// The cluster's state as of the last event that was printed.
    cluster: kvorum_trace::Cluster,
    journal_offset: usize,
    print: fn(&str),
}

impl EventPrinter {
    /// Prints what has happened since the previous call, leaving out minor details.
    fn print_new_events(&mut self, journal: &Journal) {
        let new_lines = journal.read_from(&mut self.journal_offset);
        for event in format::read(&new_lines).unwrap_or_default() {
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
/// fails if a property is violated, unless the script expects a violation.
pub async fn run_script(cluster: Arc<impl LiveCluster>, text: &str, print: fn(&str)) -> Result<()> {
    let mut script = parse_script(text, cluster.journal().system())?;
    let mut printer =
        EventPrinter { cluster: kvorum_trace::Cluster::default(), journal_offset: 0, print };
    let runner = LiveScriptRunner::new(cluster, Arc::new(move |line| print(&line)));
    let mut expects_violation = false;
    let first_line = script.commands().front().map(|(line, _)| *line);

    let result = async {
        while let Some(step) = runner.next_step(&mut script)? {
            if let Step::Line(line) = &step {
                // Print the previous line's events before echoing this line.
                if Some(script.line()) != first_line {
                    printer.print_new_events(runner.cluster.journal());
                }
                print(&format!("> {line}"));
            }
            if step.expects_violation() {
                expects_violation = true;
            }
            runner.perform(step).await?;
        }
        anyhow::Ok(())
    }
    .await;

    // Print the last line's events even if it failed.
    if first_line.is_some() {
        printer.print_new_events(runner.cluster.journal());
    }
    result.with_context(|| format!("line {}", script.line()))?;

    if expects_violation {
        return Ok(());
    }
    runner.wait_until(&Condition::Met(Expect::Holds), Duration::ZERO).await
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use futures_util::future::BoxFuture;
    use kvorum_trace::TraceEventKind;
    use kvorum_trace::format::SystemInfo;

    use super::*;
    use crate::live::Response;

    /// A cluster that rejects requests at once, and all other actions after a moment.
    struct RejectingCluster(Arc<Journal>);

    impl LiveCluster for RejectingCluster {
        fn journal(&self) -> &Arc<Journal> {
            &self.0
        }

        fn perform_action<'a>(
            &'a self,
            action: &'a Action,
        ) -> BoxFuture<'a, Result<Option<Response>>> {
            Box::pin(async move {
                if !matches!(action, Action::Request { .. }) {
                    tokio::task::yield_now().await;
                }
                bail!("not today")
            })
        }

        fn shut_down(&self) -> BoxFuture<'_, ()> {
            Box::pin(async {})
        }
    }

    struct ScriptResult {
        error: Option<String>,
        printed: Vec<String>,
    }

    /// Runs a script on a [`RejectingCluster`] that has already violated these properties.
    async fn run_with_violations(violated: &[&str], script: &str) -> ScriptResult {
        let journal = Journal::new(SystemInfo { system: System::Etcd, ..SystemInfo::default() });
        for property in violated {
            let (property, sentence) = (property.to_string(), "It broke.".to_string());
            journal.record(TraceEventKind::Violated { property, sentence });
        }
        let (sender, printed) = std::sync::mpsc::channel();
        let print = Arc::new(move |line| sender.send(line).unwrap());
        let runner = LiveScriptRunner::new(Arc::new(RejectingCluster(Arc::new(journal))), print);
        let error = runner.run(script).await.err().map(|error| format!("{error:#}"));
        ScriptResult { error, printed: printed.try_iter().collect() }
    }

    #[tokio::test]
    async fn expect_linearizable_fails_only_for_linearizability() {
        let other = ["election-safety"];
        assert_eq!(run_with_violations(&other, "expect linearizable").await.error, None);
        assert!(run_with_violations(&other, "expect holds").await.error.is_some());

        let both = ["election-safety", "linearizability"];
        let result = run_with_violations(&both, "expect linearizable").await;
        let error = result.error.unwrap();
        assert!(error.ends_with("the cluster violated linearizability: It broke"), "{error}");
    }

    #[tokio::test]
    async fn waiting_for_a_violation_that_never_happens_reports_what_happened_instead() {
        let script = "wait until violates linearizability for at most 1ms";

        let result = run_with_violations(&["election-safety"], script).await;
        let error = result.error.unwrap();
        assert!(error.ends_with("the cluster violated election-safety: It broke"), "{error}");

        let result = run_with_violations(&[], script).await;
        let error = result.error.unwrap();
        assert!(error.ends_with("no checked property is violated"), "{error}");

        // An additional violation doesn't matter if the expected one happened too.
        let result = run_with_violations(&["election-safety", "linearizability"], script).await;
        assert_eq!(result.error, None);
    }

    #[tokio::test]
    async fn a_violation_fails_a_script_unless_the_script_expects_or_awaits_one() {
        let info = SystemInfo { system: System::Etcd, ..SystemInfo::default() };
        let cluster = Arc::new(RejectingCluster(Arc::new(Journal::new(info))));
        let (property, sentence) = ("one-vote".to_string(), "It broke.".to_string());
        cluster.journal().record(TraceEventKind::Violated { property, sentence });

        for (script, passes) in [
            ("wait 1ms", false),
            ("expect violates one-vote", true),
            ("wait until violates one-vote", true),
            ("repeat 2 { expect violates one-vote }", true),
        ] {
            let result = run_script(Arc::clone(&cluster), script, |_| {}).await;
            assert_eq!(result.is_ok(), passes, "{script}: {result:?}");
        }
    }

    #[tokio::test]
    async fn a_background_action_that_is_rejected_at_once_fails_its_line() {
        let result = run_with_violations(&[], "wait 1ms\nset a 1 &\nwait 1ms").await;

        assert_eq!(result.error.as_deref(), Some("line 2: not today"));
    }

    #[tokio::test]
    async fn a_background_action_that_is_rejected_later_is_printed_and_fails_the_script() {
        let result = run_with_violations(&[], "remove n2 &\nwait 200ms").await;

        expect!["`remove n2 &` was rejected: not today"].assert_eq(&result.printed.join("\n"));
        assert_eq!(result.error, Some(format!("line 2: {}", result.printed[0])));
    }

    #[test]
    fn a_seed_is_rejected_unless_it_is_in_a_comment() {
        assert!(parse_script("cluster 3 # any seed", System::Program).is_ok());

        let error = parse_script("cluster 3 seed 1 # the default", System::Program).unwrap_err();
        expect!["line 1: a real cluster has no seed because its runs aren't reproducible"]
            .assert_eq(&error.to_string());
    }
}
