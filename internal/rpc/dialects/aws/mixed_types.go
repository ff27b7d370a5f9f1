package aws

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A MixedInstancesPolicy lets an AWS group launch one launch template with several instance types, its "overrides". In AS,
// instance types belong to the configuration (the template), which other groups may share. So a group with a policy launches a
// configuration of its own, the "copy": the template's version with the overrides as instance types. The copy's id has a hash of
// the group and the policy, so a changed policy gets a new copy, and a request that is refused halfway changes nothing that is
// launched.

// The notes of a copy. A note is a text that the dialect stores with a resource.
const (
	mixedOwner   = "mixed_owner"   // the id of its group
	mixedVersion = "mixed_version" // the number of the template's version
)

const mixedMaxWeight = 999

type mixedPolicy struct {
	LaunchTemplate        mixedTemplate
	InstancesDistribution *mixedDistribution `as:"kept" keep:"InstancesDistribution"` // no provider has spot machines
}

type mixedTemplate struct {
	LaunchTemplateSpecification *launchTemplateSpecification
	Overrides                   []mixedOverride
}

type mixedOverride struct {
	InstanceType     string `as:"required"`
	WeightedCapacity string
}

type mixedDistribution struct {
	OnDemandAllocationStrategy, SpotAllocationStrategy, SpotMaxPrice             string
	OnDemandBaseCapacity, OnDemandPercentageAboveBaseCapacity, SpotInstancePools *int32
}

// mixedSent is the policy as the client sent it. It is stored with the copy, so that responses can return it.
type mixedSent struct {
	MixedInstancesPolicy *mixedPolicy `as:"spelling"`
}

// mixedPolicyOf returns the policy that was sent for a configuration, or nil if it is no copy.
func mixedPolicyOf(c *call, m *pb.Configuration) *mixedPolicy {
	var sent mixedSent
	c.Recall(m, &sent)
	if p := sent.MixedInstancesPolicy; p != nil && p.LaunchTemplate.LaunchTemplateSpecification != nil {
		return p
	}
	return nil
}

// mixedPolicyOfGroup returns nil if the group has none, or the caller's API key may not read it.
func mixedPolicyOfGroup(ctx context.Context, c *call, g *pb.Group) (*mixedPolicy, error) {
	id := dialects.LastID(ownConfiguration(c, g).GetName())
	m, err := dialects.Get[*pb.Configuration](ctx, c, dialects.FullName[*pb.Configuration](c.Namespace(), id))
	return mixedPolicyOf(c, m), dialects.Unless(err, autoscaling.NotFound, autoscaling.PermissionDenied)
}

// describe returns the policy with the instance types that its copy has now.
func (p mixedPolicy) describe(m *pb.Configuration) *mixedPolicy {
	if sent := p.LaunchTemplate.Overrides; len(sent) > 0 && len(m.GetInstanceTypes()) > 0 {
		native := dialects.Map(m.GetInstanceTypes(), func(t *pb.InstanceType) mixedOverride {
			return mixedOverride{t.GetType(), fmt.Sprint(max(t.GetWeight(), 1))}
		})
		weighted := func(o mixedOverride) mixedOverride {
			return mixedOverride{o.InstanceType, cmp.Or(o.WeightedCapacity, "1")}
		}
		p.LaunchTemplate.Overrides = dialects.Spelled(sent, native, weighted, weighted)
	}
	return &p
}

// apply makes a group launch the policy. As in AWS, the parts that were not sent stay those of its present policy.
func (p mixedPolicy) apply(ctx context.Context, c *call, g *pb.Group) error {
	was, err := mixedPolicyOfGroup(ctx, c, g)
	if err != nil {
		return err
	}
	t := &p.LaunchTemplate
	if was != nil {
		if t.LaunchTemplateSpecification == nil && t.Overrides == nil {
			t.Overrides = was.LaunchTemplate.Overrides
		}
		t.LaunchTemplateSpecification = cmp.Or(t.LaunchTemplateSpecification, was.LaunchTemplate.LaunchTemplateSpecification)
		p.InstancesDistribution = cmp.Or(p.InstancesDistribution, was.InstancesDistribution)
	}
	if t.LaunchTemplateSpecification == nil {
		return dialects.Refuse("MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification", "is required")
	}
	source, err := p.source(ctx, c)
	if err != nil {
		return err
	}
	t.LaunchTemplateSpecification = &launchTemplateSpecification{
		templateID(source), c.NameOf(source), cmp.Or(t.LaunchTemplateSpecification.Version, templateDefault),
	}
	owner := dialects.LastID(g.GetName())
	content, _ := json.Marshal(p) // it has only numbers and texts
	id := fmt.Sprintf("%.40s-mixed-%.12s", owner, dialects.Hash(owner, string(content)))
	g.Configuration = &pb.Group_ConfigurationReference{Name: id, Version: structpb.NewStringValue("LATEST")}
	_, err = dialects.Put(ctx, c, c.Namespace(), id, func(m *pb.Configuration) error { return p.write(c, m, source, owner) })
	return err
}

// source returns the version of the template that the policy names.
func (p mixedPolicy) source(ctx context.Context, c *call) (*pb.Configuration, error) {
	s := p.LaunchTemplate.LaunchTemplateSpecification
	m, err := findTemplate(ctx, c, s.LaunchTemplateId, s.LaunchTemplateName)
	if err == nil {
		m, err = findTemplateVersion(ctx, c, m, cmp.Or(s.Version, templateDefault))
	}
	return m, withoutCodeOfEC2(err)
}

// write gives a copy its content.
func (p mixedPolicy) write(c *call, m, source *pb.Configuration, owner string) error {
	const member = "MixedInstancesPolicy.LaunchTemplate.Overrides"
	var types []*pb.InstanceType
	for i, o := range p.LaunchTemplate.Overrides {
		weight, err := strconv.ParseInt(cmp.Or(o.WeightedCapacity, "1"), 10, 32)
		if err != nil || weight < 1 || weight > mixedMaxWeight {
			return dialects.Refuse(fmt.Sprintf("%s.%d.WeightedCapacity", member, i+1), "must be from 1 to %d", mixedMaxWeight)
		}
		types = append(types, &pb.InstanceType{Type: o.InstanceType, Weight: new(int32(weight))})
	}
	replaceContent(m, proto.CloneOf(source))
	c.Remember(m, mixedSent{&p})
	c.SetNote(m, templateTagNote, "")
	c.SetNote(m, mixedOwner, owner)
	c.SetNote(m, mixedVersion, fmt.Sprint(templateNumber(c, source)))
	if len(types) == 0 {
		return nil
	}
	return c.SetInstanceTypes(m, member+".*", types)
}

// mixedFollow rewrites the copies of a template that has changed, since a policy may name its version as $Latest or $Default.
func mixedFollow(ctx context.Context, c *call, template *pb.Configuration) error {
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Configuration]{Parent: c.Namespace(), Keep: func(m *pb.Configuration) bool {
		p := mixedPolicyOf(c, m)
		return p != nil && p.LaunchTemplate.LaunchTemplateSpecification.LaunchTemplateId == templateID(template)
	}})
	for _, m := range page.Rows {
		p, owner := mixedPolicyOf(c, m), c.Note(m, mixedOwner)
		_, failure := dialects.Update(ctx, c, m.GetName(), func(m *pb.Configuration) error {
			source, err := p.source(ctx, c)
			if err != nil {
				return err
			}
			return p.write(c, m, source, owner)
		})
		err = cmp.Or(err, dialects.Unless(failure, autoscaling.NotFound))
	}
	return err
}

// mixedSweep runs after a request and deletes the group's unused copies. Those of a deleted group go with its last instance.
// outcome is the request's error, and is returned in preference to the sweep's own. After a server error nothing is deleted:
// the client will retry, and the repeated write would not create the copy again.
func mixedSweep(ctx context.Context, c *call, group string, outcome error) error {
	if outcome != nil && dialects.AsError(outcome).Status() >= http.StatusInternalServerError {
		return outcome
	}
	g, err := findGroup(ctx, c, group)
	isDeleted := dialects.Is(err, autoscaling.NotFound) || g.GetState() == pb.Group_DELETING
	if err != nil && !isDeleted {
		return cmp.Or(outcome, err)
	}
	own := dialects.LastID(ownConfiguration(c, g).GetName()) // while a refresh tries another, the group does not name it
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Configuration]{Parent: c.Namespace(), Keep: func(m *pb.Configuration) bool {
		return c.Note(m, mixedOwner) == dialects.ID(group) && (isDeleted || dialects.LastID(m.GetName()) != own)
	}})
	for _, m := range page.Rows {
		_, failure := c.Configurations.DeleteConfiguration(ctx, &pb.DeleteConfigurationRequest{Name: m.GetName(), Deferred: isDeleted})
		err = cmp.Or(err, dialects.Unless(failure, autoscaling.InUse, autoscaling.NotFound))
	}
	return cmp.Or(outcome, dialects.Unless(err, autoscaling.PermissionDenied)) // the key may be for this group only
}
