//! As much of HTTP/1.1 as the SDK uses. A library would not let an answer break off at will.

use crate::ACCOUNT;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::io::{self, BufRead};
use url::form_urlencoded;

/// The interface that a request uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Api {
    S3,
    Azure,
    Google,
}

/// A request to the server.
pub struct Request {
    /// `GET`, `PUT`, `DELETE`, or `LIST` for a listing.
    pub method: String,
    /// The key, or the prefix of a listing.
    pub key: String,
    pub(crate) api: Api,
    /// The path and the query, as they were sent.
    pub(crate) target: String,
    pub(crate) bucket: String,
    pub(crate) query: BTreeMap<String, String>,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: Vec<u8>,
}

impl Request {
    pub(crate) fn read(reader: &mut impl BufRead) -> io::Result<Option<Self>> {
        let lines = reader
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty());
        let lines: Vec<String> = lines.collect();
        let words: Vec<&str> = lines
            .iter()
            .take(1)
            .flat_map(|line| line.split(' '))
            .collect();
        let [method, target, _] = words[..] else {
            return Ok(None);
        };
        let headers = lines[1..].iter().filter_map(|line| line.split_once(':'));
        let headers: BTreeMap<_, _> = headers
            .map(|(name, value)| (name.to_lowercase(), value.trim().to_owned()))
            .collect();
        let mut body = vec![
            0;
            headers
                .get("content-length")
                .map_or(0, |text| text.parse().unwrap())
        ];
        reader.read_exact(&mut body)?;
        let (path, query) = target[1..].split_once('?').unwrap_or((&target[1..], ""));
        let query: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes())
            .into_owned()
            .collect();

        let (api, rest) = if let Some((_, rest)) = path.split_once("storage/v1/b/") {
            (Api::Google, rest.replacen("/o", "", 1))
        } else if let Some(rest) = path.strip_prefix(&format!("{ACCOUNT}/")) {
            (Api::Azure, rest.to_owned())
        } else {
            (Api::S3, path.to_owned())
        };
        let (bucket, key) = rest.split_once('/').unwrap_or((&rest, ""));
        let (method, key) = match (query.get("prefix"), query.get("name")) {
            (Some(prefix), _) => ("LIST", prefix.clone()),
            (None, Some(name)) => (method, name.clone()),
            (None, None) => (
                method,
                form_urlencoded::parse(key.as_bytes())
                    .map(|(key, _)| key)
                    .collect(),
            ),
        };

        Ok(Some(Self {
            method: method.to_owned(),
            key,
            api,
            target: target.to_owned(),
            bucket: bucket.to_owned(),
            query,
            headers,
            body,
        }))
    }

    /// Returns the value of a parameter of the query.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.get(name).map(String::as_str)
    }

    /// The value of a header, by its name in lower case.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(String::as_str)
    }

    pub(crate) fn metadata(&self) -> Vec<(String, String)> {
        let all = self.headers.clone().into_iter();
        all.filter(|(name, _)| name.contains("-meta-")).collect()
    }

    /// Returns the whole request as text.
    pub fn text(&self) -> String {
        format!(
            "{} {} {:?} {}",
            self.method,
            self.target,
            self.headers,
            String::from_utf8_lossy(&self.body)
        )
    }

    /// Returns true if it has a condition in a header.
    pub fn is_conditional(&self) -> bool {
        self.header("if-match")
            .or(self.header("if-none-match"))
            .is_some()
    }
}

#[derive(Clone)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Vec<u8>,
}

impl Response {
    pub(crate) fn new(status: u16) -> Self {
        Self {
            status,
            headers: Vec::new(),
            body: Vec::new(),
        }
    }

    pub(crate) fn with_body(status: u16, body: impl Into<Vec<u8>>) -> Self {
        Self {
            body: body.into(),
            ..Self::new(status)
        }
    }

    pub(crate) fn with_header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    pub(crate) fn error(status: u16, code: &str) -> Self {
        Self {
            body: format!("<Error><Code>{code}</Code></Error>").into(),
            ..Self::new(status)
        }
    }

    pub(crate) fn to_bytes(&self, clock_ahead: i64) -> Vec<u8> {
        let now = Timestamp::now() + SignedDuration::from_secs(clock_ahead);
        let (status, length, date) = (
            self.status,
            self.body.len(),
            now.strftime("%a, %d %b %Y %T GMT"),
        );
        let mut head =
            format!("HTTP/1.1 {status} S3\r\ndate: {date}\r\ncontent-length: {length}\r\n");
        head.extend(
            self.headers
                .iter()
                .map(|(name, value)| format!("{name}: {value}\r\n")),
        );
        [head.as_bytes(), b"\r\n", &self.body].concat()
    }
}
