package main

import "time"

// shorten sets the options of --short, which shows that the measurements work. Its figures mean nothing.
func (o *options) shorten() {
	o.repeat, o.kills, o.duration = 1, 1, time.Second
	o.launch, o.shapes = 1000, []shape{{1, 1000}}
}

// size returns how many groups, instances or records a measurement uses in this run.
func (o options) size(full int) int {
	if o.short {
		return full / 10
	}
	return full
}

// window returns how long a measurement watches the nodes in this run.
func (o options) window(full time.Duration) time.Duration {
	if o.short {
		return time.Second
	}
	return full
}
