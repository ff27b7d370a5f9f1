package apply

// warnOfRedisStop is for an exclusive service with data. A stop cuts the connections of workers, and so loses the
// tasks that are on their way to them.
func (p *planner) warnOfRedisStop(t *Turn) {
	const stops = "each backup stops service %s, which can lose tasks that it has queued, since "
	switch {
	case !p.Backups.Status.GetHasRepository():
	case t.DumpObstacle != "":
		p.warn(stops+"%s: set x-as.group.backup.method to dump, and the variable REDISCLI_AUTH if it has a password; "+
			"the method stop or none ends this warning", t.Name, t.DumpObstacle)
	case t.DumpsRedis() && !p.HasLevel7:
		p.warn(stops+"its dump needs state level 7: upgrade the nodes, run asctl cluster finalize-upgrade, and apply again", t.Name)
	}
}
