package month

import "slices"

// checkRecovery follows the death of a host. The containers are those from before.
func (m *month) checkRecovery(dead *host, before []container) {
	if !within(2*briefWait, func() bool { return m.countsAs(dead, "LOST") }) {
		m.asctl("host", "lost", dead.fullName(), "--yes")
	}
	groups := m.groups()
	down := slices.DeleteFunc(slices.Clone(before), func(c container) bool {
		hasData := c.env["MOUNTS"] != "" || len(m.data.volumesOf(c.groupID)) > 0
		return hasData || c.host != dead || groups[c.groupID].DesiredCapacity == 0
	})
	within(*waitTimeout, func() bool {
		running := m.containers()
		down = slices.DeleteFunc(down, func(c container) bool { return m.serves(c.groupID, running) })
		return len(down) == 0
	})
	for _, c := range down {
		m.asctl("explain", "group", c.service, "-n", c.namespace)
		m.broken(recovers, "%s has no data, and does not serve after the loss of %s", c.groupID, dead.name)
	}
}

// serves reports whether a service responds in its container, and to each of its host names.
func (m *month) serves(g groupID, running []container) bool {
	own := containersOf(g, running)
	if len(own) == 0 {
		return false
	}
	_, ok := own[0].call("127.0.0.1")
	for hostname, r := range m.routes {
		if ok && r.allows(own[0].identity) {
			_, ok = m.visit(hostname)
		}
	}
	return ok
}
