#!/usr/bin/env python3
"""Writes cli/tests/api/RELEASE.rs.in: Rust that compiles only while the public API of one release still holds.

Usage: api-snapshot.py RELEASE FOLDER, and then include the new file in cli/tests/api/mod.rs. The folder has the rustdoc JSON (format 57)
of that release, as this writes it to target/doc in a checkout:

    RUSTC_BOOTSTRAP=1 RUSTDOCFLAGS='-Zunstable-options --output-format json' cargo doc --workspace --no-deps --lib

Only the driver gains promised items. Those of the other crates are pinned by the files up to b2e0a6b0, which must not be written
again; their new items are #[doc(hidden)] and outside the promise.

Each line uses one item at one path. Lines that the file of another release has are left out, so earlier releases need not be built again.
A signature with a type that the test cannot name, such as one of most third-party crates, is checked only for its path.
"""
import json
import sys
from pathlib import Path

SNAPSHOTS = Path(__file__).resolve().parent.parent / "cli/tests/api"
# By library name, the name that cli/Cargo.toml gives it. The driver's signatures may name the types of all of them.
CRATES = """archives benchmarks capture driver explorer inference judge model monitors outline passes passes_clang predictor profiler
            properties proposer report sandbox scenarios""".split()
PROMISED = "driver::"
STD = {"core", "alloc", "std"}
# The public modules of the standard library that lie inside another.
STD_INNER = {"atomic", "fd", "mpsc", "unix"}
THIRD_PARTY = {"anyhow"}
AUTO_TRAITS = {"Send", "Sync"}
UNSTABLE_TRAITS = {"StructuralPartialEq", "TrivialClone"}


class Unnameable(Exception):
    pass


def short(crate):
    return crate.removeprefix("atomfix_").removeprefix("rt_")


def kind(item):
    return next(iter(item["inner"].items()))


class Release:
    """The crates of one release, and the public paths of their items."""

    def __init__(self, folder):
        docs = {short(file.stem): json.loads(file.read_text()) for file in sorted(Path(folder).glob("*.json"))}
        self.docs = {name: doc for name, doc in docs.items() if name in CRATES}
        self.items, self.names = [], {}
        for name, doc in self.docs.items():
            self.walk(doc, doc["index"][str(doc["root"])], name)

    def walk(self, doc, item, path):
        what, inner = kind(item)
        if what == "use":
            target = doc["index"].get(str(inner["id"]))
            if target and inner["is_glob"]:
                for child in kind(target)[1].get("items", []):
                    self.child(doc, child, path)
            elif target:
                self.walk(doc, target, f"{path}::{inner['name']}")
            elif not inner["is_glob"]:
                self.items.append((doc, item, f"{path}::{inner['name']}"))
        elif what == "module":
            for child in inner["items"]:
                self.child(doc, child, path)
        else:
            self.items.append((doc, item, path))
            self.names.setdefault(tuple(doc["paths"].get(str(item["id"]), {}).get("path", [])), path)

    def child(self, doc, number, path):
        item = doc["index"][str(number)]
        self.walk(doc, item, path if kind(item)[0] == "use" else f"{path}::{item['name']}")


class Printer:
    """Prints types with absolute paths. `own` stands for `Self`, and `elided` for a lifetime that is left out."""

    def __init__(self, release, doc, own=None, elided=None):
        self.release, self.doc, self.own, self.elided = release, doc, own, elided

    def path(self, path):
        full = self.doc["paths"].get(str(path["id"]), {}).get("path") or [""]
        if full[0] in STD:
            name = "::".join(["std", full[1], *[part for part in full[2:-1] if part in STD_INNER], full[-1]])
        elif full[0] in THIRD_PARTY:
            name = f"{full[0]}::{full[-1]}"
        elif tuple(full) in self.release.names:
            name = self.release.names[tuple(full)]
        else:
            raise Unnameable
        return name + self.arguments(path["args"])

    def arguments(self, arguments):
        if not arguments:
            return ""
        if call := arguments.get("parenthesized"):
            return f"({', '.join(map(self.plain().type, call['inputs']))}){self.plain().result(call['output'])}"
        words = []
        for one in arguments["angle_bracketed"]["args"]:
            words.append(self.lifetime(one["lifetime"]) if "lifetime" in one else self.type(one["type"]) if "type" in one else one["const"]["expr"])
        words += [f"{one['name']} = {self.type(one['binding']['equality']['type'])}" for one in arguments["angle_bracketed"]["constraints"]]
        return f"<{', '.join(words)}>" if words else ""

    def plain(self):
        return Printer(self.release, self.doc, self.own)

    def lifetime(self, name):
        return (self.elided or name or "") if name in (None, "'_") else name

    def result(self, output):
        return f" -> {self.type(output)}" if output else ""

    def bounds(self, bounds):
        def bound(one):
            if "outlives" in one:
                return self.lifetime(one["outlives"])
            return ("?" if one["trait_bound"]["modifier"] == "maybe" else "") + self.quantified(one["trait_bound"])

        return " + ".join(bound(one) for one in bounds if "use" not in one)

    def quantified(self, bound):
        names = ", ".join(one["name"] for one in bound["generic_params"])
        return (f"for<{names}> " if names else "") + self.path(bound["trait"])

    def type(self, node):
        (what, inner), = node.items()
        match what:
            case "resolved_path": return self.path(inner)
            case "generic": return self.own if inner == "Self" else inner
            case "primitive": return "!" if inner == "never" else inner
            case "tuple": return f"({''.join(self.type(one) + ', ' for one in inner).rstrip()})"
            case "slice": return f"[{self.type(inner)}]"
            case "array" if inner["len"].isdigit() or len(inner["len"]) == 1: return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "raw_pointer": return f"*{'mut' if inner['is_mutable'] else 'const'} {self.type(inner['type'])}"
            case "impl_trait": return f"impl {self.bounds(inner)}"
            case "dyn_trait": return "dyn " + " + ".join([*map(self.quantified, inner["traits"]), *filter(None, [inner["lifetime"]])])
            case "borrowed_ref":
                target = self.type(inner["type"])
                words = [self.lifetime(inner["lifetime"]), "mut" * inner["is_mutable"], f"({target})" if " + " in target else target]
                return "&" + " ".join(filter(None, words))
            case "function_pointer" if inner["header"]["abi"] == "Rust" and not inner["generic_params"]:
                plain, signature = self.plain(), inner["sig"]
                return f"fn({', '.join(plain.type(one) for _, one in signature['inputs'])}){plain.result(signature['output'])}"
            case "qualified_path" if inner["self_type"].get("generic"): return f"{self.type(inner['self_type'])}::{inner['name']}"
        raise Unnameable

    def generics(self, *lists):
        """The parameters of some generics, lifetimes first; their where clause; and the names that a caller can give."""
        lifetimes, others, clauses, names = [], [], [], []
        for generics in lists:
            names = []
            for one in generics["params"]:
                (what, inner), = one["kind"].items()
                if what == "lifetime":
                    lifetimes.append(one["name"] + "".join(f": {other}" for other in inner["outlives"][:1]))
                elif not inner.get("is_synthetic"):
                    others.append(f"const {one['name']}: {self.type(inner['type'])}" if what == "const" else f"{one['name']}: {self.bounds(inner['bounds'])}")
                    names.append(one["name"])
            predicates = [one["bound_predicate"] for one in generics["where_predicates"] if "bound_predicate" in one]
            clauses += [f"{self.type(one['type'])}: {self.bounds(one['bounds'])}" for one in predicates]
        return lifetimes + others, f" where {', '.join(clauses)}" if clauses else "", names


def call(printer, function, path, outer=()):
    """A function of the same signature that calls it."""
    inputs, output = function["sig"]["inputs"], function["sig"]["output"]
    parameters, clause, names = printer.generics(*outer, function["generics"])
    types = [printer.type(one) for _, one in inputs]
    if output and inputs and inputs[0][0] == "self" and inputs[0][1].get("borrowed_ref", {"lifetime": 1})["lifetime"] is None:
        types[0], parameters = "&'this " + types[0][1:], ["'this", *parameters]
        printer = Printer(printer.release, printer.doc, printer.own, "'this")
    header = "const " * function["header"]["is_const"] + "unsafe " * function["header"]["is_unsafe"]
    given = f"::<{', '.join(names)}>" if names else ""
    declared, passed = ", ".join(f"a{n}: {one}" for n, one in enumerate(types)), ", ".join(f"a{n}" for n in range(len(types)))
    return f"{header}fn f<{', '.join(parameters)}>({declared}){printer.result(output)}{clause} {{ {path}{given}({passed}) }}"


def is_open(item):
    return "non_exhaustive" in item["attrs"]


def fields(doc, shape):
    """The public fields of a struct or variant, and whether it has others."""
    (what, inner), = shape.items() if isinstance(shape, dict) else [("tuple", [])]
    numbers = inner if what == "tuple" else inner["fields"]
    known = [doc["index"][str(number)] for number in numbers if number is not None]
    return [(one["name"], kind(one)[1]) for one in known], None in numbers or (what != "tuple" and inner["has_stripped_fields"])


def pattern(printer, path, item, shape):
    """A match arm that names every field, and checks its type."""
    known, has_more = fields(printer.doc, shape)
    checks = ""
    for n, (_, one) in enumerate(known):
        try:
            checks += f" let _: &{'(%s)' if 'dyn_trait' in one else '%s'} = a{n};" % printer.type(one)
        except Unnameable:
            pass
    names = [f"{name}: a{n}" for n, (name, _) in enumerate(known)] + [".."] * (has_more or is_open(item))
    return f"{path} {{ {', '.join(names)} }} => {{{checks} }}"


def implementation(printer, trait, path):
    """An impl with the required items only."""
    members = ""
    for item in (printer.doc["index"][str(number)] for number in trait["items"]):
        what, inner = kind(item)
        if what == "function" and not inner["has_body"]:
            parameters, clause, _ = printer.generics(inner["generics"])
            inputs = ", ".join(f"{name if name == 'self' else '_'}: {printer.type(one)}" for name, one in inner["sig"]["inputs"])
            members += f" fn {item['name']}<{', '.join(parameters)}>({inputs}){printer.result(inner['sig']['output'])}{clause} {{ loop {{}} }}"
        elif what == "assoc_type":
            members += f" type {item['name']} = ();"
        elif what == "assoc_const" and not inner["value"]:
            raise Unnameable
    return f"struct S<T>(T); impl<T> {path} for S<T> where Self: {printer.bounds(trait['bounds'])} {{{members} }}"


def uses(release, doc, item, path):
    """Pairs of a key and a function that gives the code."""
    what, inner = kind(item)
    printer, index = Printer(release, doc), lambda number: doc["index"][str(number)]
    constant = lambda one: Printer(release, doc, printer.own, "'static").type(one["type"])
    parameters = inner.get("generics", {}).get("params", []) if isinstance(inner, dict) else []
    own = path + (f"<{', '.join(one['name'] for one in parameters)}>" if parameters else "")
    declared = lambda: ", ".join(printer.generics(inner["generics"])[0])
    if what == "function":
        yield path, lambda: call(printer, inner, path)
    elif what in ("constant", "static"):
        yield path, lambda: f"fn f() {{ let _: &{constant(inner)} = &{path}; }}"
    elif what == "type_alias":
        yield path, lambda: f"fn f<{declared()}>(a: Box<{own}>) -> Box<{printer.type(inner['type'])}> {{ a }}"
    elif what == "trait":
        yield path, lambda: implementation(Printer(release, doc, "Self"), inner, path)
        outer = [{"params": [{"name": "Own", "kind": {"type": {"bounds": [{"outlives": path}]}}}], "where_predicates": []}]
        for method in (one for one in map(index, inner["items"]) if kind(one)[0] == "function"):
            yield f"{path}::{method['name']}", lambda: call(Printer(release, doc, "Own"), kind(method)[1], f"<Own as {path}>::{method['name']}", outer)
    elif what in ("struct", "enum"):
        printer.own = own
        variants = [(f"{path}::{one['name']}", one, kind(one)[1]["kind"]) for one in map(index, inner.get("variants", []))]
        arms = [pattern(printer, *one) for one in variants] + ["_ => {}"] * is_open(item) if variants else []
        arms = arms or [pattern(printer, path, item, inner["kind"])] if what == "struct" else arms
        yield path, lambda: f"fn f<{declared()}>(a: &{own}) {{ match {'a' if arms else '*a'} {{ {' '.join(arms)} }} }}"
        if release.names[tuple(doc["paths"][str(item["id"])]["path"])] != path:
            yield f"{path} is", lambda: f"fn f<{declared()}>(a: {own}) -> {own.replace(path, printer.path({'id': item['id'], 'args': None}))} {{ a }}"
            return
        traits = []
        for block in (kind(index(number))[1] for number in inner["impls"]):
            if block["trait"] is None:
                for member in map(index, block["items"]):
                    printer.own = Printer(release, doc, None, "'own").type(block["for"])
                    outer = [{"params": [{"name": "'own", "kind": {"lifetime": {"outlives": []}}}] * ("'own" in printer.own), "where_predicates": []}]
                    name, (what, one) = f"<{printer.own}>::{member['name']}", kind(member)
                    if what == "function":
                        yield f"{path}::{member['name']}", lambda: call(printer, one, name, [*outer, block["generics"]])
                    else:
                        yield f"{path}::{member['name']}", lambda: f"fn f() {{ let _: {constant(one)} = {name}; }}"
            elif not (block["blanket_impl"] or block["is_negative"] or block["generics"]["params"] or parameters):
                name = block["trait"]["path"].split("::")[-1]
                if name not in UNSTABLE_TRAITS and (name in AUTO_TRAITS or not block["is_synthetic"]):
                    try:
                        static = Printer(release, doc, own, "'static")
                        traits.append((static.type(block["for"]), static.path(block["trait"])))
                    except Unnameable:
                        pass
        bounds = {ty: " + ".join(sorted(trait for other, trait in traits if other == ty)) for ty, _ in sorted(traits)}
        if bounds:
            clause = ", ".join(f"{ty}: {all}" for ty, all in bounds.items())
            yield f"{path} has", lambda: f"fn f() where {clause} {{}}"
    else:
        yield path, lambda: f"use {path} as _;"


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    name, folder = sys.argv[1:]
    release, output, lines = Release(folder), SNAPSHOTS / f"{name}.rs.in", set()
    if output.exists():
        sys.exit(f"{output} exists, and the snapshot of a release never changes")
    if missing := sorted(set(CRATES) - set(release.docs)):
        sys.exit(f"{folder}: no rustdoc JSON of {', '.join(missing)}")
    for doc, item, path in release.items:
        if not path.startswith(PROMISED):
            continue
        for key, code in uses(release, doc, item, path):
            try:
                text = code()
            except Unnameable:
                text = f"use {path} as _;" if key == path else f"fn f() {{ let _ = {key}; }}"
            lines.add((key, f"const _: () = {{ {text} }};\n".replace("f<>(", "f(").replace("<>(", "(")))
    known = {line for file in SNAPSHOTS.glob("*.rs.in") for line in file.read_text().splitlines(keepends=True)}
    head = f"// Written by scripts/api-snapshot.py from the release {name}, without the lines of earlier ones. Do not edit.\n"
    output.write_text(head + "".join(line for _, line in sorted(lines) if line not in known))


main()
