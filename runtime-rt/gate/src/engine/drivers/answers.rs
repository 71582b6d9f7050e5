//! Decides whether an execution of a server failed, given what its clients were told to do (`traffic::plan`). It adds the concurrent
//! requests (the *window*) to the report of a failure.

use alloc::string::ToString;

use model::report::FailureKind;
use traffic::plan::{Order, Partner};

use crate::engine::execution::run::Ended;
use crate::engine::host::failure::Failed;
use crate::engine::runtime::instance::Engine;

const MOST_SHOWN: usize = 12;

pub(crate) fn judged(engine: &Engine, ended: Ended) -> Ended {
    let (plan, answers) = (engine.served.plan.get(), engine.served.answers.get());
    engine.recorder.borrow_mut().set_plan(&plan.to_words());
    let mut failed = match ended {
        // A server may give up when its peer is silent, or at a request in an order that its test never uses.
        Ended::Failed(failed)
            if plan.window.partner != Partner::None
                && (plan.order != Order::Overlapped || (answers.is_none() && failed.kind == FailureKind::ExitStatus)) =>
        {
            return Ended::LeftOut;
        }
        Ended::Failed(failed) => failed,
        Ended::Passed if answers.is_some_and(|own| Some(own.all) == plan.wrong) => match plan.window.partner.is_recorded() {
            true => Failed::of_client(FailureKind::Assert, "the test rejects the server's answers"),
            false => Failed::of_client(FailureKind::OutputMismatch, "two requests are both served as if each came first"),
        },
        _ => return ended,
    };
    let transcript = &engine.served.player.borrow().clients.transcript;
    let window = transcript.events.iter().take(transcript.window.end).skip(transcript.window.start);
    failed.details.splice(..0, window.take(MOST_SHOWN).map(|(_, event)| event.what.to_string().into()));
    Ended::Failed(failed)
}
