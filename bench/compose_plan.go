package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	composePlanGoal = "COMPOSE-PLAN"
	plannedServices = 500
	// providersWithoutHosts give a dry run no engine to wait for.
	providersWithoutHosts = "providers: {compute: {containers: {type: docker}, sim: {type: sim, directory: {{.Shared}}/sim}}}\n"
)

// measureComposePlan measures asctl in the dry run of a large Compose project, in turn with "convert" of the same
// file. With --before, the asctl beside that server converts. Both ratios should be at most 2.
func measureComposePlan(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[composePlanGoal] {
		return nil
	}
	file := filepath.Join(dir, "compose.yaml")
	if err := os.WriteFile(file, largeProject(o.size(plannedServices)), 0o600); err != nil {
		return err
	}
	o.providers = providersWithoutHosts
	cluster, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer cluster.close()
	converter := o
	if o.before != "" {
		converter = o.earlier()
	}
	cpu := row{Goal: composePlanGoal, What: "CPU time of apply --dry-run, beside convert", Unit: "ms"}
	memory := row{Goal: composePlanGoal, What: "peak memory of apply --dry-run, beside convert", Unit: "MiB"}
	for range o.repeat {
		ours, err := runAsctl(ctx, o, "apply", "-f", file, "--dry-run", "--addr", cluster.leader.GRPC)
		if err != nil {
			return err
		}
		peer, err := runAsctl(ctx, converter, "convert", "-f", file)
		if err != nil {
			return err
		}
		cpu.OurRuns = append(cpu.OurRuns, ours.ClientMillis)
		cpu.Peers = append(cpu.Peers, peer.ClientMillis)
		memory.OurRuns = append(memory.OurRuns, ours.ClientMiB)
		memory.Peers = append(memory.Peers, peer.ClientMiB)
	}
	r.add(cpu)
	r.add(memory)
	return nil
}

// largeProject returns a Compose file whose services have as many names as a namespace may.
func largeProject(services int) []byte {
	var text strings.Builder
	text.WriteString("name: shop\nservices:\n")
	for n := range services {
		fmt.Fprintf(&text, "  s%d:\n", n)
		text.WriteString("    image: app\n    environment: {PEER: 'http://s0:80'}\n    mem_limit: 64m\n    volumes: [/data]\n")
		if n >= autoscaling.MaxNamespaceNames {
			text.WriteString("    x-as: {group: {serviceNames: []}}\n")
		}
	}
	return []byte(text.String())
}

// runAsctl runs the asctl beside the server, without the contexts of this computer's user.
func runAsctl(ctx context.Context, o options, args ...string) (usage, error) {
	c := exec.CommandContext(ctx, o.rigBinaries().Asctl, args...)
	c.Env = []string{}
	u, _, err := runClient(c)
	return u, err
}
