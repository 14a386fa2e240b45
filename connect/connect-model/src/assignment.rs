//! Which worker runs what. A job stays where it is unless the loads differ by more than one, and it moves in two rounds: first its
//! worker loses it, and when that worker has stopped it and joined again, another gets it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;

use crate::Text;
use crate::settings::names_class;
use crate::topics::{ConfigTable, TargetState};

/// A connector, or one of its tasks. A connector sorts directly before its tasks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Job {
    /// The name of the connector.
    pub connector: Text,
    /// `None` for the connector itself.
    pub task: Option<u32>,
}

impl Job {
    /// The job of a connector, or of its task.
    pub fn new(connector: &str, task: Option<u32>) -> Self {
        Self { connector: connector.into(), task }
    }
}

impl fmt::Display for Job {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.connector)?;
        self.task.map_or(Ok(()), |task| write!(out, "-{task}"))
    }
}

/// Jobs, each with its `connector.class`.
pub type Jobs = BTreeMap<Job, Text>;

/// What a worker tells when it joins.
#[derive(Clone, Debug, Default)]
pub struct Member {
    /// The classes that it has.
    pub classes: Vec<String>,
    /// The jobs that it has not stopped completely.
    pub held: BTreeSet<Job>,
    /// The generation of its last assignment. If two members hold a job, the newer assignment counts.
    pub generation: i32,
}

/// Everything that has to run.
pub fn jobs(table: &ConfigTable) -> Jobs {
    let mut jobs = Jobs::new();
    for (name, connector) in table.connectors() {
        let class = Text::new(connector.config.get("connector.class").map_or("", |class| class.trim()));
        let tasks =
            if table.target_state(name) == TargetState::Stopped { 0 } else { connector.tasks.len() as u32 };
        jobs.extend(
            (0..tasks)
                .map(Some)
                .chain([None])
                .map(|task| (Job { connector: name.clone(), task }, class.clone())),
        );
    }
    jobs
}

/// The jobs of each member, in the order of `members`. A job whose class nobody has goes to any member, which reports the failure.
pub fn assign(jobs: &Jobs, members: &[Member]) -> Vec<BTreeSet<Job>> {
    let mut assigned = vec![BTreeSet::new(); members.len()];
    // Connectors cost little, so they do not count against tasks.
    for are_tasks in [false, true] {
        let of_kind = jobs.iter().filter(|(job, _)| job.task.is_some() == are_tasks);
        let mut places = Vec::from_iter(of_kind.map(|(job, class)| Place::new(job, class, members)));
        balance(&mut places, members.len());
        for Place { job, member, .. } in places {
            let holds = |member: &Member| member.held.contains(job);
            if let Some(at) = member.filter(|at| holds(&members[*at]) || !members.iter().any(holds)) {
                assigned[at].insert(job.clone());
            }
        }
    }
    assigned
}

/// A job, with indexes of members.
struct Place<'a> {
    job: &'a Job,
    able: Vec<usize>,
    member: Option<usize>,
}

impl<'a> Place<'a> {
    fn new(job: &'a Job, class: &str, members: &[Member]) -> Self {
        let mut able = Vec::from_iter(
            (0..members.len()).filter(|at| members[*at].classes.iter().any(|own| names_class(class, own))),
        );
        if able.is_empty() {
            able.extend(0..members.len());
        }
        let holders = able.iter().copied().filter(|at| members[*at].held.contains(job));
        Self { job, member: holders.max_by_key(|at| members[*at].generation), able }
    }

    /// The idlest member that can run the job, unless the job's member is nearly as idle. Each such move lowers the sum of the
    /// squared loads, so moving ends.
    fn better_member(&self, loads: &[usize]) -> Option<usize> {
        let idlest = self.able.iter().copied().min_by_key(|at| loads[*at])?;
        self.member.is_none_or(|at| loads[at] > loads[idlest] + 1).then_some(idlest)
    }

    /// Moves the job to that member, and returns the member.
    fn improve(&mut self, loads: &mut [usize]) -> Option<usize> {
        let better = self.better_member(loads)?;
        if let Some(former) = self.member.replace(better) {
            loads[former] -= 1;
        }
        loads[better] += 1;
        Some(better)
    }
}

fn balance(places: &mut [Place<'_>], members: usize) {
    let mut loads = vec![0; members];
    places.iter().flat_map(|place| place.member).for_each(|at| loads[at] += 1);
    // Free jobs come first, so that running ones move only if they must. Both orders spread the tasks of each connector.
    places.sort_by_key(|place| (place.member.map(|_| Reverse(place.job.task)), place.able.len()));
    let free = places.partition_point(|place| place.member.is_none());
    while places[..free].iter_mut().filter_map(|place| place.improve(&mut loads)).count() > 0 {}

    let mut queues = vec![VecDeque::new(); members];
    for (index, place) in places.iter().enumerate() {
        if let Some(at) = place.member {
            queues[at].push_back(index);
        }
    }
    // The busiest member gives first. Another could give too much, and would then need a job back.
    let mut givers = Vec::from_iter(0..members);
    loop {
        givers.sort_by_key(|at| Reverse(loads[*at]));
        let moved = givers.iter().find_map(|giver| {
            let position =
                queues[*giver].iter().position(|index| places[*index].better_member(&loads).is_some())?;
            let index = queues[*giver].remove(position)?;
            Some((index, places[index].improve(&mut loads)?))
        });
        let Some((index, taker)) = moved else { return };
        queues[taker].push_front(index);
    }
}
