package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// actionAddress names lifecycle actions of a group: the one with a token, the one of an
// instance in a hook, or those of all instances in a hook that an activity moves.
type actionAddress struct {
	Group    GroupName
	Token    string
	Instance string // id or uid
	Hook     string // id or uid
	Activity string // number or uid
}

// addressedWait is an open wait of an instance.
type addressedWait struct {
	instance *autoscaling.Instance
	wait     int
}

// find looks the open waits up. Only an address with an activity makes it look at more
// than one instance.
func (a actionAddress) find(tx *fsm.Tx) (*autoscaling.Group, []addressedWait, error) {
	g, err := FindGroup(tx.Reader, a.Group)
	if err != nil {
		return nil, nil, err
	}
	var found []addressedWait
	switch {
	case a.Token != "":
		found, err = a.byToken(tx, g)
	case a.Hook == "":
		err = autoscaling.FieldErrorf("token", "name the action by token, by instance and hook, or by activity and hook")
	case a.Instance != "" && a.Activity == "":
		found, err = a.byInstance(tx, g)
	case a.Activity != "" && a.Instance == "":
		found, err = a.byActivity(tx, g)
	default:
		err = autoscaling.FieldErrorf("hook", "name the action by token, by instance and hook, or by activity and hook")
	}
	return g, found, err
}

func (a actionAddress) byToken(tx *fsm.Tx, g *autoscaling.Group) ([]addressedWait, error) {
	token := autoscaling.UID(a.Token)
	id, ok := autoscaling.InstanceOfToken(token)
	if !ok {
		return nil, autoscaling.FieldErrorf("token", "%q is not a token of a lifecycle action", a.Token)
	}
	if a.Instance != "" && instanceID(a.Instance) != id {
		return nil, autoscaling.FieldErrorf("token", "it is a token of instance %s, not of %s", id, a.Instance)
	}
	i := tx.Instance(g.UID, id)
	if i == nil {
		if tx.FindInstance(id) != nil {
			return nil, actionNotFound(g, "token %s is that of an instance of another group", token)
		}
		return nil, actionNotFound(g, "token %s was not given out in group %s, or its instance is forgotten", token, g.ID)
	}
	for n := range i.Waits {
		if i.Waits[n].Token == token {
			return openWait(tx, i, n)
		}
	}
	return nil, actionNotFound(g,
		"token %s was not given out, or is that of an earlier transition of instance %s, which is %s", token, i.ID, i.State)
}

func (a actionAddress) byInstance(tx *fsm.Tx, g *autoscaling.Group) ([]addressedWait, error) {
	i := tx.Instance(g.UID, instanceID(a.Instance))
	if i == nil {
		return nil, notFound(autoscaling.InstanceResource(g.Namespace, g.ID, autoscaling.InstanceID(a.Instance)))
	}
	hook, known := a.hookID(tx, g)
	for n := range i.Waits {
		if i.Waits[n].Hook == hook {
			return openWait(tx, i, n)
		}
	}
	if !known {
		return nil, notFound(autoscaling.LifecycleHookResource(g.Namespace, g.ID, a.Hook))
	}
	return nil, autoscaling.Errorf(autoscaling.WrongState, "instance %s is %s and does not wait in hook %s", i.ID, i.State, hook)
}

func (a actionAddress) byActivity(tx *fsm.Tx, g *autoscaling.Group) ([]addressedWait, error) {
	_, activity, err := FindActivity(tx.Reader, ChildName{g.Namespace, g.ID, a.Activity})
	if err != nil {
		return nil, err
	}
	hook, known := a.hookID(tx, g)
	var found []addressedWait
	for i := range tx.Instances(g.UID) {
		if i.Step != autoscaling.StepHooks || assess.ActivityOf(i) != activity.ID {
			continue
		}
		for n := range i.Waits {
			if w := &i.Waits[n]; w.Hook == hook && w.Open() && tx.Now() < w.Deadline {
				found = append(found, addressedWait{i, n})
			}
		}
	}
	switch {
	case len(found) > 0:
		return found, nil
	case !known:
		return nil, notFound(autoscaling.LifecycleHookResource(g.Namespace, g.ID, a.Hook))
	}
	return nil, autoscaling.Errorf(autoscaling.WrongState, "no instance of activity %d (%s %s) waits in hook %s",
		activity.ID, activity.Kind, activity.Status, hook)
}

// hookID returns the id of the named hook, and whether the hook exists: instances may
// still wait in one that is deleted.
func (a actionAddress) hookID(tx *fsm.Tx, g *autoscaling.Group) (string, bool) {
	if _, h, err := FindLifecycleHook(tx.Reader, ChildName{g.Namespace, g.ID, a.Hook}); err == nil {
		return h.ID, true
	}
	return a.Hook, false
}

// openWait returns the wait, or an error that describes how it ended. A wait ends when its
// deadline passes, even if the service has not acted on that yet.
func openWait(tx *fsm.Tx, i *autoscaling.Instance, n int) ([]addressedWait, error) {
	w := &i.Waits[n]
	switch {
	case !w.Open():
		return nil, autoscaling.Errorf(autoscaling.WrongState, "hook %s of instance %s %s", w.Hook, i.ID,
			assess.DescribeEndedWait(w))
	case tx.Now() >= w.Deadline:
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"hook %s of instance %s expired at %s: its default result, %s, holds", w.Hook, i.ID, w.Deadline, w.DefaultResult)
	}
	return []addressedWait{{i, n}}, nil
}

func actionNotFound(g *autoscaling.Group, format string, args ...any) error {
	err := autoscaling.Errorf(autoscaling.NotFound, format, args...)
	err.Resource = groupResource(g)
	return err
}
