package aws

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// In AWS a group takes on the DesiredConfiguration of a refresh only when the refresh succeeds. In AS a refresh always rolls
// out the configuration that the group names. So the group names the desired configuration at once, "on trial". Until the
// refresh succeeds, a note on the group keeps the earlier configuration, its "own", which responses go on showing.

// The notes (texts that the dialect stores with the group) about the trial. Each is a referenceText.
const (
	trialOwn     = "trial_own"
	trialDesired = "trial_desired"
)

type desiredConfiguration struct {
	LaunchTemplate       *launchTemplateSpecification
	MixedInstancesPolicy *mixedPolicy
}

// referenceText returns ID@VERSION.
func referenceText(r *pb.Group_ConfigurationReference) string {
	version := cmp.Or(r.GetVersion(), structpb.NewStringValue("LATEST"))
	return fmt.Sprintf("%s@%v", dialects.LastID(r.GetName()), version.AsInterface())
}

// isOnTrial reports whether the group names a DesiredConfiguration whose refresh has not succeeded. Another configuration
// or a later refresh from asctl ends the trial.
func isOnTrial(c *call, g *pb.Group) bool {
	f, after := g.GetRefresh(), c.Note(g, refreshAfter)
	if c.Note(g, trialDesired) != referenceText(g.GetConfiguration()) || c.Note(g, refreshUnused) != "" {
		return false
	}
	// after is the group's newest refresh before the last StartInstanceRefresh, and ids count up by one. So either the trial's
	// refresh has not started yet, or it is the newest one.
	return after == refreshID(g, f.GetId()) || after == refreshID(g, f.GetId()-1) && f.GetState() != pb.Refresh_SUCCESSFUL
}

// ownConfiguration returns the configuration that the group has in AWS.
func ownConfiguration(c *call, g *pb.Group) *pb.Group_ConfigurationReference {
	if !isOnTrial(c, g) {
		return g.GetConfiguration()
	}
	id, version, _ := strings.Cut(c.Note(g, trialOwn), "@")
	if n, err := strconv.ParseFloat(version, 64); err == nil {
		return &pb.Group_ConfigurationReference{Name: id, Version: structpb.NewNumberValue(n)}
	}
	return &pb.Group_ConfigurationReference{Name: id, Version: structpb.NewStringValue(version)}
}

// endTrial makes the group name its own configuration.
func endTrial(c *call, g *pb.Group) {
	g.Configuration = ownConfiguration(c, g)
	c.SetNote(g, trialOwn, "")
	c.SetNote(g, trialDesired, "")
}

// noteTrial puts the configuration that the group names on trial, unless it is the own one.
func noteTrial(c *call, g *pb.Group, own string) {
	if desired := referenceText(g.GetConfiguration()); desired != own {
		c.SetNote(g, trialOwn, own)
		c.SetNote(g, trialDesired, desired)
	}
}

// makeOwn makes s the group's own configuration, which ends a trial. If s is the own one already, a running trial goes on:
// clients send back what they have read, and that must not change the target of the refresh.
func (s launchSource) makeOwn(ctx context.Context, c *call, g *pb.Group) error {
	named := g.GetConfiguration()
	endTrial(c, g)
	own := referenceText(g.GetConfiguration())
	err := s.apply(ctx, c, g)
	if refreshRuns(g) && referenceText(g.GetConfiguration()) == own {
		g.Configuration = named
		noteTrial(c, g, own)
	}
	return err
}

// releaseTrial ends a trial whose refresh has failed, in a write of its own before UpdateAutoScalingGroup. AS does not launch a
// rejected version again until the group has named another. Without this write, an update to that version would have no effect.
func releaseTrial(ctx context.Context, c *call, group groupRequest) error {
	_, err := groupEdit(ctx, c, group, func(g *pb.Group) error {
		if isOnTrial(c, g) && !refreshRuns(g) {
			endTrial(c, g)
		}
		return nil
	})
	return dialects.Unless(err, autoscaling.DependencyMissing) // the own one may have been deleted
}

// begin makes the group name what a refresh leads to: the desired configuration, or else its own.
func (d desiredConfiguration) begin(ctx context.Context, c *call, g *pb.Group) (err error) {
	endTrial(c, g)
	own := referenceText(g.GetConfiguration())
	if d == (desiredConfiguration{}) { // renews a mixed policy's copy of the template, which asctl may have changed
		d.MixedInstancesPolicy, err = mixedPolicyOfGroup(ctx, c, g)
		if err != nil {
			return err
		}
	}
	err = launchSource{LaunchTemplate: d.LaunchTemplate, MixedInstancesPolicy: d.MixedInstancesPolicy}.apply(ctx, c, g)
	noteTrial(c, g, own)
	return err
}
