package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const privatePortsGoal = "PRIVATE-PORTS"

// portsRuns are the figures of one testbed.
type portsRuns struct{ launches, connections, queries []float64 }

// measurePrivatePorts measures in turn on a cluster with private ports and on one without. Each ratio should be at most
// 1.05. Like measureWakeContainer, it runs only if it is named.
func measurePrivatePorts(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[privatePortsGoal] {
		return nil
	}
	// The nodes advertise loopback, which is not the address that the hosts see.
	setting := fmt.Sprintf("private-ports: {allow: [%s/32, %s/32]}", nodesAddress(3), nodesAddress(4))
	return withNamesTestbed(ctx, o, filepath.Join(dir, "open"), 1, "", func(open *namesTestbed) error {
		return withNamesTestbed(ctx, o, filepath.Join(dir, "private"), 3, setting, func(private *namesTestbed) error {
			return comparePorts(ctx, o, r, private, open)
		})
	})
}

func comparePorts(ctx context.Context, o options, r *report, private, open *namesTestbed) error {
	err := errors.Join(private.awaitPrivatePorts(ctx), private.createIdleGroup(ctx), open.createIdleGroup(ctx))
	if err != nil {
		return err
	}
	var with, without portsRuns
	for range 1 + o.repeat { // the first one warms up
		if err := errors.Join(private.measurePorts(ctx, o, &with), open.measurePorts(ctx, o, &without)); err != nil {
			return err
		}
	}
	add := func(what, unit string, ours, peers []float64) {
		r.add(row{Goal: privatePortsGoal, What: what + ", beside open ports", Unit: unit, OurRuns: ours[1:], Peers: peers[1:]})
	}
	add("launch of a container", "ms", with.launches, without.launches)
	add("new connection through a name to another host", "µs", with.connections, without.connections)
	add("Redis query through a name to another host", "µs", with.queries, without.queries)
	return nil
}

// awaitPrivatePorts keeps a run from measuring hosts that have failed to load their table.
func (t *namesTestbed) awaitPrivatePorts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return retryFor(ctx, func() error {
		list, err := pb.NewHostServiceClient(t.conns[0]).ListHosts(ctx, &pb.ListHostsRequest{Parent: "hosts/containers"})
		for _, h := range list.GetHosts() {
			if !h.PrivatePorts {
				return fmt.Errorf("the ports of %s are open", h.Name)
			}
		}
		return err
	})
}

const idleGroup = "idle"

func (t *namesTestbed) createIdleGroup(ctx context.Context) error {
	t.created = append(t.created, idleGroup)
	_, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: idleGroup, Group: &pb.Group{
		MinSize: proto.Int32(0), MaxSize: proto.Int32(1), DefaultCooldown: durationpb.New(0),
		Zones: []*pb.Group_Zone{{Zone: "near"}}, Configuration: &pb.Group_ConfigurationReference{Name: "redis"},
	}})
	return err
}

func (t *namesTestbed) measurePorts(ctx context.Context, o options, runs *portsRuns) error {
	return errors.Join(
		t.timeFromZero(ctx, idleGroup, 0, &runs.launches, t.scaleOut(idleGroup)),
		t.setDesired(ctx, idleGroup, 0),
		untilCounts(ctx, t.groups, idleGroup, func(c *pb.Group_Counts) bool { return c.GetTotal() == 0 }),
		t.query(ctx, o.size(1000), &runs.connections, "-h", "far", "-k", "0"),
		t.query(ctx, o.size(10_000), &runs.queries, "-h", "far"),
	)
}
