package month

// deployDuringJob deploys the database while a job runs in its container. The deploy waits for the job.
func deployDuringJob(m *month, _ []*volume) {
	g := m.project.group(*m.project.db())
	job := m.asctl("job", "run", g.service, "-n", g.namespace, "--in-instance", "--detach", "-o", "name", "--", "/sh", "-c", "sleep 10")
	name := fullName.FindString(job.output)
	isIn := func(want string) bool {
		var now struct{ State string }
		m.read(&now, "job", "get", name)
		return now.State == want
	}
	if job.failed() || !within(overlapWait, func() bool { return isIn("RUNNING") }) {
		m.broken(isReady, "the job of step %d does not start", m.step)
		return
	}
	m.project = m.edited(newTag)
	m.mustStart()
	m.awaitEnd("job", job)
	if !isIn("SUCCEEDED") {
		m.broken(keepsData, "the deploy of step %d cuts a job", m.step)
	}
}
