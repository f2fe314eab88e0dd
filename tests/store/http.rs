//! A client on one plain socket. It repeats no request, and takes little time even unoptimized, so
//! that histories and rates are those of the server.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use serde_json::Value;

pub(crate) const TOKEN: &str = "open-sesame";

pub(crate) struct Client {
    pub(crate) address: SocketAddr,
    pub(crate) token: Option<&'static str>,
    pub(crate) timeout: Duration,
    stream: Option<BufReader<TcpStream>>,
}

impl Client {
    pub(crate) fn new(address: SocketAddr) -> Self {
        Self { token: Some(TOKEN), ..Self::anonymous(address) }
    }

    pub(crate) fn anonymous(address: SocketAddr) -> Self {
        Self { address, token: None, timeout: Duration::from_secs(60), stream: None }
    }

    /// Sends a request such as `GET /keys`, and returns the status and the body.
    pub(crate) fn send(&mut self, request: &str, body: &str) -> io::Result<(u16, String)> {
        let mut stream = self.stream.take().map_or_else(|| self.connect(), Ok)?;
        let login = self.token.map(|token| format!("authorization: Bearer {token}\r\n"));
        let (login, length) = (login.unwrap_or_default(), body.len());
        let text = format!(
            "{request} HTTP/1.1\r\nhost: localhost\r\n{login}content-length: {length}\r\n\r\n{body}"
        );
        stream.get_mut().write_all(text.as_bytes())?;
        let answer = read_answer(&mut stream)?;
        self.stream = Some(stream);
        Ok(answer)
    }

    fn connect(&self) -> io::Result<BufReader<TcpStream>> {
        let stream = TcpStream::connect_timeout(&self.address, self.timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(self.timeout))?;
        Ok(BufReader::new(stream))
    }

    /// The status of a request; 0 without an answer.
    pub(crate) fn status(&mut self, request: &str) -> u16 {
        self.send(request, "").map_or(0, |(status, _)| status)
    }

    /// The body of an answer that must be a success.
    #[track_caller]
    pub(crate) fn ok(&mut self, request: &str, body: &str) -> String {
        let (status, answer) = self.send(request, body).unwrap();
        assert_eq!(status, 200, "{request}: {answer}");
        answer
    }

    #[track_caller]
    pub(crate) fn json(&mut self, request: &str) -> Value {
        serde_json::from_str(&self.ok(request, "")).unwrap()
    }

    /// Asserts the status and a part of the body.
    #[track_caller]
    pub(crate) fn expect(&mut self, request: &str, status: u16, part: &str) {
        let (got, body) = self.send(request, "").unwrap();
        assert!(got == status && body.contains(part), "{request:.80}: {got} {body:.500}");
    }
}

pub(crate) fn read_answer(stream: &mut impl BufRead) -> io::Result<(u16, String)> {
    let status = read_line(stream)?[9..12].parse().unwrap();
    let mut body = Vec::new();
    if let Some(length) = read_headers(stream)? {
        body.resize(length, 0);
        stream.read_exact(&mut body)?;
    } else {
        while let length @ 1.. = u64::from_str_radix(read_line(stream)?.trim(), 16).unwrap() {
            stream.take(length).read_to_end(&mut body)?;
            read_line(stream)?;
        }
        read_headers(stream)?;
    }
    Ok((status, String::from_utf8(body).unwrap()))
}

/// Returns the length of the body, unless that comes in chunks.
fn read_headers(stream: &mut impl BufRead) -> io::Result<Option<usize>> {
    let mut length = None;
    loop {
        let line = read_line(stream)?;
        match line.split_at_checked(15) {
            Some(("content-length:" | "Content-Length:", number)) => {
                length = number.trim().parse().ok()
            }
            _ if line == "\r\n" => return Ok(length),
            _ => {}
        }
    }
}

fn read_line(stream: &mut impl BufRead) -> io::Result<String> {
    let mut line = String::new();
    match stream.read_line(&mut line)? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(line),
    }
}
