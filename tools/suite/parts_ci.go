package main

import (
	"runtime"
	"slices"
	"strconv"
)

var (
	// Fewer garbage collections make the compiler, the linker and pure tests faster. Real nodes keep the default.
	fast = words("GOGC=400")
	// Many tests wait, so more packages run at a time than there are cores.
	manyPackages = "-p " + strconv.Itoa(runtime.NumCPU()+2)
	// More tests at a time would overload two cores.
	twoAtATime = words("-p 1 -parallel 2")

	// The slowest packages start first. Those that mostly wait come next, while the cores have other work.
	slowestFirst = words(`internal/rpc internal/providers/compute/process internal/server internal/providers/balancer/builtin
		internal/scheduler internal/fsm internal/core/control internal/core/upkeep ...`)
	// The tests of these packages run on one goroutine, or on one thread.
	serial = words(`internal internal/rpc/access internal/autoscaling/... internal/core/control/... internal/explain
		internal/core/assess/... internal/core/lifecycle internal/core/plan internal/core/reports internal/core/upkeep internal/simulate
		cmd/asctl/command cmd/asctl/manifest cmd/asctl/resource
		cmd/asctl/compose/driver cmd/asctl/compose/load proto/... test/days test/removals tools/...`)
	// The tests of these packages run in virtual time, or without any.
	virtual = words("test/cluster/virtual test/days internal/core/plan internal/scheduler internal/fsm bench/quality")
)

func ciParts() []part {
	lint := partOf("lint", makeStep("lint"), "node console-modules")
	return slices.Concat([]part{lint}, partsWithOnlyGo(), realParts())
}

func partsWithOnlyGo() []part {
	return []part{
		{name: "test", steps: []step{
			// Both of the following need these, and would compile them twice.
			{name: "compile", env: fast, command: words("go build ./internal/server ./cmd/asctl/command")},
			{name: "processes", tiers: words("unit"), packages: words("test/cluster"), flags: words("-parallel 3"), beside: true},
			{name: "units", env: fast, tiers: words("unit"), packages: slowestFirst, except: words("test/cluster"), flags: words(manyPackages)},
		}},
		{name: "long", target: "test-long", steps: []step{
			{env: fast, tiers: words("long"), except: virtual, flags: words(manyPackages)},
		}},
		// This fills the build cache for the part "clusters", whose tests would wait for the compiler.
		{name: "released", computes: true, steps: []step{makeStep("released", fast...)}},
		{name: "virtual-time", target: "test-long", computes: true, steps: []step{
			{env: fast, tiers: words("long"), packages: virtual},
		}},
	}
}

func realParts() []part {
	real := words("real")
	parts := []part{
		{name: "providers", programs: programs(engines, "socat podman"), steps: []step{{
			tiers: real, flags: words("-p 3 -parallel 2"),
			packages: words(dockerProvider + ` internal/providers/compute/process internal/providers/balancer/haproxy
				internal/providers/hosttest`),
		}}},
		{name: "clusters", programs: programs(besideNodes, queues), steps: []step{
			{tiers: real, packages: words("test/cluster"), flags: words("-parallel 4")},
		}},
		{name: "stories", programs: programs(engines, "postgres redis-server"), steps: []step{
			{tiers: real, packages: words("test/containers test/month"), flags: words("-p 2 -parallel 2")},
		}},
		partOf("console", makeStep("test-console"), "chromium certutil openssl node console-modules"),
		// Most faults are waiting, so the clusters run side by side.
		{name: "faults", programs: programs(disks), steps: []step{
			{tiers: real, packages: words("test/nemesis"), flags: words("-parallel 10")},
		}},
	}
	for i := range parts {
		parts[i].target = "test-real"
	}
	return parts
}
