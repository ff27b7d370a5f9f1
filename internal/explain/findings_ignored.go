package explain

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// KindNotInEffect is the finding for a member that a dialect keeps without effect, although its sender may rely on it.
const KindNotInEffect = "SETTING_NOT_IN_EFFECT"

// harms has those members of groups, configurations and rules. A pattern matches NAME=VALUE, with the value as fmt prints it.
var harms = []struct {
	pattern     *regexp.Regexp
	severity    Severity
	consequence string
}{
	{regexp.MustCompile(`^SecurityGroup|^NetworkInterfaces=.*Groups:`), Warning,
		"only the firewalls of their hosts protect the instances"},
	{regexp.MustCompile(`\.Encrypted=true$`), Notice, "disks are encrypted only if those of their hosts are"},
	{regexp.MustCompile(`(\.Ebs\.DeleteOnTermination|^DeleteVolume)=false$`), Warning, "disks are deleted with their machine"},
	{regexp.MustCompile(`^(IamInstanceProfile|RamRoleName|IamAgencyName)=`), Notice, "instances get no credentials of a cloud"},
	{regexp.MustCompile(`^(KeyName|KeyPairName)=`), Notice, "no SSH key is put on the instances"},
	{regexp.MustCompile(`^LoadBalancerWeight=`), Notice, "instances have the weight of the group's balancer"},
	{regexp.MustCompile(`\.MaxCapacityBreachBehavior=IncreaseMaxCapacity$`), Warning, "a forecast never takes the group beyond its max size"},
}

// ignoredSettings adds the members without effect that can do harm.
func (f *finder) ignoredSettings(g *autoscaling.Group) {
	add := func(owner, member string, found Finding) {
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		found.Kind, found.Resource, found.Group = KindNotInEffect, name, name
		found.Problem = fmt.Sprintf("%s of %s has no effect", member, owner)
		f.add(found)
	}
	check := func(owner string, kept map[string]string) {
		for _, member := range slices.Sorted(maps.Keys(kept)) {
			for _, h := range harms {
				if h.pattern.MatchString(member + "=" + kept[member]) {
					add(owner, member, Finding{Severity: h.severity, Next: h.consequence})
				}
			}
		}
	}
	check("the group", keptMembers(g.DialectFields))
	if v := assess.ConfigurationOf(f.Reader, g); v != nil {
		check("the group's configuration", keptMembers(v.DialectFields))
	}
	for rule := range f.Rules(g.UID) {
		check("rule "+rule.ID, keptMembers(rule.DialectFields))
		const member = "EstimatedInstanceWarmup"
		seconds, _ := strconv.Atoi(keptMembers(rule.DialectFields)[member]) // 0: not sent
		if sent := time.Duration(seconds) * time.Second; sent > assess.Warmup(g) {
			add("rule "+rule.ID, member, Finding{
				Severity: Warning, Next: fmt.Sprintf("the rule reads new instances after %s", assess.Warmup(g)),
				Command: asctl(g.Namespace, "group", "update", g.ID, "--warmup", sent.String()),
			})
		}
	}
}

// keptMembers returns the members that dialects list as without effect.
func keptMembers(dialectFields map[string]string) map[string]string {
	members := map[string]string{}
	for _, text := range dialectFields {
		var entry struct{ Kept map[string]any }
		_ = json.Unmarshal([]byte(text), &entry) // callers of v1 may write any JSON
		for name, value := range entry.Kept {
			members[name] = fmt.Sprint(value)
		}
	}
	return members
}
