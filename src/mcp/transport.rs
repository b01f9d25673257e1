//! Carries messages as lines of JSON. Unlike the transport of `rmcp`, it answers a line that is not
//! JSON with an error, so that its sender does not wait forever.

use rmcp::model::{ClientJsonRpcMessage, ServerJsonRpcMessage};
use rmcp::{RoleServer, transport::Transport};
use serde_json::{Value, json};
use std::io::{self, BufRead, BufReader, Read};
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc};

/// The maximum number of bytes of a request.
const LONGEST_LINE: u64 = 1 << 20;

// The error codes of JSON-RPC.
const PARSE_ERROR: i32 = -32700;
const INVALID_REQUEST: i32 = -32600;

/// Writes one whole line.
type Output = Arc<dyn Fn(&str) + Send + Sync>;

#[derive(Clone)]
pub(crate) struct Lines {
    messages: Arc<Mutex<mpsc::Receiver<ClientJsonRpcMessage>>>,
    output: Output,
}

impl Lines {
    /// Starts a thread that reads the input to its end.
    pub(crate) fn start(input: impl Read + Send + 'static, output: Output) -> io::Result<Self> {
        let (sender, messages) = mpsc::channel(1);
        let errors = Arc::clone(&output);
        let thread = std::thread::Builder::new().name("input".to_owned());
        thread.spawn(move || read(BufReader::new(input), &sender, &errors))?;
        let messages = Arc::new(Mutex::new(messages));
        Ok(Self { messages, output })
    }
}

fn read(
    mut input: impl BufRead,
    messages: &mpsc::Sender<ClientJsonRpcMessage>,
    output: &Output,
) -> io::Result<()> {
    let refuse = |id: &Value, code: i32, message: String| {
        let error = json!({"code": code, "message": message});
        output(&format!(
            "{}\n",
            json!({"jsonrpc": "2.0", "id": id, "error": error})
        ));
    };
    loop {
        let mut line = Vec::new();
        let length = input
            .by_ref()
            .take(LONGEST_LINE)
            .read_until(b'\n', &mut line)?;
        if length == 0 {
            return Ok(());
        }
        if length as u64 == LONGEST_LINE && !line.ends_with(b"\n") {
            input.skip_until(b'\n')?;
            refuse(
                &Value::Null,
                INVALID_REQUEST,
                format!("a request has at most {LONGEST_LINE} bytes"),
            );
            continue;
        }
        let line = line
            .strip_prefix("\u{feff}".as_bytes())
            .unwrap_or(&line)
            .trim_ascii();
        match (
            serde_json::from_slice(line),
            serde_json::from_slice::<Value>(line),
        ) {
            _ if line.is_empty() => {}
            (Ok(message), _) => messages
                .blocking_send(message)
                .map_err(|_| io::ErrorKind::BrokenPipe)?,
            (_, Ok(json)) => {
                let id = Some(&json["id"]).filter(|id| id.is_string() || id.is_number());
                let text = "not a message of the Model Context Protocol".to_owned();
                refuse(id.unwrap_or(&Value::Null), INVALID_REQUEST, text);
            }
            (_, Err(error)) => refuse(&Value::Null, PARSE_ERROR, format!("not JSON: {error}")),
        }
    }
}

impl Transport<RoleServer> for Lines {
    type Error = serde_json::Error;

    fn send(
        &mut self,
        message: ServerJsonRpcMessage,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send + 'static {
        let line = serde_json::to_string(&message);
        std::future::ready(line.map(|line| (self.output)(&(line + "\n"))))
    }

    async fn receive(&mut self) -> Option<ClientJsonRpcMessage> {
        self.messages.lock().await.recv().await
    }

    async fn close(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }
}
