package ess

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// kind is a kind of resource. Its ids are the prefix and the native id; those of a group's children have "GROUP." between.
type kind struct {
	word, prefix, collection string
	inGroup                  bool
}

var (
	groups         = kind{"ScalingGroup", "asg-", "groups", false}
	configurations = kind{"ScalingConfiguration", "asc-", "configurations", false}
	rules          = kind{"ScalingRule", "asr-", "rules", true}
	hooks          = kind{"LifecycleHook", "ash-", "lifecycleHooks", true}
	tasks          = kind{"ScheduledTask", "sst-", "scheduledTasks", true}
	alarms         = kind{"AlarmTask", "alm-", "alarmTasks", true}
	activities     = kind{"ScalingActivity", "asa-", "activities", true}
	instances      = kind{"Instance", "", "instances", false}

	kinds = []kind{groups, configurations, rules, hooks, tasks, alarms, activities, instances}
)

// kindIn returns the kind of a native name, or the zero kind.
func kindIn(name string) kind {
	parts := strings.Split(name, "/")
	for _, k := range kinds {
		if len(parts) > 1 && parts[len(parts)-2] == k.collection {
			return k
		}
	}
	return kind{}
}

// idOf returns the id for a full native name, and "" for "".
func idOf(name string) string {
	k, id := kindIn(name), dialects.LastID(name)
	if k.inGroup {
		id = dialects.LastID(dialects.GroupOf(name)) + "." + id
	}
	return k.prefix + id
}

// groupID returns the id of the group in a full native name.
func groupID(name string) string { return idOf(dialects.GroupOf(name)) }

var nativeID = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// parse returns the native ids within an id. Those of a malformed id are "0", which no resource has.
func (k kind) parse(id string) (group, own string, ok bool) {
	own, ok = strings.CutPrefix(id, k.prefix)
	if k.inGroup {
		group, own, _ = strings.Cut(own, ".")
		ok = ok && autoscaling.ValidID(group) && !autoscaling.IsUID(group)
	}
	if !ok || !nativeID.MatchString(own) || autoscaling.IsUID(own) {
		return "0", "0", false
	}
	return group, own, true
}

// name returns the full native name for an id.
func (k kind) name(c *call, id string) string {
	group, own, _ := k.parse(id)
	switch {
	case k == instances:
		return c.Group("-") + "/instances/" + own
	case k.inGroup:
		return c.Group(group) + "/" + k.collection + "/" + own
	}
	return c.Namespace() + "/" + k.collection + "/" + own
}

func (k kind) notFound(member, id string) *dialects.Error {
	return dialects.Errorf(autoscaling.NotFound, "%s %.200q was not found", member, id).WithCode("Invalid" + k.word + "Id.NotFound")
}

// checkIDs refuses malformed ids, so that the error has the id as it was sent.
func checkIDs(members dialects.Members) error {
	for _, member := range slices.Sorted(maps.Keys(members)) {
		id, _ := members[member].(string)
		for _, k := range kinds {
			if id == "" || !strings.EqualFold(strings.TrimPrefix(member, "Active"), k.word+"Id") {
				continue
			}
			if _, _, ok := k.parse(id); !ok {
				return k.notFound(member, id)
			}
		}
	}
	return nil
}

// ari returns the ARI for the full name of a rule.
func ari(c *call, rule string) string {
	return "ari:acs:ess:" + c.Region + ":" + dialects.Account + ":scalingrule/" + idOf(rule)
}

const codeNoARI = "InvalidScalingRuleAri.NotFound"

// ruleOfARI returns the full name of the rule in an ARI, whatever its region and account.
func ruleOfARI(c *call, member, ari string) (string, error) {
	head, id, _ := strings.Cut(ari, ":scalingrule/")
	if _, _, ok := rules.parse(id); !ok || !strings.HasPrefix(head, "ari:acs:ess:") {
		return "", rules.notFound(member, ari).WithCode(codeNoARI)
	}
	return rules.name(c, id), nil
}

// ruleBeside returns the full name of a rule that a task refers to.
func ruleBeside(task, rule string) string {
	return dialects.GroupOf(task) + "/rules/" + dialects.LastID(rule)
}
