package apply

// warnOfRedisStop is for an exclusive service with data. A stop cuts the connections of workers, and so loses the
// tasks that are on their way to them.
func (p *planner) warnOfRedisStop(t *Turn) {
	if p.Backups.Status.GetHasRepository() && t.DumpObstacle != "" {
		p.warn("each backup stops service %s, which can lose tasks that it has queued, since %s: "+
			"set x-as.group.backup.method to dump, and the variable REDISCLI_AUTH if it has a password; "+
			"the method stop or none ends this warning", t.Name, t.DumpObstacle)
	}
}
