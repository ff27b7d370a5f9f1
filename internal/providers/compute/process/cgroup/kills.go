package cgroup

import "strconv"

// MemoryKills returns how many processes of the group the kernel has killed for memory, the group's or the host's.
func (g *Group) MemoryKills() int64 {
	file := "memory.oom_control"
	if g.unified() {
		file = "memory.events"
	}
	return number(field(g.Memory, file, "oom_kill"))
}

// StayedBelowLimit reports whether the group is known never to have reached its limit of memory. It was then the host,
// or a group above, that had none left for a process that was killed.
func (g *Group) StayedBelowLimit() bool {
	if g.unified() {
		times, err := field(g.Memory, "memory.events", "oom")
		return err == nil && times == "0"
	}
	peak := number(read(g.Memory, "memory.max_usage_in_bytes"))
	limit := number(read(g.Memory, "memory.limit_in_bytes"))
	return peak > 0 && peak < limit-limit/10 // the charge that fails is not part of the peak
}

// number returns 0 for a value that could not be read.
func number(text string, err error) int64 {
	if err != nil {
		return 0
	}
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}
