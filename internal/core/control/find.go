package control

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// The Find functions look a resource up by id or uid, for operations and for
// reads. They return NOT_FOUND with the name that was asked for.

// FindConfiguration looks a configuration up.
func FindConfiguration(r fsm.Reader, name ConfigurationName) (*autoscaling.Configuration, error) {
	c := r.ConfigurationByID(name.Namespace, name.ID)
	if c == nil && autoscaling.IsUID(name.ID) {
		c = r.Configuration(autoscaling.UID(name.ID))
	}
	if c == nil || c.Namespace != name.Namespace || c.Deleted {
		return nil, notFound(autoscaling.ConfigurationResource(name.Namespace, name.ID))
	}
	return c, nil
}

// FindGroup looks a group up that is not DELETED.
func FindGroup(r fsm.Reader, name GroupName) (*autoscaling.Group, error) {
	g := r.GroupByID(name.Namespace, name.ID)
	if g == nil && autoscaling.IsUID(name.ID) {
		g = r.Group(autoscaling.UID(name.ID))
	}
	if g == nil || g.Namespace != name.Namespace || g.State == autoscaling.GroupDeleted {
		return nil, notFound(autoscaling.GroupResource(name.Namespace, name.ID))
	}
	return g, nil
}

// FindInstance looks an instance up, with its group. It finds final instances and those
// of deleted groups as well.
func FindInstance(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.Instance, error) {
	if g, i := findInstanceRecord(r, name, instanceID(name.ID)); i != nil {
		return g, i, nil
	}
	return nil, nil, notFound(autoscaling.InstanceResource(name.Namespace, name.Group, autoscaling.InstanceID(name.ID)))
}

// findInstanceRecord returns an instance or a job of the named group, or of a deleted one with that name.
func findInstanceRecord(r fsm.Reader, name ChildName, id autoscaling.InstanceID) (*autoscaling.Group, *autoscaling.Instance) {
	if g, err := FindGroup(r, GroupName{name.Namespace, name.Group}); err == nil {
		if i := r.Instance(g.UID, id); i != nil {
			return g, i
		}
	}
	for g := range r.DeletedGroups(name.Namespace, name.Group) {
		if i := r.Instance(g.UID, id); i != nil {
			return g, i
		}
	}
	return nil, nil
}

// instanceID returns the id of an instance that is named by id or uid.
func instanceID(idOrUID string) autoscaling.InstanceID {
	if autoscaling.InstanceID(idOrUID).IsJob() {
		return "" // no request about instances reaches a job
	}
	if id, ok := autoscaling.InstanceOfUID(autoscaling.UID(idOrUID)); ok {
		return id
	}
	return autoscaling.InstanceID(idOrUID)
}

// FindActivity looks an activity up by number or uid. Its group may be DELETED;
// name.Group may be the id that the group had, or its uid.
func FindActivity(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.Activity, error) {
	id, ok := autoscaling.ParseActivityID(name.ID)
	if !ok {
		id, ok = autoscaling.ActivityOfUID(autoscaling.UID(name.ID))
	}
	if ok {
		a := r.Activity(id)
		if a != nil && a.Namespace == name.Namespace && (a.GroupID == name.Group || string(a.Group) == name.Group) {
			return r.Group(a.Group), a, nil
		}
	}
	return nil, nil, notFound(autoscaling.GroupResource(name.Namespace, name.Group) + "/activities/" + name.ID)
}

func notFound(resource string) error {
	err := autoscaling.Errorf(autoscaling.NotFound, "%s", describe(resource, "does not exist"))
	err.Resource = resource
	return err
}

// collections are the collections in resource names, with what they contain.
var collections = map[string]string{
	"configurations": "configuration", "groups": "group", "instances": "instance", "activities": "activity", "rules": "rule",
	"alarmTasks": "alarm task", "scheduledTasks": "scheduled task", "lifecycleHooks": "lifecycle hook",
	"notifications": "notification", "notificationTargets": "notification target", "secrets": "secret",
	"metricSources": "metric source",
}

// describe returns a sentence about a resource, such as "rule add-two of group web does not
// exist in namespace default".
func describe(resource, what string) string {
	parts := strings.Split(resource, "/")
	if parts[0] == "tokens" {
		return "token " + parts[1] + " " + what
	}
	if parts[0] == "hosts" && len(parts) == 3 {
		return "host " + parts[2] + " of provider " + parts[1] + " " + what
	}
	if len(parts) == 2 && parts[0] == "namespaces" {
		return "namespace " + parts[1] + " " + what
	}
	if len(parts) < 4 || len(parts)%2 != 0 || collections[parts[len(parts)-2]] == "" {
		return resource + " " + what
	}
	name := collections[parts[len(parts)-2]] + " " + parts[len(parts)-1]
	if len(parts) == 6 {
		name += " of group " + parts[3]
	}
	return name + " " + what + " in namespace " + parts[1]
}
