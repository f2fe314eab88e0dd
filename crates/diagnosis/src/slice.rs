//! Ranks the evaluations of one step by how likely they are to have caused what a line did.
//!
//! ```js
//! const quorum = this.peers.length / 2;    // the mistake
//! if (this.votes.size >= quorum)
//!   this.role = "leader";                  // the target
//! ```
//!
//! We follow dependencies backward from the *target*, here to the condition that guards it and then
//! to `quorum`. This is a dynamic slice (Korel and Laski, 1988), except that it goes by names: a
//! value comes from the last evaluation that changed something of the same name, or from a
//! condition that could have skipped such a change.
//!
//! Each dependency that we follow adds to an evaluation's *distance* from the target. It also has
//! a *weight*, for its operators and for the names that it mentions (`relevance/`). Its score is
//! its weight minus its distance. The numbers are heuristic, and they have no unit.
//! `cargo xtask mutations` shows the effect of changing them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::program::{Evaluation, Site, SiteKind};

use super::evaluation::EvaluationExt;
use super::relevance::{Position, Topics};

// How far a line is from what it depends on: the assignment to a variable that it reads, the result
// of a call in it, the change to a field that it reads, the condition around it, each further
// condition around that one, and the call of its function. Farther means less suspicious.
const VARIABLE_DISTANCE: i32 = 9;
const RESULT_DISTANCE: i32 = 6;
const FIELD_DISTANCE: i32 = 15;
const GUARD_DISTANCE: i32 = 9;
const OUTER_GUARD_DISTANCE: i32 = 3;
const CALLER_DISTANCE: i32 = 9;

/// An evaluation that only passes a value along divides the distances from it by this.
const PASS_THROUGH_DIVISOR: i32 = 3;

/// The distance of everything that's farther away or outside the slice. Such evaluations remain
/// candidates, because a missing line or operand may be what disconnected them.
const MAX_DISTANCE: i32 = 40;

// What an evaluation's operators add to its weight.
const COMPARISON_WEIGHT: i32 = 25;
const CALCULATION_WEIGHT: i32 = 15;
const MUTATION_WEIGHT: i32 = 15;
const CONDITION_WEIGHT: i32 = 5;

/// A bug in a shared helper would rarely break only one rule, so helpers rank lower.
const HELPER_PENALTY: i32 = -30;

/// An evaluation that scores less than this isn't worth reporting.
const MIN_SCORE: i32 = -10;

pub(super) struct Slice<'e> {
    /// The step's evaluations, up to the end of the target.
    evaluations: &'e [Evaluation],
    /// The index of the evaluation that we're trying to explain.
    target: Option<usize>,
}

impl<'e> Slice<'e> {
    /// Targets the last evaluation on `line`, preferring statements to conditions. If there's none,
    /// the slice has no target and covers the whole step.
    pub(super) fn new(evaluations: &'e [Evaluation], line: Option<u32>) -> Self {
        let whole_step = Self { evaluations, target: None };
        let Some(line) = line else { return whole_step };

        let on_line = evaluations.iter().enumerate().filter(|(_, evaluation)| {
            (evaluation.line()..=evaluation.site.last_line).contains(&line)
        });
        // On a tie, `max_by_key` returns the last.
        let Some((best, _)) = on_line.max_by_key(|(_, evaluation)| !evaluation.is_condition())
        else {
            return whole_step;
        };
        let target = whole_step.outermost(best);

        // Nothing that ran after the target can have caused it, but the calls inside it can.
        let is_nested =
            |evaluation: &&Evaluation| evaluation.parent.is_some_and(|parent| parent >= target);
        let nested_count = evaluations[target + 1..].iter().take_while(is_nested).count();
        Self { evaluations: &evaluations[..=target + nested_count], target: Some(target) }
    }

    /// Returns the likely causes, best first, with at most one for each line.
    pub(super) fn ranked(&self, topics: &Topics) -> Vec<&'e Evaluation> {
        let distances = self.distances(topics);

        // Consider everything near the target, plus the last run of every expression.
        let last_by_site: BTreeMap<usize, usize> =
            (0..self.evaluations.len()).map(|index| (self.site(index).id, index)).collect();
        let candidates: BTreeSet<usize> =
            last_by_site.values().chain(distances.keys()).copied().collect();

        let mut scores = Vec::new();
        for index in candidates {
            if topics.only_selects_handler(self.site(index))
                || topics.is_irrelevant_term_check(&self.evaluations[index])
            {
                continue;
            }
            let distance = distances.get(&index).copied().unwrap_or(MAX_DISTANCE);
            let score = self.weight(index, topics, distance < MAX_DISTANCE) - distance;
            if score >= MIN_SCORE {
                scores.push((score, index));
            }
        }

        // The later evaluation wins a tie.
        scores.sort_by_key(|score_and_index| Reverse(*score_and_index));
        let mut seen_lines = BTreeSet::new();
        let ranked = scores.into_iter().map(|(_, index)| &self.evaluations[self.outermost(index)]);
        ranked.filter(|evaluation| seen_lines.insert(evaluation.line())).collect()
    }

    /// The names of the fields that are read by the target or by any evaluation near it.
    pub(super) fn fields_read(&self, topics: &Topics) -> BTreeSet<&'e str> {
        let sites = self.distances(topics).into_keys().map(|index| &self.evaluations[index].site);
        sites.flat_map(|site| &site.fields).map(String::as_str).collect()
    }

    /// The fields and variables that the target's value is computed from, including those in the
    /// results of calls. Unlike `fields_read`, this ignores the conditions that guard the target.
    pub(super) fn input_names(&self) -> BTreeSet<&'e str> {
        let direct: BTreeSet<usize> = self.target.into_iter().chain(self.assignments()).collect();
        let call_results = direct.iter().flat_map(|index| self.result_sources(*index));

        let sites = direct.iter().copied().chain(call_results).map(|index| self.site(index));
        sites
            .flat_map(|site| site.fields.iter().chain(&site.variables))
            .map(String::as_str)
            .collect()
    }

    /// Picks the most suspicious assignment to a variable that the target line uses, or failing
    /// that, the call that passed in its arguments.
    pub(super) fn best_input(&self, topics: &Topics) -> Option<&'e Evaluation> {
        // Skip variables that hold an object (no `value`), since they're only aliases for it.
        let variables =
            self.assignments().into_iter().filter(|index| self.evaluations[*index].value.is_some());
        let best_variable = variables.max_by_key(|index| self.weight(*index, topics, true));

        // A call that reads no field except the method's name contributes no value of its own.
        let call =
            self.evaluations[self.target?].parent.filter(|call| self.site(*call).fields.len() > 1);
        Some(&self.evaluations[best_variable.or(call)?])
    }

    /// The assignments that the target line's value is computed from, newest first.
    pub(super) fn calculation(&self) -> Vec<&'e Evaluation> {
        self.assignments().into_iter().rev().map(|index| &self.evaluations[index]).collect()
    }

    /// Finds the last comparison or calculation that reaches the innermost condition around the
    /// target line through a variable, such as `const isFresh = a >= b` before `if (isFresh)`.
    pub(super) fn condition_input(&self) -> Option<&'e Evaluation> {
        let target = self.target?;
        let guard =
            self.last_before(target, |site| self.site(target).guards.last() == Some(&site.id));
        let mut variables =
            self.assignments_feeding(guard).into_iter().map(|index| &self.evaluations[index]);
        variables.rfind(|variable| variable.site.compares || variable.site.computes)
    }

    /// The indexes of the assignments that the target line uses.
    fn assignments(&self) -> BTreeSet<usize> {
        self.assignments_feeding(self.target)
    }

    /// The indexes of the assignments that evaluation `index` uses, directly or via other
    /// variables.
    fn assignments_feeding(&self, index: Option<usize>) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        let mut pending = Vec::from_iter(index);
        while let Some(index) = pending.pop() {
            for input in self.variable_sources(index) {
                if !self.evaluations[input].is_condition() && found.insert(input) {
                    pending.push(input);
                }
            }
        }
        found
    }

    /// Finds the last condition that let the target line run, ignoring those that only test the
    /// kind of event. Falls back to the line's own statement.
    pub(super) fn decision(&self, topics: &Topics) -> Option<&'e Evaluation> {
        let mut target = self.target?;
        // An object's field on its own line has its own site, so climb to the whole statement.
        while let Some(parent) = self.evaluations[target].parent
            && self.site(parent).functions == self.site(target).functions
        {
            target = parent;
        }

        let guard = self
            .control_dependencies(target, topics)
            .into_iter()
            .map(|(index, _distance)| index)
            .filter(|index| self.evaluations[*index].is_condition())
            .max();
        Some(&self.evaluations[guard.unwrap_or(target)])
    }

    /// Finds the last `push` onto the collection that the target reads or loops over. If the target
    /// drains an outbox, that's where its item was queued.
    pub(super) fn last_queued(&self) -> Option<&'e Evaluation> {
        let target = self.target?;
        // If the target is in a loop, the loop's head is what reads the collection. That head is
        // a guard that's a value, rather than a condition.
        let guard = self.last_before(target, |site| self.site(target).guards.contains(&site.id));
        let reader = match guard {
            Some(loop_head) if self.site(loop_head).kind == SiteKind::Value => loop_head,
            _ => target,
        };

        let Site { variables, fields, .. } = self.site(reader);
        self.evaluations[..reader].iter().rfind(|evaluation| {
            evaluation.reads_field("push")
                && variables.iter().chain(fields).any(|name| evaluation.changes(name))
        })
    }

    /// The first evaluation in the function call that contains the target.
    pub(super) fn function_start(&self) -> Option<&'e Evaluation> {
        let target = &self.evaluations[self.target?];
        let is_in_same_call = |evaluation: &&Evaluation| {
            (evaluation.parent, &evaluation.site.functions)
                == (target.parent, &target.site.functions)
        };
        self.evaluations.iter().find(is_in_same_call)
    }

    /// The conditions that guard the target, followed by those that guard the call to its function.
    pub(super) fn guards(&self) -> Vec<&'e Evaluation> {
        let Some(target) = self.target else { return Vec::new() };
        let call = self.evaluations[target].parent;

        let mut guards = Vec::new();
        for guarded in [target].into_iter().chain(call) {
            for guard_id in &self.site(guarded).guards {
                let latest_check = self.last_before(guarded, |site| site.id == *guard_id);
                guards.extend(latest_check.map(|index| &self.evaluations[index]));
            }
        }
        guards
    }

    /// If the target is inside a helper, finds the call from outside any helper that led to it.
    /// That call is a suspect, because it chose the arguments and may be missing a condition.
    pub(super) fn helper_call(&self) -> Option<&'e Evaluation> {
        let mut index = self.target.filter(|target| self.site(*target).is_in_helper)?;
        while self.site(index).is_in_helper {
            index = self.evaluations[index].parent?;
        }
        Some(&self.evaluations[index])
    }

    fn site(&self, index: usize) -> &'e Site {
        &self.evaluations[index].site
    }

    /// Climbs to the outermost evaluation that starts on the same line, such as from a one-line
    /// callback to the statement that contains it.
    fn outermost(&self, index: usize) -> usize {
        let line = self.site(index).first_line;
        let parent =
            self.evaluations[index].parent.filter(|parent| self.site(*parent).first_line == line);
        parent.map_or(index, |parent| self.outermost(parent))
    }

    /// Rates how suspicious an evaluation is, regardless of its exact distance. `is_near` says
    /// whether it's closer to the target than `MAX_DISTANCE`.
    fn weight(&self, index: usize, topics: &Topics, is_near: bool) -> i32 {
        let evaluation = &self.evaluations[index];
        let mut weight = self.base_weight(index, topics, is_near);
        if evaluation.site.is_in_helper && !topics.helper_implements_rule(evaluation) {
            weight += HELPER_PENALTY;
        }

        let is_after_change =
            self.evaluations[..index].iter().any(|earlier| topics.affects_wrong_field(earlier));
        weight + topics.bonus(evaluation, Position { is_near, is_after_change })
    }

    /// Rates an evaluation by its operators and by the `topics`, or relevant names, that it
    /// mentions. Mistakes are usually in comparisons and calculations, so elsewhere names may count
    /// only half.
    fn base_weight(&self, index: usize, topics: &Topics, is_near: bool) -> i32 {
        let site = self.site(index);

        // A topic that's only mentioned by one of the evaluation's inputs counts for half.
        let own_topics = topics.weight(site);
        let input_topics =
            self.inputs(index).map(|(input, _)| topics.weight(self.site(input))).max();
        let topic_weight = own_topics.max(input_topics.unwrap_or(0) / 2);

        // Changing a variable in place, as in `matches.sort()`, is part of a calculation.
        let changes_variable = site.mutates.iter().any(|name| site.variables.contains(name));
        if site.compares {
            topic_weight + COMPARISON_WEIGHT
        } else if site.computes {
            topic_weight + CALCULATION_WEIGHT
        } else if site.kind == SiteKind::Condition {
            topic_weight + CONDITION_WEIGHT
        } else if is_near && changes_variable {
            topic_weight + COMPARISON_WEIGHT
        } else if is_near && !site.mutates.is_empty() {
            topic_weight / 2 + MUTATION_WEIGHT
        } else if is_near && !site.assigns.is_empty() {
            own_topics / 2
        } else {
            // Anything else only moves a value, so it starts out at the threshold for reporting.
            own_topics / 2 + MIN_SCORE
        }
    }

    /// Maps each evaluation's index to how indirectly the line being explained depends on it, using
    /// Dijkstra's algorithm. Evaluations at `MAX_DISTANCE` or beyond are left out.
    fn distances(&self, topics: &Topics) -> BTreeMap<usize, i32> {
        // Also start wherever an expression last affected the field that the broken rule is about.
        let mut pending = BTreeSet::from_iter(self.target.map(|target| (0, target)));
        let mut seen_sites = BTreeSet::new();
        for (index, evaluation) in self.evaluations.iter().enumerate().rev() {
            if topics.affects_wrong_field(evaluation) && seen_sites.insert(evaluation.site.id) {
                pending.insert((RESULT_DISTANCE, index));
            }
        }

        let mut distances = BTreeMap::new();
        while let Some((distance, index)) = pending.pop_first()
            && distance < MAX_DISTANCE
        {
            if distances.contains_key(&index) {
                continue;
            }
            distances.insert(index, distance);

            let divisor = if self.site(index).computes { 1 } else { PASS_THROUGH_DIVISOR };
            let edges = self.inputs(index).chain(self.control_dependencies(index, topics));
            pending.extend(edges.map(|(next, length)| (distance + length / divisor, next)));
        }
        distances
    }

    fn last_before(&self, index: usize, predicate: impl Fn(&Site) -> bool) -> Option<usize> {
        self.evaluations[..index].iter().rposition(|evaluation| predicate(&evaluation.site))
    }

    /// The evaluations whose values evaluation `index` reads, each with its distance from `index`.
    fn inputs(&self, index: usize) -> impl Iterator<Item = (usize, i32)> {
        let variables =
            self.variable_sources(index).into_iter().map(|source| (source, VARIABLE_DISTANCE));
        let fields = self.field_sources(index).into_iter().map(|source| (source, FIELD_DISTANCE));
        let results = self.result_sources(index).into_iter().map(|part| (part, RESULT_DISTANCE));
        variables.chain(fields).chain(results)
    }

    /// For each variable that evaluation `index` reads, finds its last assignment, and the later
    /// conditions that may have skipped another one.
    fn variable_sources(&self, index: usize) -> Vec<usize> {
        let is_in_scope = |other: &Site| self.site(index).functions.starts_with(&other.functions);

        let mut sources = Vec::new();
        for name in &self.site(index).variables {
            let assigns = |site: &Site| is_in_scope(site) && site.assigns.contains(name);
            let controls = |site: &Site| is_in_scope(site) && site.controls.contains(name);
            if let Some(assignment) = self.last_before(index, assigns) {
                sources.push(assignment);
                sources.extend((assignment + 1..index).filter(|later| controls(self.site(*later))));
            }
        }
        sources
    }

    /// For each field or collection that evaluation `index` reads, finds its last change in any
    /// function, and the last condition that may have skipped a change.
    fn field_sources(&self, index: usize) -> Vec<usize> {
        let Site { fields, variables, .. } = self.site(index);
        let mut sources = Vec::new();
        for name in fields.iter().chain(variables) {
            sources.extend(self.last_before(index, |site| site.mutates.contains(name)));
            sources.extend(self.last_before(index, |site| site.controls.contains(name)));
        }
        sources
    }

    /// Finds the nested parts of evaluation `index` and the `return`s of the functions that it
    /// calls. If one ran several times, only the last counts.
    fn result_sources(&self, index: usize) -> Vec<usize> {
        // An evaluation is directly followed by everything that's nested in it.
        let later = self.evaluations.iter().enumerate().skip(index + 1);
        let all_nested = later.take_while(|(_, later)| later.parent >= Some(index));

        let mut last_by_site = BTreeMap::new();
        for (nested_index, nested) in all_nested {
            let is_child = nested.parent == Some(index);
            let is_own_part = nested.site.functions == self.site(index).functions;
            if is_child && (is_own_part || nested.site.kind == SiteKind::Return) {
                last_by_site.insert(nested.site.id, nested_index);
            }
        }
        last_by_site.into_values().collect()
    }

    /// The call and the enclosing conditions that let evaluation `index` run, each with its
    /// distance from `index`. Outer conditions are farther away, which makes them less likely to be
    /// blamed.
    fn control_dependencies(&self, index: usize, topics: &Topics) -> Vec<(usize, i32)> {
        let Evaluation { site, parent, .. } = &self.evaluations[index];
        // Ignore guards that were evaluated before the current call began.
        let call_start = parent.map_or(0, |parent| parent + 1);

        let mut dependencies = Vec::from_iter(parent.map(|parent| (parent, CALLER_DISTANCE)));
        let mut distance = GUARD_DISTANCE;
        for id in site.guards.iter().rev() {
            if let Some(guard) = self.last_before(index, |site| site.id == *id)
                && guard >= call_start
                && !topics.only_selects_handler(self.site(guard))
            {
                dependencies.push((guard, distance));
                distance += OUTER_GUARD_DISTANCE;
            }
        }
        dependencies
    }
}
