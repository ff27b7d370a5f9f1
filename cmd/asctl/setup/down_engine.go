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
	// containers and records are to be removed. A record is a volume that exists only for its labels, or restic's cache.
	containers, records []string
	// networks are those of service names. They are removed too.
	networks []string
	// foreign are the containers of other clusters.
	foreign []string
	// staying has a sentence for each thing of the user that AS has worked with, or may have.
	staying []string
	// clusters are to be marked as gone, so that the next one gets the volumes in their mount records.
	clusters []string
	// kept are the kept volumes, and groups the full names of the groups with a container.
	kept   []mountRecord
	groups []string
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
		return fmt.Errorf("the host has containers that belong to a different cluster, not to %s; "+
			"if their cluster is gone, run this on the host\n"+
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
// also is a tmpfs, which cannot hold data that would outlast a container, or has both the name and the label of a cache.
func divideEngine(found facts, isOurs func(cluster string) bool) engineContent {
	c := engineContent{groups: strings.Fields(found["groups"])}
	volumes := rows(found["volumes"], 2)
	var detached []string
	for _, row := range rows(found["containers"], 4) {
		name, state, instance, owner := row[0], row[1], row[2], row[3]
		isReleased := func(v []string) bool { return v[1] == "released" && strings.HasPrefix(v[0], "as-"+instance+"-") }
		isInstance := instance != "" && name == "as-"+instance
		isHelper := instance == "" && owner != "" && (relayName.MatchString(name) || name == portsLoader)
		// These run restic or load a dump. A node that is killed may leave one behind.
		isCopier := strings.HasPrefix(name, "as-reader-copy-") && owner != "" && isOurs(owner)
		switch {
		case isCopier, strings.HasPrefix(name, "as-reader-") && state == "created":
			c.containers = append(c.containers, name)
		case !isInstance && !isHelper:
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
	c.divideVolumes(found, detached, isOurs)
	return c
}

func (c *engineContent) divideVolumes(found facts, detached []string, isOurs func(cluster string) bool) {
	mounts := mountRecords(found)
	for _, r := range mounts {
		if r.cluster != "" && isOurs(r.cluster) && !slices.Contains(c.clusters, r.cluster) {
			c.clusters = append(c.clusters, r.cluster)
		}
	}
	records := strings.Fields(found["records"] + " " + found["caches"] + " " + found["logs"])
	unnamed := 0
	for _, row := range rows(found["volumes"], 2) {
		name := row[0]
		// Without these records, the next run would take a detached container for the cluster's.
		marksDetached := slices.ContainsFunc(detached, func(of string) bool { return strings.HasPrefix(name, of+"-") })
		at := slices.IndexFunc(mounts, func(r mountRecord) bool { return r.name == name })
		switch {
		case slices.Contains(records, name):
			if !marksDetached && !lastingRecord.MatchString(name) {
				c.records = append(c.records, name)
			}
		case at >= 0:
			c.staying = append(c.staying, "volume "+name+" stays"+mounts[at].describe())
			if keptVolume.MatchString(name) {
				c.kept = append(c.kept, mounts[at])
			}
		case unnamedVolume.MatchString(name):
			unnamed++
		default:
			c.staying = append(c.staying, "volume "+name+" stays")
		}
	}
	if unnamed > 0 {
		c.staying = append(c.staying, fmt.Sprintf("unnamed volumes that stay: %d", unnamed))
	}
}

func (c engineContent) removal() script {
	return script{name: "remove-containers", variables: map[string]string{
		"containers": strings.Join(c.containers, " "), "records": strings.Join(c.records, " "),
		"networks": strings.Join(c.networks, " "), "clusters": strings.Join(c.clusters, " "),
	}}
}
