package days

// checkCutTask judges G3 when a worker that has protected itself loses its task.
func (d *days) checkCutTask(w *worker) {
	if !w.isProtected() || w.isRemoved {
		return
	}
	taken := w.taskEnd.Add(-w.task)
	wasUnhealthy := taken.Before(d.trouble.end.Add(2 * tick))
	if !wasUnhealthy {
		d.breakf(tasks, "%s has protected itself, and loses its task", w.id)
	}
}
