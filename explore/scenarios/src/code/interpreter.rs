//! The source with one function for each operation, which `runtime.c` calls. Each is on a line of its own, so an error names its operation.

use super::statement::{Written, making, reading, showing, written};
use super::support::{SUPPORT_NAME, callbacks, support};
use crate::calls::{Api, Domain, Operation, OperationId, Role};
use crate::declarations::Language;
use crate::scenario::NAMES;

/// The part of the interpreter that is the same for all types. It is compiled without bitcode, so its bookkeeping adds no schedules.
pub const RUNTIME: &str = include_str!("runtime.c");
/// The names of the interpreter's functions start with this.
pub const PREFIX: &str = "atomfix_api_";

/// Generated code.
#[derive(Clone, Debug)]
pub struct Source {
    /// Its text.
    pub text: String,
    first_line: usize,
}

impl Source {
    /// The operation on a line, counted from 1. It may be beyond the last.
    #[must_use]
    pub fn operation_at(&self, line: u32) -> Option<OperationId> {
        (line as usize).checked_sub(self.first_line).map(OperationId)
    }
}

/// The name of an operation's function.
#[must_use]
pub fn function_name(id: OperationId) -> String {
    format!("{PREFIX}{}", id.0)
}

/// The lines that include a type's headers.
#[must_use]
pub fn includes(headers: &[String]) -> String {
    headers.iter().map(|header| format!("#include \"{header}\"\n")).collect()
}

/// Each function ends with its call as a statement, for libclang to resolve.
#[must_use]
pub fn probe(api: &Api) -> Source {
    source(api, |operation, written| match operation.role {
        Role::Call | Role::Delete => format!("{}{};", written.variables, written.expression),
        _ => format!("{{ {} {}; }}", making(api, operation, written, "object"), written.expression),
    })
}

/// The interpreter's own source. It has the text of [`SUPPORT_NAME`] in it.
#[must_use]
pub fn interpreter(api: &Api) -> Source {
    let mut source = source(api, |operation, written| format!("{} return 0;", body(api, operation, written)));
    let table: Vec<_> = api.numbered().map(|(id, _)| function_name(id)).collect();
    source.text +=
        &format!("API_C void *{PREFIX}call(int operation, void *object, void *other, const long long *a, char *out, int is_alone) {{\n");
    source.text += &format!("    static __typeof__(&{}) const table[] = {{{}}};\n", function_name(OperationId(0)), table.join(", "));
    source.text += "    void *result;\n    if (is_alone) api_observed = out;\n    result = table[operation]((api_subject *)object, (api_subject *)other, a, out, is_alone);\n";
    source.text += "    if (is_alone) api_observed = 0;\n    return result;\n}\n";
    source.text +=
        &format!("API_C void {PREFIX}prepare(int items, void (*nested)(int)) {{ api_make_items(items); api_nested = nested; }}\n");
    source
}

fn source(api: &Api, body: impl Fn(&Operation, &Written) -> String) -> Source {
    let linkage = if api.language == Language::Cxx { "extern \"C\"" } else { "" };
    let names = NAMES.map(|name| format!("\"{name}\"")).join(", ");
    let mut text = format!("{}/* {SUPPORT_NAME} */\n{}", includes(&api.headers), support(api));
    text += &format!("#define API_C {linkage}\ntypedef {} api_subject;\nstatic const char api_name[][32] = {{{names}}};\n", api.spelling);
    text += &format!("API_C void {PREFIX}proceed(void);\nextern void *{PREFIX}made;\n");
    let first_line = text.lines().count() + 1;
    for (id, operation) in api.numbered() {
        let written = written(operation, "object", "", |at, argument| match &argument.domain {
            Domain::Name => format!("&api_name[a[{at}]][0]"),
            Domain::Item => format!("api_item[a[{at}]]"),
            Domain::Callback if let Some(name) = callbacks(api, argument) => {
                format!("(a[{at}] == 0 ? {name}0 : a[{at}] == 1 ? {name}1 : a[{at}] == 2 ? {name}2 : {name}3)")
            }
            Domain::Handle(of) => format!("(*(__typeof__({of}) *)a[{at}])"),
            Domain::Other => "other".to_owned(),
            Domain::Choice(values) if values.iter().any(|value| i32::try_from(*value).is_err()) => format!("a[{at}]"),
            _ => format!("(int)a[{at}]"),
        });
        let parameters = "api_subject *object, api_subject *other, const long long *a, char *out, int is_alone";
        text += &format!("API_C void *{}({parameters}) {{ {} }}\n", function_name(id), body(operation, &written).replace('\n', " "));
    }
    Source { text, first_line }
}

fn body(api: &Api, operation: &Operation, written: &Written) -> String {
    let Written { variables, expression, outputs } = written;
    let of = operation.resolved.as_ref().map(|resolved| &resolved.result);
    let show = |of, result: &str| showing(api, of, result, outputs, "out");
    let statements = match (operation.role, of) {
        (Role::Delete, _) => format!("{expression};"),
        (Role::Call, _) if let Some((at, _)) = operation.stores_handle().filter(|_| api.is_kept(operation)) => {
            format!("{variables}{} return (void *)out{at};", show(of, expression))
        }
        (Role::Call, Some(result)) if api.is_kept(operation) => {
            let keep = match api.language {
                Language::Cxx => format!("auto *kept = new auto({expression});"),
                Language::C => format!("__typeof__({0}) *kept = malloc(sizeof *kept); *kept = {expression};", result.spelling),
            };
            format!("{variables}{keep} {} return (void *)kept;", show(of, "*kept"))
        }
        // What a reference refers to may change as soon as the call has returned.
        (Role::Call, _) if operation.resolved.as_ref().is_some_and(|resolved| resolved.is_reference) => {
            let (read, lends) = (reading(api, of, written, "out"), operation.arguments.len());
            let [alone, beside] = [of, None].map(|of| show(of, expression));
            format!("{variables}if (is_alone) {{ {alone} }} else if (a[{lends}]) {{ {read} }} else {{ {beside} }}")
        }
        (Role::Call, _) => format!("{variables}{}", show(of, expression)),
        // The rest of the scenario runs within this call, so the variables of the set-up live on.
        _ if operation.set_up().is_some() => {
            format!("{} {PREFIX}made = (void *)object; {PREFIX}proceed();", making(api, operation, written, "object"))
        }
        _ => format!("{} return (void *)object;", making(api, operation, written, "object")),
    };
    format!("API_TRY(out, {statements})")
}
