//! Checkpoints and schedules that a released atomfix wrote still open, and lose nothing. Never regenerate the files in `golden/`.

use explorer::parts::file;
use model::schedule;

#[test]
fn checkpoints_of_version_3_open_whole() {
    for (bytes, schedules, parts_left) in [
        (&include_bytes!("golden/version-3-portfolio.checkpoint")[..], 14000, 0),
        (include_bytes!("golden/version-3-dpor.checkpoint"), 6000, 0),
        (include_bytes!("golden/version-3-interrupted.checkpoint"), 34114, 15),
    ] {
        let campaign = file::from_bytes(bytes).expect("it opens");
        let total = campaign.total();
        assert_eq!((total.counts.schedules, campaign.left()), (schedules, parts_left));
        assert_eq!(total.found.failures[0].location.as_deref(), Some("app.c:9"));
        assert!(file::to_bytes(&campaign) == bytes, "the checkpoint of {schedules} schedules is written back differently");
    }
}

#[test]
fn a_schedule_of_version_1_opens_whole() {
    let text = include_str!("golden/version-1.schedule");
    let schedule = schedule::parse(text).expect("it opens");
    assert_eq!(schedule.len(), 31);
    assert_eq!(schedule.to_string(), text);
}
