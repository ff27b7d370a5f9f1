package aws

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func balancerOperations() table {
	return table{
		"DescribeTargetGroups":   dialects.Op(listTargetGroups),
		"DescribeTargetHealth":   dialects.Op(describeTargetHealth),
		"DescribeInstanceHealth": dialects.Op(describeBalancerHealth),
	}
}

type (
	poolTarget struct {
		Id   string `as:"required"`
		Port int32  `as:"omitempty"`
	}
	poolHealth       struct{ State, Reason, Description string }
	poolTargetHealth struct {
		Target          poolTarget
		TargetHealth    poolHealth
		HealthCheckPort int32 `as:"omitempty"`
	}
)

var (
	poolHealthy   = poolHealth{State: "healthy"}
	poolUnhealthy = poolHealth{"unhealthy", "Target.FailedHealthChecks", "The instance is unhealthy"}
	poolDraining  = poolHealth{"draining", "Target.DeregistrationInProgress", "The instance is being deregistered"}
	poolUnused    = poolHealth{"unused", "Target.NotRegistered", "The instance is not registered"}
	// poolHealths lacks the states in which an instance is no target.
	poolHealths = map[pb.Attachments_State]poolHealth{
		pb.Attachments_ADDING: {"initial", "Elb.RegistrationInProgress", "The instance is being registered"},
		pb.Attachments_ACTIVE: poolHealthy, pb.Attachments_DRAINING: poolDraining, pb.Attachments_REMOVING: poolDraining,
	}
)

// poolTargets returns the health of the named targets of a pool, or of all that groups of the namespace have in it.
func poolTargets(ctx context.Context, c *call, pool poolKey, named []poolTarget) (targets []poolTargetHealth, _ error) {
	groups, err := dialects.List(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Keep: func(g *pb.Group) bool {
		return slices.Contains(dialects.Map(g.GetBalancers(), poolOfBalancer), pool)
	}})
	if err != nil {
		return nil, err
	}
	instances, err := groupInstances(ctx, c, groups.Rows, false)
	for _, g := range groups.Rows {
		for _, i := range instances[g.GetName()] {
			for _, b := range i.GetAttachments().GetBalancers() {
				health, isTarget := poolHealths[b.GetState()]
				if health == poolHealthy && i.GetHealth() == pb.Instance_UNHEALTHY {
					health = poolUnhealthy
				}
				if isTarget && pool == (poolKey{b.GetProvider(), b.GetPool()}) {
					targets = append(targets, poolTargetHealth{poolTarget{dialects.LastID(i.GetName()), b.GetPort()}, health, b.GetPort()})
				}
			}
		}
	}
	if len(named) == 0 {
		return targets, err
	}
	byTarget := map[poolTarget]poolTargetHealth{}
	for _, t := range targets {
		byTarget[t.Target], byTarget[poolTarget{Id: t.Target.Id}] = t, t
	}
	return dialects.Map(named, func(target poolTarget) poolTargetHealth {
		if t, ok := byTarget[target]; ok {
			return t
		}
		return poolTargetHealth{target, poolUnused, 0}
	}), err
}

func describeTargetHealth(ctx context.Context, c *call, in struct {
	TargetGroupArn string `as:"required"`
	Targets        []poolTarget
}) (out struct{ TargetHealthDescriptions []poolTargetHealth }, err error) {
	if err = poolCheckARNs(c, "TargetGroupArn", in.TargetGroupArn); err == nil {
		out.TargetHealthDescriptions, err = poolTargets(ctx, c, poolOfARN(c, in.TargetGroupArn), in.Targets)
	}
	return out, err
}

type (
	poolInstance struct {
		InstanceId string `as:"required"`
	}
	poolInstanceState struct{ InstanceId, State, ReasonCode, Description string }
)

// describeBalancerHealth is the operation of classic load balancers.
func describeBalancerHealth(ctx context.Context, c *call, in struct {
	LoadBalancerName string `as:"required"`
	Instances        []poolInstance
}) (out struct{ InstanceStates []poolInstanceState }, _ error) {
	named := dialects.Map(in.Instances, func(i poolInstance) poolTarget { return poolTarget{Id: i.InstanceId} })
	targets, err := poolTargets(ctx, c, poolOfName(c, in.LoadBalancerName), named)
	out.InstanceStates = dialects.Map(targets, func(t poolTargetHealth) poolInstanceState {
		if t.TargetHealth == poolHealthy {
			return poolInstanceState{t.Target.Id, "InService", "N/A", "N/A"}
		}
		return poolInstanceState{t.Target.Id, "OutOfService", "Instance", t.TargetHealth.Description}
	})
	return out, err
}
