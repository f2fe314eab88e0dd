//! Records the evaluations of a step, whose program has reports around each site
//! (`analysis/sites.rs`).

use std::sync::Arc;

use boa_engine::property::PropertyDescriptor;
use boa_engine::{Context as Engine, JsArgs, JsResult, JsValue, NativeFunction, js_string};
use kvorum_program::{Evaluation, Site, SiteKind};

use crate::analysis::{BEGIN, END};

/// The most evaluations that are recorded of one step.
const MAX_EVALUATIONS: usize = 20_000;

/// The longest string whose value is recorded.
const MAX_TEXT_CHARS: usize = 40;

struct Recorder {
    sites: Vec<Arc<Site>>,
    evaluations: Vec<Evaluation>,
    /// The evaluations that have begun and not ended, the innermost last.
    open: Vec<usize>,
}

/// Registers the function and the setter that an instrumented program calls. They do nothing before
/// [`begin`].
pub(crate) fn register(engine: &mut Engine) -> JsResult<()> {
    let begin = NativeFunction::from_fn_ptr(|_, args, engine| {
        let id = args.get_or_undefined(0).to_u32(engine)? as usize;
        if let Some(recorder) = recorder(engine)
            && let Some(site) = recorder.sites.get(id).cloned()
        {
            let parent = recorder.open.last().copied();
            recorder.open.push(recorder.evaluations.len());
            recorder.evaluations.push(Evaluation { site, parent, value: None });
        }
        Ok(JsValue::undefined())
    });
    let end = NativeFunction::from_fn_ptr(|_, args, engine| {
        if let Some(recorder) = recorder(engine)
            && let Some(index) = recorder.open.pop()
        {
            let evaluation = &mut recorder.evaluations[index];
            evaluation.value = in_words(args.get_or_undefined(0), evaluation.site.kind);
        }
        Ok(JsValue::undefined())
    });
    engine.register_global_callable(js_string!(BEGIN), 1, begin)?;
    let setter = PropertyDescriptor::builder().set(end.to_js_function(engine.realm()));
    engine.global_object().define_property_or_throw(js_string!(END), setter, engine).map(drop)
}

/// The recorder, while it has room.
fn recorder(engine: &mut Engine) -> Option<&mut Recorder> {
    let recorder = engine.host_defined_mut().get_mut::<Recorder>();
    recorder.filter(|recorder| recorder.evaluations.len() < MAX_EVALUATIONS)
}

fn in_words(value: &JsValue, kind: SiteKind) -> Option<String> {
    if kind == SiteKind::Condition {
        return Some(value.to_boolean().to_string());
    }
    let is_long = value.as_string().is_some_and(|text| text.len() > MAX_TEXT_CHARS);
    let is_simple = !(is_long || value.is_object() || value.is_bigint() || value.is_symbol());
    is_simple.then(|| value.display().to_string())
}

pub(crate) fn begin(sites: Vec<Site>, engine: &mut Engine) {
    let sites = sites.into_iter().map(Arc::new).collect();
    engine.insert_data(Recorder { sites, evaluations: Vec::new(), open: Vec::new() });
}

pub(crate) fn end(engine: &mut Engine) -> Vec<Evaluation> {
    engine.remove_data::<Recorder>().map(|recorder| recorder.evaluations).unwrap_or_default()
}
