package main

import (
	"slices"
	"strings"
)

// listedSkips are the only skips that CI and soak accept.
var listedSkips = []struct {
	reason   string
	packages string
	messages []string // their beginnings
}{
	{
		reason:   "The contract has a case for a feature that this provider lacks.",
		packages: "internal/providers/... plugin/... test/clouds",
		messages: []string{
			"no machine of this provider can crash",
			"the lists of this provider are not shared between nodes",
			"the machines of this provider are not shared between nodes",
			"the pool has no health check",
			"the provider does not park machines",
			"the provider does not signal machines",
			"the provider does not watch its machines",
			"the provider has no list of instance types",
			"the provider keeps no output",
			"the provider reports no usage",
			"the provider takes no batches",
			"this provider cannot adopt machines",
		},
	},
	{
		reason:   "The race detector runs with -short. The test runs whole without the detector.",
		packages: "bench internal/fsm internal/scheduler test/cluster/virtual",
		messages: []string{
			"it fills a table to its limit", "it needs many records", "long stretches of virtual time", "simulates two hours",
		},
	},
	{
		reason:   "It is a measurement, with a target of its own.",
		packages: "bench",
		messages: []string{"takes 25 minutes: make bench-latency", "takes 10 minutes: make bench-surge"},
	},
	{
		reason:   "It takes minutes, and faster tests cover its parts.",
		packages: "test/containers test/clouds",
		messages: []string{"needs -prove-stops", "needs -workers.full", "needs -prove-room", "needs -warm-pool"},
	},
	{
		reason:   "Debian 12 has PostgreSQL 15. The part newest runs the test.",
		packages: "internal/providers/accesslist/postgres",
		messages: []string{"PostgreSQL 15 cannot include files"},
	},
}

func isListedSkip(dir, message string) bool {
	for _, listed := range listedSkips {
		hasMessage := slices.ContainsFunc(listed.messages, func(m string) bool { return strings.HasPrefix(message, m) })
		if hasMessage && position(words(listed.packages), dir) >= 0 {
			return true
		}
	}
	return false
}
