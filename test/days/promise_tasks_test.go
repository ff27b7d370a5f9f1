package days

// checkCutTask judges G3 when a worker loses its task. AS knows of a task only by the worker's protection.
func (d *days) checkCutTask(w *worker) {
	if !w.isProtected() || w.isForced {
		return
	}
	taken := w.taskEnd.Add(-w.task)
	wasUnhealthy := taken.Before(d.trouble.end.Add(2 * tick))
	if !wasUnhealthy {
		d.breakf(tasks, "%s has protected itself, and loses its task", w.id)
	}
}
