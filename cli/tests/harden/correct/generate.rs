//! Composes a correct C program from the idioms in this folder. `head.c` says what an idiom must provide.

/// Each idiom's name and source. In a source, `ID` stands for the name of one instance.
const IDIOMS: [(&str, &str); 6] = [
    ("polling", include_str!("polling.c")),
    ("hand_over", include_str!("hand_over.c")),
    ("publication", include_str!("publication.c")),
    ("snapshot", include_str!("snapshot.c")),
    ("batch", include_str!("batch.c")),
    ("callback", include_str!("callback.c")),
];

/// The choices of a seed: each call gives a number below its bound, which is at most 256.
pub(super) fn choices(seed: usize) -> impl FnMut(usize) -> usize {
    let mut stream = blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof();
    move |bound| {
        let mut byte = [0];
        stream.fill(&mut byte);
        usize::from(byte[0]) % bound
    }
}

/// The program of a seed. The seeds 0 to 2, 3 to 5 and so on each cover every idiom, and every kind of short run.
pub(super) fn program(seed: usize) -> String {
    let mut below = choices(seed);
    let mut idioms = [seed, seed + 3, below(IDIOMS.len())].map(|number| IDIOMS[number % IDIOMS.len()]);
    idioms.rotate_left(below(3));
    let (mut text, mut steps, mut results) = (include_str!("head.c").to_owned(), String::new(), String::new());
    for (instance, (idiom, source)) in idioms.into_iter().enumerate() {
        let (lock, unlock) = [("pthread_mutex_lock", "pthread_mutex_unlock"), ("enter", "leave")][below(2)];
        let mutex = ["(&(object)->mutex)", "(&(object)->mutex)", "(&common)"][below(3)];
        let linkage = ["", "static", "__attribute__((noinline))"][below(3)];
        let (name, choice) = (format!("{idiom}{instance}"), below(16));
        text += &format!(
            "\n#define CHOICE {choice}\n#define API {linkage}\n#define MUTEX(object) {mutex}\n\
             #define LOCK(object) {lock}(MUTEX(object))\n#define UNLOCK(object) {unlock}(MUTEX(object))\n\
             {}#undef CHOICE\n#undef API\n#undef MUTEX\n#undef LOCK\n#undef UNLOCK\n",
            source.replace("ID", &name)
        );
        steps += &format!("    {name}_step(role, round);\n");
        results += &format!("    printf(\"{name} %ld\\n\", {name}_result());\n");
    }
    let test = ["JOINED", "ONE_THREAD", "CONCURRENT"][(seed + seed / 3) % 3];
    format!(
        "{text}\nstatic void steps(int role, long round) {{\n{steps}}}\n\nstatic void print_results(void) {{\n{results}}}\n\n\
         #define TEST {test}\n{}",
        include_str!("main.c")
    )
}
