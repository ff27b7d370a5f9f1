package rpc

import (
	"bytes"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/access"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// throughGroup are the methods that the editor of a group may call for its configuration. That depends on the state, so
// their handlers call CheckConfiguration.
var throughGroup = []string{
	pb.ConfigurationService_GetConfiguration_FullMethodName,
	pb.ConfigurationService_ListConfigurationVersions_FullMethodName,
	pb.ConfigurationService_UpdateConfiguration_FullMethodName,
}

// reachesThroughGroup reports whether only a grant for groups may allow the call.
func (c *Call) reachesThroughGroup() bool {
	return slices.Contains(throughGroup, c.Method) && c.decide(c.route.permission, c.Resource) == access.Denied &&
		access.EditsGroupsIn(c.grants, c.Namespace())
}

// acrossGroups are the methods that take the group "-". Their handlers return only what the caller Sees.
var acrossGroups = []string{
	pb.InstanceService_GetInstance_FullMethodName,
	pb.InstanceService_ListInstances_FullMethodName,
	pb.ActivityService_ListActivities_FullMethodName,
	pb.RuleService_ListRules_FullMethodName,
	pb.AlarmTaskService_ListAlarmTasks_FullMethodName,
	pb.ScheduledTaskService_ListScheduledTasks_FullMethodName,
	pb.LifecycleHookService_ListLifecycleHooks_FullMethodName,
	pb.NotificationService_ListNotifications_FullMethodName,
}

// decideAcrossGroups decides a call for the group "-" as a list of the namespace's groups. It denies all other calls.
func (c *Call) decideAcrossGroups() access.Decision {
	namespace, group, _ := strings.Cut(c.Resource, "/groups/")
	if group != "-" && !strings.HasPrefix(group, "-/") || !slices.Contains(acrossGroups, c.Method) {
		return access.Denied
	}
	return c.decide(pb.Permission_LIST, namespace)
}

func (c *Call) edits(group string) bool {
	return c.decide(pb.Permission_EDIT, autoscaling.GroupResource(c.Namespace(), group)) == access.Allowed
}

// May reports whether the caller has a permission for all of a resource. "" is the cluster.
func (c *Call) May(p pb.Permission, resource string) bool {
	return !c.limited || c.decide(p, resource) == access.Allowed
}

// CheckSeesGroup refuses a caller who may not view a group of the call's namespace, whether that exists or not.
func (c *Call) CheckSeesGroup(id string) error {
	if group := autoscaling.GroupResource(c.Namespace(), id); !c.Sees(group) {
		return c.denied(pb.Permission_VIEW, group)
	}
	return nil
}

// Check refuses a caller who lacks a further permission for all of the call's resource.
func (c *Call) Check(p pb.Permission) error {
	if c.May(p, c.Resource) {
		return nil
	}
	return c.denied(p, c.Resource)
}

// Edits implements fsm.Rights.
func (c *Call) Edits(g *autoscaling.Group) bool {
	return c.May(pb.Permission_EDIT, autoscaling.GroupResource(g.Namespace, g.ID))
}

// AdministersAll implements fsm.Rights.
func (c *Call) AdministersAll() bool { return c.May(pb.Permission_ADMINISTER, "") }

// checkHostGroups refuses callers below admin@* every change of what belongs to a host group.
func (c *Call) checkHostGroups(r fsm.Reader, resource string) error {
	if c.AdministersAll() || !control.BelongsToHostGroup(r, resource) {
		return nil
	}
	return control.HostGroupDenial(c.Principal, "change "+resource+", which is part of a host group")
}

// EditsAll implements fsm.Rights.
func (c *Call) EditsAll() bool { return c.May(pb.Permission_EDIT, "") }

// Operates implements fsm.Rights.
func (c *Call) Operates(namespace string) bool {
	return c.May(pb.Permission_OPERATE, autoscaling.NamespaceResource(namespace))
}

func (c *Call) configurationID() string { return c.Resource[strings.LastIndex(c.Resource, "/")+1:] }

// configuration returns the configuration of the call's namespace with the id or uid, or nil. own and foreign report
// whether a group that the caller edits names it, and whether another one does. A borrowed configuration does not count,
// or a grant could reach any by naming it.
func (c *Call) configuration(r fsm.Reader, id string) (found *autoscaling.Configuration, own, foreign bool) {
	found, err := control.FindConfiguration(r, control.ConfigurationName{Namespace: c.Namespace(), ID: id})
	if err != nil {
		return nil, false, false
	}
	for g := range r.GroupsUsing(found.UID) {
		if g.State != autoscaling.GroupDeleted && !g.BorrowsConfiguration {
			own, foreign = own || c.edits(g.ID), foreign || !c.edits(g.ID)
		}
	}
	return found, own, foreign
}

// CheckConfiguration refuses the editor of groups a configuration that none of them names, unless it has the name of one
// and is unused. A change is also refused if another group names it.
func (c *Call) CheckConfiguration(r fsm.Reader, change bool) error {
	if c.decision != access.Own {
		return nil
	}
	id := c.configurationID()
	switch _, own, foreign := c.configuration(r, id); {
	case own && foreign && change:
		return c.outOfScope("change configuration " + id + ", which another group names, too")
	case own, !foreign && c.edits(id):
		return nil
	}
	return c.denied(c.route.permission, c.Resource)
}

// CheckTemplate is CheckConfiguration for a new version. The editor of groups also keeps the provider and its settings,
// which decide what an instance can reach: the nodes' own hosts, or the volumes of others.
func (c *Call) CheckTemplate(r fsm.Reader, t *autoscaling.Template) error {
	if err := c.CheckConfiguration(r, true); err != nil || c.decision != access.Own {
		return err
	}
	if found, _, _ := c.configuration(r, c.configurationID()); found != nil {
		was := &r.ConfigurationVersion(found.UID, found.Latest).Template
		if t.Provider != was.Provider || !bytes.Equal(t.ProviderConfig, was.ProviderConfig) {
			return c.outOfScope("change provider or provider_config")
		}
	}
	return nil
}

// CheckExec refuses the editor of groups an instance whose configuration it may not change.
func (c *Call) CheckExec(r fsm.Reader, i *autoscaling.Instance) error {
	found, own, foreign := c.configuration(r, string(i.Configuration))
	switch {
	case !c.limitedToGroups(), own && !foreign, found != nil && !foreign && c.edits(found.ID):
		return c.checkHostGroups(r, autoscaling.GroupResource(c.Namespace(), string(i.Group)))
	}
	return c.outOfScope("run commands with a configuration that it may not change")
}

// CheckGroupSpec refuses the editor of groups a new host name whose requests another group gets. Package ownership has
// the rules for all callers.
func (c *Call) CheckGroupSpec(r fsm.Reader, was *autoscaling.Group, spec *autoscaling.GroupSpec) error {
	if !c.limited || c.decide(pb.Permission_EDIT, autoscaling.NamespaceResource(c.Namespace())) == access.Allowed {
		return nil
	}
	for _, b := range spec.Balancers {
		for _, name := range b.ClaimedNames() {
			name = autoscaling.NormalHostname(name)
			had := slices.ContainsFunc(was.Balancers, func(old autoscaling.BalancerRef) bool {
				return old.Provider == b.Provider && old.Pool == b.Pool && slices.Contains(old.ClaimedNames(), name)
			})
			if !had && c.othersServe(r, b, name) {
				return c.outOfScope("add the host name " + name + ", whose requests another group gets")
			}
		}
	}
	return nil
}

// othersServe reports whether a group that the caller does not edit, of any namespace, gets requests for the name in b's pool.
func (c *Call) othersServe(r fsm.Reader, b autoscaling.BalancerRef, name string) bool {
	overlaps := func(other string) bool { return autoscaling.HostnamesOverlap(name, other) }
	for g := range r.Groups("") {
		for _, other := range g.Balancers {
			if b.SamePool(other) && (len(other.Hostnames) == 0 || slices.ContainsFunc(other.ClaimedNames(), overlaps)) &&
				c.decide(pb.Permission_EDIT, autoscaling.GroupResource(g.Namespace, g.ID)) != access.Allowed {
				return true
			}
		}
	}
	return false
}

func (c *Call) outOfScope(what string) error {
	err := autoscaling.Errorf(autoscaling.PermissionDenied, "%s may not %s: the scope of its grant is limited to groups; "+
		"an editor of namespace %s may", c.Principal, what, c.Namespace())
	err.Resource, err.Metadata = c.Resource, map[string]string{"permission": pb.Permission_EDIT.String()}
	return err
}
