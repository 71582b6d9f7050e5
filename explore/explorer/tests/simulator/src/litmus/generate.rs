//! Random litmus tests.

use explorer::random::Random;

/// The text of the test with this seed: two to four threads, and at most nine atomic accesses.
#[must_use]
pub fn random(seed: u64) -> String {
    let mut random = Random::new(seed);
    let threads = 2 + random.below(3);
    // The rule for `seq_cst` shows only where most operations have that order, or fences stand between them.
    let (strength, fences, locations) = (random.below(4), random.below(4), 2 + random.below(4) / 3);
    let (has_plain, mut stores) = (random.below(3) == 0, 0);
    let mut thread = || {
        let mut words = Vec::new();
        for at in 0..(1 + random.below(3)).max(5 - threads).min(9 / threads) {
            let mut order = |all: &[&'static str]| {
                if random.below(4) < strength { "sc" } else { all[random.below(u32::try_from(all.len()).unwrap_or(1)) as usize] }
            };
            let (fence, load, store) = (order(&["acq", "rel", "ar", "sc"]), order(&["rlx", "acq"]), order(&["rlx", "rel"]));
            let update = order(&["rlx", "acq", "rel", "ar"]);
            words.extend((at > 0 && random.below(4) < fences).then(|| format!("F:{fence}")));
            let guard = if at > 0 && random.below(8) == 0 { "?" } else { "" };
            let (location, value) = (["x", "y", "z"][random.below(locations) as usize], 1 + stores % 3);
            let kind = if stores < 5 { random.below(12) } else { 0 };
            stores += u32::from(kind > 4);
            words.push(match kind {
                0..=4 => format!("{guard}R{location}:{load}"),
                5..=8 => format!("{guard}W{location}{value}:{store}"),
                9 => format!("{guard}A{location}{value}:{update}"),
                10 => format!("{guard}X{location}{value}:{update}"),
                _ => format!("{guard}C{location}{}{value}:{update}:{load}", random.below(2)),
            });
        }
        match random.below(3) {
            0 if has_plain => words.insert(0, "Wd1".into()),
            1 if has_plain => words.push("?Rd".into()),
            _ => {}
        }
        words.join(" ")
    };
    (0..threads).map(|_| thread()).collect::<Vec<_>>().join(" | ")
}
