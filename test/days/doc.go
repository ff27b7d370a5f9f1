// Package days looks for ordinary days in which scaling breaks a promise of AS.
//
// A seed draws a queue, a worker program, a group with two or three ways of scaling, and three days of what people do
// and what goes wrong. It runs in virtual time. People use asctl, and a worker protects itself and completes its hooks
// with the token of its instance. Every ten seconds, the test judges by the API and by its own queue and machines:
//
//	G1  Growth      If a rule, an alarm or a schedule asks for more, below maxSize, a launch begins within one cooldown.
//	G2  Return      When the demand has passed, the group returns to what its rules and schedules ask for.
//	G3  Tasks       A worker that has protected itself loses its task only if it is unhealthy, or the user removes it.
//	                With a busy check, a scale-in and parking take idle workers, and an idle group is asked only for a departure.
//	                The signal comes once. The kill waits for stopTimeout and an idle answer to that leader, or for maxBusyTime.
//	                After a failed health check or launch, any answer but busy ends that wait.
//	                A single-use worker without a busy check stays until the queue has been empty for idleAfter.
//	                It also keeps a task of a queue that the rule no longer reads.
//	G4  Deploys     A good version is deployed under any backlog. A bad one is rolled back, and does not hold up the next.
//	G5  Hooks       Each instance passes the hooks of the files that were last applied, and waits for no other.
//	G6  Health      Instances are not replaced for a brief trouble that all of them share.
//	G7  No silence  If G1, G2 or G4 waits for five minutes, or a scheduled change is lost, explain has the cause, and
//	                doctor a warning with a command.
//	G8  Single use  A worker that has finished is not unhealthy, and is replaced only as far as minSize or a fresh sample
//	                asks. No hour has more launches than maxLaunchesPerHour.
//	G9  Hook jobs   A job runs at most once for its instance and hook, only for the hook's causes, and beside at most nine
//	                of its group. No instance serves before its launch job has succeeded, or goes without its cleanup job.
//	                Every wait ends, and one failed instance is kept at a time.
//	G11 Overrides   The desired capacity stays within an override, which ends on time, also across applies and new leaders.
//	                The other promises hold for its bounds.
//
// AS gets three minutes to notice a change, and the times that the files prescribe. G7 is judged by the words of the
// cause and of the remedy. The test does not run doctor's command.
//
// # Exceptions
//
// G1, G2 and G4 may wait for these, and G7 covers each:
//
//   - One cooldown. It begins when a scale-out is complete, so alarms and scheduled rules also wait for its launches.
//     So does a canary.
//   - A protection, which keeps an instance through a scale-in or a wave. It does not delay a canary.
//   - Busy instances, which hold a scale-in for maxBusyTime, and single-use ones that may have a task. Here explain is enough.
//   - As many finishing instances as maxSize, which hold a canary or a wave, but no rollback.
//   - maxLaunchesPerHour.
//   - A blind source, a full quota, or a compute provider that refuses all calls.
//   - The runaway bound: more than maxSize instances are leaving, or stay for their protections. Up to maxSize
//     finishing ones do not count.
//   - Machines that cannot work: one that hangs, a failed dependency, or a bad version that the group launches.
//   - The user's order: a schedule that only lowers minSize leaves the desired capacity as it is.
//
// No time counts while no node leads, and a scale-in window starts again with a new leader. A hung launch or a failed
// dependency may fail a good version. A bad one may be deployed to a group of workers of size 0, or to one that scales
// to 0 before its refresh has ended. A refresh skips instances on standby. Of two instances that fail their checks for
// over a minute, one may be replaced. As the lifecycle says, a launch that ends before it is through its launch hooks
// passes no terminating hook of a worker. A cleanup job may miss its hook's heartbeatTimeout while the provider refuses all calls.
// The task of a single-use worker on standby still counts for one scale-in window after its end.
// A lost run of a schedule needs a warning only while the group lacks its change, and
// nothing else has set the size since.
//
// # The world
//
// Three nodes have the real API with access control, the state machine, the samples and the scheduler. They share a log
// without Raft, whose upkeep would take most of the time: the test elects the leader, and a node that is down keeps
// its older samples. Package virtual tests real elections. The group has no pool, so its check is that of its machines.
// From seed 5000 on, half of the groups have a busy check, which is a command, and a third are single-use.
// From seed 6000 on, two thirds have hooks with jobs, of which some fail or hang. A second group with the same hooks
// grows to 25 at once, and the leader dies during the jobs. From seed 7000 on, the launch job changes beside a warm pool,
// or comes and goes with a deploy that is rolled back; hooks are deleted mid-way, and workers try to complete them.
//
// From seed 8000 on, episodes fill gaps of 45 minutes between the other steps:
//
//   - A pin to the previous version changes or prunes the launch job, and is later removed. In a group without a warm
//     pool, it may be rolled back first.
//   - The provider refuses calls for longer than launchTimeout, while a worker within its minUptime has a task. The group
//     has a maxBusyTime above the longest task, and no warm pool, job or terminating hook.
//   - A deploy moves a single-use group without a busy check, and its load rule, to another queue. It may be rolled back.
//   - A deploy meets a quota that leaves no room for the machine of a launch job.
//   - From seed 9000 on, the provider refuses calls during the bake time of a deploy.
//   - From seed 500000 on, an alarm rolls a deploy back, and the user repeats the refresh while the alarm stands.
//
// From seed 500100 on, half of the files have formulas in their rules and alarms, which yield the same numbers.
// From seed 600000 on, the user overrides the bounds every few hours, for minutes or hours.
//
// Between episodes, one update drops the busy check and lowers the size below the number of tasks. It has to be refused.
//
// To add a behavior of workers, extend program and work. A way of scaling is a feature, and a command or an accident
// is one of steps. checkCutTask, checkVictim and checkKill judge G3. Any new draw changes the seeds of seeds_test.go, unless
// it comes last from its dice.
//
// # Room
//
// A second search has a world of its own, in the files room_*_test.go. A seed draws one to three small hosts, perhaps a host
// group, a database, a site, a site that sleeps, and two or three groups of workers, with or without limits. For four hours it
// has backlogs, deploys, leaks, jobs, wakes, drains, lost hosts and killed leaders. A simulated kernel kills when the containers
// exceed their host.
//
//	G10 Room        AS overfills no host, apart from the four starts with a warning, and the database stays alive.
//	                No group stays below its floor, and no job, drain or deploy waits, while others could give way or a host
//	                could be rented. An instance gives way only above its group's floor, for a reason, and after its task.
//	                No instance or host leaves and returns in a loop.
//
// The four starts are a job; a deploy that is behind a pool or may not leave first; a repair on its own host that is within the
// floor or behind a pool; and a group without any instance. A canary counts as such a deploy once its worker has left, and a
// successor in its worker's place as a repair. The test uses no estimate of AS, but the bounds of room_bounds_test.go.
// A wait is too long after five minutes. It does not count for ten minutes after the kernel has killed
// an instance of its group. The drain of a group that launches first may wait for thirty, if that instance was new.
// A loop is a third return between two steps, or between two kills of a leak.
//
// # Quiet sites
//
// A third search, in the files site_*.go, judges G4 for a site with the default settings of a deploy. A seed draws its size,
// whether it has data or sleeps, whether its front page fails in all versions, and its visitors: mostly none. It then deploys
// eight versions, of which half answer each request with 500. They come while the site serves, at size 0, or just before it
// shrinks to 0, and leaders are killed meanwhile.
//
// A good version is deployed. A bad one is rolled back at its canary, or when the site returns from size 0. It may stay only if the front
// page always fails and visitors are rare, or if the site has data and its deploy has ended. Then no refresh follows, and doctor names
// the rollback once visitors fail. A rollback returns to the version before, also if that was applied at size 0 and is bad too.
//
// # Failures
//
// A run goes on after a broken promise, and reports the first breach of each kind. Its transcript is in var/days, with
// the files, the commands, and what explain and doctor said. "make days SEED=N" draws the same load and steps again;
// what the scheduler does within one instant may come in another order. Give each fault a test of its own, at the lowest
// level that shows it.
package days
