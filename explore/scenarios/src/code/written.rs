//! A scenario that a person writes: the functions `set_up`, `thread_1` to `thread_3` and `after`, in plain C or C++.
//!
//! Each statement with a call begins a step. The interpreter and the plain test run copies of those functions that announce their steps and
//! print their values, so local variables and control flow work as written.

use std::ops::Range;

use super::interpreter::{PREFIX, includes};
use super::support::{SUPPORT_NAME, shown};
use super::test::{assertion, compared};
use crate::calls::{Api, Argument, Callee, Domain, Operation, OperationId, Role};
use crate::declarations::{Language, MODULE};
use crate::details::{Body, Part};
use crate::rules::Rules;
use crate::scenario::{Call, MOST_CALLS, Scenario};
use crate::search::Finding;

/// The header of the interpreter that has the copies.
pub const STEPS_NAME: &str = "steps.h";

const SET_UP: &str = "set_up";
const THREADS: [&str; 3] = ["thread_1", "thread_2", "thread_3"];
const AFTER: &str = "after";
/// Three threads with three steps each have so many sequential orders. All must run before a failure counts.
const MOST_ORDERS: usize = 1680;

/// A file that is no scenario.
#[derive(Debug)]
pub struct Malformed {
    /// Begins with the place.
    pub what: String,
    pub next: &'static str,
}

/// The functions of a scenario.
pub struct Written {
    path: String,
    text: Vec<u8>,
    has_set_up: bool,
    /// The threads, and then `after`.
    lanes: Vec<Body>,
}

/// One call, and the statements without any that belong to it.
pub struct Step<'a> {
    /// Also its position in the plan.
    pub id: OperationId,
    pub parts: &'a [Part],
    lane: &'a Body,
}

impl Written {
    /// `bodies` are the functions of the file with this text.
    pub fn read(path: &str, text: Vec<u8>, bodies: &[Body]) -> Result<Self, Malformed> {
        let named = |name: &str| bodies.iter().find(|body| body.name == name);
        let lanes = THREADS.into_iter().chain([AFTER]).filter_map(named).filter(|body| !body.parts.is_empty()).cloned().collect();
        let written = Self { path: path.to_owned(), text, has_set_up: named(SET_UP).is_some(), lanes };
        for body in bodies {
            let is_known = THREADS.iter().chain(&[SET_UP, AFTER]).any(|name| *name == body.name);
            let is_thread = body.name.strip_prefix("thread").is_some_and(|rest| rest.trim_start_matches('_').parse::<u32>().is_ok());
            let (what, next) = match () {
                () if body.name == "main" => ("makes it a program", "explore a program with `atomfix check`"),
                () if is_known && !body.is_procedure => ("has a parameter or a result", "declare it as `void NAME(void)`"),
                () if is_thread && !is_known => ("would never run", "name the threads `thread_1`, `thread_2` and `thread_3`"),
                () => continue,
            };
            return Err(Malformed { what: format!("{path}:{}: `{}` {what}", written.line(body.offsets.start), body.name), next });
        }
        let scenario = written.scenario();
        let turns = scenario.threads.iter().flat_map(|calls| 1..=calls.len()).zip(1..);
        let orders = turns.fold(1_usize, |orders, (own, all)| (orders * all / own).min(MOST_ORDERS + 1));
        let (what, next) = match () {
            () if scenario.threads.is_empty() => ("it has no thread", "put calls into `void thread_1(void)` and `void thread_2(void)`"),
            () if orders > MOST_ORDERS || written.steps().len() >= MOST_CALLS => {
                ("it has too many calls to run them in every order", "keep about three in each thread, and move others into `set_up`")
            }
            () => return Ok(written),
        };
        Err(Malformed { what: format!("{path}: {what}"), next })
    }

    /// In the order of the plan, whose first step is the set-up.
    #[must_use]
    pub fn steps(&self) -> Vec<Step<'_>> {
        let mut steps = Vec::new();
        for lane in &self.lanes {
            let mut has_call = false;
            // The statements of one macro start together.
            let chunks = lane.parts.chunk_by(|last, next| {
                has_call |= last.has_call;
                !(has_call && next.has_call) || last.offsets.start == next.offsets.start
            });
            chunks.for_each(|parts| steps.push(Step { id: OperationId(steps.len() + 1), parts, lane }));
        }
        steps
    }

    #[must_use]
    pub fn scenario(&self) -> Scenario {
        let (steps, call) = (self.steps(), |operation| Call { operation, object: 0, values: Vec::new() });
        let calls = |name: &str| Vec::from_iter(steps.iter().filter(|step| step.lane.name == name).map(|step| call(step.id)));
        let threads = THREADS.into_iter().map(calls).filter(|calls| !calls.is_empty()).collect();
        Scenario { make: call(OperationId(0)), prefix: Vec::new(), threads, observers: calls(AFTER), nested: None, destroy: None }
    }

    /// Its steps as operations, each with its own text.
    #[must_use]
    pub fn api(&self, name: String, language: Language, rules: Rules) -> Api {
        let operation = |name: &str, place: &str, role, code| Operation::new(name, place, role, Callee::Expression(code));
        let set_up = format!("({}({MODULE} *)malloc(1))", if self.has_set_up { "set_up(), " } else { "" });
        let mut operations = vec![operation(SET_UP, "", Role::Lend, set_up)];
        for Step { parts, lane, .. } in self.steps() {
            let main = parts.iter().find(|part| part.has_call).unwrap_or(&parts[0]);
            let text = self.text(main.offsets.clone()).trim_end_matches(';').split_whitespace().collect::<Vec<_>>().join(" ");
            let place = format!("{}:{}", self.path, self.line(main.offsets.start));
            operations.push(operation(main.callees.first().map_or(&lane.name, |(name, _)| name), &place, Role::Call, text));
        }
        Api { name, spelling: MODULE.to_owned(), language, headers: vec![STEPS_NAME.to_owned()], operations, rules }
    }

    /// The same as the interpreter runs it: the first step of a function calls its copy, and the others are left if that returns early.
    #[must_use]
    pub fn interpreted(&self, api: &Api) -> Api {
        let mut api = api.clone();
        for Step { id, parts, lane } in self.steps() {
            let is_first = parts.as_ptr() == lane.parts.as_ptr();
            api.operations[id.0].callee = Callee::Expression(if is_first { format!("api_{}(0)", lane.name) } else { "0".to_owned() });
        }
        api
    }

    /// The same with an output of each type that a statement gives, for [`support`](super::support()) to write their printers.
    #[must_use]
    pub fn printing(&self, api: &Api) -> Api {
        let values = self.lanes.iter().flat_map(|lane| &lane.parts).filter_map(|part| part.value.clone());
        let mut api = api.clone();
        api.operations[0].arguments =
            values.filter(|of| of.target().is_none()).map(|of| Argument { output: Some(of), ..Argument::new(Domain::Fixed, "") }).collect();
        api
    }

    /// The file's text, and the copies behind it.
    #[must_use]
    pub fn copies(&self, api: &Api) -> String {
        let (api, linkage) = (&self.printing(api), if api.language == Language::Cxx { "extern \"C\" " } else { "" });
        let (text, support) = (self.text(0..self.text.len()), includes(&[SUPPORT_NAME.to_owned()]));
        let mut code = format!("{}\n\n{support}{linkage}char *{PREFIX}step(int);\n", text.trim_start_matches('\u{feff}'));
        for steps in self.steps().chunk_by(|one, other| one.lane.name == other.lane.name) {
            let Body { name, offsets, .. } = steps[0].lane;
            code += &format!("\nstatic __thread char *api_out_{name};\nstatic void api_steps_{name}(void) ");
            let (out, mut copied) = (format!("api_out_{name}"), offsets.start);
            for step in steps {
                let begin = (step.parts[0].offsets.start, format!("{out} = {PREFIX}step({}); ", step.id.0));
                for (at, text) in [begin].into_iter().chain(step.parts.iter().filter_map(|part| self.printed(api, part, &out)).flatten()) {
                    code.extend([self.text(copied..at), text]);
                    copied = copied.max(at);
                }
            }
            code += &self.text(copied..offsets.end);
            code += &format!("\nstatic void *api_{name}(void *unused) {{ API_TRY({out}, api_steps_{name}();) return unused; }}\n");
        }
        code
    }

    /// What to insert at which offsets, so that a statement prints its value.
    fn printed(&self, api: &Api, part: &Part, out: &str) -> Option<[(usize, String); 2]> {
        let (of, Range { start, end }) = (part.value.as_ref()?, part.offsets.clone());
        let source = self.text(start..end);
        let is_string = !part.has_call && of.target().is_some_and(|target| target.spelling == "char");
        let call = if is_string { format!("api_string({out}, (@))") } else { shown(api, of, out, "(@)")? };
        let (before, after) = call.split_once('@')?;
        let before = format!("if (*{out}) api_text({out}, \", \"); {before}");
        match &part.variable {
            Some(name) => (part.has_call && source.ends_with(';')).then(|| [(end, format!(" {before}{name}")), (end, format!("{after};"))]),
            // A macro may hide where the expression ends.
            None => self.text.get(end..)?.trim_ascii_start().starts_with(b";").then(|| [(start, before), (end, after.to_owned())]),
        }
    }

    /// A program that fails as the finding does. It has the calls in its own text, where `fix` looks for the types to compare.
    #[must_use]
    pub fn plain_test(&self, api: &Api, finding: &Finding, title: &str) -> String {
        let (compared, count) = (compared(finding), self.steps().len() + 1);
        let row = |at: usize| compared.iter().position(|own| *own == at).unwrap_or(compared.len() + at).to_string();
        let rows = (0..count).map(row).collect::<Vec<_>>().join(", ");
        let (after, threads): (Vec<_>, Vec<_>) = self.lanes.iter().map(|lane| &lane.name).partition(|name| *name == AFTER);
        let mut lines = Vec::from_iter(self.has_set_up.then(|| format!("{SET_UP}();")));
        lines.extend(threads.iter().map(|name| format!("pthread_t {name}; pthread_create(&{name}, NULL, api_{name}, NULL);")));
        lines.extend(threads.iter().map(|name| format!("pthread_join({name}, NULL);")));
        lines.extend(after.iter().map(|name| format!("api_{name}(NULL);")));
        lines.extend(assertion(finding, "api_result").into_iter().filter(|_| !compared.is_empty()));
        format!(
            "/* {title} */\n{}\n#undef NDEBUG\n#include <assert.h>\n\n\
             /* The results that are compared come first. */\nstatic char api_result[{}][API_TEXT];\n\
             char *{PREFIX}step(int at) {{ static const int row[] = {{{rows}}}; return api_result[row[at]]; }}\n\n\
             int main(void) {{\n    {}\n    usleep(5000); /* The library's own threads come to rest. */\n    _Exit(0);\n}}\n",
            self.copies(api),
            compared.len() + count,
            lines.join("\n    ")
        )
    }

    /// A byte of another encoding lies in a comment or a literal, where its escape means the same.
    fn text(&self, offsets: Range<usize>) -> String {
        let escaped = |bytes: &[u8]| bytes.iter().map(|byte| format!("\\{byte:o}")).collect::<String>();
        self.text.get(offsets).unwrap_or_default().utf8_chunks().flat_map(|own| [own.valid().to_owned(), escaped(own.invalid())]).collect()
    }

    fn line(&self, offset: usize) -> usize {
        self.text(0..offset).replace("\r\n", "\n").matches(['\n', '\r']).count() + 1
    }
}
