//! Which pairs the time budget pays for, by which locks, and where these are taken.

pub(super) mod cost;

pub(super) mod group;

pub(super) mod order;

pub(super) mod select;

pub(super) mod place;
