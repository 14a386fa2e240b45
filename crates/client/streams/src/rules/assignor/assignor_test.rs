//! Groups that rebalance until they rest. The rules are checked in each generation.

use io::Entropy;
use types::PartitionIndex;

use super::*;

const END: i64 = 1000;

struct Group {
    tasks: BTreeMap<TaskId, bool>,
    claims: Vec<Claim>,
    limits: Limits,
    /// How often a member has had to close an active task.
    revocations: usize,
}

impl Group {
    /// The subtopologies with even ids have changelogs.
    fn new(sizes: &[i32], standbys: usize) -> Self {
        let tasks = sizes.iter().enumerate().flat_map(|(subtopology, size)| {
            (0..*size)
                .map(move |it| (TaskId { subtopology, partition: PartitionIndex(it) }, subtopology % 2 == 0))
        });
        let limits = Limits { standbys, warmups_max: 2, lag_max: 10 };
        Self { tasks: tasks.collect(), claims: Vec::new(), limits, revocations: 0 }
    }

    fn start(&mut self, process: u64, workers: u64) {
        let tags = vec![format!("zone={}", process % 2)];
        let claim = Claim { process_id: process.to_string(), tags, ..Claim::default() };
        self.claims.extend((0..workers).map(|_| claim.clone()));
    }

    fn with(&self, id: &TaskId, role: Role) -> Vec<&Claim> {
        self.claims.iter().filter(|claim| claim.held.get(id) == Some(&role)).collect()
    }

    /// One generation. A member that `is_slow` neither closes tasks nor restores. Returns whether anybody joins again.
    fn rebalance(&mut self, is_slow: &dyn Fn() -> bool) -> bool {
        let shares = assign(&self.tasks, &self.claims, self.limits);
        self.tasks.keys().for_each(|id| self.check_generation(id, &shares));
        let warms = |it: &Share| {
            it.roles.iter().filter(|(id, role)| **role == Role::Warmup && !it.awaited.contains(id)).count()
        };
        assert!(shares.iter().map(warms).sum::<usize>() <= self.limits.warmups_max);
        for (member, share) in shares.iter().enumerate() {
            let claim = &mut self.claims[member];
            let mut revoked = std::mem::replace(&mut claim.held, share.roles.clone());
            revoked.retain(|id, role| *role == Role::Active && share.roles.get(id) != Some(role));
            assert_eq!(share.must_release, !revoked.is_empty());
            self.revocations += revoked.len();
            claim.goal = share.goal.clone();
            if is_slow() {
                claim.held.extend(revoked);
                continue;
            }
            let process_id = claim.process_id.clone();
            for worker in self.claims.iter_mut().filter(|it| it.process_id == process_id) {
                worker.positions.extend(share.roles.keys().map(|id| (*id, (END, Some(END)))));
            }
        }
        shares.iter().any(|share| share.must_release || warms(share) > 0)
    }

    fn check_generation(&self, id: &TaskId, shares: &[Share]) {
        let all = || self.claims.iter().zip(shares);
        let processes =
            Vec::from_iter(all().filter(|it| it.1.roles.contains_key(id)).map(|it| &it.0.process_id));
        assert_eq!(BTreeSet::from_iter(&processes).len(), processes.len(), "a process has {id} once");
        let runs = |share: &Share| share.roles.get(id) == Some(&Role::Active);
        assert_eq!(shares.iter().filter(|it| runs(it) || it.awaited.contains(id)).count(), 1);
        let Some((runner, _)) = all().find(|(_, share)| runs(share)) else { return };
        match self.with(id, Role::Active)[..] {
            [] => {
                let exists = self.tasks[id] && self.claims.iter().any(|it| it.positions.contains_key(id));
                assert!(!exists || runner.positions.contains_key(id), "{id} starts where its state is");
            }
            [owner] => assert!(std::ptr::eq(owner, runner), "{id} is closed before it moves"),
            _ => panic!("{id} runs twice"),
        }
    }

    fn rest(&mut self) {
        assert!((0..self.tasks.len() + 3).any(|_| !self.rebalance(&|| false)), "the rebalances end");
        for part in [None, Some(0), Some(1), Some(2)] {
            let counts = |(id, role): &(&TaskId, &Role)| {
                **role == Role::Active && part.is_none_or(|it| it == id.subtopology)
            };
            let loads =
                BTreeSet::from_iter(self.claims.iter().map(|it| it.held.iter().filter(counts).count()));
            assert!(loads.last().unwrap() - loads.first().unwrap() <= 1, "{part:?} has the loads {loads:?}");
        }
        let processes = BTreeSet::from_iter(self.claims.iter().map(|it| &it.process_id)).len();
        for (id, has_changelogs) in &self.tasks {
            let (active, standbys) = (self.with(id, Role::Active), self.with(id, Role::Standby));
            assert_eq!(
                standbys.len(),
                self.limits.standbys.min(processes - 1) * usize::from(*has_changelogs)
            );
            let is_elsewhere = |claim: &Claim| claim.tags != active[0].tags;
            assert!(
                standbys.is_empty()
                    || standbys.into_iter().any(is_elsewhere) == self.claims.iter().any(is_elsewhere)
            );
        }
        let before = self.claims.clone();
        self.rebalance(&|| false);
        assert_eq!(self.claims, before, "a further rebalance changes nothing");
    }
}

#[test]
fn any_series_of_starts_and_crashes_is_safe_and_ends_in_balance() {
    for seed in 0..200 {
        println!("seed {seed}");
        let random = Entropy::from_seed(seed);
        let mut group =
            Group::new(&[9, 9, 4].map(|most| random.below(most) as i32), random.below(3) as usize);
        for process in 0..8 {
            let crashed = random.below(process + 1).to_string();
            group.claims.retain(|claim| claim.process_id != crashed);
            if group.claims.is_empty() || random.below(4) > 0 {
                group.start(process, 1 + random.below(3));
            }
            for _ in 0..random.below(3) {
                group.claims.rotate_left(1);
                group.rebalance(&|| random.below(3) == 0);
            }
            if random.below(2) == 0 {
                group.rest();
            }
        }
    }
}

#[test]
fn a_new_member_takes_only_its_part_and_its_end_moves_nothing_else() {
    let mut group = Group::new(&[12, 12], 0);
    (0..3).for_each(|process| group.start(process, 1));
    group.rest();
    group.start(3, 1);
    group.rest();
    assert_eq!(group.revocations, 6);
    group.claims.pop();
    group.rest();
    assert_eq!(group.revocations, 6);
}

#[test]
fn after_a_restart_of_all_members_tasks_return_to_their_state() {
    let mut group = Group::new(&[7], 0);
    (0..3).for_each(|process| group.start(process, 1));
    group.rest();
    group.claims.reverse();
    let before = group.claims.clone();
    group.claims.iter_mut().for_each(|claim| (claim.held, claim.goal) = Default::default());
    assert!(!group.rebalance(&|| false));
    assert_eq!(group.claims, before);
}
