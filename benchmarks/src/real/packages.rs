//! Five of Debian's source packages, hardened in `dpkg-buildpackage` by the recipe of `docs/packages.md`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

use crate::child::{Child, Finished};
use crate::session::{Environment, LIMIT, Problems, chosen, noted, remove};
use crate::source;
use crate::source::{Source, debian};
use crate::table::Table;

const MANUAL: &str = include_str!("../../../docs/packages.md");

struct Package {
    source: Source,
    system: &'static str,
    /// Where `debian/rules` builds.
    build: &'static str,
    /// Builds the tests, if the package's build leaves them out.
    prepare: &'static str,
    tests: &'static str,
    /// What is profiled, if the tests are too long for that.
    short_test: Option<&'static str>,
    /// Each file that the tests use: where it is in the binary packages, and where in the build. Both are patterns of the shell.
    files: &'static [[&'static str; 2]],
}

const IN_TREE: Package =
    Package { source: debian("", ""), system: "", build: ".", prepare: "", tests: "make check", short_test: None, files: &[] };

const PACKAGES: [Package; 5] = [
    Package { source: debian("pixz", "1.0.7"), system: "Autotools", files: &[["usr/bin/pixz", "src/pixz"]], ..IN_TREE },
    Package { source: debian("pigz", "2.6"), system: "Make", tests: "make test", files: &[["usr/bin/pigz", "pigz"]], ..IN_TREE },
    Package {
        source: debian("fstrm", "0.6.1"),
        system: "Autotools",
        prepare: "make check TESTS=",
        short_test: Some("t/test_fstrm_io_file test.fstrm MPSC 4 1000"),
        files: &[["usr/lib/*/libfstrm.so.0.*", "fstrm/.libs/libfstrm.so.0.*"]],
        ..IN_TREE
    },
    Package {
        source: debian("nanomsg", "1.1.5"),
        system: "CMake",
        build: "obj-x86_64-linux-gnu",
        tests: "ctest --test-dir obj-x86_64-linux-gnu",
        files: &[["usr/lib/*/libnanomsg.so.5.*", "obj-*/libnanomsg.so.5.*"]],
        ..IN_TREE
    },
    Package {
        source: debian("wayland", "1.21.0"),
        system: "Meson",
        build: "build",
        tests: "meson test -C build --no-rebuild",
        files: &[
            ["usr/lib/*/libwayland-client.so.0.*", "build/src/libwayland-client.so.0.*.0"],
            ["usr/lib/*/libwayland-server.so.0.*", "build/src/libwayland-server.so.0.*.0"],
        ],
        ..IN_TREE
    },
];

/// Takes the named packages, or all, and prints a row for each.
pub fn run(environment: &Environment, names: &[String]) -> Result<Problems> {
    let mut table = Table::new(["package", "build system", "profile, s", "export, KiB", "package build, s", "locks", "the same twice"]);
    let mut problems = Vec::new();
    for package in chosen(&PACKAGES, names, |package| package.source.name)? {
        noted(&mut problems, package.source.name, Trial::prepare(environment, package).and_then(|trial| trial.run(&mut table)));
    }
    print!("{table}");
    Ok(problems)
}

struct Trial<'p> {
    package: &'p Package,
    /// Has the commands in `bin`, the sources with the recipe in `source`, and a folder for each build.
    folder: PathBuf,
}

impl<'p> Trial<'p> {
    fn prepare(environment: &Environment, package: &'p Package) -> Result<Self> {
        let (original, folder) = (package.source.fetch(environment)?, environment.work.join("packages").join(package.source.name));
        source::install_build_dependencies(&original)?;
        remove(&folder)?;
        fs::create_dir_all(folder.join("bin"))?;
        for command in ["atomfix", "atomfix-cc", "atomfix-c++"] {
            std::os::unix::fs::symlink(&environment.atomfix, folder.join("bin").join(command))?;
        }
        source::copy(&original, &folder.join("source"))?;
        let rules = folder.join("source/debian/rules");
        fs::write(&rules, with_recipe(&fs::read_to_string(&rules)?, package.build)?)?;
        Ok(Self { package, folder })
    }

    fn run(&self, table: &mut Table) -> Result<()> {
        let Package { source: Source { name, .. }, system, build, prepare, tests, short_test, files } = self.package;
        self.in_copy("profiled", &format!("debian/rules build-arch\n{prepare}"))?;
        let profile = self.shell("profiled", &format!("atomfix profile --project {build} -- {}", short_test.unwrap_or(tests)))?;
        self.shell("profiled", &format!("atomfix export {build} -o ../../source/debian/hardening"))?;
        let size =
            self.shell("profiled", "find ../../source/debian/hardening -type f -exec cat {} + | wc -c")?.stdout.trim().parse::<u64>()?;
        fs::remove_dir_all(self.folder.join("profiled"))?;

        let built = self.in_copy("first", "dpkg-buildpackage -B -uc")?;
        built
            .stdout
            .lines()
            .filter(|line| line.contains(" precaution") && !line.starts_with("tmp/"))
            .for_each(|line| println!("{name}: {line}"));
        self.in_copy("a-second-folder", "dpkg-buildpackage -B -uc")?;
        let same = self.shell("first", r#"cd ..; for deb in *.deb; do cmp "$deb" "../a-second-folder/$deb" >&2; echo "$deb"; done"#)?;

        // The tests get the packaged files with the times of those that they replace, so that nothing is built again.
        let replace = |[packaged, own]: &[&str; 2]| format!("touch -r {own} ../root/{packaged}; cp -p ../root/{packaged} {own}\n");
        let replaced: String = files.iter().map(replace).collect();
        self.shell("first", &format!("{prepare}\nfor deb in ../*.deb; do dpkg -x \"$deb\" ../root; done\n{replaced}"))?;
        self.shell("first", tests)?;
        // This run only shows which locks the tests use. It can fail, since a test may count its open files, and the log is one more.
        self.shell("first", &format!("ATOMFIX_OPTIONS=stats=json:log=$PWD/../locks {tests} || true"))?;
        let locks = reporting_locks(&fs::read_to_string(self.folder.join("first/locks")).unwrap_or_default());
        ensure!(locks > 0, "its tests have used no hardened file");

        let same = format!("{} packages", same.stdout.lines().count());
        table.cells(&[name, system, &profile.wall.as_secs(), &size.div_ceil(1024), &built.wall.as_secs(), &locks, &same]);
        Ok(())
    }

    fn in_copy(&self, copy: &str, script: &str) -> Result<Finished> {
        fs::create_dir(self.folder.join(copy))?;
        source::copy(&self.folder.join("source"), &self.folder.join(copy).join("source"))?;
        self.shell(copy, script)
    }

    /// Only Debian's own tools are in the search path. The package's build leaves out its tests, which would run before the files are hardened.
    fn shell(&self, copy: &str, script: &str) -> Result<Finished> {
        let shell = Child::new("sh", LIMIT).within(&self.folder.join(copy).join("source")).env("COMMANDS", self.folder.join("bin"));
        let shell = shell.env("DEB_BUILD_OPTIONS", "nocheck parallel=2").env("XDG_RUNTIME_DIR", std::env::temp_dir());
        shell.args(["-ec", &format!("PATH=$COMMANDS:/usr/sbin:/usr/bin\n{script}")]).succeed()
    }
}

/// A package's rules, with the manual's lines before and after them.
fn with_recipe(rules: &str, build: &str) -> Result<String> {
    let recipe = MANUAL.split_once("```make\n").and_then(|(_, rest)| rest.split_once("```")).context("the manual has no rules")?.0;
    let (before, after) = recipe.split_once("%:\n\tdh $@ --builddirectory=build\n").context("the manual's rules do not call dh")?;
    let after = after.replace("--project build", &format!("--project {build}"));
    let (interpreter, own) = rules.split_once('\n').context("the rules are empty")?;
    // A Makefile may set the compiler itself.
    let own = own.replace("dh_auto_build --", "dh_auto_build -- CC=$(CC)");
    Ok(format!("{interpreter}\n{before}{own}{after}"))
}

/// How many different locks have a line in a log of statistics.
fn reporting_locks(log: &str) -> usize {
    let lines = log.lines().filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok());
    lines.map(|line| format!("{} {}", line["lock"], line["name"])).collect::<BTreeSet<String>>().len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_recipe_surrounds_the_rules_and_names_their_build_folder() {
        let rules = with_recipe("#!/usr/bin/make -f\n%:\n\tdh $@\n", "obj").expect("rules");
        assert!(rules.starts_with("#!/usr/bin/make -f\nexport CC = atomfix-cc\n"), "{rules}");
        assert!(rules.ends_with("--project obj --profile debian/hardening --require-unchanged debian\n"), "{rules}");
        assert_eq!(rules.matches("%:").count(), 1);
    }
}
