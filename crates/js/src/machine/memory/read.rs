//! Reads JavaScript values into plain data.

use std::sync::Arc;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::builtins::set::ordered_set::OrderedSet;
use boa_engine::object::{IndexPropertyValues, PropertyMap};
use boa_engine::property::PropertyKey;
use boa_engine::{Context as Engine, JsObject, JsString, JsValue, JsVariant, js_string};
use kvorum_program::ProgramValue;

use super::cache::Lists;
use super::error::ValueErrorKind;
use super::{Prototypes, SizeLimit, ValueError};

/// The maximum nesting depth of data.
const MAX_DEPTH: usize = 100;

/// The size charged for an empty list or object. It costs far more memory and time than its two
/// brackets in JSON.
const OBJECT_BYTES: usize = 64;

type ReadResult<T = ProgramValue> = Result<T, ValueError>;

type Field = (Arc<str>, ProgramValue);
type Entry = (ProgramValue, ProgramValue);

/// Reads one value recursively. Parts that equal the previous value share its allocations.
pub(super) struct Reader<'a> {
    pub(super) engine: &'a mut Engine,
    prototypes: &'a Prototypes,
    limit: SizeLimit,
    pub(super) depth: usize,
    /// About as many bytes as JSON would take.
    pub(super) size: usize,
    /// The cached lists from the previous read; `None` unless the value is a memory that will be
    /// cached.
    pub(super) lists: Option<&'a mut Lists>,
    /// The addresses of the objects seen so far, to detect shared references.
    addresses: Vec<usize>,
    /// Whether some object would behave differently if the value were rebuilt from plain data.
    is_special: bool,
}

impl<'a> Reader<'a> {
    pub(super) fn new(
        prototypes: &'a Prototypes,
        limit: SizeLimit,
        engine: &'a mut Engine,
    ) -> Self {
        let (addresses, is_special) = (Vec::new(), false);
        Self { engine, prototypes, limit, depth: 0, size: 0, lists: None, addresses, is_special }
    }

    /// Whether the value behaves exactly like one that is rebuilt from the data that was read.
    pub(super) fn was_plain(mut self) -> bool {
        self.addresses.sort_unstable();
        !self.is_special && self.addresses.windows(2).all(|pair| pair[0] != pair[1])
    }

    pub(super) fn value(&mut self, value: &JsValue, before: Option<&ProgramValue>) -> ReadResult {
        self.count(4)?;
        Ok(match value.variant() {
            JsVariant::Null => ProgramValue::Null,
            JsVariant::Undefined => return Err(ValueErrorKind::Undefined.into()),
            JsVariant::Boolean(is) => ProgramValue::Bool(is),
            JsVariant::Integer32(whole) => ProgramValue::Number(f64::from(whole)),
            // Normalize NaN: its bit pattern differs between platforms.
            JsVariant::Float64(number) if number.is_nan() => ProgramValue::Number(f64::NAN),
            JsVariant::Float64(number) => ProgramValue::Number(number),
            JsVariant::String(text) => {
                self.count(text.len())?;
                ProgramValue::Text(share(&text, before.and_then(text_in))?)
            }
            JsVariant::Symbol(_) => return Err(ValueErrorKind::Is("a symbol").into()),
            JsVariant::BigInt(_) => return Err(ValueErrorKind::Is("a BigInt").into()),
            JsVariant::Object(object) => {
                self.count(OBJECT_BYTES)?;
                self.depth += 1;
                if self.depth > MAX_DEPTH {
                    return Err(ValueErrorKind::Deep.into());
                }
                let read = self.object(&object, before);
                self.depth -= 1;
                return read;
            }
        })
    }

    pub(super) fn count(&mut self, bytes: usize) -> ReadResult<()> {
        self.size += bytes;
        if self.size > self.limit.bytes() {
            return Err(ValueErrorKind::Large(self.limit).into());
        }
        Ok(())
    }

    fn object(&mut self, object: &JsObject, before: Option<&ProgramValue>) -> ReadResult {
        if self.lists.is_some() {
            self.note_address(object);
        }
        let parent = object.prototype();
        let is =
            |kind: &JsObject| parent.as_ref().is_some_and(|parent| JsObject::equals(parent, kind));
        if object.is_array() && is(&self.prototypes.list) {
            return self.list(object, before);
        }
        if object.is_ordinary() && (is(&self.prototypes.object) || is(&self.prototypes.program)) {
            return self.record(object, before);
        }
        if object.is_ordinary() && parent.is_none() {
            self.is_special = true;
            return self.record(object, before);
        }
        if is(&self.prototypes.map)
            && let Some(map) = object.downcast_ref::<OrderedMap<JsValue>>()
        {
            return self.map(object, &map, before);
        }
        if is(&self.prototypes.set)
            && let Some(set) = object.downcast_ref::<OrderedSet>()
        {
            return self.set(&set, before);
        }
        Err(ValueErrorKind::Is(if object.is_callable() { "a function" } else { "no plain data" })
            .into())
    }

    /// Records an object's address, to detect shared references.
    fn note_address(&mut self, object: &JsObject) {
        // A frozen object is a constant of the program, or was an element of a cached list.
        self.is_special |= !object.is_extensible(self.engine).unwrap_or_default();
        self.addresses.push(address(object));
    }

    fn record(&mut self, object: &JsObject, before: Option<&ProgramValue>) -> ReadResult {
        let before =
            if let Some(ProgramValue::Record(fields)) = before { Some(fields) } else { None };
        let has_indexes = object.borrow().properties().index_property_keys().next().is_some();
        let keys = if has_indexes {
            object.own_property_keys(self.engine).unwrap_or_default()
        } else {
            object.borrow().shape().keys()
        };
        let mut fields = Vec::with_capacity(keys.len());
        for key in keys {
            let property = object.borrow().properties().get(&key);
            let name = match &key {
                PropertyKey::String(name) => name.clone(),
                PropertyKey::Index(index) => js_string!(index.get().to_string()),
                PropertyKey::Symbol(_) => {
                    return Err(ValueErrorKind::Is("an object with symbols").into());
                }
            };
            let within =
                |error: ValueError| error.within(format!(".{}", name.to_std_string_lossy()));
            let Some(value) = property.as_ref().and_then(|property| property.value()) else {
                return Err(within(ValueErrorKind::Is("calculated by a function").into()));
            };
            if value.is_undefined() {
                self.delete_undefined(object, key);
                continue;
            }
            let old = before.and_then(|before| before.get(fields.len()));
            self.count(name.len() + 4)?;
            let shared = share(&name, old.map(|(name, _)| name))?;
            let old = old.filter(|(name, _)| Arc::ptr_eq(name, &shared));
            let value = self.value(value, old.map(|(_, value)| value)).map_err(within)?;
            fields.push((shared, value));
        }
        let same =
            |old: &Field, new: &Field| Arc::ptr_eq(&old.0, &new.0) && is_same(&old.1, &new.1);
        Ok(ProgramValue::Record(share_all(fields, before, same)))
    }

    /// Deletes an `undefined` field, as JSON does. Reading a missing field gives the same value.
    fn delete_undefined(&mut self, object: &JsObject, key: PropertyKey) {
        if self.lists.is_some() && object.delete_property_or_throw(key, self.engine).is_err() {
            self.is_special = true;
        }
    }

    fn list(&mut self, list: &JsObject, before: Option<&ProgramValue>) -> ReadResult {
        let borrowed = list.borrow();
        let properties = borrowed.properties();
        let length = length(properties);
        let check_shape = |items: usize| {
            if borrowed.shape().keys().len() > 1 {
                Err(ValueErrorKind::HasFields)
            } else if items != length {
                Err(ValueErrorKind::Gap)
            } else {
                Ok(())
            }
        };
        let numbers =
            |numbers: &mut dyn Iterator<Item = f64>| numbers.map(ProgramValue::Number).collect();
        let items: Vec<ProgramValue> = match properties.index_property_values() {
            IndexPropertyValues::DenseI32(items) => {
                numbers(&mut items.as_slice().iter().copied().map(f64::from))
            }
            IndexPropertyValues::DenseF64(items) => {
                let plain = |number: &f64| if number.is_nan() { f64::NAN } else { *number };
                numbers(&mut items.as_slice().iter().map(plain))
            }
            IndexPropertyValues::DenseElement(items) => {
                check_shape(items.as_slice().len())?;
                return self.elements(items.as_slice(), before);
            }
            // A frozen list, or one with gaps.
            _ => return self.slow_list(list, length, before),
        };
        check_shape(items.len())?;
        self.count(4 * items.len())?;
        Ok(shared_list(items, before))
    }

    fn slow_list(
        &mut self,
        list: &JsObject,
        length: usize,
        before: Option<&ProgramValue>,
    ) -> ReadResult {
        let keys = list.own_property_keys(self.engine).unwrap_or_default();
        let is_index = |key: &&PropertyKey| matches!(key, PropertyKey::Index(_));
        let indices = keys.iter().take_while(is_index).count();
        if length != indices {
            return Err(ValueErrorKind::Gap.into());
        }
        if keys.len() > indices + 1 {
            return Err(ValueErrorKind::HasFields.into());
        }
        let values = keys[..indices].iter().map(|key| {
            let property = list.borrow().properties().get(key);
            property.and_then(|property| property.value().cloned()).unwrap_or_default()
        });
        let values: Vec<JsValue> = values.collect();
        self.elements(&values, before)
    }

    fn elements(&mut self, items: &[JsValue], before: Option<&ProgramValue>) -> ReadResult {
        if self.lists.as_ref().is_some_and(|lists| lists.caches(items)) {
            return self.long_list(items);
        }
        if self.lists.is_none() && before.is_none() && Lists::is_worth_caching(items) {
            return self.lent_list(items);
        }
        let old = before.and_then(ProgramValue::as_list).unwrap_or_default();
        let mut read = Vec::with_capacity(items.len());
        for (place, item) in items.iter().enumerate() {
            read.push(self.item(place, item, old.get(place))?);
        }
        Ok(shared_list(read, before))
    }

    pub(super) fn item(
        &mut self,
        place: usize,
        item: &JsValue,
        old: Option<&ProgramValue>,
    ) -> ReadResult {
        self.value(item, old).map_err(|error| error.within(format!("[{place}]")))
    }

    fn map(
        &mut self,
        object: &JsObject,
        map: &OrderedMap<JsValue>,
        before: Option<&ProgramValue>,
    ) -> ReadResult {
        if self.lists.is_some() && Lists::is_long(map.len()) {
            return self.long_map(object, map);
        }
        let before =
            if let Some(ProgramValue::Map(entries)) = before { Some(entries) } else { None };
        let mut entries = Vec::with_capacity(map.len());
        for (key, value) in map.iter() {
            entries.push(self.entry(
                key,
                value,
                before.and_then(|earlier| earlier.get(entries.len())),
            )?);
        }
        let same = |old: &Entry, new: &Entry| is_same(&old.0, &new.0) && is_same(&old.1, &new.1);
        Ok(ProgramValue::Map(share_all(entries, before, same)))
    }

    pub(super) fn entry(
        &mut self,
        key: &JsValue,
        value: &JsValue,
        old: Option<&Entry>,
    ) -> ReadResult<Entry> {
        let name = || match key.as_string() {
            Some(name) => format!(".get({:?})", name.to_std_string_lossy()),
            None => ".get(…)".to_owned(),
        };
        let within = |error: ValueError| error.within(name());
        let plain = self.value(key, old.map(|(key, _)| key)).map_err(within)?;
        let value = self.value(value, old.map(|(_, value)| value)).map_err(within)?;
        Ok((plain, value))
    }

    fn set(&mut self, set: &OrderedSet, before: Option<&ProgramValue>) -> ReadResult {
        let before = if let Some(ProgramValue::Set(items)) = before { Some(items) } else { None };
        let mut items = Vec::with_capacity(set.len());
        for item in set.iter() {
            items.push(self.value(item, before.and_then(|earlier| earlier.get(items.len())))?);
        }
        Ok(ProgramValue::Set(share_all(items, before, is_same)))
    }
}

/// The value of a list's `length` property.
fn length(list: &PropertyMap) -> usize {
    let length = list.get(&js_string!("length").into());
    let length = length.and_then(|length| length.value().and_then(JsValue::as_number));
    let length = length.and_then(|length| ProgramValue::Number(length).as_whole());
    length.and_then(|length| usize::try_from(length).ok()).unwrap_or_default()
}

/// An object's address, which serves as its identity.
pub(crate) fn address(object: &JsObject) -> usize {
    let place: *const _ = object.as_ref();
    place.cast::<()>() as usize
}

fn text_in(plain: &ProgramValue) -> Option<&Arc<str>> {
    match plain {
        ProgramValue::Text(text) => Some(text),
        _ => None,
    }
}

/// Converts a string, reusing the allocation of `before` if it is equal.
fn share(text: &JsString, before: Option<&Arc<str>>) -> ReadResult<Arc<str>> {
    if let Some(latin) = text.as_str().as_latin1()
        && latin.is_ascii()
    {
        return Ok(match before {
            Some(before) if before.as_bytes() == latin => Arc::clone(before),
            _ => String::from_utf8_lossy(latin).into(),
        });
    }
    let text = text.to_std_string().map_err(|_| ValueError::from(ValueErrorKind::HalfLetter))?;
    Ok(match before {
        Some(before) if **before == *text => Arc::clone(before),
        _ => text.into(),
    })
}

fn shared_list(items: Vec<ProgramValue>, before: Option<&ProgramValue>) -> ProgramValue {
    let before = if let Some(ProgramValue::List(items)) = before { Some(items) } else { None };
    ProgramValue::List(share_all(items, before, is_same))
}

/// Reuses the allocation of `before` if it has the same items.
fn share_all<T>(
    items: Vec<T>,
    before: Option<&Arc<[T]>>,
    same: impl Fn(&T, &T) -> bool,
) -> Arc<[T]> {
    let is_unchanged = |old: &&Arc<[T]>| {
        old.len() == items.len() && old.iter().zip(&items).all(|(old, new)| same(old, new))
    };
    before.filter(is_unchanged).cloned().unwrap_or_else(|| items.into())
}

/// Shallow equality. That is enough, because equal parts already share their allocations.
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
