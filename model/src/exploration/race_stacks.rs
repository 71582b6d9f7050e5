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
    /// A race does not count if one of these sites is on either stack.
    pub suppressed: Vec<SiteKey>,
}

impl StackRequest {
    /// Its binary form.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let races = self.races.iter().flatten().map(|site| site.0);
        let functions = self.functions.iter().flat_map(|(site, function)| [site.0, function.0.into()]);
        let counts = [self.suppressed.len() as u64, self.races.len() as u64];
        let words = counts.into_iter().chain(self.suppressed.iter().map(|site| site.0)).chain(races).chain(functions);
        TAG.iter().copied().chain(words.flat_map(u64::to_le_bytes)).collect()
    }

    /// The reverse of [`StackRequest::encode`]. `None` for any other request.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let words: Vec<u64> = bytes.strip_prefix(TAG)?.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let (&[suppressed, races], rest) = words.split_first_chunk()?;
        let (suppressed, rest) = rest.split_at_checked(usize::try_from(suppressed).ok()?)?;
        let (races, functions) = rest.as_chunks::<2>().0.split_at_checked(usize::try_from(races).ok()?)?;
        let function = |&[site, function]: &[u64; 2]| Some((SiteKey(site), FunctionId(function.try_into().ok()?)));
        Some(Self {
            races: races.iter().map(|sites| sites.map(SiteKey)).collect(),
            functions: functions.iter().map(function).collect::<Option<_>>()?,
            suppressed: suppressed.iter().copied().map(SiteKey).collect(),
        })
    }
}
