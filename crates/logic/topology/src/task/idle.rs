//! `advance_when_idle`: time passes on a quiet topic.

use std::time::Duration;

use super::{Operators, Task};
use crate::builder::Builder;
use crate::engine::{Context, Current, millis};
use crate::error::Flow;

/// How much of the time between two confirmations is idle. After a longer pause, earlier tasks and producers have yet to catch up.
const UNWATCHED_MS_MAX: i64 = 1000;

impl Builder {
    /// Lets windows close, buffers emit and rows expire without further records. When a task has had neither records nor lag
    /// for `delay`, the time of these operators runs on from the stream time, at the speed of the wall clock.
    ///
    /// Results then depend on when records arrive, and a second run can give others. Choose a delay above that of the producers
    /// and of earlier operators, whose caches hold updates until a commit: their records would be late. Processors still see
    /// the stream time.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// app.advance_when_idle(ms(1000));
    /// let windows = Sessions::with_gap(ms(10)).emit_on_close();
    /// app.stream::<i32, i32>("in").group_by_key().window(windows).count("visits").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 0, 1), (7, 0, 2)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// driver.advance_clock(ms(1011))?;
    /// assert_eq!(driver.read::<Session<i32>, i64>("out")?, [(Session::new(7, 1, 2), 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn advance_when_idle(&self, delay: Duration) -> &Self {
        self.plan.graph().idle_delay_ms = Some(millis(delay));
        self
    }
}

impl Task {
    /// Whether the topology has [`Builder::advance_when_idle`].
    pub fn advances_when_idle(&self) -> bool {
        self.graph.idle_delay_ms.is_some()
    }

    /// The task has received all that its inputs had at this time of the wall clock. From the first call on, it is idle only up to
    /// the last such time: a lag of 0 can be as old as a pause of the process, or as a connection that has fallen silent.
    pub fn confirm_quiet(&mut self, at_ms: i64) {
        let before_ms = self.operators.quiet_at_ms.replace(at_ms).unwrap_or(at_ms);
        if let Some(since_ms) = &mut self.operators.idle_since_ms {
            *since_ms += (at_ms - before_ms.max(*since_ms) - UNWATCHED_MS_MAX).max(0);
        }
    }
}

impl Operators {
    /// All inputs are empty and have no lag.
    pub(super) fn advance_by_clock(&mut self, cx: &mut Context<'_>) -> Flow {
        let Some((delay_ms, stream_time)) = cx.graph.idle_delay_ms.zip(cx.stream_time()) else {
            return Ok(());
        };
        // Records are still on their way if an operator waits for results, or if a bounded run has left them unread.
        if self.hooks.iter().any(|(_, hooks)| hooks.is_pending())
            || self.inputs.iter().any(|input| input.position.is_some() && input.is_finished())
        {
            return Ok(());
        }
        let idle_ms = self
            .quiet_at_ms
            .unwrap_or(cx.now_ms)
            .saturating_sub(*self.idle_since_ms.get_or_insert(cx.now_ms));
        if idle_ms <= delay_ms {
            return Ok(());
        }
        cx.task.current = Current::at(stream_time.saturating_add(idle_ms - delay_ms));
        // An operator must have all updates from above before its time moves.
        self.hooks.iter().try_for_each(|(_, hooks)| cx.flush_caches().and_then(|()| hooks.advance(cx)))
    }
}
