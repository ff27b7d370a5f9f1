package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// groupFlagSections divide the flags of group create and group update. Each begins with those that most groups need.
var groupFlagSections = []struct{ title, flags string }{
	{"Size", "min max desired desired-mode"},
	{"Launches", "configuration hook launch-timeout min-uptime launch-failure-limit max-launches-per-hour max-instance-lifetime"},
	{"Traffic", "balancer service-name access-list max-connections"},
	{"Scaling", "cooldown cooldown-scope warmup termination-policy attached-last new-instances-protected paused suspended-process"},
	{"Health", "health-check grace-period probe-http probe-tcp probe-port probe-interval probe-timeout probe-healthy-threshold " +
		"probe-unhealthy-threshold storm-threshold keep-failing keep-protected-unhealthy replace-unknown failover"},
	{"Deploys", "on-change pre-deploy pre-deploy-timeout canaries checkpoint checkpoint-delay require-approval bake-time " +
		"min-healthy-percent max-healthy-percent auto-rollback max-error-percent max-latency-factor watch-group rollout-probe-path"},
	{"Workers", "busy-command busy-http busy-port busy-metric max-busy-time replace-silent single-use"},
	{"Warm pool and scale to zero", "warm-pool-size warm-pool-mode warm-pool-reuse idle-time hold-timeout quiet-path"},
	{"Zones and hosts", "zone zone-policy zone-rebalance rebalance-delay placement anti-affinity memory-reservation-mib host-namespace"},
	{"Maintenance window", "maintenance-window maintenance-duration maintenance-time-zone"},
	{"Volumes", "exclusive allow-jobs shared-volume"},
}

// DividedFlags returns the help of a command's own flags under titles, or "" if the command lists them by the alphabet.
func DividedFlags(c *cobra.Command) string {
	if path := c.CommandPath(); path != "asctl group create" && path != "asctl group update" {
		return ""
	}
	left := map[string]*pflag.Flag{}
	var all []string
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		left[f.Name] = f
		all = append(all, f.Name)
	})
	var parts []string
	add := func(title string, names []string) {
		section := &pflag.FlagSet{}
		for _, name := range names {
			if f := left[name]; f != nil {
				section.AddFlag(f)
				delete(left, name)
			}
		}
		parts = append(parts, title+":\n"+section.FlagUsagesWrapped(120))
	}
	for _, s := range groupFlagSections {
		add(s.title, strings.Fields(s.flags))
	}
	add("Other flags", all)
	return strings.Join(parts, "\n")
}

// divideFlags lets the help of all commands use DividedFlags.
func divideFlags(root *cobra.Command) {
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		if text := DividedFlags(c); text != "" {
			const undivided = "Flags:\n{{.LocalFlags.FlagUsagesWrapped 120"
			c.SetUsageTemplate(strings.Replace(root.UsageTemplate(), undivided, fmt.Sprintf("{{%q", text), 1))
		}
		return usage(c)
	})
}
