//! A stand-in for a mail server: speaks as much SMTP as our emails need, keeps them, and refuses
//! some when it is told to. Whoever can read its log can use the links in them.

use std::sync::{Arc, Mutex};

use anyhow::{Result, ensure};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::server::{Server, lock, remember};

/// Its name among the parts of an installation, and its log's.
pub const PART: &str = "mail";

/// The setting that chooses a mail server.
pub const INSTEAD_OF: &str = "SMTP_URL";

const LONGEST_MAIL: u64 = 1 << 20;

/// A mail as it came.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received {
    pub to: String,
    /// Headers and all parts.
    pub source: String,
}

/// A running stand-in; it ends when this is dropped.
pub struct StandIn {
    server: Server,
    book: Arc<Book>,
}

#[derive(Default)]
struct Book {
    received: Mutex<Vec<Received>>,
    /// How many of the next mails are refused for the moment.
    refusals: Mutex<usize>,
    /// Who has no mailbox here.
    unknown: Mutex<Option<String>>,
    tells: bool,
}

/// Where a stand-in on this port takes mails, as SMTP_URL says it.
pub fn url(port: u16) -> String {
    format!("smtp://127.0.0.1:{port}")
}

/// Serves on this port until the process ends, and prints what comes.
pub async fn serve(port: u16) -> Result<()> {
    let mut stand_in = StandIn::open(port, true).await?;
    say!("mock SMTP server at {}", stand_in.url());
    stand_in.server.ended().await
}

impl Received {
    /// A header on one line.
    pub fn header(&self, name: &str) -> Option<&str> {
        let (head, _) = self.source.split_once("\r\n\r\n")?;
        let mut lines = head.lines().filter_map(|line| line.split_once(": "));
        let (_, value) = lines.find(|(its_name, _)| its_name.eq_ignore_ascii_case(name))?;
        Some(value)
    }

    /// The plain part, as people read it.
    pub fn text(&self) -> String {
        let part = self.source.split("\r\n--").find_map(|part| {
            let (head, body) = part.split_once("\r\n\r\n")?;
            head.contains("text/plain").then_some((head, body))
        });
        match part {
            Some((head, body)) if head.contains("quoted-printable") => decoded(body),
            Some((_, body)) => body.replace("\r\n", "\n"),
            None => String::new(),
        }
    }
}

/// Quoted-printable of ASCII.
fn decoded(text: &str) -> String {
    let joined = text.replace("=\r\n", "").replace("\r\n", "\n");
    let mut parts = joined.split('=');
    let mut decoded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2).unwrap_or((part, ""));
        decoded.extend(u8::from_str_radix(digits, 16).ok().map(char::from));
        decoded.push_str(rest);
    }
    decoded
}

impl StandIn {
    /// Starts a stand-in on a free port.
    pub async fn start() -> Result<Self> {
        Self::open(0, false).await
    }

    async fn open(port: u16, tells: bool) -> Result<Self> {
        let book = Arc::new(Book {
            tells,
            ..Book::default()
        });
        let its_book = Arc::clone(&book);
        let server = Server::open(port, move |stream| converse(stream, Arc::clone(&its_book)));
        let server = server.await?;
        Ok(Self { server, book })
    }

    /// Where it takes mails.
    pub fn url(&self) -> String {
        url(self.server.address.port())
    }

    /// Refuses so many mails, as a server does that is busy.
    pub fn refuse(&self, count: usize) {
        *lock(&self.book.refusals) = count;
    }

    /// Refuses all mails to this address for good.
    pub fn refuse_address(&self, address: &str) {
        *lock(&self.book.unknown) = Some(address.to_owned());
    }

    /// Every mail that was taken, in order.
    pub fn received(&self) -> Vec<Received> {
        lock(&self.book.received).clone()
    }
}

async fn converse(stream: TcpStream, book: Arc<Book>) {
    // An error is a client that hung up.
    let _ = take_mails(stream, &book).await;
}

async fn take_mails(mut stream: TcpStream, book: &Book) -> Result<()> {
    let (reader, mut writer) = stream.split();
    let mut reader = BufReader::new(reader);
    let mut to = String::new();
    writer.write_all(b"220 devart\r\n").await?;
    loop {
        let line = read_line(&mut reader).await?;
        let command = line.trim_end().split([' ', ':']).next().unwrap_or_default();
        let answer = match command.to_ascii_uppercase().as_str() {
            "EHLO" | "HELO" | "MAIL" | "NOOP" | "RSET" => "250 yes",
            "RCPT" if book.refuses() => "451 try again later",
            "RCPT" => {
                let address = line.split(['<', '>']).nth(1).unwrap_or_default();
                to = address.to_owned();
                match lock(&book.unknown).as_deref() == Some(address) {
                    true => "550 no such mailbox",
                    false => "250 yes",
                }
            }
            "DATA" => {
                writer.write_all(b"354 go on\r\n").await?;
                let source = read_mail(&mut reader).await?;
                book.write_down(Received {
                    to: to.clone(),
                    source,
                });
                "250 taken"
            }
            "QUIT" => {
                writer.write_all(b"221 bye\r\n").await?;
                return Ok(());
            }
            _ => "502 what?",
        };
        writer.write_all(format!("{answer}\r\n").as_bytes()).await?;
    }
}

async fn read_line(reader: &mut (impl AsyncBufReadExt + Unpin)) -> Result<String> {
    let mut line = Vec::new();
    let length = reader
        .take(LONGEST_MAIL)
        .read_until(b'\n', &mut line)
        .await?;
    ensure!(length > 0, "the client hung up");
    Ok(String::from_utf8_lossy(&line).into_owned())
}

/// Up to the line with nothing but a dot. Of other lines that begin with one, one more was sent.
async fn read_mail(reader: &mut (impl AsyncBufReadExt + Unpin)) -> Result<String> {
    let mut mail = String::new();
    loop {
        let line = read_line(reader).await?;
        if line == ".\r\n" {
            return Ok(mail);
        }
        mail.push_str(line.strip_prefix('.').unwrap_or(&line));
        ensure!(mail.len() as u64 <= LONGEST_MAIL, "the mail is too long");
    }
}

impl Book {
    fn refuses(&self) -> bool {
        let mut refusals = lock(&self.refusals);
        let refuses = *refusals > 0;
        *refusals = refusals.saturating_sub(1);
        refuses
    }

    fn write_down(&self, mail: Received) {
        if self.tells {
            let subject = mail.header("Subject").unwrap_or_default();
            say!("To: {}\nSubject: {subject}\n\n{}\n", mail.to, mail.text());
        }
        remember(&mut lock(&self.received), mail);
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context;
    use devart_kit::mail::{MailArgs, Mailer, Template};

    use super::*;

    #[tokio::test]
    async fn an_email_arrives_as_it_was_written() -> Result<()> {
        let server = StandIn::start().await?;
        let args = MailArgs {
            smtp_url: server.url().into(),
            mail_from: "devart <devart@example.org>".to_owned(),
        };
        let mailer = Mailer::new(&args)?.context("a mail server is set")?;
        let link = format!("https://example.org/?a=1&b={}", "x".repeat(300));
        let email = Template::Recovery.write("ada@example.org", &link);
        server.refuse(1);
        let refused = mailer.send(&email).await.expect_err("refused");
        assert!(!refused.is_final, "{refused}");
        server.refuse_address("eve@example.org");
        let to_nobody = Template::Recovery.write("eve@example.org", &link);
        let refused = mailer.send(&to_nobody).await.expect_err("refused");
        assert!(refused.is_final, "{refused}");
        mailer.send(&email).await?;
        let received = server.received();
        let [mail] = received.as_slice() else {
            panic!("one mail, not {received:?}");
        };
        assert_eq!(mail.to, "ada@example.org");
        assert_eq!(mail.header("Subject"), Some(email.subject.as_str()));
        assert_eq!(mail.text().trim_end(), email.text.trim_end());
        Ok(())
    }

    #[test]
    fn quoted_printable_is_read() {
        assert_eq!(decoded("a=3D1&=\r\nb=3D2\r\nc"), "a=1&b=2\nc");
    }
}
