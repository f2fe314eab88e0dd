//! Records the expressions that a step evaluates, and their values. The program is instrumented to
//! report when it enters and leaves each site (see `analysis/sites.rs`).

use std::sync::Arc;

use boa_engine::property::PropertyDescriptor;
use boa_engine::{Context as Engine, JsArgs, JsResult, JsValue, NativeFunction, js_string};
use kvorum_program::{Evaluation, Site, SiteKind};

use crate::analysis::{BEGIN_FUNCTION, END_SETTER};

/// The maximum number of evaluations that are recorded for one step.
const MAX_EVALUATIONS: usize = 20_000;

/// The longest string whose value is recorded.
const MAX_TEXT_CHARS: usize = 40;

struct Recorder {
    sites: Vec<Arc<Site>>,
    evaluations: Vec<Evaluation>,
    /// The indexes of the evaluations that haven't finished yet, with the innermost last.
    in_progress: Vec<usize>,
}

/// Registers the function and the setter that an instrumented program calls. They do nothing before
/// [`begin`].
pub(crate) fn register(engine: &mut Engine) -> JsResult<()> {
    let enter_site = NativeFunction::from_fn_ptr(|_, args, engine| {
        let id = args.get_or_undefined(0).to_u32(engine)? as usize;
        if let Some(recorder) = recorder(engine)
            && let Some(site) = recorder.sites.get(id).cloned()
        {
            let parent = recorder.in_progress.last().copied();
            recorder.in_progress.push(recorder.evaluations.len());
            recorder.evaluations.push(Evaluation { site, parent, value: None });
        }
        Ok(JsValue::undefined())
    });

    let leave_site = NativeFunction::from_fn_ptr(|_, args, engine| {
        if let Some(recorder) = recorder(engine)
            && let Some(index) = recorder.in_progress.pop()
        {
            let evaluation = &mut recorder.evaluations[index];
            evaluation.value = format_value(args.get_or_undefined(0), evaluation.site.kind);
        }
        Ok(JsValue::undefined())
    });

    engine.register_global_callable(js_string!(BEGIN_FUNCTION), 1, enter_site)?;
    let setter = PropertyDescriptor::builder().set(leave_site.to_js_function(engine.realm()));
    engine
        .global_object()
        .define_property_or_throw(js_string!(END_SETTER), setter, engine)
        .map(drop)
}

/// Returns the recorder, unless recording is off or it's full.
fn recorder(engine: &mut Engine) -> Option<&mut Recorder> {
    let recorder = engine.host_defined_mut().get_mut::<Recorder>();
    recorder.filter(|recorder| recorder.evaluations.len() < MAX_EVALUATIONS)
}

/// Formats the value of an expression for display. A condition is shown as `true` or `false`.
/// Otherwise, objects, long strings, BigInts, and symbols are left out.
fn format_value(value: &JsValue, kind: SiteKind) -> Option<String> {
    if kind == SiteKind::Condition {
        return Some(value.to_boolean().to_string());
    }
    let is_long = value.as_string().is_some_and(|text| text.len() > MAX_TEXT_CHARS);
    let is_simple = !(is_long || value.is_object() || value.is_bigint() || value.is_symbol());
    is_simple.then(|| value.display().to_string())
}

/// Starts recording for a program that was instrumented at `sites`.
pub(crate) fn begin(sites: Vec<Site>, engine: &mut Engine) {
    let sites = sites.into_iter().map(Arc::new).collect();
    engine.insert_data(Recorder { sites, evaluations: Vec::new(), in_progress: Vec::new() });
}

/// Stops recording, and returns the evaluations in the order in which they began.
pub(crate) fn end(engine: &mut Engine) -> Vec<Evaluation> {
    engine.remove_data::<Recorder>().map(|recorder| recorder.evaluations).unwrap_or_default()
}
