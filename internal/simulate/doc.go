// Package simulate replays a trace of load against the rules, alarms and schedules of one group. The decisions are those
// of package scaling, which the leader calls too. Instances and metrics are a model: load is spread evenly, what exceeds
// the serving instances is lost, and every launch succeeds after the same time. With QueueOptions, single requests
// wait for workers too, and the metrics show the load that has arrived by chance. If they pass through balancers, which
// decide with package overload, the rules also get a sample of the queue every 2 s. The group can grow at each sample,
// and launches can end.
//
// Time passes in steps. Step k begins at the time of the first row plus k steps, and has this order:
//
//  1. Instances whose launch time has passed begin to serve.
//  2. They serve the load of the step, which is that of the trace at its beginning. The step is scored.
//  3. At its end, each metric gets one sample, and the alarms take their states.
//  4. The scheduled tasks that are due run.
//  5. The continuous rules decide.
//  6. The alarms execute their rules, those that scale in last.
//  7. With a host group, instances leave and get their hosts, and the host group decides.
//
// Each decision sees the desired capacity that the one before has left. An instance that is ordered at the end of step k
// is billed from step k+1, and serves one launch time later. Scale-in acts from step k+1, on the newest instances first.
//
// Work replays the tasks of a queue instead. It follows each task and each instance, and the load is the tasks that wait
// or run. Points 3 to 6 are the same.
//
// The package is pure: the same input gives the same result. It does not modify its input.
package simulate
