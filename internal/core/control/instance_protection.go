package control

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// SetInstanceProtectionRequest asks to protect instances from scale-in, or to end that.
type SetInstanceProtectionRequest struct {
	Caller
	Group     GroupName
	Instances []string // ids or uids
	Protected bool
	// ExpireAfter is how long the protection lasts; nil: until it is ended.
	ExpireAfter *time.Duration
	// BySelf is set if the caller is the instance that the request names.
	BySelf bool
}

// SetInstanceProtection returns the instances in the order of the request. An instance
// that is leaving cannot be protected.
//
// An instance changes only its own protection. Other callers replace the one that others set, and end both.
func (o Operations) SetInstanceProtection(tx *fsm.Tx, req SetInstanceProtectionRequest) ([]*autoscaling.Instance, error) {
	g, err := changeableGroup(tx, req.Group)
	if err != nil {
		return nil, err
	}
	until, err := protectionEnd(tx, req)
	if err != nil {
		return nil, err
	}
	instances, err := findNamedInstances(tx, g, req.Instances, MaxNamed)
	if err != nil {
		return nil, err
	}
	var replaced map[autoscaling.InstanceID]bool
	if until != 0 {
		replaced = replace.ReplacedDespiteProtection(tx.Reader, g.UID)
	}
	for n, i := range instances {
		startsTask := until != 0 && i.NextProtectionExpiry() == autoscaling.Never
		switch {
		case !assess.IsStaying(i), i.Warm:
			return nil, wrongState(g, i)
		case startsTask && o.IsWindingDown():
			return nil, instanceError(g, i, autoscaling.WrongState, "ends with this node, and should take no further task")
		case startsTask && replaced[i.ID]:
			return nil, instanceError(g, i, autoscaling.WrongState, "is being replaced, and leaves when its replacement is in service")
		case startsTask && replace.IsNextToLeave(tx.Reader, g, i, tx.Now()):
			return nil, instanceError(g, i, autoscaling.WrongState, "is about to be replaced, and should take no further task")
		case startsTask && replace.StopsForVolumes(tx.Reader, g, i):
			return nil, instanceError(g, i, autoscaling.WrongState, "stops for a backup, a move or a restore, and should take no task")
		case until != 0 && !startsTask && disruption.NewDecider(tx.Reader, g, tx.Now(), nil).IsPastRenewals(i):
			return nil, instanceError(g, i, autoscaling.WrongState,
				"has been due to leave for 48 hours, and leaves when its present protection ends")
		case req.BySelf && !req.Protected && i.IsProtectedByOthers() && i.SelfProtectedUntil == 0:
			return nil, instanceError(g, i, autoscaling.PermissionDenied, "did not set its protection, and cannot end it")
		case req.BySelf:
			instances[n] = setOwnProtection(tx, i, until)
		default:
			instances[n] = setProtection(tx, i, req, until)
		}
	}
	return instances, nil
}

// protectionEnd returns when the requested protection expires; 0: never, or none is requested.
func protectionEnd(tx *fsm.Tx, req SetInstanceProtectionRequest) (autoscaling.Time, error) {
	if req.ExpireAfter == nil {
		if req.BySelf && req.Protected {
			return 0, autoscaling.FieldErrorf("expire_after", "is required when an instance protects itself")
		}
		return 0, nil
	}
	if err := autoscaling.ValidateProtection(req.Protected, *req.ExpireAfter); err != nil {
		return 0, err
	}
	return tx.Now().Add(*req.ExpireAfter), nil
}

// setOwnProtection protects the instance until a time, or ends its own protection if that is 0. Workers do so for every
// job, so there is no event.
func setOwnProtection(tx *fsm.Tx, was *autoscaling.Instance, until autoscaling.Time) *autoscaling.Instance {
	return tx.ChangeInstance(was.Group, was.ID, func(i *autoscaling.Instance) bool {
		if until == 0 {
			i.UnprotectSelf()
		} else {
			lifecycle.RecordLateTask(tx, i)
			i.ProtectSelf(until)
		}
		return until != was.SelfProtectedUntil
	})
}

// setProtection carries out the request of another caller. Extending a protection that expires is no event.
func setProtection(tx *fsm.Tx, was *autoscaling.Instance, req SetInstanceProtectionRequest, until autoscaling.Time) *autoscaling.Instance {
	i, message := *was, note.Note("")
	switch {
	case !req.Protected && !was.Protected, req.Protected && was.IsProtectedByOthers() && until == was.ProtectedUntil:
		return was
	case !req.Protected:
		i.Unprotect()
		if was.ProtectionEnd() == 0 || i.AllowProtectionEvent(tx.Now()) {
			message = note.Unprotected(req.name())
		}
	case until == 0:
		i.Protect(until)
		message = note.Protected(req.name())
	default:
		lifecycle.RecordLateTask(tx, &i)
		i.Protect(until)
		if (was.ProtectedUntil == 0 || until < was.ProtectedUntil) && i.AllowProtectionEvent(tx.Now()) {
			message = note.ProtectedUntil(req.name(), until)
		}
	}
	tx.PutInstance(&i)
	if message != "" {
		tx.Emit(lifecycle.InstanceEvent(tx, &i, autoscaling.EventInstanceProtection, message))
	}
	return &i
}

func wrongState(g *autoscaling.Group, i *autoscaling.Instance) error {
	err := autoscaling.Refusal(autoscaling.WrongState, describeWrongState(i))
	err.Resource = autoscaling.InstanceResource(g.Namespace, g.ID, i.ID)
	return err
}

func instanceError(g *autoscaling.Group, i *autoscaling.Instance, reason autoscaling.Reason, problem string) error {
	err := autoscaling.Errorf(reason, "instance %s %s", i.ID, problem)
	err.Resource = autoscaling.InstanceResource(g.Namespace, g.ID, i.ID)
	return err
}
