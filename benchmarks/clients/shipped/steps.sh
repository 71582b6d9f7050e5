# bash commands.sh [STEP...]; without a step, `plant hardened`. All variants of a package share its tree, so `plant` comes first.
set -e
here=$(dirname "$(realpath "$0")")
name=$(basename "$shipped")
TEST_TMPDIR=$(mktemp -d -p /dev/shm)
export TEST_TMPDIR
trap 'rm -rf "$TEST_TMPDIR"' EXIT
unset ATOMFIX_OPTIONS
cd "$package/tree"

plant() {
    # An interrupted `swapped` has left a hardened build in the tree.
    [ ! -e "$package/planted" ] || { cp -p "$package/planted" "$shipped"; rm "$package/planted"; }
    for file in $mutated; do cmp -s "$source/$file" "$file" || cp "$source/$file" "$file"; done
    patch -p1 <"$here/mutant.diff"
    bash -e ../build.sh
    install -D "$shipped" "$here/original/$name"
}

tests() {
    bash -e ../tests.sh
}

# profile_into FOLDER
profile_into() {
    rm -rf "${here:?}/$1"
    mkdir "$here/$1"
    # With WARM=1 the build cache of earlier variants stays, as it does for a developer after an edit.
    find . -path '*.atomfix/*' -prune ${WARM:+! -name build} -exec rm -r {} +
    "$ATOMFIX" profile $recorded -- bash -e ../tests.sh >"$here/$1/profile.log" 2>&1
}

# harden_into FOLDER HARDEN_FLAG...
harden_into() {
    local out=$here/$1
    shift
    mkdir -p "$out"
    "$ATOMFIX" harden "$shipped" "$@" -o "$out/$name" >"$out/harden.log" 2>&1
    find "$(realpath "$shipped").atomfix" -maxdepth 1 -name plan.toml -exec cp {} "$out" \;
}
profile() { profile_into hardened; }
harden() { harden_into hardened; }
hardened() { profile; harden; }
paper() {
    # `profile --paper` refuses libraries, so they get the paper's rules on an ordinary profile.
    local recorded=${recorded/--swap/--swap --paper}
    profile_into paper
    harden_into paper --paper
}

# From the load alone. `fix` may find no repair, or be unsure of one.
fixed() {
    local out=$here/fixed folder status=0
    rm -rf "$out" "$(realpath "$shipped").atomfix"
    mkdir "$out"
    folder=$(realpath "$(dirname "$shipped")")
    LD_LIBRARY_PATH=$folder "$ATOMFIX" fix "$shipped" -o "$out/$name" -- "$package/load" >"$out/fix.log" 2>&1 || status=$?
    [[ $status = [014] ]]
}

# For a server: a search under its clients; and, after `hardened`, whether a schedule that `profile` has stored fails again.
checked() { "$ATOMFIX" check $recorded --timeout 20 --json "$here/checked.json" -- bash -e ../tests.sh; }
replayed() {
    for schedule in "$shipped".atomfix/tests/server-*/*.schedule; do
        [[ $schedule = *step-limit* ]] || "$ATOMFIX" replay "$schedule" || [ $? != 1 ] || return 0
    done
    return 1
}

# One run of the own tests, with the build in the folder $BUILD (default: hardened) in the shipped file's place.
swapped() {
    local status=0
    cp -p "$shipped" "$package/planted.part"
    mv "$package/planted.part" "$package/planted"
    cp "$here/${BUILD:-hardened}/$name" "$shipped"
    tests || status=$?
    cp -p "$package/planted" "$shipped"
    rm "$package/planted"
    return $status
}

# One run of the load, on the build in the folder $BUILD (default: hardened).
load() {
    local build=$here/${BUILD:-hardened}
    (cd "$(mktemp -d -p "$TEST_TMPDIR")" && LD_LIBRARY_PATH=$build timeout 60 "$package/load" "$build/$name")
}

[ $# -gt 0 ] || set -- plant hardened
for step; do "$step"; done
