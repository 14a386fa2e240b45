//! Connects to the first of several brokers that accepts a connection. If a broker does not answer, the next
//! one is tried at the same time.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use tokio::time::timeout;

use crate::error::ClientError;

/// How long to wait for a connection before the next address is also tried. RFC 8305 recommends this value.
const HEAD_START: Duration = Duration::from_millis(250);

/// Tries the addresses in order. Removes the address of the returned connection and those that failed from
/// `addresses`.
///
/// # Errors
/// If no address accepts a connection, the error of the last one, or a TLS failure if there was one. An error
/// that other brokers would also return, such as a refused login, is returned at once.
pub(crate) async fn of<T, F>(
    addresses: &mut Vec<String>,
    open: impl Fn(String) -> F,
) -> Result<T, ClientError>
where
    F: Future<Output = Result<T, ClientError>>,
{
    let mut waiting = std::mem::take(addresses).into_iter();
    let mut opening: Vec<(String, Pin<Box<F>>)> = Vec::new();
    let mut last = ClientError::NoBootstrapServer;
    loop {
        match waiting.next() {
            Some(address) => opening.push((address.clone(), Box::pin(open(address)))),
            None if opening.is_empty() => return Err(last),
            None => {}
        }
        let has_more = waiting.len() > 0;
        let one = poll_fn(|context| {
            let ended =
                opening.iter_mut().enumerate().find_map(|(at, (_, it))| match it.as_mut().poll(context) {
                    Poll::Ready(opened) => Some((at, opened)),
                    Poll::Pending => None,
                });
            ended.map_or(Poll::Pending, Poll::Ready)
        });
        let ended = match has_more {
            true => timeout(HEAD_START, one).await.ok(),
            false => Some(one.await),
        };
        let Some((at, opened)) = ended else { continue };
        drop(opening.remove(at));
        match opened {
            Err(error) if error.is_of_one_broker() => last = last.or_last(error),
            opened => {
                addresses.extend(opening.into_iter().map(|(address, _)| address).chain(waiting));
                return opened;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    async fn open(address: String) -> Result<String, ClientError> {
        match address.as_str() {
            "hangs" => std::future::pending().await,
            "refuses" => return Err(ClientError::unreachable(address, "refused".to_owned())),
            "expired" => {
                return Err(ClientError::Unreachable {
                    address,
                    reason: "expired".to_owned(),
                    obstacle: crate::Obstacle::Tls,
                });
            }
            "slow" => sleep(Duration::from_secs(1)).await,
            _ => {}
        }
        Ok(address)
    }

    async fn first(addresses: &[&str]) -> (Result<String, ClientError>, Vec<String>, Duration) {
        let mut left = addresses.iter().map(|it| (*it).to_owned()).collect();
        let begun = Instant::now();
        let opened = of(&mut left, open).await;
        (opened, left, begun.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn who_hangs_or_refuses_holds_nobody_up() {
        let (opened, left, after) = first(&["refuses", "fine", "other"]).await;
        assert_eq!((opened.as_deref(), left.as_slice()), (Ok("fine"), ["other".to_owned()].as_slice()));
        assert_eq!(after, Duration::ZERO);
        let (opened, left, after) = first(&["hangs", "fine"]).await;
        assert_eq!((opened.as_deref(), left.as_slice()), (Ok("fine"), ["hangs".to_owned()].as_slice()));
        assert_eq!(after, HEAD_START);
        let (opened, _, after) = first(&["slow", "hangs", "refuses"]).await;
        assert_eq!((opened.as_deref(), after), (Ok("slow"), Duration::from_secs(1)));
        let (opened, left, _) = first(&["refuses", "refuses"]).await;
        assert!(opened.is_err_and(|error| error.is_about_connection()) && left.is_empty());
        assert_eq!(first(&["expired", "fine"]).await.0.as_deref(), Ok("fine"));
        let opened = first(&["expired", "refuses"]).await.0;
        assert!(opened.is_err_and(|error| !error.is_retriable()), "a certificate does not mend itself");
    }
}
