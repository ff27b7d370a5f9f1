package fsm

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// Jobs are instance records. Live ones have a table of their own, and final ones are skipped, so that no list or count
// of instances has a job. They share with instances the lookup by id, the hosts, the quota and the retention.

// Jobs returns the jobs of the group whose records are not final, by id.
func (r Reader) Jobs(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	return values(r.shard(group).jobs.all(r.st.mutable))
}

// FinalJobs returns the other jobs of the group, newest end first.
func (r Reader) FinalJobs(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	return r.finalRecords(group, true)
}

func (r Reader) finalRecords(group autoscaling.UID, jobs bool) iter.Seq[*autoscaling.Instance] {
	all := r.shard(group).finalOrder.all(r.st.mutable)
	return func(yield func(*autoscaling.Instance) bool) {
		for key, past := range all {
			if _, id := endOf(key); id.IsJob() == jobs && !yield(decodeInstance(past)) {
				return
			}
		}
	}
}

// InstancesAndJobs returns all records of the group that may have a machine, so no job that runs in an instance.
func (r Reader) InstancesAndJobs(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	if r.Counts(group).Jobs == 0 {
		return r.Instances(group)
	}
	jobs := slices.DeleteFunc(slices.Collect(r.Jobs(group)), (*autoscaling.Instance).RunsInInstance)
	return interleave(jobs, r.Instances(group))
}

// LiveRecords returns all instances and jobs of the group that are not final.
func (r Reader) LiveRecords(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	if r.Counts(group).Jobs == 0 {
		return r.Instances(group)
	}
	return interleave(slices.Collect(r.Jobs(group)), r.Instances(group))
}

// JobsOnHost returns the jobs on a host whose records are not final, by group and id.
func (r Reader) JobsOnHost(provider, id string) (jobs []*autoscaling.Instance) {
	for g := range r.LiveGroups() {
		jobs = append(jobs, r.shard(g.UID).jobsOnHost(r.st.mutable, provider, id)...)
	}
	return jobs
}

func (s *shard) jobsOnHost(mutable *epoch, provider, id string) (jobs []*autoscaling.Instance) {
	if s.counts.Jobs == 0 {
		return nil
	}
	for _, j := range s.jobs.all(mutable) {
		if j.Host == id && j.Provider == provider {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// InstancesAndJobs returns the number of records that are not final.
func (c Counts) InstancesAndJobs() int32 { return c.Live + c.Jobs }

// addJob adds a job (by = 1) or subtracts it (by = -1). It uses the quota once it has a place.
func (c *Counts) addJob(j *autoscaling.Instance, by int32) {
	if j.State.Final() {
		return
	}
	c.Jobs += by
	if j.State != autoscaling.Initial && !j.HostLost && !j.RunsInInstance() {
		c.Existing += by
	}
}

// jobs checks the live jobs of a group.
func (c *check) jobs(s *shard) {
	for id, j := range s.jobs.all(c.st.mutable) {
		c.must(s.record.State != autoscaling.GroupDeleted, "deleted, but has job %s", id)
		c.must(len(j.Balancers)+len(j.Waits) == 0, "job %s has load balancers or hooks", id)
		c.must(j.Job.Result != "" || !j.State.LeavingForGood(), "job %s is %s without a result", id, j.State)
	}
}
