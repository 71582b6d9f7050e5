//! Recordings and transcripts as text. A line is a keyword and percent-encoded fields, with one space before each.
//!
//! ```text
//! atomfix-clients 1
//! server /src 1700000000000000000 false false    folder, date, open input, whether clients keep their time
//! word /src/server                               also `variable NAME[=VALUE]`; both belong to the last `server` or `judge`
//! judge /src 0 250000000                         folder, earlier servers, nanoseconds
//! doubt failed the%20command%20fails             `passed`, `failed` or `unfinished` for its runs, and a sentence
//! made /tmp/a.conf 33188 7 7 0 port%2080         path, mode, user, group, hash of the replaced content, content
//! port 40213                                     one that the kernel chose for the server
//! fork 0                                         a step to the worker: the children that its parent had forked before
//! client stream %02%00%00P%7F%00%00%01           the server's `sockaddr`
//! connects 1200 0                                nanoseconds since the last event, client; also `closes` and `closed`
//! sends 800 0 PING%0A                            also `receives`
//! signal 500 15                                  also `file`, with the fields of `made`
//! exchange stream ADDRESS REQUEST ANSWER false   with a peer, and whether it then closes
//! end
//! ```

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Display, Formatter};
use core::str::{FromStr, Split};

use percent_encoding::{AsciiSet, CONTROLS, PercentEncode, percent_decode_str, percent_encode};

use crate::address::{Address, Endpoint, Transport};
use crate::dialog::Transcript;
use crate::recording::{Bytes, Client, Doubt, Event, Exchange, File, Judge, MOST_EVENTS, Recording, Runs, Start, What};

const HEADER: &str = "atomfix-clients 1";

const RUNS: [(Runs, &str); 3] = [(Runs::Passed, "passed"), (Runs::Failed, "failed"), (Runs::Unfinished, "unfinished")];

/// The number of a line that cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadLine(pub usize);

fn encoded(bytes: &[u8]) -> PercentEncode<'_> {
    const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%');
    percent_encode(bytes, ESCAPED)
}

impl Display for Recording {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { server, date, has_open_input, keeps_time, .. } = self;
        write!(f, "{HEADER}\nserver {} {date} {has_open_input} {keeps_time}\n{server}", encoded(&server.folder))?;
        if let Some(Judge { command, earlier, nanoseconds }) = &self.judge {
            write!(f, "judge {} {earlier} {nanoseconds}\n{command}", encoded(&command.folder))?;
        }
        if let Some(Doubt { runs, why }) = &self.doubt {
            writeln!(f, "doubt {} {}", RUNS[*runs as usize].1, encoded(why.as_bytes()))?;
        }
        self.files.iter().try_for_each(|file| writeln!(f, "made {file}"))?;
        self.ports.iter().try_for_each(|port| writeln!(f, "port {port}"))?;
        self.worker.iter().try_for_each(|earlier| writeln!(f, "fork {earlier}"))?;
        self.clients.iter().try_for_each(|endpoint| writeln!(f, "client {endpoint}"))?;
        self.events.iter().try_for_each(|event| writeln!(f, "{event}"))?;
        for Exchange { peer, request, answer, closes } in &self.exchanges {
            writeln!(f, "exchange {peer} {} {} {closes}", encoded(request), encoded(answer))?;
        }
        writeln!(f, "end")
    }
}

impl Display for Transcript {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} {}", self.window.start, self.window.end)?;
        self.events.iter().try_for_each(|(step, event)| writeln!(f, "{step} {event}"))
    }
}

impl Display for Start {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.words.iter().try_for_each(|word| writeln!(f, "word {}", encoded(word)))?;
        self.variables.iter().try_for_each(|variable| writeln!(f, "variable {}", encoded(variable)))
    }
}

impl Display for File {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {} {} {} {}", encoded(&self.path), self.mode, self.owner[0], self.owner[1], self.replaces, encoded(&self.content))
    }
}

impl Display for Endpoint {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", if self.transport == Transport::Stream { "stream" } else { "datagrams" }, encoded(self.address.bytes()))
    }
}

impl Display for Event {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let gap = self.gap;
        match &self.what {
            What::Connects(Client(own)) => write!(f, "connects {gap} {own}"),
            What::Sends(Client(own), bytes) => write!(f, "sends {gap} {own} {}", encoded(bytes)),
            What::Closes(Client(own)) => write!(f, "closes {gap} {own}"),
            What::Receives(Client(own), bytes) => write!(f, "receives {gap} {own} {}", encoded(bytes)),
            What::IsClosed(Client(own)) => write!(f, "closed {gap} {own}"),
            What::Signal(number) => write!(f, "signal {gap} {number}"),
            What::File(file) => write!(f, "file {gap} {file}"),
        }
    }
}

struct Fields<'t>(Split<'t, char>);

impl Fields<'_> {
    fn value<T: FromStr>(&mut self) -> Option<T> {
        self.0.next()?.parse().ok()
    }

    /// An editor may have removed the space before an empty last field.
    fn bytes(&mut self) -> Bytes {
        percent_decode_str(self.0.next().unwrap_or_default()).collect()
    }

    fn file(&mut self) -> Option<File> {
        Some(File {
            path: self.bytes(),
            mode: self.value()?,
            owner: [self.value()?, self.value()?],
            replaces: self.value()?,
            content: self.bytes(),
        })
    }

    fn endpoint(&mut self) -> Option<Endpoint> {
        let transport = match self.0.next()? {
            "stream" => Transport::Stream,
            "datagrams" => Transport::Datagrams,
            _ => return None,
        };
        Some(Endpoint { transport, address: Address::new(&self.bytes()) })
    }

    fn event(&mut self, keyword: &str) -> Option<Event> {
        let gap = self.value()?;
        let what = match keyword {
            "connects" => What::Connects(Client(self.value()?)),
            "sends" => What::Sends(Client(self.value()?), self.bytes()),
            "closes" => What::Closes(Client(self.value()?)),
            "receives" => What::Receives(Client(self.value()?), self.bytes()),
            "closed" => What::IsClosed(Client(self.value()?)),
            "signal" => What::Signal(self.value().filter(|number| (1..=64).contains(number))?),
            "file" => What::File(self.file()?),
            _ => return None,
        };
        Some(Event { gap, what })
    }
}

impl Recording {
    /// The result has a program, a client and an event.
    pub fn read(text: &str) -> Result<Self, BadLine> {
        let (mut own, mut lines) = (Self::default(), (1..).zip(text.trim_start_matches('\u{feff}').lines()));
        lines.next().filter(|(_, line)| line.trim_end() == HEADER).ok_or(BadLine(1))?;
        for (number, line) in lines.filter(|(_, line)| !line.trim().is_empty()) {
            if line.trim_end() == "end" && !(own.server.words.is_empty() || own.clients.is_empty() || own.events.is_empty()) {
                return Ok(own);
            }
            own.add(&mut Fields(line.trim_end().split(' '))).ok_or(BadLine(number))?;
        }
        Err(BadLine(text.lines().count() + 1))
    }

    fn add(&mut self, fields: &mut Fields<'_>) -> Option<()> {
        let start = self.judge.as_mut().map_or(&mut self.server, |judge| &mut judge.command);
        match fields.0.next()? {
            "server" => {
                (start.folder, self.date, self.has_open_input, self.keeps_time) =
                    (fields.bytes(), fields.value()?, fields.value()?, fields.value()?)
            }
            "word" => start.words.push(fields.bytes()),
            "variable" => start.variables.push(fields.bytes()),
            "judge" => {
                let command = Start { folder: fields.bytes(), ..Start::default() };
                self.judge = Some(Judge { command, earlier: fields.value()?, nanoseconds: fields.value()? });
            }
            "doubt" => {
                let word = fields.0.next()?;
                let &(runs, _) = RUNS.iter().find(|(_, own)| *own == word)?;
                self.doubt = Some(Doubt { runs, why: String::from_utf8(fields.bytes()).ok()? });
            }
            "made" => self.files.push(fields.file()?),
            "port" => self.ports.push(fields.value()?),
            "fork" => self.worker.push(fields.value()?),
            "client" => self.clients.push(fields.endpoint()?),
            "exchange" => self.exchanges.push(Exchange {
                peer: fields.endpoint()?,
                request: fields.bytes(),
                answer: fields.bytes(),
                closes: fields.value()?,
            }),
            _ if self.events.len() >= MOST_EVENTS => return None,
            keyword => {
                self.events.push(fields.event(keyword).filter(|own| own.what.client().is_none_or(|own| own.0 < self.clients.len()))?)
            }
        }
        fields.0.next().is_none().then_some(())
    }
}

impl Transcript {
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        let mut lines = text.lines().map(|line| Fields(line.split(' ')));
        let window = lines.next().and_then(|mut fields| Some(fields.value()?..fields.value()?))?;
        let event = |mut fields: Fields<'_>| Some((fields.value()?, fields.0.next().and_then(|keyword| fields.event(keyword))?));
        Some(Self { events: lines.map(event).collect::<Option<Vec<_>>>()?, window })
    }
}
