//! Compares how often a program fails with and without a patch.

use explorer::interface::strategy::Counts;

/// Two shares of failing schedules differ if they are so many standard errors apart.
const STANDARD_ERRORS: f64 = 3.0;

/// Why the schedules of a patched program speak against its patch, if they do.
#[expect(clippy::cast_precision_loss, reason = "shares")]
pub(super) fn by_counts(patched: Counts, earlier: Counts) -> Option<String> {
    if patched.schedules > 0 && patched.failed + patched.cut >= patched.schedules {
        return Some("leaves no schedule that passes".to_owned());
    }
    let [failed, all, failed_before, all_before] = [patched.failed, patched.schedules, earlier.failed, earlier.schedules].map(|n| n as f64);
    let pooled = (failed + failed_before) / (all + all_before);
    let error = (pooled * (1.0 - pooled) * (1.0 / all + 1.0 / all_before)).sqrt();
    (failed / all - failed_before / all_before > STANDARD_ERRORS * error)
        .then(|| format!("fails more often: in {failed} of {all} schedules, against {failed_before} of {all_before}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_must_leave_a_passing_schedule_and_fail_no_more_often() {
        let counts = |failed, schedules| Counts { schedules, failed, ..Counts::default() };
        let why = |failed, schedules| by_counts(counts(failed, schedules), counts(50, 1000));
        assert_eq!(why(2, 2).as_deref(), Some("leaves no schedule that passes"));
        assert_eq!(why(600, 4000).as_deref(), Some("fails more often: in 600 of 4000 schedules, against 50 of 1000"));
        assert_eq!([why(0, 0), why(0, 10), why(1, 10), why(210, 4000)], [None, None, None, None]);
    }
}
