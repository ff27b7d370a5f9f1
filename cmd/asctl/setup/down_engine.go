package setup

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// engineContent divides the containers, networks and volumes of an engine into the cluster's and the user's.
type engineContent struct {
	// containers and records are to be removed. A record is a volume that exists only for its labels.
	containers, records []string
	// networks are those of service names. They are removed too.
	networks []string
	// foreign are the containers of other clusters.
	foreign []string
	// staying has a sentence for each thing of the user that AS has worked with, or may have.
	staying []string
}

func (d *down) inspectContainers(ctx context.Context, l *leaver) error {
	found, err := l.shell.run(ctx, script{name: "inspect-containers"})
	if err != nil {
		return err
	}
	isOurHost := l.installed || l.admits(d.SSHKey)
	l.engine = divideEngine(found, func(cluster string) bool {
		if d.ClusterID == "" { // no node has told it, so the host decides
			return isOurHost
		}
		return cluster == d.ClusterID
	})
	if l.engine.foreign != nil {
		return fmt.Errorf("it has containers of another cluster than %s; if that cluster is gone, remove them there\n"+
			"docker rm -f %s", d.Name, strings.Join(l.engine.foreign, " "))
	}
	return nil
}

var (
	unnamedVolume  = regexp.MustCompile(`^[0-9a-f]{64}$`)
	relayName      = regexp.MustCompile(`^as-relay-[0-9a-f]{12}[-_]`)
	serviceNetwork = regexp.MustCompile(`^as-names-[0-9a-f]{12}$`)
)

// rows returns the lines of a fact, each with that many columns.
func rows(fact string, columns int) [][]string {
	var all [][]string
	for line := range strings.SplitSeq(fact, "\n") {
		if row := strings.SplitN(line, "|", columns); len(row) == columns {
			all = append(all, row)
		}
	}
	return all
}

// divideEngine reads the facts of inspect-containers.
//
// A name proves nothing, since a user may call a volume "as-data". Nor does a label, which a container inherits from an
// image that was committed from one of ours. A container is ours if its name agrees with its label. A volume is ours if it
// also is a tmpfs, which cannot hold data that would outlast a container.
func divideEngine(found facts, isOurs func(cluster string) bool) engineContent {
	var c engineContent
	volumes := rows(found["volumes"], 4)
	var detached []string
	for _, row := range rows(found["containers"], 4) {
		name, state, instance, owner := row[0], row[1], row[2], row[3]
		isReleased := func(v []string) bool { return v[1] == "released" && strings.HasPrefix(v[0], "as-"+instance+"-") }
		isInstance := instance != "" && name == "as-"+instance
		isRelay := instance == "" && owner != "" && relayName.MatchString(name)
		switch {
		case strings.HasPrefix(name, "as-reader-") && state == "created":
			c.containers = append(c.containers, name)
		case !isInstance && !isRelay:
		case isInstance && slices.ContainsFunc(volumes, isReleased):
			detached = append(detached, name)
			c.staying = append(c.staying, "container "+name+" stays, because it was detached from its group")
		case isOurs(owner):
			c.containers = append(c.containers, name)
		default:
			c.foreign = append(c.foreign, name)
		}
	}
	for _, row := range rows(found["networks"], 2) {
		if serviceNetwork.MatchString(row[0]) && isOurs(row[1]) {
			c.networks = append(c.networks, row[0])
		}
	}
	records := strings.Fields(found["records"])
	unnamed := 0
	for _, row := range volumes {
		name := row[0]
		// Without these records, the next run would take a detached container for the cluster's.
		marksDetached := slices.ContainsFunc(detached, func(of string) bool { return strings.HasPrefix(name, of+"-") })
		mount := mountOf(name, volumes)
		switch {
		case mount == "" && unnamedVolume.MatchString(name):
			unnamed++
		case !slices.Contains(records, name):
			c.staying = append(c.staying, "volume "+name+" stays"+mount)
		case !marksDetached:
			c.records = append(c.records, name)
		}
	}
	if unnamed > 0 {
		c.staying = append(c.staying, fmt.Sprintf("unnamed volumes that stay: %d", unnamed))
	}
	return c
}

// mountOf returns where an exclusive group had a volume. The name of a kept volume does not tell, and the record goes.
func mountOf(name string, volumes [][]string) string {
	for _, row := range volumes {
		if row[2] == name {
			return "; it was mounted at " + row[3]
		}
	}
	return ""
}

func (c engineContent) removal() script {
	return script{name: "remove-containers", variables: map[string]string{
		"containers": strings.Join(c.containers, " "), "records": strings.Join(c.records, " "),
		"networks": strings.Join(c.networks, " "),
	}}
}
