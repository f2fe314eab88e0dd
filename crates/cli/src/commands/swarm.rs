//! `kvorum swarm`: many runs on all cores. It prints one line per finding that replays it and, on
//! request, shrinks the first finding and prints it as a link.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Error, Result, anyhow, bail};
use clap::Args;
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Duration;
use kvorum_diagnosis::Explanation;
use kvorum_playground::Archive;
use kvorum_process::lock;
use kvorum_process::simulated_time::ProcessEngine;
use kvorum_process::system::interrupt;
use kvorum_raft::{Behavior, Rule};
use kvorum_script::recording::VERSION;
use kvorum_search::{
    Background, FaultChoice, MAX_SWARM_NODES, Report, Search, SearchJudgments, ShrunkRun,
    play_trial,
};
use kvorum_sim::check::{MissingEvidence, Property};
use kvorum_sim::cluster::{Action, FaultKind};
use kvorum_sim::program::layout::Layout;
use serde_json::{Value, json};

use super::run;
use crate::bug_search::{
    Plan, end_of_run, end_of_shrunk, extent_in_words, layout_to_json, size_in_words, size_to_json,
    threads, undecided_note, whole_seconds,
};
use crate::files;
use crate::files::output::{OutputOption, inputs_of_command};
use crate::output::exit::CommandResult;
use crate::output::{Progress, print, quoted, say};
use crate::report::wrong_step::ExplainedStep;
use crate::report::{checks, wrong_step};
use crate::system::binary_name::BinaryName;

/// The flags that control how findings are reported.
#[derive(Args, Clone, Copy)]
pub(crate) struct FindingArgs {
    /// Stop at the first failing run
    #[arg(long)]
    first: bool,
    /// Shrink the first failing run to a smaller example. Implies `--first`
    #[arg(long)]
    shrink: bool,
    /// Print a link that opens the run at the moment the property is violated. Implies `--first`
    #[arg(long, conflicts_with = "on")]
    link: bool,
    /// Print the result as a JSON object instead of text
    #[arg(long)]
    json: bool,
}

impl FindingArgs {
    /// Whether the search ends with its first finding.
    const fn is_about_one(self) -> bool {
        self.first || self.shrink || self.link
    }
}

/// The search as given on the command line.
#[derive(Args)]
pub(crate) struct SearchArgs {
    /// The range of seeds to try. The upper bound is exclusive
    #[arg(long, default_value = "0..1000")]
    seeds: String,
    /// Run this JavaScript program on the nodes instead of the built-in Raft
    #[arg(long, value_name = "FILE", conflicts_with = "rules")]
    pub(crate) program: Option<PathBuf>,
    /// Run this command for each node, in simulated time. The program must speak Maelstrom's
    /// protocol and ask for ticks
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["rules", "program"])]
    pub(crate) on: Option<String>,
    /// A file that maps your program's message and field names to the ones Raft uses
    #[arg(long, value_name = "FILE", requires = "on")]
    mapping: Option<PathBuf>,
    /// Save the first failing run to a file that you can open in the app. If nothing fails, the run
    /// for the first seed is saved instead
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Turn off a Raft rule, or turn it on if it's off by default
    ///
    /// You can use this option more than once. The names of the rules and properties are listed in
    /// docs/reference/judges.md.
    #[arg(long = "rule-off", value_name = "NAME")]
    rules: Vec<String>,
    /// In about half of the runs, choose faults that are likely to exercise this rule, as the app's
    /// search does. You can use this option more than once
    #[arg(long = "aim-at", value_name = "NAME")]
    aims: Vec<String>,
    /// Search for violations of this property, or use `any` to check them all. If you toggle
    /// exactly one rule with `--rule-off`, the default is the property that the change is expected
    /// to violate. Otherwise, the default is `any`
    #[arg(long, value_name = "NAME")]
    property: Option<String>,
    /// The maximum number of nodes that a cluster can start with, from 3 to 7
    #[arg(
        long,
        alias = "nodes",
 value_name = "COUNT",
        default_value_t = MAX_SWARM_NODES,
        value_parser = clap::value_parser!(u32).range(3..=7)
    )]
    most_nodes: u32,
    /// A comma-separated list of faults to inject. Use `no-kill` to exclude every fault that ends a
    /// process, or `none` to turn off every fault you haven't listed. The drop, delay, and
    /// duplicate faults stay enabled unless you list one of them or `none`. By default, all faults
    /// are enabled, except that `--rule-off` leaves out disk, ask, and demote, and `--on` leaves
    /// out ask
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    faults: Vec<String>,
}

impl SearchArgs {
    /// Validates the arguments.
    fn read(&self) -> Result<(Plan, Range<u64>)> {
        let seeds = parse(&self.seeds).with_context(|| {
            format!("`--seeds` takes a range such as 0..1000, not `{}`", self.seeds)
        })?;
        let named = |name: &String| {
            let names = Rule::TABLE.iter().map(|about| about.name);
            Rule::named(name).with_context(|| unknown("rule", name, names))
        };
        let switched: Vec<Rule> = self.rules.iter().map(named).collect::<Result<_>>()?;
        let mut aimed_at: Vec<Rule> = self.aims.iter().map(named).collect::<Result<_>>()?;
        if aimed_at.is_empty() && self.subject().is_some() {
            aimed_at = Search::for_programs().aimed_at;
        }
        let wanted = match (self.property.as_deref(), switched.as_slice()) {
            (Some("any"), _) => None,
            (Some(name), _) => Some(read_property(name).map_err(|why| anyhow!("{why:#}, or any"))?),
            (None, [rule]) => Search::for_rule(*rule).wanted,
            (None, _) => None,
        };
        let choice = if self.faults.is_empty() {
            FaultChoice::default()
        } else {
            self.faults.join(",").parse().map_err(Error::msg)?
        };
        let (faults, background) =
            faults(&choice, Search::usual_faults(&switched), self.on.is_some())?;
        let most_nodes = self.most_nodes;
        let program = self.program.as_deref().map(files::program).transpose()?;
        let engine = self.on.as_deref().map(|on| run::process_engine(on, self.mapping.as_deref()));
        let engine = engine.transpose()?;
        let program = program.or(engine.as_ref().map(ProcessEngine::source));
        let search = Search { switched, wanted, most_nodes, faults, aimed_at };
        Ok((Plan { search, background, program, engine }, seeds))
    }

    /// The flags that select the nodes' program; `None` for the built-in Raft.
    fn subject(&self) -> Option<String> {
        let flag = |name, file: &Path| format!("--{name} {}", quoted(&file.to_string_lossy()));
        let Some(on) = &self.on else { return Some(flag("program", self.program.as_ref()?)) };
        let mapping = self.mapping.iter().map(|file| format!(" {}", flag("mapping", file)));
        Some(format!("--on {}{}", quoted(on), mapping.collect::<String>()))
    }

    /// The command that runs this seed again.
    fn line(&self, name: BinaryName, seed: u64) -> String {
        let mut line = format!("{} swarm --seeds {seed}..{}", name.command_name(), seed + 1);
        if let Some(subject) = self.subject() {
            line += &format!(" {subject}");
        }
        for rule in &self.rules {
            line += &format!(" --rule-off {rule}");
        }
        for rule in &self.aims {
            line += &format!(" --aim-at {rule}");
        }
        if let Some(property) = &self.property {
            line += &format!(" --property {property}");
        }
        if self.most_nodes != MAX_SWARM_NODES {
            line += &format!(" --most-nodes {}", self.most_nodes);
        }
        if !self.faults.is_empty() {
            line += &format!(" --faults {}", quoted(&self.faults.join(",")));
        }
        line
    }
}

/// The faults of a search in simulated time.
pub(crate) fn faults(
    choice: &FaultChoice,
    mut defaults: Vec<FaultKind>,
    has_processes: bool,
) -> Result<(Vec<FaultKind>, Background)> {
    defaults.retain(|kind| !has_processes || *kind != FaultKind::Ask);
    let (faults, background) = choice.for_trials(&defaults).map_err(Error::msg)?;
    if has_processes && faults.contains(&FaultKind::Ask) {
        bail!(
            "The `ask` fault deletes keys, which Maelstrom's protocol doesn't support. \
             Remove it from --faults."
        );
    }
    Ok((faults, background))
}

pub(crate) fn read_property(name: &str) -> Result<Property> {
    let names = Property::ALL.iter().map(|property| property.name());
    Property::named(name).with_context(|| unknown("property", name, names))
}

fn unknown<'a>(what: &str, name: &str, known: impl Iterator<Item = &'a str>) -> String {
    let known: Vec<&str> = known.collect();
    format!("there is no {what} `{name}`; use one of {}", known.join(", "))
}

/// The result of a search.
struct SwarmResult {
    total: Total,
    /// The first finding after shrinking, with its link (none for processes). `None` unless a flag
    /// requests it; `Some(None)` if the finding breaks no property.
    small: Option<Option<(Option<String>, ShrunkRun)>>,
    /// The meanings that were found for a JavaScript program's fields.
    layout: Option<Layout>,
    /// The wrong steps whose causes were looked for, by their seeds.
    explained: BTreeMap<u64, ExplainedStep>,
}

impl SwarmResult {
    /// Why the search has no result, if it has none.
    fn inconclusive(&self) -> Option<MissingEvidence> {
        if !self.total.findings.is_empty() {
            return None;
        }
        if self.total.remaining_seeds.is_some() {
            return Some(interrupt::missing_evidence());
        }
        self.total.judged.inconclusive()
    }
}

/// Runs the seeds and prints the findings.
pub(crate) fn swarm(args: &SearchArgs, output: FindingArgs, name: BinaryName) -> CommandResult {
    if let Some(file) = &args.save {
        let inputs = args.on.as_deref().map(inputs_of_command).unwrap_or_default();
        OutputOption::Save.check(file, inputs.iter().chain(&args.program).chain(&args.mapping))?;
    }
    let (plan, seeds) = args.read()?;
    let result = search(&plan, &seeds, args, output, name)?;
    if output.json {
        say!("{}", to_json(&result, |seed| args.line(name, seed)));
    } else {
        print_findings(&result, |seed| args.line(name, seed));
        match &result.small {
            Some(Some((link, small))) => print_shrunk(small, output, link.as_deref(), args),
            Some(None) => {
                say!(
                    "The nodes disagree, but no property was violated, so there's nothing to \
                     shrink or link to."
                )
            }
            None => {}
        }
        if let Some(seeds) = &result.total.remaining_seeds {
            say!("To continue the interrupted search, run it again with `--seeds {seeds:?}`.");
        }
    }
    Ok(checks::exit_status(!result.total.findings.is_empty(), result.inconclusive().is_some()))
}

/// Searches, shrinks and saves.
fn search(
    plan: &Plan,
    seeds: &Range<u64>,
    args: &SearchArgs,
    output: FindingArgs,
    name: BinaryName,
) -> Result<SwarmResult> {
    let total = run_all(plan, seeds, output.is_about_one());
    let first = total.findings.first().or(total.first.as_ref());
    let seed = first.map_or(seeds.start, |report| report.seed);
    let located =
        |why: &Error, seed| anyhow!("{why:#}\nTo repeat this run, use: {}", args.line(name, seed));
    if let Some((seed, why)) = &total.protocol_error {
        return Err(located(why, *seed));
    }
    let located = |why: Error| located(&why, seed);
    first.map_or(Ok(()), |report| plan.check_determinism(report)).map_err(located)?;
    let shrink = |report| plan.shrink(report, &plan.record(seed).1, output.shrink, None);
    let small = total.findings.first().filter(|_| output.shrink || output.link).map(shrink);
    let small = small.transpose().map_err(located)?;
    if let Some(file) = &args.save {
        let end = small.iter().flatten().next().map(end_of_shrunk);
        let end = end.unwrap_or_else(|| end_of_run(plan.record(seed)));
        let trace = plan.trace(&end).map_err(located)?;
        OutputOption::Save
            .write(file, [trace.unwrap_or_else(|| Archive::from(end).to_string())])?;
    }
    let with_link = |small| (args.on.is_none().then(|| end_of_shrunk(&small).to_fragment()), small);
    let explained = explained(plan, &total);
    let small = small.map(|shrunk| shrunk.map(with_link));
    Ok(SwarmResult { total, small, layout: plan.layout(), explained })
}

/// Explains the wrong steps of a program in JavaScript. Each takes two more runs, so only the first
/// for each line is explained, and the last, with which the output ends.
fn explained(plan: &Plan, total: &Total) -> BTreeMap<u64, ExplainedStep> {
    let mut lines = BTreeSet::new();
    let last = total.findings.last().map(|report| report.seed);
    let reports = total.findings.iter().chain(&total.warning).filter(|_| plan.engine.is_none());
    let explain = |report: &Report| {
        let step = report.wrong_step.as_ref()?;
        let is_wanted = lines.insert(step.lines.first()?.0) || Some(report.seed) == last;
        let recording = is_wanted.then(|| plan.record(report.seed).1)?;
        Some((report.seed, ExplainedStep::new(step, &recording, report.events)))
    };
    reports.filter_map(explain).collect()
}

fn to_json(result: &SwarmResult, replay: impl Fn(u64) -> String) -> Value {
    let SwarmResult { total: total @ Total { findings, .. }, small, layout, explained } = result;
    let report = |report: &Report| {
        let finding = report.finding.map(|finding| finding.to_string());
        let step = explained.get(&report.seed).map(ExplainedStep::to_json);
        json!({
            "seed": report.seed,
            "finding": finding,
            "wrong_step": step.or_else(|| {
                report.wrong_step.as_ref().map(|step| wrong_step::to_json(step, None))
            }),
            "replay": replay(report.seed),
        })
    };
    let small = small.iter().flatten().map(|(link, small)| {
        json!({
            "violation": small.violation.to_string(),
            "wrong_step": ExplainedStep::of_shrunk(small).map(|step| step.to_json()),
            "at_us": small.shown.at.as_micros(),
            "digest": small.digest.to_string(),
            "before": size_to_json(small.before),
            "after": size_to_json(small.after),
            "tries": small.tries,
            "link": link,
        })
    });
    json!({
        "runs": total.done,
        "interrupted": total.remaining_seeds.is_some(),
        "events": total.events,
        "cluster_seconds": whole_seconds(total.lasted),
        "findings": findings.iter().map(report).collect::<Vec<_>>(),
        "small": small.collect::<Vec<_>>().first(),
        "warning": total.warning.as_ref().map(report),
        "fields": layout.as_ref().map(layout_to_json),
        "judgments": checks::to_json(&total.judged.judgments),
        "undecided_runs": total.judged.undecided_runs,
        "inconclusive": result.inconclusive().as_ref().map(checks::missing_to_json),
    })
}

fn print_findings(result: &SwarmResult, replay: impl Fn(u64) -> String) {
    let SwarmResult { total: total @ Total { findings, .. }, small, layout, explained } = result;
    let in_words = |seed, step| match explained.get(&seed) {
        Some(explained) => explained.to_text(),
        None => wrong_step::to_text(step, &Explanation::default(), None),
    };
    for report in findings {
        if let Some(finding) = report.finding {
            say!("{}\n  {finding}", replay(report.seed));
        }
        // If there is a shrunk case, its wrong step is printed below instead.
        if let Some(step) = report.wrong_step.as_ref().filter(|_| small.is_none()) {
            print(format_args!("{}", in_words(report.seed, step)));
        }
    }
    if let Some(layout) = &layout {
        say!("{layout}");
    }
    if findings.is_empty() {
        print(format_args!("{}", checks::to_text(&total.judged.judgments)));
    }
    if let Some(note) = undecided_note(&total.judged) {
        say!("note: {note}");
    }
    let extent = extent_in_words(total.done, total.events, total.lasted);
    say!("{extent}, {}", counted(findings.len() as u64, "finding", "findings"));
    let warning = total.warning.as_ref().filter(|_| findings.is_empty());
    if let Some((report, step)) =
        warning.and_then(|report| Some((report, report.wrong_step.as_ref()?)))
    {
        say!(
            "No property was violated, but this run includes a step that Raft forbids:\n{}",
            replay(report.seed)
        );
        print(format_args!("{}", in_words(report.seed, step)));
    }
    if let Some(missing) = result.inconclusive() {
        checks::print_inconclusive(&missing);
    }
}

fn print_shrunk(small: &ShrunkRun, output: FindingArgs, link: Option<&str>, args: &SearchArgs) {
    if output.shrink {
        let tries = counted(small.tries.into(), "try", "tries");
        say!("\nshrunk in {tries} to {}", size_in_words(small.after));
        say!("before shrinking: {}", size_in_words(small.before));
        let script = to_script(small, args);
        print(format_args!("\n{script}# at {}: {}\n", small.shown.at, small.violation));
    }
    if let Some(step) = ExplainedStep::of_shrunk(small) {
        print(format_args!("\n{}", step.to_text()));
    }
    if let Some(link) = link.filter(|_| output.link) {
        say!("\nhttp://127.0.0.1:8080/#{link}");
    }
}

/// Formats a recording as a script that fails until the program is fixed. Instead of the program's
/// source, it contains a comment with the command that runs it.
fn to_script(small: &ShrunkRun, args: &SearchArgs) -> String {
    let Some(subject) = args.subject() else {
        let mut text = format!("{VERSION}\n");
        // Writing to a string can't fail.
        let _ = small.recording.write_lines(&mut text, Behavior::NEWEST.named());
        return text;
    };
    let mut small = small.clone();
    small.recording.actions.retain(|timed| !matches!(timed.action, Action::Program { .. }));
    let time = if args.on.is_some() { " --simulated" } else { "" };
    format!("{}# Run it with: kvorum run {subject}{time} FILE\n", small.script())
}

fn parse(seeds: &str) -> Option<Range<u64>> {
    let (first, end) = seeds.split_once("..")?;
    let (first, end) = (first.parse().ok()?, end.parse().ok()?);
    (first < end).then_some(first..end)
}

#[derive(Default)]
struct Total {
    events: u64,
    lasted: Duration,
    done: u64,
    judged: SearchJudgments,
    findings: Vec<Report>,
    /// The first run in which a program took a step that Raft forbids without breaking a property.
    warning: Option<Report>,
    /// The run of the first seed.
    first: Option<Report>,
    /// The seed at which a process violated the protocol, and the error.
    protocol_error: Option<(u64, Error)>,
    /// The seeds that weren't tried because the user pressed Ctrl-C.
    remaining_seeds: Option<Range<u64>>,
}

fn run_all(plan: &Plan, seeds: &Range<u64>, is_first_enough: bool) -> Total {
    let progress = Progress::begin();
    let next = AtomicU64::new(seeds.start);
    let total = Mutex::new(Total::default());
    plan.in_parallel(threads(), |_, own| {
        let first = own.first_actions();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= seeds.end {
                break;
            }
            let (report, _, run) = play_trial(&own.search, own.background, seed, &first);
            let error = own.check_protocol().err();
            if error.is_some() || (is_first_enough && report.finding.is_some()) {
                next.fetch_max(seeds.end, Ordering::Relaxed);
            }
            let mut total = lock(&total);
            if let Some(why) = error {
                total.protocol_error.get_or_insert((seed, why));
            }
            total.judged.add(&run, own.search.wanted);
            total.add(report, seeds, &progress);
            if interrupt::is_requested() {
                break;
            }
        }
    });
    let mut total = total.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner);
    total.findings.sort_by_key(|report| report.seed);

    // Threads take the seeds in order and finish each one, so there are no gaps before this seed.
    let next_seed = next.into_inner();
    if next_seed < seeds.end {
        total.remaining_seeds = Some(next_seed..seeds.end);
    }
    total
}

impl Total {
    fn add(&mut self, report: Report, seeds: &Range<u64>, progress: &Progress) {
        self.events += report.events;
        self.lasted = self.lasted + report.lasted;
        self.done += 1;
        if report.seed == seeds.start {
            self.first = Some(report.clone());
        }
        if report.finding.is_some() {
            self.findings.push(report);
        } else if report.wrong_step.is_some()
            && self.warning.as_ref().is_none_or(|first| report.seed < first.seed)
        {
            self.warning = Some(report);
        }
        let runs = seeds.end - seeds.start;
        // Update after each of the first runs, since a run of processes can take a second.
        if self.done < 1_000 || self.done.is_multiple_of(50) || self.done == runs {
            let share = self.done as f64 / runs as f64;
            let runs = counted(runs, "run", "runs");
            let findings = counted(self.findings.len() as u64, "finding", "findings");
            progress.bar(share, format_args!("{}/{runs}, {findings}", self.done));
        }
    }
}
