package apply

// fitBusyCheck leaves out what the cluster's state level lacks.
func (p *planner) fitBusyCheck(t *Turn) {
	if p.HasLevel7 || !t.Group.GetBusyCheck().GetReplaceSilent() {
		return
	}
	t.Group.BusyCheck.ReplaceSilent = false
	if p.Deploys(t.Service) {
		p.note("service %s: a worker that hangs is not replaced below state level 7", t.Name)
	}
}
