//! The request for the call stacks of data races that an earlier run has found.

use alloc::vec::Vec;

use crate::base::ids::{FunctionId, SiteKey};

const TAG: &[u8] = b"race-stacks";

/// What the gate needs in order to follow the threads' stacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackRequest {
    /// The sites of each race.
    pub races: Vec<[SiteKey; 2]>,
    /// The function of each site of the user's code.
    pub functions: Vec<(SiteKey, FunctionId)>,
}

impl StackRequest {
    /// Its binary form.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let races = self.races.iter().flatten().map(|site| site.0);
        let functions = self.functions.iter().flat_map(|(site, function)| [site.0, function.0.into()]);
        let words = [self.races.len() as u64].into_iter().chain(races).chain(functions);
        TAG.iter().copied().chain(words.flat_map(u64::to_le_bytes)).collect()
    }

    /// The reverse of [`StackRequest::encode`]. `None` for any other request.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let words: Vec<u64> = bytes.strip_prefix(TAG)?.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let (&count, rest) = words.split_first()?;
        let (races, functions) = rest.as_chunks::<2>().0.split_at_checked(usize::try_from(count).ok()?)?;
        let function = |&[site, function]: &[u64; 2]| Some((SiteKey(site), FunctionId(function.try_into().ok()?)));
        Some(Self {
            races: races.iter().map(|sites| sites.map(SiteKey)).collect(),
            functions: functions.iter().map(function).collect::<Option<_>>()?,
        })
    }
}
