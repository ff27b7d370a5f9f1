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

// removeProtected takes a worker out of the files while its task is protected. The worker stays until that has ended.
func removeProtected(m *month, _ []*volume) {
	without := m.project.clone()
	without.removesOrphans = true
	worker := plainService("worker")
	m.project.services = append(m.project.services, worker)
	m.mustStart()
	g := m.project.group(worker)
	instance := fullName.FindString(m.query("instance", "list", g.service, "-n", g.namespace, "-o", "name").output)
	m.asctl("instance", "protect", instance, "--for", "1h")
	m.prepare(without)
	m.applyFor(uninterrupted, without)
	if len(containersOf(g, m.containers())) == 0 {
		m.broken(keepsData, "the apply of step %d cuts a protected task", m.step)
		return
	}
	m.asctl("instance", "unprotect", instance)
	m.project = without
	m.mustStart()
}
