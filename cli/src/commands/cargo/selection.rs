//! The options by which cargo selects packages, targets, features and a profile.

use std::path::PathBuf;

use driver::Failure;
use driver::cargo::{Goal, Options};

const PACKAGES: &str = "Package selection";
const TARGETS: &str = "Target selection";
const BUILD: &str = "Build";

/// What cargo is to build.
#[derive(clap::Args)]
pub(super) struct Selection {
    /// Select this package; repeatable
    #[arg(help_heading = PACKAGES, short, long, value_name = "SPEC")]
    package: Vec<String>,
    /// Select all packages of the workspace
    #[arg(help_heading = PACKAGES, long, alias = "all")]
    workspace: bool,
    /// Leave this package out; repeatable
    #[arg(help_heading = PACKAGES, long, value_name = "SPEC", requires = "workspace")]
    exclude: Vec<String>,
    /// Use this Cargo.toml
    #[arg(help_heading = PACKAGES, long, value_name = "PATH")]
    manifest_path: Option<PathBuf>,

    /// Select the library
    #[arg(help_heading = TARGETS, long)]
    lib: bool,
    /// Select this binary; repeatable
    #[arg(help_heading = TARGETS, long, value_name = "NAME")]
    bin: Vec<String>,
    /// Select all binaries
    #[arg(help_heading = TARGETS, long)]
    bins: bool,
    /// Select this integration test; repeatable
    #[arg(help_heading = TARGETS, long, value_name = "NAME")]
    test: Vec<String>,
    /// Select all targets that have tests
    #[arg(help_heading = TARGETS, long)]
    tests: bool,
    /// Select this example; repeatable
    #[arg(help_heading = TARGETS, long, value_name = "NAME")]
    example: Vec<String>,
    /// Select all examples
    #[arg(help_heading = TARGETS, long)]
    examples: bool,
    /// Select all targets
    #[arg(help_heading = TARGETS, long)]
    all_targets: bool,

    /// Enable these features, separated by commas or spaces
    #[arg(help_heading = BUILD, short = 'F', long)]
    features: Vec<String>,
    /// Enable all features
    #[arg(help_heading = BUILD, long)]
    all_features: bool,
    /// Do not enable the default features
    #[arg(help_heading = BUILD, long)]
    no_default_features: bool,
    /// Use the release profile
    #[arg(help_heading = BUILD, short, long, conflicts_with = "profile")]
    release: bool,
    /// Use this profile
    #[arg(help_heading = BUILD, long, value_name = "NAME")]
    profile: Option<String>,
    /// Override a configured target; only x86_64-unknown-linux-gnu is supported
    #[arg(help_heading = BUILD, long, value_name = "TRIPLE")]
    target: Option<String>,
    /// Fail if Cargo.lock is missing or outdated
    #[arg(help_heading = BUILD, long)]
    locked: bool,
    /// Do without the network
    #[arg(help_heading = BUILD, long)]
    offline: bool,
    /// Both --locked and --offline
    #[arg(help_heading = BUILD, long)]
    frozen: bool,
}

impl Selection {
    /// The same, for a build in the working directory.
    pub(super) fn options(self, goal: Goal) -> Result<Options, Failure> {
        let folder = std::env::current_dir()
            .map_err(|error| Failure::usage(format!("the working directory: {error}"), "change to the folder of a Rust package"))?;
        let mut options = Options::new(goal, folder);
        options.packages = words(
            [
                ("workspace", self.workspace),
                ("all-features", self.all_features),
                ("no-default-features", self.no_default_features),
                ("release", self.release),
            ],
            [("package", self.package), ("exclude", self.exclude), ("features", self.features), ("profile", Vec::from_iter(self.profile))],
        );
        // `build --tests` adds to the programs.
        let bins = self.bins || self.tests && goal == Goal::Build && self.bin.is_empty();
        options.targets = words(
            [("lib", self.lib), ("bins", bins), ("tests", self.tests), ("examples", self.examples), ("all-targets", self.all_targets)],
            [("bin", self.bin), ("test", self.test), ("example", self.example)],
        );
        (options.manifest, options.triple) = (self.manifest_path, self.target);
        (options.locked, options.offline) = (self.locked || self.frozen, self.offline || self.frozen);
        Ok(options)
    }
}

fn words<const F: usize, const V: usize>(flags: [(&str, bool); F], values: [(&str, Vec<String>); V]) -> Vec<String> {
    let flags = flags.into_iter().filter(|(_, is_given)| *is_given).map(|(name, _)| format!("--{name}"));
    flags.chain(values.into_iter().flat_map(|(name, values)| values.into_iter().map(move |value| format!("--{name}={value}")))).collect()
}
