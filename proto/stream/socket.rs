//! A Unix socket that waits for room to write only when it has none.
//!
//! The socket of tokio always asks the system for that event, so each read of one process would
//! wake the other one for nothing. Its ends of a pipe ask for one direction each.

use std::io::{self, ErrorKind, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::unix::pipe::{Receiver, Sender};

pub(super) struct Socket {
    socket: UnixStream,
    reader: Receiver,
    /// Tells when there is room, while a write waits.
    room: Option<Sender>,
}

impl Socket {
    pub(super) fn new(socket: tokio::net::UnixStream) -> io::Result<Self> {
        let socket = socket.into_std()?;
        Ok(Self {
            reader: Receiver::from_owned_fd_unchecked(socket.try_clone()?.into())?,
            room: None,
            socket,
        })
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.reader).poll_read(context, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        loop {
            if let Some(room) = &self.room {
                ready!(room.poll_write_ready(context))?;
                self.room = None;
            }
            match self.socket.write(bytes) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    let copy = self.socket.try_clone()?.into();
                    self.room = Some(Sender::from_owned_fd_unchecked(copy)?);
                }
                written => return Poll::Ready(written),
            }
        }
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.socket.shutdown(Shutdown::Write))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    fn pair() -> [Socket; 2] {
        let ends: [_; 2] = tokio::net::UnixStream::pair().unwrap().into();
        ends.map(|end| Socket::new(end).unwrap())
    }

    #[tokio::test]
    async fn all_bytes_arrive_before_the_end_whether_or_not_the_socket_holds_them() {
        for length in [0, 1, 4096, 5_000_000] {
            let [mut near, mut far] = pair();
            let sent: Vec<u8> = (0..=250).cycle().take(length).collect();
            let mut received = Vec::new();
            let send = async {
                near.write_all(&sent).await?;
                near.shutdown().await
            };
            tokio::try_join!(send, far.read_to_end(&mut received)).unwrap();
            assert!(received == sent, "{length}");
            assert!(near.room.is_none());
        }
    }

    #[tokio::test]
    async fn a_write_that_waits_fails_when_the_peer_is_gone() {
        let ([mut near, far], sent) = (pair(), vec![0; 5_000_000]);
        let leave = async {
            tokio::task::yield_now().await;
            drop(far);
        };
        let (written, ()) = tokio::join!(near.write_all(&sent), leave);
        assert!(written.is_err());
    }
}
