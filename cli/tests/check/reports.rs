//! The HTML page in a real browser, SARIF, JUnit XML, and the published schemas of `--json`.

use serde_json::Value;

use crate::check::sandbox::{Said, Sandbox};

/// Has markup in its code, message and output; a lock inside a mutex; and a pair that cannot be locked.
const SOURCE: &str = r#"#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
pthread_mutex_t own[2];
int n, slow;
void *add(void *late) {
  if (late) usleep(9000);
  pthread_mutex_lock(&own[!late]);
  n++; /* </td><img src=x> */
  pthread_mutex_unlock(&own[!late]);
  int old = slow; usleep(1); slow = old + 1;
  return 0;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, 0, add, &t); add(0); pthread_join(t, 0);
  puts("</pre><img src=y>\1");
  assert(n == 2 && "]]><img src=z>");
}
"#;

fn fixed(source: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("a <b>.c", source, &[]);
    sandbox.shell("atomfix fix ./app -o fixed").has(0, &[]);
    sandbox
}

#[test]
fn the_page_is_accessible_in_both_themes_and_shows_markup_as_text() {
    let sandbox = fixed(SOURCE);
    sandbox.shell("atomfix report ./app -o app.patch; atomfix report ./app -o page.html").has(0, &["wrote page.html"]);
    for said in browse(&sandbox, "'arcs=' + document.querySelectorAll('.arc').length") {
        let said = said.has(0, &["arcs=1", "Gone", "Thread t1", "critical step", ": 1 pair"]);
        said.has(0, &["img src=x", "img src=y", "img src=z", "Cause and patch", "writes n", "Patch: Make n atomic", "Repairs: "]);
    }
}

/// The value of a script and the text of `page.html`, in the light theme and the dark one. It must be accessible, and have no image.
pub(crate) fn browse(sandbox: &Sandbox, script: &str) -> [Said; 2] {
    let axe = std::fs::read(concat!(env!("CARGO_TARGET_TMPDIR"), "/node_modules/axe-core/axe.min.js"));
    sandbox.write("axe.js", axe.expect("`scripts/setup.sh --tests` installs axe-core"));
    let probe = "<script src=axe.js></script><script>
        document.querySelectorAll('details').forEach(part => part.open = true);
        axe.run().then(({violations}) => document.documentElement.textContent = [
            'violations=' + JSON.stringify(violations), 'images=' + document.images.length, SCRIPT,
            getComputedStyle(document.body).backgroundColor, document.body.innerText].join(' '))</script>";
    sandbox.write("probed.html", sandbox.read("page.html").replace("default-src 'none'; ", "") + &probe.replace("SCRIPT", script));
    [(1, "rgb(255, 255, 255)"), (0, "rgb(18, 21, 26)")].map(|(scheme, background)| {
        let said = sandbox.shell(&format!(
            "chromium --headless --no-sandbox --user-data-dir=browser --host-resolver-rules='MAP * ~NOTFOUND' --no-proxy-server \
             --blink-settings=preferredColorScheme={scheme} --virtual-time-budget=60000 --dump-dom \"file://$PWD/probed.html\""
        ));
        said.has(0, &["violations=[] images=0 ", background])
    })
}

/// A log, which must fit the schema: nothing is lost on its way through the standard's types.
pub(crate) fn sarif(text: &str) -> Value {
    let log: Value = serde_json::from_str(text).expect("JSON");
    let typed: serde_sarif::sarif::Sarif = serde_json::from_value(log.clone()).expect("SARIF");
    assert_eq!(serde_json::to_value(typed).expect("JSON"), log);
    for rule in log["runs"][0]["tool"]["driver"]["rules"].as_array().expect("rules") {
        assert!(["shortDescription", "fullDescription", "help"].iter().all(|part| rule[part]["text"].is_string()), "{rule}");
    }
    log
}

#[test]
fn sarifout_a_line_or_steps_fits_the_schema() {
    let (kind, location) = (model::report::FailureKind::Signal, "?".to_owned());
    let (message, replay, details, timeline) = Default::default();
    let failures = vec![report::Finding { kind, location, count: 1, message, replay, details, timeline }];
    let (program, coverage, notes, outcomes) = Default::default();
    let before = Some(report::Search { program, coverage, notes, outcomes, failures, schedules: 1, complete: false, seconds: 0.0 });
    let log = sarif(&report::sarif(&report::Subject { name: "app".to_owned(), before, ..report::Subject::default() }, &Default::default()));
    assert_eq!(log["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"]["uri"], "app");
}

#[test]
fn sarif_has_a_flow_for_each_thread_and_fingerprints_that_survive_moved_lines() {
    let [first, moved] = [SOURCE.to_owned(), format!("\n\n{SOURCE}")].map(|source| {
        let sandbox = fixed(&source);
        sandbox.shell("atomfix report ./fixed --format sarif -o log").has(0, &[]);
        sarif(&sandbox.read("log"))["runs"][0]["results"].take()
    });
    let rules: Vec<_> = first.as_array().expect("results").iter().map(|result| &result["ruleId"]).collect();
    assert_eq!(rules, ["assert", "protected-pair", "unprotected-pair"]);
    assert_eq!(first[0]["codeFlows"][0]["threadFlows"][1]["id"], "t1");
    let [before, after] = [&first, &moved].map(|results| &results[0]["locations"][0]["physicalLocation"]);
    assert_eq!(before["artifactLocation"]["uri"], "a%20%3Cb%3E.c");
    assert_eq!([&before["region"]["startLine"], &after["region"]["startLine"]], [19, 21]);
    assert!(
        (0..3).all(|n| first[n]["partialFingerprints"].is_object() && first[n]["partialFingerprints"] == moved[n]["partialFingerprints"])
    );
}

#[test]
fn junit_has_a_case_for_each_failure() {
    let sandbox = fixed(SOURCE);
    let read = "/usr/bin/python3 -c \"import xml.etree.ElementTree as x; print([(e.tag, e.get('message')) for e in x.parse('out').findall('*/testcase/*')])\"";
    for (arguments, cases) in
        [("./app", "]]><img src=z>"), ("./fixed", "[]"), ("./fixed --max-schedules 1 --require-complete", "[('error'")]
    {
        sandbox.shell(&format!("atomfix check {arguments} --junit out >/dev/null || :; {read}")).has(0, &[cases]);
    }
}

#[test]
fn a_report_says_what_it_lacks_and_overwrites_no_input() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", SOURCE, &[]);
    sandbox.shell("atomfix report ./app -o page").has(2, &["there is no plan to report on"]);
    sandbox
        .shell("atomfix profile ./app --seed 1 --no-experiments --runs 3; atomfix infer ./app; atomfix report ./app -o app.c")
        .has(2, &["would overwrite"]);
    let said = sandbox.shell("rm app.c; atomfix report ./app -o page; cat page");
    said.has(0, &["1 source file left out, such as app.c", "app.c is not shown", "Neither build was explored"]);
}

#[test]
fn json_results_fit_their_published_schemas() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", SOURCE, &[]);
    for (command, more, field) in
        [("profile", "--runs 3", "\"seed\""), ("infer", "", "\"protects\": \"n\""), ("harden", "-o hard", "\"output\": \"hard\"")]
    {
        let schema = format!("{}/../docs/schemas/{command}.json", env!("CARGO_MANIFEST_DIR"));
        sandbox
            .shell(&format!("atomfix {command} ./app {more} --json out; /usr/bin/jsonschema -i out '{schema}'; cat out"))
            .has(0, &[field]);
    }
}

#[test]
fn a_brief_timeline_keeps_the_interleaved_pair() {
    let sandbox = crate::check::sandbox::compiled(
        "#include <assert.h>\n#include <pthread.h>
static volatile int counter; static pthread_mutex_t m;
static void pad(void) { for (int n = 0; n < 10; n++) pthread_mutex_lock(&m), pthread_mutex_unlock(&m); }
static void *add(void *none) { int old = counter; pad(); counter = old + 1; pad(); return none; }
int main(void) { pthread_t t; pthread_create(&t, 0, add, 0), add(0), pthread_join(t, 0); assert(counter == 2); }\n",
    );
    let said = sandbox.shell("atomfix check ./app --until-failure --seed 1").has(1, &["interleaved pair"]);
    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    let brief = sandbox.shell(replay).has(1, &["(-v shows all)", "read counter (app.c:5"]).out;
    assert_eq!(brief.matches("write counter (app.c:5").count(), 2, "{brief}");
}
