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
    cache: CollectionCache,
}

impl CachedMemory {
    /// Builds the JavaScript object for a memory that isn't in the cache.
    pub(crate) fn new(
        plain: ProgramValue,
        prototypes: &Prototypes,
        engine: &mut Engine,
    ) -> JsResult<Self> {
        let object = write_fields(&plain, prototypes.program.clone(), engine)?;
        Ok(Self { object, plain, cache: CollectionCache::default() })
    }

    /// Whether this is the cached form of `plain`. Only the same allocation counts, not equal data.
    pub(crate) fn represents(&self, plain: &ProgramValue) -> bool {
        match (&self.plain, plain) {
            (ProgramValue::Record(cached), ProgramValue::Record(other)) => {
                Arc::ptr_eq(cached, other)
            }
            _ => false,
        }
    }

    /// Hands the cached lists to the engine for the length of a step, since steps often save or
    /// send those same lists. `read` takes them back.
    pub(crate) fn lend_cache(&mut self, engine: &mut Engine) {
        engine.insert_data(mem::take(&mut self.cache));
    }

    /// Reads the memory after a step. Returns whether the object can be reused for the next step.
    pub(crate) fn read(
        &mut self,
        prototypes: &Prototypes,
        caches_lists: bool,
        engine: &mut Engine,
    ) -> Result<bool, ValueError> {
        self.cache =
            engine.remove_data::<CollectionCache>().map(|cache| *cache).unwrap_or_default();
        self.cache.begin_read(caches_lists);

        let mut reader = Reader::new(prototypes, SizeLimit::Memory, engine);
        reader.cache = Some(&mut self.cache);
        self.plain = reader.read_value(&self.object.clone().into(), Some(&self.plain))?;
        Ok(reader.is_reusable())
    }
}

/// The long lists and maps in a memory. Each one is paired with its previous version by the order
/// in which they're read.
#[derive(Default)]
pub(super) struct CollectionCache {
    caches_lists: bool,
    /// The collections from the previous read, in reverse order so that `pop` returns the next one.
    old_lists: Vec<CachedList>,
    old_maps: Vec<CachedMap>,
    /// The collections from the current read, or from the latest one while a step is running.
    new_lists: Vec<CachedList>,
    new_maps: Vec<CachedMap>,
}

/// A long map as it was last read.
#[derive(Default)]
struct CachedMap {
    object: Option<JsObject>,
    entries: Vec<(JsValue, JsValue)>,
    /// Whether a key or a value is an object, whose contents can change.
    has_objects: bool,
    /// The size of each entry, for the size limit.
    sizes: Vec<usize>,
    plain: Arc<[(ProgramValue, ProgramValue)]>,
}

impl CachedMap {
    /// Returns how many leading entries of `map` are certain to be unchanged since the last read.
    fn unchanged_prefix_len(
        &self,
        object: &JsObject,
        map: &OrderedMap<JsValue>,
        engine: &Engine,
    ) -> usize {
        // If the step has only added to a map of primitives, there's no need to compare anything.
        let has_only_grown = engine
            .get_data::<StepState>()
            .is_some_and(|state| !state.rewritten_maps.contains(&address(object)));
        if has_only_grown && !self.has_objects && self.object.as_ref() == Some(object) {
            return self.entries.len();
        }

        // Objects in a map aren't frozen, so even the same object may have different contents.
        let is_unchanged =
            |old: &JsValue, new: &JsValue| !old.is_object() && JsValue::same_value(old, new);
        self.entries
            .iter()
            .zip(map.iter())
            .take_while(|((old_key, old_value), (key, value))| {
                is_unchanged(old_key, key) && is_unchanged(old_value, value)
            })
            .count()
    }
}

/// A long list as it was last read.
#[derive(Default)]
struct CachedList {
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
    Primitive(JsValue),
}

impl Element {
    fn new(value: &JsValue) -> Self {
        value.as_object().map_or_else(|| Self::Primitive(value.clone()), Self::Object)
    }

    /// Whether `value` is the very same object as this element, or an equal primitive.
    fn is_same_as(&self, value: &JsValue) -> bool {
        match self {
            Self::Object(cached) => value.as_object().as_ref() == Some(cached),
            Self::Primitive(cached) => JsValue::same_value(cached, value),
        }
    }
}

impl CachedList {
    /// Finds the index at which `items` would start if it were a slice of this list. A slice
    /// usually starts at the beginning or near the end, so the search tries them in that order.
    fn find_start(&self, items: &[JsValue]) -> Option<usize> {
        let first = items.first()?;
        let is_first = |element: &Element| element.is_same_as(first);
        if is_first(self.elements.first()?) {
            Some(0)
        } else {
            self.elements.iter().rposition(is_first)
        }
    }

    /// How many leading `items` match this list, starting at index `from`.
    fn matching_len(&self, from: usize, items: &[JsValue]) -> usize {
        self.elements[from..].iter().zip(items).take_while(|(old, new)| old.is_same_as(new)).count()
    }
}

impl CollectionCache {
    /// The length at which a collection counts as long. Freezing a shorter list costs more than it
    /// saves.
    const MIN_LONG_LENGTH: usize = 32;

    /// Makes the collections from the latest read the old ones, ready to be compared.
    fn begin_read(&mut self, caches_lists: bool) {
        self.caches_lists = caches_lists;
        self.old_lists = mem::take(&mut self.new_lists);
        self.old_lists.reverse();
        self.old_maps = mem::take(&mut self.new_maps);
        self.old_maps.reverse();
    }

    /// Reserves an index in `new_lists` for the next list, and returns it with that list's previous
    /// version. Reserving it now keeps a list ahead of the lists that are nested in it.
    fn reserve_list(&mut self) -> (usize, CachedList) {
        let slot = self.new_lists.len();
        self.new_lists.push(CachedList::default());
        (slot, self.old_lists.pop().unwrap_or_default())
    }

    pub(super) fn should_cache(&self, items: &[JsValue]) -> bool {
        self.caches_lists && Self::is_worth_caching(items)
    }

    /// Whether a list is long or looks like a Raft log, whose entries hardly ever change.
    pub(super) fn is_worth_caching(items: &[JsValue]) -> bool {
        let is_log_entry =
            |item: JsObject| item.borrow().properties().contains_key(&js_string!("term").into());
        Self::is_long(items.len())
            || items.first().and_then(JsValue::as_object).is_some_and(is_log_entry)
    }

    pub(super) fn is_long(length: usize) -> bool {
        length >= Self::MIN_LONG_LENGTH
    }

    /// Finds the cached list that contains the longest prefix of `items`, and returns it with the
    /// range that matches.
    fn best_match(&self, items: &[JsValue], depth: usize) -> Option<(&CachedList, Range<usize>)> {
        // A list that was read at a smaller depth could exceed the depth limit at this one.
        let candidates = self.new_lists.iter().filter(|list| depth <= list.depth);
        let matches = candidates.filter_map(|list| {
            let start = list.find_start(items)?;
            Some((list, start..start + list.matching_len(start, items)))
        });
        matches.max_by_key(|(_, range)| range.len())
    }
}

impl Reader<'_> {
    /// Reads a list in a node's memory, skipping the prefix that's unchanged since the last read.
    pub(super) fn read_cached_list(
        &mut self,
        items: &[JsValue],
    ) -> Result<ProgramValue, ValueError> {
        let (slot, old) = self.cache.as_mut().map(|cache| cache.reserve_list()).unwrap_or_default();
        let prefix_len = old.matching_len(0, items);
        let CachedList { mut elements, mut sizes, mut plain, .. } = old;

        let has_changed = prefix_len < elements.len() || prefix_len < items.len();
        if has_changed {
            let mut values = Vec::with_capacity(items.len());
            values.extend_from_slice(&plain[..prefix_len]);
            elements.truncate(prefix_len);
            sizes.truncate(prefix_len);

            for (index, item) in items.iter().enumerate().skip(prefix_len) {
                let size_before = self.size;
                values.push(self.read_item(index, item, plain.get(index))?);
                sizes.push(self.size - size_before);
                elements.push(Element::new(item));
            }
            plain = values.into();

            // Freezing the new elements lets the next read skip them. It can't fail, because
            // reading them has shown that they're plain data.
            let _ = freeze(items[prefix_len..].iter().cloned(), self.engine);
        }

        // The skipped elements still count toward the size limit.
        self.add_size(sizes[..prefix_len].iter().sum())?;

        if let Some(cache) = &mut self.cache {
            cache.new_lists[slot] =
                CachedList { elements, sizes, plain: Arc::clone(&plain), depth: self.depth };
        }
        Ok(ProgramValue::List(plain))
    }

    /// Reads a map in a node's memory, skipping the prefix that's unchanged since the last read.
    pub(super) fn read_cached_map(
        &mut self,
        object: &JsObject,
        map: &OrderedMap<JsValue>,
    ) -> Result<ProgramValue, ValueError> {
        let old = self.cache.as_mut().and_then(|cache| cache.old_maps.pop()).unwrap_or_default();
        let prefix_len = old.unchanged_prefix_len(object, map, self.engine);
        let CachedMap { mut entries, mut sizes, mut plain, mut has_objects, .. } = old;

        // The skipped entries still count toward the size limit.
        self.add_size(sizes[..prefix_len].iter().sum())?;

        let has_changed = prefix_len < entries.len() || prefix_len < map.len();
        if has_changed {
            let mut plain_entries = Vec::with_capacity(map.len());
            plain_entries.extend_from_slice(&plain[..prefix_len]);
            entries.truncate(prefix_len);
            sizes.truncate(prefix_len);

            for (index, (key, value)) in map.iter().enumerate().skip(prefix_len) {
                let size_before = self.size;
                plain_entries.push(self.read_entry(key, value, plain.get(index))?);
                sizes.push(self.size - size_before);
                entries.push((key.clone(), value.clone()));
                if key.is_object() || value.is_object() {
                    has_objects = true;
                }
            }
            plain = plain_entries.into();
        }

        if let Some(cache) = &mut self.cache {
            let object = Some(object.clone());
            let plain = Arc::clone(&plain);
            cache.new_maps.push(CachedMap { object, entries, has_objects, sizes, plain });
        }
        Ok(ProgramValue::Map(plain))
    }

    /// Reads a list that a step passes to a function such as `node.save` or `node.send`. It's often
    /// a slice of a list in the node's memory, whose cached elements don't have to be read again.
    pub(super) fn read_list_argument(
        &mut self,
        items: &[JsValue],
    ) -> Result<ProgramValue, ValueError> {
        let Some(cache) = self.engine.remove_data::<CollectionCache>() else {
            return self.read_rest_of_list(items, &[]);
        };

        let result = match cache.best_match(items, self.depth) {
            Some((list, range)) => self.read_list_with_cached_prefix(items, list, range),
            None => self.read_rest_of_list(items, &[]),
        };

        self.engine.insert_data(*cache);
        result
    }

    /// Reads a list that starts with the elements in `range` of a cached list.
    fn read_list_with_cached_prefix(
        &mut self,
        items: &[JsValue],
        cached: &CachedList,
        range: Range<usize>,
    ) -> Result<ProgramValue, ValueError> {
        self.add_size(cached.sizes[range.clone()].iter().sum())?;

        let is_identical = range.len() == items.len() && range.len() == cached.plain.len();
        if is_identical {
            return Ok(ProgramValue::List(Arc::clone(&cached.plain)));
        }
        self.read_rest_of_list(items, &cached.plain[range])
    }

    /// Reads a list whose leading elements have already been read as `prefix`.
    fn read_rest_of_list(
        &mut self,
        items: &[JsValue],
        prefix: &[ProgramValue],
    ) -> Result<ProgramValue, ValueError> {
        let mut values = Vec::with_capacity(items.len());
        values.extend_from_slice(prefix);
        for (index, item) in items.iter().enumerate().skip(prefix.len()) {
            values.push(self.read_item(index, item, None)?);
        }
        Ok(ProgramValue::List(values.into()))
    }
}
