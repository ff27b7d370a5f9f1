package control

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// UpdateGroupRequest asks for a change of a group. It has all fields, changed or not.
type UpdateGroupRequest struct {
	Caller
	Name GroupName
	Etag string
	// DesiredNamed says that the caller chose Spec.Desired. Then a value outside the
	// bounds is refused, not clamped.
	DesiredNamed bool

	Labels, ExternalNames, DialectFields map[string]string
	Spec                                 autoscaling.GroupSpec
}

// UpdateGroup changes a group's spec; a changed desired capacity opens an activity. Its
// refusals are errors, since it returns no activity that could record them. A change of
// nothing writes nothing.
func (o Operations) UpdateGroup(tx *fsm.Tx, req UpdateGroupRequest) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(groupResource(was), req.Etag, &was.Meta); err != nil {
		return nil, err
	}
	if was.HostGroup != nil && req.DesiredNamed && req.Spec.Desired != was.Desired {
		return nil, checkNoHostGroup(was, "desired_capacity", followsNeed)
	}
	g := *was
	g.Labels = req.Labels
	g.ExternalNames = req.ExternalNames
	g.DialectFields = req.DialectFields
	g.SetSettings(req.Spec, was.Override)
	if req.DesiredNamed && g.Desired != was.Desired { // a caller that sends back what it has read chooses nothing
		g.Desired = chooseDesired(&g, g.Desired)
	}
	if err := autoscaling.ValidateMeta("group_id", &g.Meta); err != nil {
		return nil, err
	}
	if err := o.checkSpec(tx, &g, was); err != nil {
		return nil, err
	}
	if err := checkKeepsBusyCheck(tx, was, g); err != nil {
		return nil, err
	}
	if err := o.checkReadiness(tx.Reader, &g, was); err != nil {
		return nil, err
	}
	if err := checkGroupNames(tx, &g); err != nil {
		return nil, err
	}
	if equalSpecs(&g, was) && equalLabelsAndNames(&g, was) {
		return was, nil
	}
	a := newManualRequest(req.Caller, note.GroupUpdated(req.name(), g.ID))
	a.cooldown = g.DefaultCooldown
	if _, r := o.applySpec(tx, was, g, req.DesiredNamed && g.HostGroup == nil, &a); r != nil {
		return nil, withBoundsField(r.err(tx, was), "desired_capacity")
	}
	return tx.Group(g.UID), nil
}

// applySpec gives a group its changed spec g. A desired capacity that the request does not
// name is clamped to the bounds. If desired changes, that may be refused; then nothing is
// written. applySpec returns the activity if desired changed.
func (o Operations) applySpec(tx *fsm.Tx, was *autoscaling.Group, g autoscaling.Group, desiredNamed bool,
	a *capacityRequest) (activity *autoscaling.Activity, refused *refusal) {
	to := g.Desired
	if !desiredNamed {
		to = min(max(was.Desired, g.Min), g.Max)
	}
	if r := o.refuseNewDesired(tx, was, &g, to, desiredNamed, a); r != nil {
		return nil, r
	}
	return o.writeSpec(tx, was, g, to, a), nil
}

// writeSpec gives a group its changed spec g and the desired capacity. It returns the activity if desired changed.
func (o Operations) writeSpec(tx *fsm.Tx, was *autoscaling.Group, g autoscaling.Group, to int32,
	a *capacityRequest) (activity *autoscaling.Activity) {
	g.Desired = was.Desired
	if to != was.Desired || a.trigger.Kind == autoscaling.TriggerScheduled {
		a.announce(tx, was)
	}
	if !equalSpecs(&g, was) {
		g.Generation++
	}
	if !equalSpecs(&g, was) || !equalLabelsAndNames(&g, was) {
		tx.Emit(o.withFields(assess.GroupEvent(&g, autoscaling.EventGroupUpdated, "", a.action), was, &g))
	}
	if g.Configuration.ID != "" {
		lifecycle.ClearCondition(tx, &g, autoscaling.ConditionNoConfiguration)
	}
	if g.Configuration != was.Configuration || mayEndWaste(tx.Reader, &g, was) {
		lifecycle.ResetLaunchFailures(tx, &g)
	}
	lifecycle.RecordRunningVolumes(tx, was, &g)
	lifecycle.ForgetSurveys(tx, was, &g)
	lifecycle.EnforceLowerMax(tx, &g, was.Max)
	followPreDeploy(tx.Reader, was, &g)
	followStop(was, &g, to)
	followNamedVersion(tx, &g, versionsOf(tx.Reader, was))
	keepProgramSettings(tx, was, &g)
	o.recordResume(tx, was, &g)
	recordNewCheck(tx, was, &g)
	if !reflect.DeepEqual(g.WarmPool, was.WarmPool) {
		g.WarmFailures, g.WarmError, g.WarmRetryTime = 0, "", 0
		g.WarmRemovals = autoscaling.Waves{}
	}
	if g.ZoneRebalance != was.ZoneRebalance || !slices.Equal(g.Zones, was.Zones) {
		g.RebalanceTime = 0 // the attempt that failed was another one
	}
	if to != was.Desired {
		activity = o.resize(tx, &g, to, a)
	} else {
		touchMeta(tx, &g.Meta)
		lifecycle.PutGroup(tx, &g)
	}
	requestRulesAgain(tx, was, &g)
	lifecycle.RemoveOldLaunches(tx, g.UID, assess.Portion)
	return activity
}

// refuseNewDesired returns why an update may not change desired to the value; nil: it may. Unless
// the update names it, the value follows from the bounds and is launched or removed when that is
// possible.
func (o Operations) refuseNewDesired(tx *fsm.Tx, was, g *autoscaling.Group, to int32, named bool, a *capacityRequest) *refusal {
	if named {
		if r := refuseOutOfBounds(g, to); r != nil {
			return r
		}
	}
	if to == was.Desired {
		return nil
	}
	a.allowPaused, a.allowBusy, a.allowInCooldown = true, true, true
	if r := refuseRequest(tx, was, a); r != nil || !named {
		return r
	}
	c := *g
	c.Desired = was.Desired
	keepProgramSettings(tx, was, &c)
	return o.refuseChange(tx, &c, to)
}

func equalSpecs(a, b *autoscaling.Group) bool {
	return reflect.DeepEqual(a.GroupSpec, b.GroupSpec) && reflect.DeepEqual(a.Override, b.Override)
}

func equalLabelsAndNames(a, b *autoscaling.Group) bool {
	return maps.Equal(a.Labels, b.Labels) && maps.Equal(a.ExternalNames, b.ExternalNames) && maps.Equal(a.DialectFields, b.DialectFields)
}

// attachmentsChanged reports whether the balancers and access lists of the group, or
// what is required of them, changed.
func attachmentsChanged(a, b *autoscaling.Group) bool {
	return !slices.EqualFunc(a.Balancers, b.Balancers, autoscaling.BalancerRef.Equal) || !slices.Equal(a.AccessLists, b.AccessLists) ||
		!slices.Equal(a.HealthCheck.Types, b.HealthCheck.Types) || a.Configuration != b.Configuration ||
		!reflect.DeepEqual(a.HealthCheck.Probe, b.HealthCheck.Probe)
}

// withBoundsField names the field in an error about the bounds.
func withBoundsField(err error, field string) error {
	if e, ok := errors.AsType[*autoscaling.Error](err); ok && e.Reason == autoscaling.OutOfRange {
		e.Field = field
	}
	return err
}
