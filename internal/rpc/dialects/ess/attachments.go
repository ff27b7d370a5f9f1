package ess

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A load balancer is a pool without a port, a vServer group is a pool with one, and a database is an access list. A note
// of the group has the ids by which each was attached.

const (
	defaultWeight  = 50
	maxAttachments = 50 // of each kind, as in v1
)

func attachmentOperations() table {
	return table{
		"AttachLoadBalancers": dialects.Op(attachLoadBalancers),
		"DetachLoadBalancers": dialects.Op(detachLoadBalancers),
		"AttachVServerGroups": dialects.Op(attachVServerGroups),
		"DetachVServerGroups": dialects.Op(detachVServerGroups),
		"AttachDBInstances":   dialects.Op(attachDatabases),
		"DetachDBInstances":   dialects.Op(detachDatabases),
	}
}

type loadBalancer struct {
	LoadBalancerId string `as:"required"`
	Weight         *int32
}

type vServerGroup struct {
	LoadBalancerId         string
	VServerGroupAttributes []vServer `in:"VServerGroupAttribute" item:"VServerGroupAttribute" as:"required"`
}

type vServer struct {
	VServerGroupId string `as:"required"`
	Port           int32  `as:"required"`
	Weight         *int32
}

// target is a pool as a request names it.
type target struct {
	vServer
	balancer string // of a vServer group
}

func balancerTargets(ids []string, configs []loadBalancer) []target {
	all := append(dialects.Map(ids, func(id string) loadBalancer { return loadBalancer{LoadBalancerId: id} }), configs...)
	return dialects.Map(all, func(b loadBalancer) target { return target{vServer: vServer{b.LoadBalancerId, 0, b.Weight}} })
}

func vServerTargets(list []vServerGroup) (targets []target) {
	for _, g := range list {
		for _, v := range g.VServerGroupAttributes {
			targets = append(targets, target{v, g.LoadBalancerId})
		}
	}
	return targets
}

func poolKey(b *pb.Group_Balancer) string {
	return fmt.Sprintf("pool %s/%s:%d", b.Provider, b.Pool, b.Port)
}

func listKey(l *pb.Group_AccessList) string { return "list " + l.Provider + "/" + l.List }

// note records the target's ids, and returns its pool and the index of that in the group, or -1.
func (t target) note(c *call, g *pb.Group, id, balancer string) (*pb.Group_Balancer, int) {
	b := &pb.Group_Balancer{Port: t.Port, Weight: cmp.Or(t.Weight, new(int32(defaultWeight)))}
	b.Provider, b.Pool = c.Pool(t.VServerGroupId)
	c.SetNote(g, poolKey(b), id)
	c.SetNote(g, poolKey(b)+" of", balancer)
	return b, slices.IndexFunc(g.Balancers, func(other *pb.Group_Balancer) bool { return poolKey(other) == poolKey(b) })
}

func checkCount(n int, what string) error {
	if n > maxAttachments {
		return dialects.Refuse("the request", "names more than %d %s", maxAttachments, what)
	}
	return nil
}

func attachPools(c *call, g *pb.Group, targets []target) error {
	if err := checkCount(len(targets), "load balancers and vServer groups"); err != nil {
		return err
	}
	for _, t := range targets {
		if b, i := t.note(c, g, t.VServerGroupId, t.balancer); i < 0 {
			g.Balancers = append(g.Balancers, b)
		} else if t.Weight != nil {
			g.Balancers[i].Weight = t.Weight
		}
	}
	return nil
}

func detachPools(c *call, g *pb.Group, targets []target) error {
	if err := checkCount(len(targets), "load balancers and vServer groups"); err != nil {
		return err
	}
	for _, t := range targets {
		if _, i := t.note(c, g, "", ""); i >= 0 {
			g.Balancers = slices.Delete(g.Balancers, i, i+1)
		}
	}
	return nil
}

func attachLists(c *call, g *pb.Group, ids []string) error { return changeLists(c, g, ids, true) }

func changeLists(c *call, g *pb.Group, ids []string, attach bool) error {
	if err := checkCount(len(ids), "databases"); err != nil {
		return err
	}
	for _, id := range ids {
		l := &pb.Group_AccessList{}
		l.Provider, l.List = c.List(id)
		same := func(other *pb.Group_AccessList) bool { return listKey(other) == listKey(l) }
		if !attach {
			g.AccessLists, id = slices.DeleteFunc(g.AccessLists, same), ""
		} else if !slices.ContainsFunc(g.AccessLists, same) {
			g.AccessLists = append(g.AccessLists, l)
		}
		c.SetNote(g, listKey(l), id)
	}
	return nil
}

// setAttachments describes the group's pools and lists, by the ids that were sent while those still stand for them.
func (out *group) setAttachments(c *call, g *pb.Group) {
	for _, l := range g.AccessLists {
		id := c.Note(g, listKey(l))
		if provider, list := c.List(id); provider != l.Provider || list != l.List {
			id = c.ListID(l.Provider, l.List)
		}
		out.DBInstanceIds = append(out.DBInstanceIds, id)
	}
	for _, b := range g.Balancers {
		id := c.Note(g, poolKey(b))
		if provider, pool := c.Pool(id); provider != b.Provider || pool != b.Pool {
			id = c.PoolID(b.Provider, b.Pool)
		}
		if b.Port == 0 {
			out.LoadBalancerIds = append(out.LoadBalancerIds, id)
			out.LoadBalancerConfigs = append(out.LoadBalancerConfigs, loadBalancer{id, b.Weight})
			continue
		}
		balancer := cmp.Or(c.Note(g, poolKey(b)+" of"), b.Provider)
		i := slices.IndexFunc(out.VServerGroups, func(v vServerGroup) bool { return v.LoadBalancerId == balancer })
		if i < 0 {
			i, out.VServerGroups = len(out.VServerGroups), append(out.VServerGroups, vServerGroup{LoadBalancerId: balancer})
		}
		out.VServerGroups[i].VServerGroupAttributes = append(out.VServerGroups[i].VServerGroupAttributes, vServer{id, b.Port, b.Weight})
	}
}

type attachRequest struct {
	groupRef
	ClientToken string
	ForceAttach *bool
}

func (in attachRequest) run(ctx context.Context, c *call, change func(*pb.Group) error) (none, error) {
	return changeAttachments(ctx, c, in.ScalingGroupId, "ForceAttach", in.ForceAttach, change)
}

type detachRequest struct {
	groupRef
	ClientToken string
	ForceDetach *bool
}

func (in detachRequest) run(ctx context.Context, c *call, change func(*pb.Group) error) (none, error) {
	return changeAttachments(ctx, c, in.ScalingGroupId, "ForceDetach", in.ForceDetach, change)
}

// changeAttachments refuses a request that asks to leave the present instances as they are.
func changeAttachments(ctx context.Context, c *call, group, member string, force *bool, change func(*pb.Group) error) (none, error) {
	return modify(ctx, c, groups, group, "", func(g *pb.Group) error {
		if force != nil && !*force && g.Counts.GetTotal() > 0 {
			return dialects.Refuse(member, "must be true or absent: the change applies to the group's present instances, too")
		}
		return change(g)
	})
}

func attachLoadBalancers(ctx context.Context, c *call, in struct {
	attachRequest
	LoadBalancers       []string       `in:"LoadBalancer"`
	LoadBalancerConfigs []loadBalancer `in:"LoadBalancerConfig"`
	Async               bool           `as:"kept"`
},
) (none, error) {
	targets := balancerTargets(in.LoadBalancers, in.LoadBalancerConfigs)
	if len(targets) == 0 {
		return none{}, dialects.Refuse("LoadBalancers or LoadBalancerConfigs", "is required")
	}
	return in.run(ctx, c, func(g *pb.Group) error { return attachPools(c, g, targets) })
}

func detachLoadBalancers(ctx context.Context, c *call, in struct {
	detachRequest
	LoadBalancers []string `in:"LoadBalancer" as:"required"`
	Async         bool     `as:"kept"`
},
) (none, error) {
	return in.run(ctx, c, func(g *pb.Group) error { return detachPools(c, g, balancerTargets(in.LoadBalancers, nil)) })
}

func attachVServerGroups(ctx context.Context, c *call, in struct {
	attachRequest
	VServerGroups []vServerGroup `in:"VServerGroup" as:"required"`
},
) (none, error) {
	return in.run(ctx, c, func(g *pb.Group) error { return attachPools(c, g, vServerTargets(in.VServerGroups)) })
}

func detachVServerGroups(ctx context.Context, c *call, in struct {
	detachRequest
	VServerGroups []vServerGroup `in:"VServerGroup" as:"required"`
},
) (none, error) {
	return in.run(ctx, c, func(g *pb.Group) error { return detachPools(c, g, vServerTargets(in.VServerGroups)) })
}

type databaseKind struct{ Type, AttachMode string }

func (d databaseKind) check() error {
	return cmp.Or(only("Type", d.Type, "RDS", "Redis", "MongoDB"), only("AttachMode", d.AttachMode, "SecurityIp"))
}

func attachDatabases(ctx context.Context, c *call, in struct {
	attachRequest
	databaseKind
	DBInstances []string `in:"DBInstance" as:"required"`
},
) (none, error) {
	return in.run(ctx, c, func(g *pb.Group) error { return cmp.Or(in.check(), attachLists(c, g, in.DBInstances)) })
}

func detachDatabases(ctx context.Context, c *call, in struct {
	detachRequest
	DBInstances []string `in:"DBInstance" as:"required"`
},
) (none, error) {
	return in.run(ctx, c, func(g *pb.Group) error { return changeLists(c, g, in.DBInstances, false) })
}
