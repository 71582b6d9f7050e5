//! Keeps the import paths of earlier releases working for items that have moved.

/// What the gate and the predictor exchange.
pub mod prediction {
    pub use crate::exploration::prediction::{direction, trap};

    /// [`crate::trace`] with the records of version 1.
    pub mod trace {
        use crate::base::ids::{SiteKey, ThreadId};
        use crate::base::wire::Damage;
        use crate::exploration::prediction::direction::Adherence;
        use crate::exploration::trace as current;
        pub use crate::exploration::trace::{BLOCK, Operation, Summary, TRACE, mix};

        /// One entry of a trace.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Record {
            /// An operation was performed.
            Done(Operation),
            /// A thread was about to perform one when the execution ended.
            Pending(Operation),
            /// A thread entered a function from this call.
            Enter(ThreadId, SiteKey),
            /// A thread returned until this many activations were left.
            Return(ThreadId, u32),
            /// The last operation woke this thread.
            Woke(ThreadId),
            /// The last operation took this option of so many.
            Picked(u32, u32),
            /// The last operation freed its memory.
            Freed,
            /// After its last operation, a thread released the injected lock at this address.
            Released(ThreadId, u64),
        }

        impl From<Record> for current::Record {
            fn from(record: Record) -> Self {
                match record {
                    Record::Done(operation) => Self::Done(operation),
                    Record::Pending(operation) => Self::Pending(operation),
                    Record::Enter(thread, call) => Self::Enter(thread, call),
                    Record::Return(thread, depth) => Self::Return(thread, depth),
                    Record::Woke(thread) => Self::Woke(thread),
                    Record::Picked(option, options) => Self::Picked(option, options),
                    Record::Freed => Self::Freed,
                    Record::Released(thread, lock) => Self::Released(thread, lock),
                }
            }
        }

        /// Hands the blocks of a trace to `sink`.
        pub fn write(subject: u64, records: impl IntoIterator<Item = Record>, adherence: Adherence, sink: impl FnMut(&[u8])) {
            current::write(subject, records.into_iter().map(Into::into), adherence, sink);
        }

        /// Hands each record to `sink`, which answers `None` if it cannot follow those before it. Newer kinds of records are skipped.
        pub fn read(blocks: impl IntoIterator<Item = [u8; BLOCK]>, mut sink: impl FnMut(Record) -> Option<()>) -> Result<Summary, Damage> {
            current::read(blocks, |record| match record {
                current::Record::Done(operation) => sink(Record::Done(operation)),
                current::Record::Pending(operation) => sink(Record::Pending(operation)),
                current::Record::Enter(thread, call) => sink(Record::Enter(thread, call)),
                current::Record::Return(thread, depth) => sink(Record::Return(thread, depth)),
                current::Record::Woke(thread) => sink(Record::Woke(thread)),
                current::Record::Picked(option, options) => sink(Record::Picked(option, options)),
                current::Record::Freed => sink(Record::Freed),
                current::Record::Released(thread, lock) => sink(Record::Released(thread, lock)),
                current::Record::Call(..) | current::Record::Step(_) | current::Record::Mark(..) => Some(()),
            })
        }
    }
}
