//! Runs several requests at the same time, to one broker or to several.

use std::future::poll_fn;
use std::task::Poll;

use io::BoxFuture;

use crate::admin::Outcomes;
use crate::error::ClientError;

/// The largest number of requests at the same time.
const AT_ONCE: usize = 32;

/// Runs all futures, at most [`AT_ONCE`] at the same time, and returns their results in the order of the
/// futures.
///
/// The iterator is consumed before the first wait: the compiler cannot prove that a future is `Send` while it holds a closure that borrows.
/// So all futures exist at once. With one for each group or topic, the future should only call a function that is `#[io::boxed]`.
pub(crate) fn concurrently<'a, T: Send + 'a>(
    work: impl IntoIterator<Item = impl Future<Output = T> + Send + 'a>,
) -> BoxFuture<'a, Vec<T>> {
    let work = work.into_iter().map(|future| Box::pin(future) as BoxFuture<'a, T>);
    Box::pin(all(work.collect()))
}

async fn all<T>(work: Vec<BoxFuture<'_, T>>) -> Vec<T> {
    let mut waiting = work.into_iter();
    let mut begun: Vec<(usize, BoxFuture<'_, T>)> = Vec::new();
    let mut done: Vec<Option<T>> = Vec::new();
    poll_fn(|context| {
        loop {
            while begun.len() < AT_ONCE
                && let Some(next) = waiting.next()
            {
                begun.push((done.len(), next));
                done.push(None);
            }
            let before = begun.len();
            begun.retain_mut(|(at, work)| match work.as_mut().poll(context) {
                Poll::Ready(outcome) => {
                    done[*at] = Some(outcome);
                    false
                }
                Poll::Pending => true,
            });
            if begun.is_empty() && before < AT_ONCE {
                return Poll::Ready(());
            }
            if begun.len() == before {
                return Poll::Pending;
            }
        }
    })
    .await;
    done.into_iter().flatten().collect()
}

/// The result for one item: the outer error means that no broker answered, the inner result is that of the
/// response.
pub(crate) type Answered<T> = Result<Result<T, ClientError>, ClientError>;

/// Collects the results by item. If no broker answered for any item, the call fails with the first error.
pub(crate) fn each<K: Ord, T>(answers: Vec<(K, Answered<T>)>) -> Result<Outcomes<K, T>, ClientError> {
    let is_answered = answers.is_empty() || answers.iter().any(|(_, answer)| answer.is_ok());
    let mut outcomes = Outcomes::new();
    for (key, answer) in answers {
        match answer {
            Err(error) if !is_answered => return Err(error),
            answer => drop(outcomes.insert(key, answer.flatten())),
        }
    }
    Ok(outcomes)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn none_waits_for_another_and_the_order_stays() {
        let begun = Instant::now();
        let work = (0..AT_ONCE as u64 * 2 + 1).map(|number| async move {
            sleep(Duration::from_millis(100 - number)).await;
            number
        });
        let done = concurrently(work).await;
        assert_eq!(done, (0..AT_ONCE as u64 * 2 + 1).collect::<Vec<_>>());
        assert!(begun.elapsed() < Duration::from_millis(300), "{:?}", begun.elapsed());
        assert!(concurrently(Vec::<std::future::Ready<()>>::new()).await.is_empty());
    }

    #[test]
    fn one_that_is_not_answered_keeps_the_others() {
        let answers = |answers: [Result<Result<i32, ClientError>, ClientError>; 2]| {
            each(answers.into_iter().enumerate().collect())
        };
        let outcomes = answers([Err(ClientError::Closed), Ok(Ok(7))]).expect("one was answered");
        assert_eq!((&outcomes[&0], &outcomes[&1]), (&Err(ClientError::Closed), &Ok(7)));
        assert_eq!(answers([Err(ClientError::NoGroup), Err(ClientError::Closed)]), Err(ClientError::NoGroup));
    }
}
