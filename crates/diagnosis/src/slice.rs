//! Follows a step's evaluations back from the harm, and ranks them.
//!
//! This is a dynamic slice (Korel and Laski, 1988) by names: a variable or a field comes from the
//! last evaluation that has changed one of this name, or from a condition that has skipped such a
//! change.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::program::{Evaluation, Site, SiteKind};

use super::relevance::Topics;

/// The distances in the slice. An evaluation that only passes a value on adds a third of them.
const TO_VARIABLE: i32 = 9;
const TO_RESULT: i32 = 6;
const TO_FIELD: i32 = 15;
const TO_GUARD: i32 = 9;
const TO_OUTER_GUARD: i32 = 3;
const TO_CALLER: i32 = 9;

/// The distance of all that is further away or not in the slice. A missing line or operand has cut
/// it off, perhaps.
const FAR: i32 = 40;

/// The worth of an evaluation for its operators, beside that of its topics.
const COMPARES: i32 = 25;
const COMPUTES: i32 = 15;
const CHANGES: i32 = 15;
const TESTS: i32 = 5;

/// A helper with several callers is seldom wrong in a way that only one rule shows.
const IN_HELPER: i32 = -30;

/// An evaluation whose worth exceeds its distance by less than this tells nothing.
const MIN_SCORE: i32 = -10;

pub(super) struct Slice<'e> {
    /// The evaluations up to the end of the harm.
    all: &'e [Evaluation],
    harm: Option<usize>,
}

impl<'e> Slice<'e> {
    /// The slice of the last statement that has run in a line. Without one, all evaluations are
    /// equally far.
    pub(super) fn new(all: &'e [Evaluation], line: Option<u32>) -> Self {
        let is_in_line = |index: &usize| {
            let site = &all[*index].site;
            line.is_some_and(|line| (site.first_line..=site.last_line).contains(&line))
        };
        let rank = |index: &usize| (all[*index].site.kind != SiteKind::Condition, *index);
        let mut slice = Self { all, harm: None };
        slice.harm =
            (0..all.len()).filter(is_in_line).max_by_key(rank).map(|index| slice.outermost(index));
        if let Some(harm) = slice.harm {
            let is_inside =
                |evaluation: &&Evaluation| evaluation.parent.is_some_and(|parent| parent >= harm);
            slice.all = &all[..=harm + all[harm + 1..].iter().take_while(is_inside).count()];
        }
        slice
    }

    /// One evaluation for each line that tells something, the most telling first.
    pub(super) fn ranked(&self, topics: &Topics) -> Vec<&'e Evaluation> {
        let distances = self.distances(topics);
        let last: BTreeMap<usize, usize> = self
            .all
            .iter()
            .enumerate()
            .map(|(index, evaluation)| (evaluation.site.id, index))
            .collect();
        let candidates: BTreeSet<usize> = last.values().chain(distances.keys()).copied().collect();
        let score = |index: usize| {
            let distance = distances.get(&index).copied().unwrap_or(FAR);
            (self.worth(index, topics, distance < FAR) - distance, index)
        };
        let candidates = candidates.into_iter().filter(|index| {
            !topics.is_dispatch(self.site(*index)) && !topics.is_settled(self.site(*index))
        });
        let mut scores: Vec<_> = candidates.map(score).collect();
        scores.retain(|(score, _)| *score >= MIN_SCORE);
        scores.sort_by_key(|score| Reverse(*score));
        let mut lines = BTreeSet::new();
        let ranked = scores.into_iter().map(|(_, index)| &self.all[self.outermost(index)]);
        ranked.filter(|evaluation| lines.insert(evaluation.site.first_line)).collect()
    }

    /// The names that the harm depends on.
    pub(super) fn names(&self, topics: &Topics) -> BTreeSet<&'e str> {
        let sites = self.distances(topics).into_keys().map(|index| &self.all[index].site);
        sites.flat_map(|site| &site.fields).map(String::as_str).collect()
    }

    /// The fields that the value of the harm is computed from.
    pub(super) fn sources(&self) -> BTreeSet<&'e str> {
        let direct: BTreeSet<usize> = self.harm.into_iter().chain(self.variables()).collect();
        let results = direct
            .iter()
            .flat_map(|index| self.inputs(*index))
            .filter(|input| input.1 == TO_RESULT);
        let sites = direct
            .iter()
            .copied()
            .chain(results.map(|input| input.0))
            .map(|index| self.site(index));
        sites
            .flat_map(|site| site.fields.iter().chain(&site.variables))
            .map(String::as_str)
            .collect()
    }

    /// The most telling of the variables that the value of the harm is computed from, or else the
    /// call that has passed it.
    pub(super) fn source(&self, topics: &Topics) -> Option<&'e Evaluation> {
        // A variable that holds an object is only another name for it.
        let variables =
            self.variables().into_iter().filter(|index| self.all[*index].value.is_some());
        let best = variables.max_by_key(|index| self.worth(*index, topics, true));
        // A call that reads no field but the function passes on nothing of its own.
        let call = self.all[self.harm?].parent.filter(|call| self.site(*call).fields.len() > 1);
        Some(&self.all[best.or(call)?])
    }

    /// The variables that the harm is computed from, the last first.
    pub(super) fn calculation(&self) -> Vec<&'e Evaluation> {
        self.variables().into_iter().rev().map(|index| &self.all[index]).collect()
    }

    /// The last comparison or calculation whose result the harm's nearest condition reads from a
    /// variable.
    pub(super) fn comparison(&self) -> Option<&'e Evaluation> {
        let harm = self.harm?;
        let guard = self.last_before(harm, |site| self.site(harm).guards.last() == Some(&site.id));
        let mut variables = self.variables_of(guard).into_iter().map(|index| &self.all[index]);
        variables.rfind(|variable| variable.site.compares || variable.site.computes)
    }

    fn variables(&self) -> BTreeSet<usize> {
        self.variables_of(self.harm)
    }

    /// The evaluations that have given their values to the variables of one, directly or not.
    fn variables_of(&self, index: Option<usize>) -> BTreeSet<usize> {
        let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(index));
        while let Some(index) = open.pop() {
            for (input, length) in self.inputs(index) {
                let is_value = self.site(input).kind != SiteKind::Condition;
                if length == TO_VARIABLE && is_value && found.insert(input) {
                    open.push(input);
                }
            }
        }
        found
    }

    /// The last condition on which the harm depends in its function, unless that only dispatches.
    /// Else the harm itself.
    pub(super) fn decision(&self, topics: &Topics) -> Option<&'e Evaluation> {
        let mut harm = self.harm?;
        // A field on a line of its own is a part of a statement.
        while let Some(whole) = self.all[harm]
            .parent
            .filter(|parent| self.site(*parent).functions == self.site(harm).functions)
        {
            harm = whole;
        }
        let guard = self.controls(harm, topics).into_iter().map(|(index, _)| index);
        let guard = guard.filter(|index| self.site(*index).kind == SiteKind::Condition).max();
        Some(&self.all[guard.unwrap_or(harm)])
    }

    /// The last addition to the collection over which the harm loops.
    pub(super) fn last_queued(&self) -> Option<&'e Evaluation> {
        let harm = self.harm?;
        let head = self.last_before(harm, |site| self.site(harm).guards.contains(&site.id));
        let head = head.filter(|head| self.site(*head).kind == SiteKind::Value).unwrap_or(harm);
        let Site { variables, fields, .. } = self.site(head);
        let adds = |site: &Site| {
            site.fields.iter().any(|name| name == "push")
                && site.mutates.iter().any(|name| variables.contains(name) || fields.contains(name))
        };
        Some(&self.all[self.last_before(head, adds)?])
    }

    /// The first evaluation in the function of the harm.
    pub(super) fn beginning(&self) -> Option<&'e Evaluation> {
        let harm = &self.all[self.harm?];
        let is_beside = |evaluation: &&Evaluation| {
            (evaluation.parent, &evaluation.site.functions) == (harm.parent, &harm.site.functions)
        };
        self.all.iter().find(is_beside)
    }

    /// The conditions of its function on which the harm depends, and then those of its call.
    pub(super) fn guards(&self) -> Vec<&'e Evaluation> {
        let call = self.harm.and_then(|harm| self.all[harm].parent);
        let of = |index: usize| {
            let guards = self.site(index).guards.iter();
            guards.filter_map(move |id| self.last_before(index, |site| site.id == *id))
        };
        self.harm.into_iter().chain(call).flat_map(of).map(|index| &self.all[index]).collect()
    }

    /// The call of the helper that has done the harm. It has chosen the helper's arguments, and may
    /// lack a condition.
    pub(super) fn call_of_helper(&self) -> Option<&'e Evaluation> {
        let mut index = self.harm.filter(|harm| self.site(*harm).is_in_helper)?;
        while self.site(index).is_in_helper {
            index = self.all[index].parent?;
        }
        Some(&self.all[index])
    }

    fn site(&self, index: usize) -> &'e Site {
        &self.all[index].site
    }

    /// The statement that has a function in its line, for an evaluation in that function.
    fn outermost(&self, index: usize) -> usize {
        let line = self.site(index).first_line;
        let parent = self.all[index].parent.filter(|parent| self.site(*parent).first_line == line);
        parent.map_or(index, |parent| self.outermost(parent))
    }

    fn worth(&self, index: usize, topics: &Topics, is_near: bool) -> i32 {
        let site = self.site(index);
        let inherited =
            self.inputs(index).into_iter().map(|(input, _)| topics.worth(self.site(input)));
        let topic = topics.worth(site).max(inherited.max().unwrap_or(0) / 2);
        let own = match (site.compares, site.computes, site.kind) {
            (true, ..) => topic + COMPARES,
            (_, true, _) => topic + COMPUTES,
            (.., SiteKind::Condition) => topic + TESTS,
            // As in `matches.sort()`, a change of a variable is a part of a calculation.
            _ if is_near && site.mutates.iter().any(|name| site.variables.contains(name)) => {
                topic + COMPARES
            }
            _ if is_near && !site.mutates.is_empty() => topic / 2 + CHANGES,
            _ if is_near && !site.assigns.is_empty() => topics.worth(site) / 2,
            _ => topics.worth(site) / 2 + MIN_SCORE,
        };
        let shared =
            if site.is_in_helper && !topics.is_about(&self.all[index]) { IN_HELPER } else { 0 };
        let is_after_change = self.last_before(index, |site| topics.is_changed_by(site)).is_some();
        own + shared + topics.bonus(&self.all[index], is_near, is_after_change)
    }

    /// The distance of each near evaluation from the harm, or from the last change of the harmed
    /// field.
    fn distances(&self, topics: &Topics) -> BTreeMap<usize, i32> {
        let changes =
            (0..self.all.len()).rev().filter(|index| topics.is_changed_by(self.site(*index)));
        let mut sites = BTreeSet::new();
        let changes = changes.filter(|index| sites.insert(self.site(*index).id));
        let mut open: BTreeSet<(i32, usize)> = changes.map(|index| (TO_RESULT, index)).collect();
        open.extend(self.harm.map(|harm| (0, harm)));
        let mut distances = BTreeMap::new();
        while let Some((distance, index)) = open.pop_first().filter(|(distance, _)| *distance < FAR)
        {
            if distances.contains_key(&index) {
                continue;
            }
            distances.insert(index, distance);
            let divisor = if self.site(index).computes { 1 } else { 3 };
            let edges = self.inputs(index).into_iter().chain(self.controls(index, topics));
            open.extend(edges.map(|(next, length)| (distance + length / divisor, next)));
        }
        distances
    }

    /// The latest evaluation before `index` whose site fits.
    fn last_before(&self, index: usize, fits: impl Fn(&Site) -> bool) -> Option<usize> {
        self.all[..index].iter().rposition(|evaluation| fits(&evaluation.site))
    }

    /// The evaluations whose values one reads, with their distances.
    fn inputs(&self, index: usize) -> Vec<(usize, i32)> {
        let (site, mut inputs) = (self.site(index), Vec::new());
        let is_visible = |other: &Site| site.functions.starts_with(&other.functions);
        for name in &site.variables {
            let assigned =
                self.last_before(index, |other| is_visible(other) && other.assigns.contains(name));
            let Some(assigned) = assigned else { continue };
            let skips = |between: &usize| {
                is_visible(self.site(*between)) && self.site(*between).controls.contains(name)
            };
            let sources = (assigned + 1..index).filter(skips).chain([assigned]);
            inputs.extend(sources.map(|source| (source, TO_VARIABLE)));
        }
        for name in site.fields.iter().chain(&site.variables) {
            let changed = self.last_before(index, |site| site.mutates.contains(name));
            let skipped = self.last_before(index, |site| site.controls.contains(name));
            inputs.extend(changed.into_iter().chain(skipped).map(|source| (source, TO_FIELD)));
        }
        let inner =
            (index + 1..self.all.len()).take_while(|later| self.all[*later].parent >= Some(index));
        let results = inner.filter(|inner| {
            let Site { kind, functions, .. } = self.site(*inner);
            self.all[*inner].parent == Some(index)
                && (*kind == SiteKind::Return || *functions == site.functions)
        });
        let results: BTreeMap<usize, usize> =
            results.map(|result| (self.site(result).id, result)).collect();
        inputs.extend(results.into_values().map(|result| (result, TO_RESULT)));
        inputs
    }

    /// The evaluations that have decided that one happens, with their distances.
    fn controls(&self, index: usize, topics: &Topics) -> Vec<(usize, i32)> {
        let Evaluation { site, parent, .. } = &self.all[index];
        let first = parent.map_or(0, |parent| parent + 1);
        let guards = site.guards.iter().rev().filter_map(|guard| {
            self.last_before(index, |site| site.id == *guard).filter(|guard| *guard >= first)
        });
        let guards = guards.filter(|guard| !topics.is_dispatch(self.site(*guard)));
        let guards =
            guards.zip(0..).map(|(guard, outer)| (guard, TO_GUARD + outer * TO_OUTER_GUARD));
        guards.chain(parent.map(|parent| (parent, TO_CALLER))).collect()
    }
}
