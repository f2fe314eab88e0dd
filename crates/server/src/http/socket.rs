//! A client's TCP connection, which gives up if the client sends too much or stops reading.

use std::io::{self, ErrorKind, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep, timeout};

use super::ReadLimit;
use crate::http::open_files::Permit;

/// After the last response, the client's input is discarded until it pauses for this long.
const LINGER_PAUSE: Duration = Duration::from_secs(2);
const MAX_LINGER_TIME: Duration = Duration::from_secs(30);
const LINGER_BUFFER_BYTES: usize = 16_384;

/// Roughly how much of a response each layer below HTTP may hold for a client that isn't reading.
#[cfg(any(target_os = "linux", feature = "https"))]
pub(super) const MAX_UNSENT_BYTES: usize = 16_384;

pub(crate) struct Socket {
    stream: TcpStream,
    pub(super) read_limit: ReadLimit,
    /// How long a write may wait for the client to read. Without a limit, an abandoned `/dump`
    /// would hold on to its copy of the store forever.
    write_timeout: Duration,
    /// Runs while a write is waiting.
    write_timer: Option<Pin<Box<Sleep>>>,
    /// The permit is stored here because the socket outlives the HTTP connection if it's upgraded
    /// to a WebSocket.
    _permit: Permit,
}

impl Socket {
    pub(super) fn new(stream: TcpStream, permit: Permit, write_timeout: Duration) -> Self {
        // Otherwise the kernel would buffer megabytes for each client that reads slowly.
        #[cfg(target_os = "linux")]
        let _ = socket2::SockRef::from(&stream).set_tcp_notsent_lowat(MAX_UNSENT_BYTES as u32);

        let read_limit = ReadLimit::unlimited();
        Self { stream, read_limit, write_timeout, write_timer: None, _permit: permit }
    }

    /// Fails a write that has been waiting for too long.
    fn time_write(
        &mut self,
        context: &mut Context<'_>,
        progress: Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        if progress.is_ready() {
            self.write_timer = None;
            return progress;
        }

        let timer = self.write_timer.get_or_insert_with(|| Box::pin(sleep(self.write_timeout)));
        ready!(timer.as_mut().poll(context));
        Poll::Ready(Err(ErrorKind::TimedOut.into()))
    }

    /// Waits for the client's next byte, and returns it without consuming it.
    #[cfg(feature = "https")]
    pub(super) async fn peek(&self) -> io::Result<u8> {
        let mut byte = [0];
        match self.stream.peek(&mut byte).await? {
            0 => Err(ErrorKind::UnexpectedEof.into()),
            _ => Ok(byte[0]),
        }
    }
}

/// Discards whatever the client is still sending, and then closes the connection.
///
/// Closing a socket that has unread input resets the connection. A client that reads nothing until
/// it has sent its whole request would then never see why the request was rejected.
pub(super) async fn linger(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    let close = async {
        // Tell the client right away that there will be no more responses.
        let _ = stream.shutdown().await;

        let mut buffer = vec![0; LINGER_BUFFER_BYTES];
        while let Ok(Ok(1..)) = timeout(LINGER_PAUSE, stream.read(&mut buffer)).await {}
    };
    let _ = timeout(MAX_LINGER_TIME, close).await;
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.read_limit.remaining_bytes() == 0 {
            return Poll::Ready(Err(io::Error::other("the client has sent too much")));
        }

        let filled_before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        self.read_limit.consume(buffer.filled().len() - filled_before);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let progress = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.time_write(context, progress)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let progress = Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        self.time_write(context, progress)
    }

    /// Otherwise hyper would copy each response's body, even one that many clients share.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
