package placement

import "github.com/asctl/as/internal/autoscaling"

// tenants counts the instances that stay on a host: those of the group and all others.
type tenants struct{ own, others int64 }

// tenantsByHost is empty if hosts do not matter for the choice of victims.
func (r VictimRules) tenantsByHost(live []*autoscaling.Instance) map[string]*tenants {
	hosts := map[string]*tenants{}
	for _, i := range live {
		if r.Staying == nil || r.Group.Pack || i.Host == "" || i.State.LeavingForGood() {
			continue
		}
		if hosts[i.Host] == nil {
			hosts[i.Host] = &tenants{others: r.Staying(i.Provider, i.Host)}
		}
		hosts[i.Host].own++
		hosts[i.Host].others--
	}
	return hosts
}

// hostsDecide reports whether the use of their hosts decides between the candidates of two equal zones. With the
// default policy it precedes their age: the newest instance went to the most used host, and would always stay.
func (r VictimRules) hostsDecide(a, b victim) bool {
	policies := r.Group.TerminationPolicies
	isDefault := len(policies) == 0 || policies[0] == autoscaling.TerminateDefault
	sameVersion := a.keys[0] == b.keys[0]
	clientsDecide := isDefault && r.countsClients() && a.keys[1] != b.keys[1]
	return isDefault && !clientsDecide && sameVersion && a.host.others != b.host.others
}
