package control

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// CreateGroupRequest asks for a new group. Spec begins as autoscaling.DefaultGroupSpec.
type CreateGroupRequest struct {
	Caller
	Namespace string
	NewMeta
	Spec autoscaling.GroupSpec
	// DesiredNamed says that the caller set desired; otherwise it is min_size.
	DesiredNamed bool
	Paused       bool
	// Hooks are created before the first instance.
	Hooks []NewHook
}

// CreateGroup creates a group. It opens the group's first activity, unless the group is
// paused, empty, or has no configuration.
func (o Operations) CreateGroup(tx *fsm.Tx, req CreateGroupRequest) (*autoscaling.Group, error) {
	if o.IsWindingDown() {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "this node is ending, and deletes its groups: start another one")
	}
	g := autoscaling.Group{Meta: newMeta(tx, req.Namespace, req.NewMeta), GroupSpec: req.Spec}
	g.State = autoscaling.GroupActive
	if req.Paused {
		g.State = autoscaling.GroupPaused
	}
	if !req.DesiredNamed {
		g.Desired = g.Min
	}
	if err := o.checkNewGroup(tx, &g); err != nil {
		return nil, err
	}
	g.UID = tx.NewUID()
	desired := g.Desired
	g.Desired = 0
	g.Generation = 1
	lifecycle.PutGroup(tx, &g)
	if g.HostGroup != nil {
		lifecycle.RegisterHostGroup(tx, &g)
	}
	tx.Emit(assess.GroupEvent(&g, autoscaling.EventGroupCreated, "", note.Sizes(g.Min, desired, g.Max)))
	if err := o.createHooks(tx, &g, req.Hooks); err != nil {
		return nil, err
	}
	if err := o.checkReadiness(tx.Reader, &g, nil); err != nil {
		return nil, err
	}
	o.fillNewGroup(tx, g, desired, newManualRequest(req.Caller, note.GroupCreated(req.name(), g.ID)))
	return tx.Group(g.UID), nil
}

// fillNewGroup gives a new group its first desired capacity, by an activity if the
// group can launch.
func (o Operations) fillNewGroup(tx *fsm.Tx, g autoscaling.Group, desired int32, a capacityRequest) {
	if desired > 0 && g.State == autoscaling.GroupActive && g.Configuration.ID != "" &&
		!assess.Suspends(&g, autoscaling.ProcessLaunch) {
		a.cooldown = g.DefaultCooldown
		g.Revision, g.Generation = 0, 0 // moving desired makes it the first of each
		o.resize(tx, &g, desired, &a)
		return
	}
	lifecycle.SetDesired(tx.Reader, &g, desired)
	if g.Configuration.ID == "" {
		lifecycle.RaiseCondition(tx, &g, autoscaling.ConditionNoConfiguration, "NO_CONFIGURATION", note.NothingToLaunch())
	}
	lifecycle.PutGroup(tx, &g)
}

func (o Operations) checkNewGroup(tx *fsm.Tx, g *autoscaling.Group) error {
	if err := autoscaling.ValidateMeta("group_id", &g.Meta); err != nil {
		return err
	}
	n, err := FindNamespace(tx.Reader, g.Namespace)
	if err != nil {
		return err
	}
	g.Namespace = n.ID // callers may name it by its uid
	if same := tx.GroupByID(g.Namespace, g.ID); same != nil {
		if err := checkChangeable(same); err != nil {
			return err
		}
		return alreadyExists(groupResource(g))
	}
	if tx.GroupCount() >= MaxGroups {
		return autoscaling.Errorf(autoscaling.LimitExceeded, "limit reached: at most %d groups", MaxGroups)
	}
	if err := checkQuota(tx.Reader, g.Namespace, autoscaling.QuotaGroups); err != nil && g.HostGroup == nil {
		return err
	}
	if err := o.checkSpec(tx, g, nil); err != nil {
		return err
	}
	if r := refuseOutOfBounds(g, g.Desired); r != nil {
		return withBoundsField(r.err(tx, g), "desired_capacity")
	}
	return checkGroupNames(tx, g)
}

func checkGroupNames(tx *fsm.Tx, g *autoscaling.Group) error {
	return checkExternalNames(&g.Meta, metas(func(g *autoscaling.Group) *autoscaling.Meta { return &g.Meta },
		tx.Groups(g.Namespace)))
}

// checkSpec normalizes and checks the group's spec, with everything that it names. If
// was is not nil, only what changed is checked: a pool that is down now does not keep
// the group from being changed otherwise.
func (o Operations) checkSpec(tx *fsm.Tx, g, was *autoscaling.Group) error {
	autoscaling.NormalizeGroup(&g.GroupSpec)
	if err := cmp.Or(autoscaling.ValidateGroup(g.Settings()), checkOverrideOfExclusive(g)); err != nil {
		return err
	}
	if err := o.checkHostGroup(tx, g, was); err != nil {
		return err
	}
	old := &autoscaling.GroupSpec{}
	if was != nil {
		old = &was.GroupSpec
	}
	if err := cmp.Or(o.checkCanHold(&g.GroupSpec, old), o.checkKeepsLatencyRule(tx.Reader, g, old)); err != nil {
		return err
	}
	if err := o.checkRouting(tx, g, old); err != nil {
		return err
	}
	var v *autoscaling.ConfigurationVersion
	if g.Configuration.ID != "" {
		if c, err := FindConfiguration(tx.Reader, ConfigurationName{g.Namespace, g.Configuration.ID}); err == nil {
			g.Configuration.ID = c.ID
		}
		if was == nil || g.Configuration.ID != was.Configuration.ID {
			g.BorrowsConfiguration = tx.LimitedToGroups
		}
		if was == nil || g.Configuration != was.Configuration {
			found, problem := o.usableVersion(tx.Reader, g, assess.NamedVersion)
			if problem != nil {
				return problem
			}
			var before *autoscaling.ConfigurationVersion
			if was != nil {
				before, _ = assess.NamedVersion(tx.Reader, was)
			}
			if err := checkAddedSecrets(tx, &found.Template, before); err != nil {
				return err
			}
			if err := o.Ownership.CheckCommand(tx, found, before); err != nil {
				return err
			}
			if err := checkPushedImage(tx.Reader, g.Namespace, &found.Template); err != nil {
				return err
			}
			v = found
		} else {
			v, _ = assess.NamedVersion(tx.Reader, g)
		}
	}
	if err := cmp.Or(checkBecomesExclusive(tx.Reader, g, old), o.checkGroupJobs(tx, g, old)); err != nil {
		return err
	}
	if err := cmp.Or(checkSharedVolumes(tx.Reader, g, old), checkKeepsTasks(tx.Reader, g, old)); err != nil {
		return err
	}
	if err := cmp.Or(o.checkParkMode(g, old, v), o.checkHostVersion(tx.Reader, g, v), checkLaunchLimit(tx.Reader, g, v)); err != nil {
		return err
	}
	if err := o.checkServiceNames(tx, g, old, v); err != nil {
		return err
	}
	if was == nil || attachmentsChanged(g, was) {
		spec := new(*g)
		spec.Kept = nil
		if was != nil && slices.EqualFunc(g.Balancers, was.Balancers, autoscaling.BalancerRef.Equal) {
			keepProgramSettings(tx, was, spec) // a version can be named again without its port
		}
		if problem := assess.CheckAttachments(o.Platform, spec, v); problem != nil {
			return problem
		}
	}
	return o.Ownership.CheckGroup(tx, g, was)
}
