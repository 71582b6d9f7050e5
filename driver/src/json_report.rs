//! The JSON report of `check`: a [`Report`] whose results also name their memory model.

use std::path::Path;

use model::memory::MemoryModel;
use model::report::{CheckResult, Report};

use crate::base::error::Failure;
use crate::base::input;

#[derive(serde::Serialize)]
struct Written<'a> {
    schema: u32,
    results: Vec<InModel<'a>>,
}

#[derive(serde::Serialize)]
struct InModel<'a> {
    #[serde(flatten)]
    result: &'a CheckResult,
    memory_model: &'static str,
}

/// Writes the report, if a file is named. Each result has its model.
pub(crate) fn write(path: Option<&Path>, report: &Report, models: &[MemoryModel]) -> Result<(), Failure> {
    let Some(path) = path else { return Ok(()) };
    let results = report
        .results
        .iter()
        .zip(models)
        .map(|(result, &model)| InModel { result, memory_model: if model == MemoryModel::C11 { "c11" } else { "sc" } });
    let text = serde_json::to_vec_pretty(&Written { schema: report.schema, results: results.collect() })
        .map_err(|error| Failure::internal(error.to_string()))?;
    input::write(path, &text)
}
