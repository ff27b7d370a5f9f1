package docker

import "context"

// withoutSessions returns the container's use of memory, or its last peak if the use has risen while a person's command
// runs in it. A shell or a migration would otherwise set the need of every instance for a week. Such an exec has an
// open input, which checks, dumps and jobs have not. The engine is asked only after a rise of a twentieth.
func (e *engine) withoutSessions(ctx context.Context, id string, m *meter, used uint64) uint64 {
	peak := m.peak.Load()
	if used <= peak+peak/20 {
		return used
	}
	c, _ := e.inspect(ctx, id) // without a response, the use counts
	if c != nil {
		for _, exec := range c.ExecIDs {
			if x, _ := e.inspectExec(ctx, exec); x != nil && x.Running && x.OpenStdin {
				return peak
			}
		}
	}
	m.peak.Store(used)
	return used
}
