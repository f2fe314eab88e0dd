//! Parses the JSON body of `POST /txn`.

use kvorum_raft::store::{Condition, Expected, KeyChange, Txn, TxnError};
use serde::Deserialize;

use super::ApiResponse;
use super::parameters::{to_key, to_revision, to_ttl, to_value};

const EXAMPLE: &str = r#"{"if":[{"key":"a","revision":7}],"set":[{"key":"a","value":"50"}]}"#;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object")]
struct Body {
    #[serde(default, rename = "if")]
    conditions: Vec<ConditionBody>,
    #[serde(default)]
    set: Vec<SetBody>,
    #[serde(default)]
    delete: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `key` and either `revision` or `value`")]
struct ConditionBody {
    key: String,
    revision: Option<RevisionBody>,
    value: Option<String>,
}

/// Clients get revisions from a header, so they may pass them on as text.
#[derive(Deserialize)]
#[serde(untagged, expecting = "`revision` must be a whole number of at least 0")]
enum RevisionBody {
    Number(serde_json::Number),
    Text(String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `key` and `value`")]
struct SetBody {
    key: String,
    value: String,
    ttl: Option<String>,
}

pub(super) fn parse_body(json: &str) -> Result<Txn, ApiResponse> {
    let body: Body = serde_json::from_str(json).map_err(|error| {
        // The error can quote the input, which may be very long.
        let error = error.to_string();
        ApiResponse::bad_request(format!(
            "the body isn't a valid transaction: {error:.200}; send JSON such as {EXAMPLE}"
        ))
    })?;

    let conditions = body.conditions.iter().map(to_condition).collect::<Result<_, _>>()?;
    let sets = body.set.iter().map(to_set);
    let deletes =
        body.delete.iter().map(|key| Ok(KeyChange { key: to_key(key)?, value: None, ttl: None }));
    let changes = sets.chain(deletes).collect::<Result<_, _>>()?;

    Txn::new(conditions, changes).map_err(|error| {
        let status = if matches!(error, TxnError::Large(_)) { 413 } else { 400 };
        ApiResponse::error(status, error.to_string())
    })
}

fn to_condition(body: &ConditionBody) -> Result<Condition, ApiResponse> {
    let key = to_key(&body.key)?;
    let expected = match (&body.revision, &body.value) {
        (Some(RevisionBody::Number(number)), None) => {
            Expected::Revision(to_revision(&number.to_string())?)
        }
        (Some(RevisionBody::Text(text)), None) => Expected::Revision(to_revision(text)?),
        (None, Some(value)) => Expected::Value(to_value(value)?),
        (None, None) | (Some(_), Some(_)) => {
            return Err(ApiResponse::bad_request(format!(
                "the condition on `{key}` needs exactly one of `revision` and `value`; use two \
                 conditions for both, or revision 0 to require that a key doesn't exist"
            )));
        }
    };
    Ok(Condition { key, expected })
}

fn to_set(body: &SetBody) -> Result<KeyChange, ApiResponse> {
    Ok(KeyChange {
        key: to_key(&body.key)?,
        value: Some(to_value(&body.value)?),
        ttl: body.ttl.as_deref().map(to_ttl).transpose()?,
    })
}
