//! The protocol between the runner and the first process in a sandbox. Each message is one byte,
//! with file descriptors as ancillary data.
//!
//! Code in the sandbox may take over that process, so the runner trusts its messages only about the
//! sandbox itself.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::cmsg_space;
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};
use serde::{Deserialize, Serialize};

/// From the sandbox: it is ready. Carries the listening socket for [`PROXY`] if it has egress.
pub const READY: u8 = b'!';
/// To the sandbox: run a command. Carries its standard input, output and error, and a socket for a
/// length-prefixed [`Order`] and the exit code. The command is killed when the runner closes that
/// socket.
pub const RUN: u8 = b'r';
/// To the sandbox: ask all processes to exit, and exit after the last one.
pub const END: u8 = b'e';

/// The address of the egress proxy inside a sandbox.
pub const PROXY: &str = "127.0.0.1:3128";

/// The maximum number of descriptors per message.
const MOST: usize = 4;

/// A command to run.
#[derive(Debug, Serialize, Deserialize)]
pub struct Order {
    /// A program and its arguments.
    pub command: Vec<String>,
    /// Its complete environment.
    pub environment: Vec<(String, String)>,
}

/// Sends a message.
///
/// # Errors
/// When the peer is gone, or the socket's buffer is full.
pub fn say(socket: impl AsFd, word: u8, descriptors: &[BorrowedFd<'_>]) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(MOST))];
    let mut beside = SendAncillaryBuffer::new(&mut space);
    if !descriptors.is_empty() {
        beside.push(SendAncillaryMessage::ScmRights(descriptors));
    }
    let word = [word];
    sendmsg(
        socket,
        &[IoSlice::new(&word)],
        &mut beside,
        SendFlags::NOSIGNAL,
    )?;
    Ok(())
}

/// Receives the next message. Returns `None` when the peer has disconnected.
///
/// # Errors
/// When reading from the socket fails.
pub fn hear(socket: impl AsFd) -> io::Result<Option<(u8, Vec<OwnedFd>)>> {
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(MOST))];
    let mut beside = RecvAncillaryBuffer::new(&mut space);
    let mut word = [0];
    let heard = recvmsg(
        socket,
        &mut [IoSliceMut::new(&mut word)],
        &mut beside,
        RecvFlags::CMSG_CLOEXEC,
    )?;
    let mut descriptors = Vec::new();
    for message in beside.drain() {
        if let RecvAncillaryMessage::ScmRights(rights) = message {
            descriptors.extend(rights);
        }
    }
    Ok((heard.bytes == 1).then_some((word[0], descriptors)))
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::os::unix::net::UnixStream;

    use super::*;

    #[test]
    fn descriptors_arrive_with_their_message_and_eof_is_detected() {
        let (here, there) = UnixStream::pair().expect("sockets");
        let (mut ours, theirs) = UnixStream::pair().expect("sockets");
        say(&here, RUN, &[theirs.as_fd()]).expect("said");
        say(&here, END, &[]).expect("said");
        drop((here, theirs));
        let (word, mut descriptors) = hear(&there).expect("heard").expect("a word");
        assert_eq!((word, descriptors.len()), (RUN, 1));
        let mut passed = UnixStream::from(descriptors.remove(0));
        passed.write_all(b"x").expect("written");
        drop(passed);
        let mut text = String::new();
        ours.read_to_string(&mut text).expect("read");
        assert_eq!(text, "x");
        assert_eq!(hear(&there).expect("heard").expect("a word").0, END);
        assert!(hear(&there).expect("the end").is_none());
    }
}
