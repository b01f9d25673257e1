//! Puts the latency of a real cloud in front of a server on loopback.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

/// Returns an address that passes each request on to the server after a delay.
pub(crate) fn delayed(server: SocketAddr, delay: Duration) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            thread::spawn(move || relay(&client, &TcpStream::connect(server)?, delay));
        }
    });
    Ok(address)
}

/// A request may come in many pieces. Only the first one after a response is delayed.
fn relay(client: &TcpStream, server: &TcpStream, delay: Duration) -> io::Result<()> {
    let is_answered = AtomicBool::new(true);
    thread::scope(|scope| {
        scope.spawn(|| copy(server, client, || is_answered.store(true, Ordering::SeqCst)));
        copy(client, server, || {
            if is_answered.swap(false, Ordering::SeqCst) {
                thread::sleep(delay);
            }
        })
    })
}

fn copy(mut from: &TcpStream, mut to: &TcpStream, before_piece: impl Fn()) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; 64 << 10];
    while let Ok(length @ 1..) = from.read(&mut buffer) {
        before_piece();
        to.write_all(&buffer[..length])?;
    }
    to.shutdown(Shutdown::Write)
}
