package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/asctl/as/test/rig"
)

const volumeMoveGoal = "VOLUME-MOVE"

const (
	// setUpMove runs a group with a volume on h1, which is the only node, and then adds h2.
	setUpMove = rig.ClusterUp + `root@10.0.0.11
		asctl apply --wait -f - <<END
kind: Configuration
metadata: {name: db}
spec: {provider: containers, image: "` + rig.Image + `:1", providerConfig: {volumes: ["data:/data"]}}
---
kind: Group
metadata: {name: db}
spec: {minSize: 1, maxSize: 1, exclusive: true, configuration: db}
END
		asctl host add root@10.0.0.12
		for host in 10.0.0.11 10.0.0.12; do scp .ssh/id_ed25519 .ssh/known_hosts $host:.ssh; done`
	fillVolume = `cd /var/lib/docker/volumes/data/_data; head -c "$1" /dev/urandom | split -b 8M`
	copyByTar  = `tar -c -C /var/lib/docker/volumes/data _data | ssh "$1" tar -x -C /var/lib/docker`
	nodeFiles  = `cd /proc/$(systemctl show -p MainPID --value asserver); `
)

// measureVolumeMove moves a running group's volume of 2 GB back and forth, until the group serves again. The ratio to
// tar should be at most 2, and the memory at most 64 MiB. It runs only if it is named, like measureClusterUp.
func measureVolumeMove(ctx context.Context, o options, _ string, r *report) error {
	if !o.only[volumeMoveGoal] {
		return nil
	}
	network, err := rig.Start(ctx, o.rigBinaries())
	if err != nil {
		return err
	}
	defer network.Close()
	hosts, err := network.BootHosts(ctx, 1, 2)
	if err != nil {
		return err
	}
	size := "2GB"
	if o.short {
		size = "20MB"
	}
	var s rigScripts
	s.run(ctx, network.You, setUpMove)
	s.run(ctx, hosts[0], fillVolume, size)
	took := row{Goal: volumeMoveGoal, What: "move of a volume of " + size + ", beside tar | ssh tar", Unit: "ms"}
	memory := row{Goal: volumeMoveGoal, What: "the node's peak memory, above that before the first move", Unit: "MiB"}
	before := s.nodeMiB(ctx, hosts[0], "VmRSS")
	for n := range o.repeat {
		source := hosts[n%2]
		target := hosts[1-n%2]
		took.Peers = append(took.Peers, s.time(ctx, source, copyByTar, target.Address))
		s.run(ctx, target, "rm -r /var/lib/docker/_data")
		s.run(ctx, hosts[0], nodeFiles+"echo 5 >clear_refs") // resets the peak
		took.OurRuns = append(took.OurRuns, s.time(ctx, network.You, "asctl volume move data --wait --host $1", target.Name))
		memory.OurRuns = append(memory.OurRuns, s.nodeMiB(ctx, hosts[0], "VmHWM")-before)
		s.run(ctx, network.You, "asctl volume delete data --yes --host $1", source.Name)
	}
	if s.err == nil {
		r.add(took)
		r.add(memory)
	}
	return s.err
}

func (s *rigScripts) nodeMiB(ctx context.Context, node *rig.Machine, field string) float64 {
	kib, err := strconv.ParseFloat(s.run(ctx, node, nodeFiles+`grep "$1" status | tr -dc 0-9`, field), 64)
	if s.err == nil && err != nil {
		s.err = fmt.Errorf("read %s: %w", field, err)
	}
	return kib / 1024
}
