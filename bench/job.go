package main

import (
	"context"

	"github.com/asctl/as/test/rig"
)

const jobGoal = "JOB"

const (
	jobImage = "registry.example.com/true:1"
	// pushJobImage creates an image with only the program true.
	pushJobImage = `tar -ch /bin/true $(ldd /bin/true | grep -o '/[^ ]*') | docker import - "$1"; docker push "$1"`
	// createJobGroup leaves h1 as the only host for jobs.
	createJobGroup = `asctl host cordon containers/h2; asctl host cordon containers/h3
		asctl configuration create jobs --provider containers --image "$1"
		asctl group create jobs --configuration jobs --min 0 --max 1`
	awaitNoContainer = `timeout 60 sh -c 'while docker ps -a | grep -q " as-[a-z]*-[0-9a-f]*$"; do sleep 0.2; done'; sleep 1`
)

// measureJob measures "asctl job run" on three nodes from "cluster up", in turn with "docker run --rm" on the job's
// host. The ratio should be at most 2. Like measureClusterUp, it runs only if it is named.
func measureJob(ctx context.Context, o options, _ string, r *report) error {
	if !o.only[jobGoal] {
		return nil
	}
	network, err := rig.Start(ctx, o.rigBinaries())
	if err != nil {
		return err
	}
	defer network.Close()
	hosts, err := network.BootHosts(ctx, 1, 2, 3)
	if err != nil {
		return err
	}
	var s rigScripts
	run := func(m *rig.Machine, script string) float64 { return s.time(ctx, m, script, jobImage) }
	run(hosts[0], pushJobImage)
	run(network.You, rig.ClusterUp+rig.Logins(hosts...))
	run(network.You, createJobGroup)
	var ours, peers []float64
	for range 1 + o.repeat { // the first one warms up
		ours = append(ours, run(network.You, "asctl job run jobs --timeout 2m -- true"))
		run(hosts[0], awaitNoContainer) // the cleanup of the job must not slow its peer
		peers = append(peers, run(hosts[0], `docker run --rm "$1" true`))
	}
	if s.err != nil {
		return s.err
	}
	r.add(row{
		Goal: jobGoal, What: "job run -- true, beside docker run --rm", Unit: "ms", OurRuns: ours[1:], Peers: peers[1:],
	})
	return nil
}
