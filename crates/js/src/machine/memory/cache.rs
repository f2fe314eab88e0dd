//! Caches a node's memory as JavaScript objects from one step to the next.
//!
//! # Design
//!
//! Creating thousands of objects for each step would take longer than the step. So the objects stay
//! in the context, and only the data read from them is returned. A long list, such as a log, isn't
//! even read again: its elements are frozen, so an identical element has the same data. The leading
//! entries of a long map are skipped too, if they are unchanged primitives. A program that changes
//! a frozen element fails, and the step is repeated with fresh objects (`program.rs`).

use std::mem;
use std::ops::Range;
use std::sync::Arc;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue, js_string};
use kvorum_program::ProgramValue;

use super::read::{Reader, address};
use super::write::write_fields;
use super::{Prototypes, SizeLimit, ValueError};
use crate::machine::node_api::StepState;
use crate::machine::sandbox::freeze;

/// A memory, both as a JavaScript object and as plain data.
pub(crate) struct CachedMemory {
    pub(crate) object: JsObject,
    pub(crate) plain: ProgramValue,
    lists: Lists,
}

impl CachedMemory {
    /// Makes the object of a memory.
    pub(crate) fn new(
        plain: ProgramValue,
        prototypes: &Prototypes,
        engine: &mut Engine,
    ) -> JsResult<Self> {
        let object = write_fields(&plain, prototypes.program.clone(), engine)?;
        Ok(Self { object, plain, lists: Lists::default() })
    }

    /// Whether `plain` is this very memory, compared by pointer.
    pub(crate) fn is_of(&self, plain: &ProgramValue) -> bool {
        match (&self.plain, plain) {
            (ProgramValue::Record(own), ProgramValue::Record(other)) => Arc::ptr_eq(own, other),
            _ => false,
        }
    }

    /// Makes the cached lists available during a step, which often saves or sends these same lists.
    pub(crate) fn lend_lists(&mut self, engine: &mut Engine) {
        engine.insert_data(mem::take(&mut self.lists));
    }

    /// Reads the memory after a step. Returns whether the object can be reused for the next step.
    pub(crate) fn read(
        &mut self,
        prototypes: &Prototypes,
        caches_lists: bool,
        engine: &mut Engine,
    ) -> Result<bool, ValueError> {
        self.lists = engine.remove_data::<Lists>().map(|lists| *lists).unwrap_or_default();
        self.lists.begin(caches_lists);
        let mut reader = Reader::new(prototypes, SizeLimit::Memory, engine);
        reader.lists = Some(&mut self.lists);
        self.plain = reader.value(&self.object.clone().into(), Some(&self.plain))?;
        Ok(reader.was_plain())
    }
}

/// The long lists of a memory, in the order in which they are read.
#[derive(Default)]
pub(super) struct Lists {
    last: Vec<List>,
    read: Vec<List>,
    caches: bool,
    last_maps: Vec<Map>,
    read_maps: Vec<Map>,
}

/// A long map as it was last read.
#[derive(Default)]
struct Map {
    object: Option<JsObject>,
    entries: Vec<(JsValue, JsValue)>,
    /// Whether a key or a value is an object, whose contents can change.
    has_objects: bool,
    /// The size of each entry, for the size limit.
    sizes: Vec<usize>,
    plain: Arc<[(ProgramValue, ProgramValue)]>,
}

impl Map {
    /// The number of leading entries that are certain to be unchanged.
    fn same(&self, object: &JsObject, map: &OrderedMap<JsValue>, engine: &Engine) -> usize {
        let has_only_grown = engine
            .get_data::<StepState>()
            .is_some_and(|state| !state.rewritten.contains(&address(object)));
        if has_only_grown && !self.has_objects && self.object.as_ref() == Some(object) {
            return self.entries.len();
        }
        let is_same =
            |old: &JsValue, new: &JsValue| !old.is_object() && JsValue::same_value(old, new);
        let both = self.entries.iter().zip(map.iter());
        both.take_while(|(old, (key, value))| is_same(&old.0, key) && is_same(&old.1, value))
            .count()
    }
}

/// A long list as it was last read.
#[derive(Default)]
struct List {
    elements: Vec<Element>,
    /// The size of each element, for the size limit.
    sizes: Vec<usize>,
    plain: Arc<[ProgramValue]>,
    /// The list's nesting depth in the memory.
    depth: usize,
}

/// An element of a long list. Each step compares all of them, and the engine's own comparison is
/// slow for objects.
enum Element {
    Object(JsObject),
    Other(JsValue),
}

impl Element {
    fn of(value: &JsValue) -> Self {
        value.as_object().map_or_else(|| Self::Other(value.clone()), Self::Object)
    }

    fn is(&self, value: &JsValue) -> bool {
        match self {
            Self::Object(own) => value.as_object().as_ref() == Some(own),
            Self::Other(own) => JsValue::same_value(own, value),
        }
    }
}

impl List {
    /// Where `items` could begin as a slice of this list: usually at the start, or near the end.
    fn start_of(&self, items: &[JsValue]) -> Option<usize> {
        let first = items.first()?;
        let is_first = |element: &Element| element.is(first);
        if is_first(self.elements.first()?) {
            Some(0)
        } else {
            self.elements.iter().rposition(is_first)
        }
    }

    /// How many leading `items` match this list, starting at index `from`.
    fn same(&self, from: usize, items: &[JsValue]) -> usize {
        self.elements[from..].iter().zip(items).take_while(|(old, new)| old.is(new)).count()
    }
}

impl Lists {
    /// The length from which a list counts as long. Below it, freezing costs more than it saves.
    const LONG: usize = 32;

    fn begin(&mut self, caches: bool) {
        self.last = mem::take(&mut self.read);
        self.last.reverse();
        self.last_maps = mem::take(&mut self.read_maps);
        self.last_maps.reverse();
        self.caches = caches;
    }

    /// Reserves the slot of the next long list, and returns it with that list's previous state. A
    /// list comes before the lists nested in it.
    fn next(&mut self) -> (usize, List) {
        self.read.push(List::default());
        (self.read.len() - 1, self.last.pop().unwrap_or_default())
    }

    pub(super) fn caches(&self, items: &[JsValue]) -> bool {
        self.caches && Self::is_worth_caching(items)
    }

    /// True for long lists, and for Raft logs of any length, whose entries hardly ever change.
    pub(super) fn is_worth_caching(items: &[JsValue]) -> bool {
        let is_entry =
            |item: JsObject| item.borrow().properties().contains_key(&js_string!("term").into());
        Self::is_long(items.len())
            || items.first().and_then(JsValue::as_object).is_some_and(is_entry)
    }

    pub(super) fn is_long(length: usize) -> bool {
        length >= Self::LONG
    }

    /// The cached list that matches the most leading `items`, and the matching range. Skips lists
    /// that were read at a smaller depth, since they could exceed the depth limit here.
    fn like(&self, items: &[JsValue], depth: usize) -> Option<(&List, Range<usize>)> {
        let known = self.read.iter().filter(|list| depth <= list.depth);
        let found = known.filter_map(|list| {
            let from = list.start_of(items)?;
            Some((list, from..from + list.same(from, items)))
        });
        found.max_by_key(|(_, same)| same.len())
    }
}

impl Reader<'_> {
    /// Reads a long list, skipping the prefix that is unchanged since the last read.
    pub(super) fn long_list(&mut self, items: &[JsValue]) -> Result<ProgramValue, ValueError> {
        let (place, last) = self.lists.as_mut().map(|lists| lists.next()).unwrap_or_default();
        let same = last.same(0, items);
        let List { mut elements, mut sizes, mut plain, .. } = last;
        if same < elements.len() || same < items.len() {
            let mut read = Vec::with_capacity(items.len());
            read.extend_from_slice(&plain[..same]);
            elements.truncate(same);
            sizes.truncate(same);
            for (at, item) in items.iter().enumerate().skip(same) {
                let before = self.size;
                read.push(self.item(at, item, plain.get(at))?);
                sizes.push(self.size - before);
                elements.push(Element::of(item));
            }
            // Can't fail: the items were just read, so they are finite plain data.
            let _ = freeze(items[same..].iter().cloned(), self.engine);
            plain = read.into();
        }
        self.count(sizes[..same].iter().sum())?;
        if let Some(lists) = &mut self.lists {
            let depth = self.depth;
            lists.read[place] = List { elements, sizes, plain: Arc::clone(&plain), depth };
        }
        Ok(ProgramValue::List(plain))
    }

    /// Reads a long map, skipping the entries that are unchanged since the last read.
    pub(super) fn long_map(
        &mut self,
        object: &JsObject,
        map: &OrderedMap<JsValue>,
    ) -> Result<ProgramValue, ValueError> {
        let last = self.lists.as_mut().and_then(|lists| lists.last_maps.pop()).unwrap_or_default();
        let same = last.same(object, map, self.engine);
        let Map { mut entries, mut sizes, mut plain, mut has_objects, .. } = last;
        self.count(sizes[..same].iter().sum())?;
        if same < entries.len() || same < map.len() {
            let mut read = Vec::with_capacity(map.len());
            read.extend_from_slice(&plain[..same]);
            entries.truncate(same);
            sizes.truncate(same);
            for (at, (key, value)) in map.iter().enumerate().skip(same) {
                let before = self.size;
                read.push(self.entry(key, value, plain.get(at))?);
                sizes.push(self.size - before);
                has_objects |= key.is_object() || value.is_object();
                entries.push((key.clone(), value.clone()));
            }
            plain = read.into();
        }
        if let Some(lists) = &mut self.lists {
            let (object, plain) = (Some(object.clone()), Arc::clone(&plain));
            lists.read_maps.push(Map { object, entries, has_objects, sizes, plain });
        }
        Ok(ProgramValue::Map(plain))
    }

    /// Reads a long list that a step saves or sends, reusing the elements that are cached with the
    /// memory.
    pub(super) fn lent_list(&mut self, items: &[JsValue]) -> Result<ProgramValue, ValueError> {
        let Some(lists) = self.engine.remove_data::<Lists>() else {
            return self.new_list(items, &[]);
        };
        let read = match lists.like(items, self.depth) {
            Some((list, same)) => {
                let counted = self.count(list.sizes[same.clone()].iter().sum());
                if same.len() == items.len() && same.len() == list.plain.len() {
                    counted.map(|()| ProgramValue::List(Arc::clone(&list.plain)))
                } else {
                    counted.and_then(|()| self.new_list(items, &list.plain[same]))
                }
            }
            None => self.new_list(items, &[]),
        };
        self.engine.insert_data(*lists);
        read
    }

    /// Reads a list whose first elements are already known.
    fn new_list(
        &mut self,
        items: &[JsValue],
        known: &[ProgramValue],
    ) -> Result<ProgramValue, ValueError> {
        let mut read = Vec::with_capacity(items.len());
        read.extend_from_slice(known);
        for (at, item) in items.iter().enumerate().skip(known.len()) {
            read.push(self.item(at, item, None)?);
        }
        Ok(ProgramValue::List(read.into()))
    }
}
