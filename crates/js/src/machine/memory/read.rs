//! Reads JavaScript values into plain data.
//!
//! Most of a node's memory stays the same from one step to the next. The functions here therefore
//! take the `previous` version of what they're reading, and reuse its allocations for the parts
//! that haven't changed.

use std::sync::Arc;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::builtins::set::ordered_set::OrderedSet;
use boa_engine::object::{IndexPropertyValues, PropertyMap};
use boa_engine::property::PropertyKey;
use boa_engine::{Context as Engine, JsObject, JsString, JsValue, JsVariant, js_string};
use kvorum_program::ProgramValue;

use super::cache::CollectionCache;
use super::error::ValueErrorKind;
use super::{Prototypes, SizeLimit, ValueError};

/// The maximum nesting depth of data.
const MAX_DEPTH: usize = 100;

/// The size charged for an empty list or object. It costs far more memory and time than its two
/// brackets in JSON.
const OBJECT_BYTES: usize = 64;

/// The size charged for every value and every field name, in addition to its contents.
const VALUE_BYTES: usize = 4;

type ReadResult<T = ProgramValue> = Result<T, ValueError>;

type Field = (Arc<str>, ProgramValue);
type Entry = (ProgramValue, ProgramValue);

/// Reads one value recursively. Parts that equal the previous value share its allocations.
pub(super) struct Reader<'a> {
    pub(super) engine: &'a mut Engine,
    prototypes: &'a Prototypes,
    limit: SizeLimit,
    pub(super) depth: usize,
    /// The size of what has been read so far, roughly in bytes of JSON.
    pub(super) size: usize,
    /// The long lists and maps from the previous read. This is set only when reading a node's
    /// memory after a step.
    pub(super) cache: Option<&'a mut CollectionCache>,
    /// The addresses of the objects seen so far, to detect shared references.
    addresses: Vec<usize>,
    /// Whether some object would behave differently if the value were rebuilt from plain data.
    differs_if_rebuilt: bool,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        prototypes: &'a Prototypes,
        limit: SizeLimit,
        engine: &'a mut Engine,
    ) -> Self {
        Self {
            engine,
            prototypes,
            limit,
            depth: 0,
            size: 0,
            cache: None,
            addresses: Vec::new(),
            differs_if_rebuilt: false,
        }
    }

    /// Whether the next step can reuse the objects that were read. It can only if they behave
    /// exactly like objects that are rebuilt from the plain data.
    pub(super) fn is_reusable(&mut self) -> bool {
        if self.differs_if_rebuilt {
            return false;
        }

        self.addresses.sort_unstable();
        let has_shared_objects = self.addresses.windows(2).any(|pair| pair[0] == pair[1]);
        !has_shared_objects
    }

    /// Reads any value. Fails if it isn't plain data, or if it exceeds the size or depth limit.
    pub(super) fn read_value(
        &mut self,
        value: &JsValue,
        previous: Option<&ProgramValue>,
    ) -> ReadResult {
        self.add_size(VALUE_BYTES)?;
        Ok(match value.variant() {
            JsVariant::Null => ProgramValue::Null,
            JsVariant::Undefined => return Err(ValueErrorKind::Undefined.into()),
            JsVariant::Boolean(boolean) => ProgramValue::Bool(boolean),
            JsVariant::Integer32(integer) => ProgramValue::Number(f64::from(integer)),
            JsVariant::Float64(number) => ProgramValue::Number(normalize_nan(number)),
            JsVariant::String(text) => {
                self.add_size(text.len())?;
                ProgramValue::Text(share_text(&text, previous.and_then(as_text))?)
            }
            JsVariant::Symbol(_) => return Err(ValueErrorKind::Unsupported("a symbol").into()),
            JsVariant::BigInt(_) => return Err(ValueErrorKind::Unsupported("a BigInt").into()),
            JsVariant::Object(object) => {
                self.add_size(OBJECT_BYTES)?;
                self.depth += 1;
                if self.depth > MAX_DEPTH {
                    return Err(ValueErrorKind::TooDeep.into());
                }
                let result = self.read_object(&object, previous);
                self.depth -= 1;
                return result;
            }
        })
    }

    /// Adds to the size that has been read, and fails if that exceeds the limit.
    pub(super) fn add_size(&mut self, bytes: usize) -> ReadResult<()> {
        self.size += bytes;
        if self.size > self.limit.bytes() {
            return Err(ValueErrorKind::TooLarge(self.limit).into());
        }
        Ok(())
    }

    /// Reads a list, plain object, map, or set. Instances of other classes are rejected, because
    /// plain data has no way to record their prototype.
    fn read_object(&mut self, object: &JsObject, previous: Option<&ProgramValue>) -> ReadResult {
        if self.cache.is_some() {
            self.track_identity(object);
        }

        let prototype = object.prototype();
        let has_prototype = |expected: &JsObject| {
            prototype.as_ref().is_some_and(|actual| JsObject::equals(actual, expected))
        };

        if object.is_array() && has_prototype(&self.prototypes.list) {
            return self.read_list(object, previous);
        }
        if object.is_ordinary()
            && (has_prototype(&self.prototypes.object) || has_prototype(&self.prototypes.program))
        {
            return self.read_record(object, previous);
        }
        if object.is_ordinary() && prototype.is_none() {
            // A rebuilt object would inherit from `Object.prototype`.
            self.differs_if_rebuilt = true;
            return self.read_record(object, previous);
        }
        if has_prototype(&self.prototypes.map)
            && let Some(map) = object.downcast_ref::<OrderedMap<JsValue>>()
        {
            return self.read_map(object, &map, previous);
        }
        if has_prototype(&self.prototypes.set)
            && let Some(set) = object.downcast_ref::<OrderedSet>()
        {
            return self.read_set(&set, previous);
        }

        let kind = if object.is_callable() { "a function" } else { "not plain data" };
        Err(ValueErrorKind::Unsupported(kind).into())
    }

    /// Records what `is_reusable` needs to know about an object: its address, and whether it's
    /// frozen.
    fn track_identity(&mut self, object: &JsObject) {
        // A frozen object is one of the program's constants, or it came from a cached list.
        let is_frozen = !object.is_extensible(self.engine).unwrap_or_default();
        if is_frozen {
            self.differs_if_rebuilt = true;
        }
        self.addresses.push(address(object));
    }

    /// Reads a plain object's fields in order, leaving out those that are `undefined`.
    fn read_record(&mut self, object: &JsObject, previous: Option<&ProgramValue>) -> ReadResult {
        let old_fields =
            if let Some(ProgramValue::Record(fields)) = previous { Some(fields) } else { None };

        let keys = self.own_keys(object);
        let mut fields = Vec::with_capacity(keys.len());
        for key in keys {
            let name = field_name(&key)?;
            let add_to_path =
                |error: ValueError| error.within(format!(".{}", name.to_std_string_lossy()));

            let property = object.borrow().properties().get(&key);
            let Some(value) = property.as_ref().and_then(|property| property.value()) else {
                let accessor = ValueErrorKind::Unsupported("a getter or setter");
                return Err(add_to_path(accessor.into()));
            };
            if value.is_undefined() {
                self.delete_undefined(object, key);
                continue;
            }

            // Compare with the old field at the same position, provided that it has the same name.
            let old_field = old_fields.and_then(|old_fields| old_fields.get(fields.len()));
            self.add_size(name.len() + VALUE_BYTES)?;
            let shared_name = share_text(&name, old_field.map(|(name, _)| name))?;
            let old_value = old_field
                .filter(|(old_name, _)| Arc::ptr_eq(old_name, &shared_name))
                .map(|(_, value)| value);

            let value = self.read_value(value, old_value).map_err(add_to_path)?;
            fields.push((shared_name, value));
        }

        let is_same_field = |(old_name, old_value): &Field, (name, value): &Field| {
            Arc::ptr_eq(old_name, name) && is_same(old_value, value)
        };
        Ok(ProgramValue::Record(share_items(fields, old_fields, is_same_field)))
    }

    /// Lists an object's own keys. Its shape has all of them unless some are integers.
    fn own_keys(&mut self, object: &JsObject) -> Vec<PropertyKey> {
        let has_integer_keys = object.borrow().properties().index_property_keys().next().is_some();
        if has_integer_keys {
            object.own_property_keys(self.engine).unwrap_or_default()
        } else {
            object.borrow().shape().keys()
        }
    }

    /// Deletes an `undefined` field from a node's memory, so that the cached object matches the
    /// plain data, which omits such fields as JSON does.
    fn delete_undefined(&mut self, object: &JsObject, key: PropertyKey) {
        if self.cache.is_some() && object.delete_property_or_throw(key, self.engine).is_err() {
            self.differs_if_rebuilt = true;
        }
    }

    /// Reads an array directly from Boa's storage, which differs by the type of its elements.
    fn read_list(&mut self, list: &JsObject, previous: Option<&ProgramValue>) -> ReadResult {
        let borrowed = list.borrow();
        let properties = borrowed.properties();
        let length = list_length(properties);
        let check_shape = |stored_items: usize| {
            // The only named property that a list may have is `length`.
            if borrowed.shape().keys().len() > 1 {
                Err(ValueErrorKind::ListWithFields)
            } else if stored_items != length {
                Err(ValueErrorKind::ListWithGaps)
            } else {
                Ok(())
            }
        };

        let to_values =
            |numbers: &mut dyn Iterator<Item = f64>| numbers.map(ProgramValue::Number).collect();
        let numbers: Vec<ProgramValue> = match properties.index_property_values() {
            IndexPropertyValues::DenseI32(items) => {
                to_values(&mut items.as_slice().iter().copied().map(f64::from))
            }
            IndexPropertyValues::DenseF64(items) => {
                to_values(&mut items.as_slice().iter().copied().map(normalize_nan))
            }
            IndexPropertyValues::DenseElement(items) => {
                check_shape(items.as_slice().len())?;
                return self.read_elements(items.as_slice(), previous);
            }
            _ => return self.read_sparse_list(list, length, previous),
        };

        check_shape(numbers.len())?;
        self.add_size(VALUE_BYTES * numbers.len())?;
        Ok(share_list(numbers, previous))
    }

    /// Reads an array that Boa doesn't store densely, because it's frozen or has gaps.
    fn read_sparse_list(
        &mut self,
        list: &JsObject,
        length: usize,
        previous: Option<&ProgramValue>,
    ) -> ReadResult {
        let keys = list.own_property_keys(self.engine).unwrap_or_default();
        let is_index = |key: &&PropertyKey| matches!(key, PropertyKey::Index(_));
        let item_count = keys.iter().take_while(is_index).count();
        if length != item_count {
            return Err(ValueErrorKind::ListWithGaps.into());
        }
        // The only named property that a list may have is `length`.
        if keys.len() > item_count + 1 {
            return Err(ValueErrorKind::ListWithFields.into());
        }

        let values = keys[..item_count].iter().map(|key| {
            let property = list.borrow().properties().get(key);
            property.and_then(|property| property.value().cloned()).unwrap_or_default()
        });
        let values: Vec<JsValue> = values.collect();
        self.read_elements(&values, previous)
    }

    /// Reads a list's elements, using the cache if the list qualifies for it.
    fn read_elements(&mut self, items: &[JsValue], previous: Option<&ProgramValue>) -> ReadResult {
        if self.cache.as_ref().is_some_and(|cache| cache.should_cache(items)) {
            return self.read_cached_list(items);
        }

        // A list that's passed to a `node` function may match one that's cached with the memory.
        let is_argument = self.cache.is_none() && previous.is_none();
        if is_argument && CollectionCache::is_worth_caching(items) {
            return self.read_list_argument(items);
        }

        let old_values = previous.and_then(ProgramValue::as_list).unwrap_or_default();
        let mut values = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            values.push(self.read_item(index, item, old_values.get(index))?);
        }
        Ok(share_list(values, previous))
    }

    /// Reads one element of a list, adding its index to the path of any error.
    pub(super) fn read_item(
        &mut self,
        index: usize,
        item: &JsValue,
        previous: Option<&ProgramValue>,
    ) -> ReadResult {
        self.read_value(item, previous).map_err(|error| error.within(format!("[{index}]")))
    }

    /// Reads a map's entries in order, using the cache for a long map in a node's memory.
    fn read_map(
        &mut self,
        object: &JsObject,
        map: &OrderedMap<JsValue>,
        previous: Option<&ProgramValue>,
    ) -> ReadResult {
        if self.cache.is_some() && CollectionCache::is_long(map.len()) {
            return self.read_cached_map(object, map);
        }

        let old_entries =
            if let Some(ProgramValue::Map(entries)) = previous { Some(entries) } else { None };
        let mut entries = Vec::with_capacity(map.len());
        for (key, value) in map.iter() {
            let old_entry = old_entries.and_then(|old_entries| old_entries.get(entries.len()));
            entries.push(self.read_entry(key, value, old_entry)?);
        }

        let is_same_entry = |(old_key, old_value): &Entry, (key, value): &Entry| {
            is_same(old_key, key) && is_same(old_value, value)
        };
        Ok(ProgramValue::Map(share_items(entries, old_entries, is_same_entry)))
    }

    /// Reads one entry of a map, adding its key to the path of any error.
    pub(super) fn read_entry(
        &mut self,
        key: &JsValue,
        value: &JsValue,
        previous: Option<&Entry>,
    ) -> ReadResult<Entry> {
        let add_to_path = |error: ValueError| match key.as_string() {
            Some(name) => error.within(format!(".get({:?})", name.to_std_string_lossy())),
            None => error.within(".get(…)".to_owned()),
        };

        let old_key = previous.map(|(key, _)| key);
        let old_value = previous.map(|(_, value)| value);
        let plain_key = self.read_value(key, old_key).map_err(add_to_path)?;
        let plain_value = self.read_value(value, old_value).map_err(add_to_path)?;
        Ok((plain_key, plain_value))
    }

    fn read_set(&mut self, set: &OrderedSet, previous: Option<&ProgramValue>) -> ReadResult {
        let previous =
            if let Some(ProgramValue::Set(items)) = previous { Some(items) } else { None };
        let mut items = Vec::with_capacity(set.len());
        for item in set.iter() {
            let old_item = previous.and_then(|old_items| old_items.get(items.len()));
            items.push(self.read_value(item, old_item)?);
        }
        Ok(ProgramValue::Set(share_items(items, previous, is_same)))
    }
}

/// Gives every NaN the same bit pattern, which would otherwise differ between platforms.
fn normalize_nan(number: f64) -> f64 {
    if number.is_nan() { f64::NAN } else { number }
}

fn field_name(key: &PropertyKey) -> ReadResult<JsString> {
    match key {
        PropertyKey::String(name) => Ok(name.clone()),
        PropertyKey::Index(index) => Ok(js_string!(index.get().to_string())),
        PropertyKey::Symbol(_) => Err(ValueErrorKind::Unsupported("an object with symbols").into()),
    }
}

/// Reads an array's `length` property, which counts gaps as well as elements.
fn list_length(properties: &PropertyMap) -> usize {
    properties
        .get(&js_string!("length").into())
        .and_then(|property| property.value().and_then(JsValue::as_number))
        .and_then(|number| ProgramValue::Number(number).as_whole())
        .and_then(|length| usize::try_from(length).ok())
        .unwrap_or_default()
}

/// An object's address, which serves as its identity.
pub(crate) fn address(object: &JsObject) -> usize {
    let pointer: *const _ = object.as_ref();
    pointer.cast::<()>() as usize
}

fn as_text(plain: &ProgramValue) -> Option<&Arc<str>> {
    match plain {
        ProgramValue::Text(text) => Some(text),
        _ => None,
    }
}

/// Converts a string, reusing the allocation of `previous` if it is equal.
fn share_text(text: &JsString, previous: Option<&Arc<str>>) -> ReadResult<Arc<str>> {
    // ASCII is already valid UTF-8, so it can be compared without converting it first.
    if let Some(bytes) = text.as_str().as_latin1()
        && bytes.is_ascii()
    {
        return Ok(match previous {
            Some(previous) if previous.as_bytes() == bytes => Arc::clone(previous),
            _ => String::from_utf8_lossy(bytes).into(),
        });
    }

    let text =
        text.to_std_string().map_err(|_| ValueError::from(ValueErrorKind::UnpairedSurrogate))?;
    Ok(match previous {
        Some(previous) if **previous == *text => Arc::clone(previous),
        _ => text.into(),
    })
}

/// Builds a list, reusing the allocation of `previous` if it has the same items.
fn share_list(items: Vec<ProgramValue>, previous: Option<&ProgramValue>) -> ProgramValue {
    let previous = if let Some(ProgramValue::List(items)) = previous { Some(items) } else { None };
    ProgramValue::List(share_items(items, previous, is_same))
}

/// Reuses the allocation of `previous` if it has the same items.
fn share_items<T>(
    items: Vec<T>,
    previous: Option<&Arc<[T]>>,
    is_same_item: impl Fn(&T, &T) -> bool,
) -> Arc<[T]> {
    let is_unchanged = |old: &&Arc<[T]>| {
        old.len() == items.len() && old.iter().zip(&items).all(|(old, new)| is_same_item(old, new))
    };
    previous.filter(is_unchanged).cloned().unwrap_or_else(|| items.into())
}

/// Whether a value is unchanged. Comparing pointers is enough, because unchanged parts already
/// share their allocations.
fn is_same(old: &ProgramValue, new: &ProgramValue) -> bool {
    match (old, new) {
        (ProgramValue::Text(old), ProgramValue::Text(new)) => Arc::ptr_eq(old, new),
        (ProgramValue::List(old), ProgramValue::List(new))
        | (ProgramValue::Set(old), ProgramValue::Set(new)) => Arc::ptr_eq(old, new),
        (ProgramValue::Record(old), ProgramValue::Record(new)) => Arc::ptr_eq(old, new),
        (ProgramValue::Map(old), ProgramValue::Map(new)) => Arc::ptr_eq(old, new),
        (ProgramValue::Null | ProgramValue::Bool(_) | ProgramValue::Number(_), _) => old == new,
        _ => false,
    }
}
