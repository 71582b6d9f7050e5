//! A finding as a plain test, which needs no interpreter. It fails in the same schedules.

use std::collections::BTreeSet;

use super::interpreter::includes;
use super::statement::{constant, making, object_name, reading, showing, written};
use super::support::SUPPORT_NAME;
use crate::calls::{Api, Argument, Domain};
use crate::declarations::{Language, Type};
use crate::scenario::{Call, Lane, Plan, Step};
use crate::search::{Finding, Outcome, Symptom};

/// The source of the test. It includes the header [`SUPPORT_NAME`] from its own folder.
#[must_use]
pub fn plain_test(api: &Api, finding: &Finding, title: &str) -> Option<String> {
    let plan = finding.scenario.plan(api)?;
    let seen = if let Symptom::Results(results) = &finding.symptom { Some(results) } else { None };
    let all = || finding.expected.iter().chain(seen);
    let throwing = (0..plan.steps.len()).filter(|&at| all().any(|results| results[at].ends_with("throws"))).collect();
    let test = Test { api, plan: &plan, shown: compared(finding), throwing };
    let mut text = format!(
        "/* {title} */\n{}#include \"{SUPPORT_NAME}\"\n\n{}\nint main({}) {{\n",
        includes(&api.headers),
        test.globals(),
        test.no_parameters()
    );
    let mut lines = test.start();
    lines.extend([Lane::Make, Lane::Prefix].into_iter().flat_map(|lane| test.lane(lane)));
    let threads = 0..finding.scenario.threads.len();
    lines.extend(threads.clone().map(|thread| match api.language {
        Language::Cxx => format!("std::thread t{}([&] {{ {} }});", thread + 1, test.lane(Lane::Thread(thread)).join(" ")),
        Language::C => format!("pthread_t t{0}; pthread_create(&t{0}, NULL, thread_{0}, NULL);", thread + 1),
    }));
    let join = |thread: usize| {
        if api.language == Language::C { format!("pthread_join(t{}, NULL);", thread + 1) } else { format!("t{}.join();", thread + 1) }
    };
    lines.extend(threads.map(join));
    lines.extend([Lane::Observer, Lane::Destroy].into_iter().flat_map(|lane| test.lane(lane)));
    if seen.is_some() {
        lines.extend(assertion(finding, "result"));
        text = text.replacen(&format!("#include \"{SUPPORT_NAME}\""), &format!("#undef NDEBUG\n#include \"{SUPPORT_NAME}\""), 1);
    }
    if finding.scenario.destroy.is_none() && plan.steps.iter().any(|step| api[step.call.operation].reach.starts_threads) {
        lines.push("usleep(5000); /* The object's own threads come to rest. */".to_owned());
    }
    // The variables of a set-up are never destroyed, as in the interpreter. Those of a second object have an inner block.
    let is_copied = api[finding.scenario.make.operation].set_up().is_some();
    lines.push(if is_copied { "exit(0);" } else { "return 0;" }.to_owned());
    lines.extend((is_copied && test.steps(Lane::Make).count() > 1).then(|| "}".to_owned()));
    Some(lines.iter().fold(text, |text, line| format!("{text}    {line}\n")) + "}\n")
}

/// The steps whose results a plain test compares.
pub(super) fn compared(finding: &Finding) -> Vec<usize> {
    let Symptom::Results(seen) = &finding.symptom else { return Vec::new() };
    (0..seen.len()).filter(|&at| finding.expected.iter().chain([seen]).any(|results| !results[at].is_empty())).collect()
}

/// The statements that hold those results, which are in `array`, to the sequential orders.
pub(super) fn assertion(finding: &Finding, array: &str) -> [String; 2] {
    let steps = compared(finding);
    let joined = |results: &Vec<String>| {
        let outcome = Outcome { results: steps.iter().map(|at| results[*at].clone()).collect(), interrupted: None };
        format!("{:?}", outcome.numbered().results.join(" | "))
    };
    let expected = Vec::from_iter(finding.expected.iter().map(joined).collect::<BTreeSet<_>>()).join(", ");
    [format!("const char *sequential[] = {{{expected}, NULL}};"), format!("assert(api_is_one_of({array}, {}, sequential));", steps.len())]
}

struct Test<'a> {
    api: &'a Api,
    plan: &'a Plan,
    /// The steps whose results are compared.
    shown: Vec<usize>,
    throwing: Vec<usize>,
}

impl Test<'_> {
    fn no_parameters(&self) -> &'static str {
        if self.api.language == Language::C { "void" } else { "" }
    }

    fn steps(&self, lane: Lane) -> impl Iterator<Item = (usize, &Step)> {
        self.plan.steps.iter().enumerate().filter(move |(_, step)| step.lane == lane)
    }

    fn globals(&self) -> String {
        let api = self.api;
        let objects: Vec<_> = self.steps(Lane::Make).map(|(_, step)| format!("*{}", object_name(step.call.object))).collect();
        let mut text = format!("static {} {};\n", api.spelling, objects.join(", "));
        if !self.shown.is_empty() {
            text += &format!("static char result[{}][API_TEXT];\n", self.shown.len());
        }
        for (at, step) in
            self.plan.steps.iter().enumerate().filter(|(_, step)| api.language == Language::C && api.is_kept(&api[step.call.operation]))
        {
            text += &format!("static {} h{at};\n", api[step.call.operation].gives().unwrap_or_default());
        }
        for (at, step) in self.steps(Lane::Nested) {
            let [first, second] =
                [0, 1].map(|object| self.statement(at, &Step { lane: step.lane, call: Call { object, ..step.call.clone() } }));
            text += &format!(
                "\n/* A callback of one object calls the other. */\nstatic void nested(int object) {{\n    if (object == 0) {{ {first} }} else {{ {second} }}\n}}\n"
            );
        }
        for thread in (0..).take_while(|thread| api.language == Language::C && self.steps(Lane::Thread(*thread)).next().is_some()) {
            text += &format!(
                "\nstatic void *thread_{}(void *unused) {{\n    {}\n    return unused;\n}}\n",
                thread + 1,
                self.lane(Lane::Thread(thread)).join("\n    ")
            );
        }
        text
    }

    fn start(&self) -> Vec<String> {
        let opens_files = self.plan.opens_files(self.api);
        let lines = [
            opens_files.then(|| "api_enter_new_folder();".to_owned()),
            (self.plan.items > 0).then(|| format!("api_make_items({});", self.plan.items)),
            self.steps(Lane::Nested).next().map(|_| "api_nested = nested;".to_owned()),
        ];
        lines.into_iter().flatten().collect()
    }

    fn lane(&self, lane: Lane) -> Vec<String> {
        self.steps(lane).map(|(at, step)| self.statement(at, step)).collect()
    }

    fn statement(&self, at: usize, Step { lane, call }: &Step) -> String {
        let (api, object) = (self.api, object_name(call.object));
        let operation = &api[call.operation];
        let written = written(operation, object, &format!("_{at}"), |index, argument| constant(api, call, index, argument));
        if *lane == Lane::Make {
            let block = if operation.set_up().is_some() && call.object == 1 { "{\n    " } else { "" };
            return format!("{block}{}", making(api, operation, &written, object));
        }
        let (mut text, mut result) = (written.variables.clone(), written.expression.clone());
        let is_kept = api.is_kept(operation) && (self.plan.is_handle(api, at) || !self.throwing.contains(&at));
        let stored = operation.stores_handle().filter(|_| is_kept);
        let is_kept = is_kept && stored.is_none();
        if is_kept {
            // The interpreter never destroys a handle, which might undo the call.
            text += &if api.language == Language::C { format!("h{at} = {result};") } else { format!("auto &h{at} = *new auto({result});") };
            result = format!("h{at}");
        }
        let out = self.shown.iter().position(|own| *own == at).map(|index| format!("result[{index}]"));
        let resolved = operation.resolved.as_ref().filter(|resolved| !resolved.is_reference || *lane == Lane::Observer);
        let mut rest = match &out {
            _ if operation.lends_result() && resolved.is_none() => {
                reading(api, operation.resolved.as_ref().map(|resolved| &resolved.result), &written, out.as_deref().unwrap_or("copy"))
            }
            Some(out) => showing(api, resolved.map(|resolved| &resolved.result), &result, &written.outputs, out),
            None if is_kept => String::new(),
            None => format!("{result};"),
        };
        if self.throwing.contains(&at) || (*lane == Lane::Nested && api.language == Language::Cxx) {
            rest = out.as_ref().map_or_else(|| format!("try {{ {rest} }} catch (...) {{}}"), |out| format!("API_TRY({out}, {rest})"));
        }
        let declared = if api.language == Language::C { "" } else { "auto " };
        rest.extend(stored.map(|(index, _)| format!(" {declared}h{at} = *out{index}_{at};")));
        let shows_more = api.operations.iter().any(|other| other.takes(&Domain::Callback) || other.awaits_callback())
            || operation.arguments.iter().any(Argument::is_given)
            || resolved.is_some_and(|resolved| resolved.result == Type::contents());
        match out.filter(|_| *lane == Lane::Observer && shows_more) {
            Some(out) => format!("api_observed = {out}; {text}{rest} api_observed = NULL;"),
            None => text + &rest,
        }
    }
}
