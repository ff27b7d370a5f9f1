package autoscaling

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// NormalizeGroup brings a spec into the form in which it is stored: sets are
// sorted, and fields that must not be empty get their defaults.
func NormalizeGroup(g *GroupSpec) {
	g.KeepUnknown = g.KeepUnknown || g.Exclusive
	g.Suspended = SortProcesses(g.Suspended)
	g.Balancers = normalizeHostnames(g.Balancers)
	if len(g.Zones) == 0 {
		g.Zones = []Zone{{Name: DefaultZone}}
	}
	if len(g.HealthCheck.Types) == 0 {
		g.HealthCheck.Types = []HealthType{HealthProvider}
	}
	if g.Maintenance == (Maintenance{}) {
		g.Maintenance = DefaultGroupSpec().Maintenance
	}
	if g.HostGroup != nil {
		g.Maintenance = HostMaintenance()
	}
}

// SortProcesses returns the set in the order in which it is stored, without
// duplicates. An empty set is nil.
func SortProcesses(processes []Process) []Process {
	if len(processes) == 0 {
		return nil
	}
	sorted := slices.Clone(processes)
	slices.Sort(sorted)
	return slices.Compact(sorted)
}

// ValidateGroup checks the settings of a group. Package control checks that
// desired lies within the bounds.
func ValidateGroup(g *GroupSpec) error {
	if err := first(ValidateSizes(g.Min, g.Desired, g.Max),
		checkOneOf("desired_mode", g.DesiredMode, DesiredMaintained, DesiredFollows),
		checkRange("configuration.version", g.Configuration.Version, 0, 1<<30),
		checkZones(g.Zones),
		checkOneOf("zone_policy", g.ZonePolicy, ZoneBalanced, ZonePriority),
		checkRange("default_cooldown", g.DefaultCooldown, 0, maxDuration),
		checkOneOf("cooldown_scope", g.CooldownScope, CooldownAlarms, CooldownAll),
		checkRange("default_warmup", g.DefaultWarmup, 0, maxDuration),
		checkHealth(&g.HealthCheck),
		checkCount("termination_policies", len(g.TerminationPolicies), 8),
		checkUnique("termination_policies", g.TerminationPolicies, func(p TerminationRule) TerminationRule { return p }),
		checkBalancers(g.Balancers),
		checkLists(g.AccessLists),
		checkRange("launch_timeout", g.LaunchTimeout, time.Second, maxDuration),
		checkRange("launch_failure_limit", g.LaunchFailureLimit, 1, 1000),
		ValidateProcesses("suspended_processes", g.Suspended),
		checkOneOf("deletion_protection", g.DeletionProtection, ProtectionNone, ProtectionForceOnly, ProtectionAll),
		checkCount("propagated_labels", len(g.PropagatedLabels), 64),
		checkMaintenance(g.Maintenance),
		checkHostGroup(g),
		ValidateExclusive(g),
		checkBackup(g),
		checkBusyCheck(g),
		checkSingleUse(g),
		checkLaunchLimit(g),
		checkMemoryReservation(g),
		checkPreDeploy(g),
		checkLifetime(g.MaxInstanceLifetime),
		Within("maintenance_window", checkMaintenanceWindow(g)),
		checkUptime(g),
		checkRebalanceDelay(g.RebalanceDelay),
		checkRollout(g.Rollout),
		checkWarmPool(g.WarmPool),
		checkScaleToZero(g.ScaleToZero),
		checkServiceNames(g),
	); err != nil {
		return err
	}
	for n, p := range g.TerminationPolicies {
		if err := checkOneOf(entry("termination_policies", n), p, TerminateDefault, TerminateOldestInstance, TerminateNewestInstance,
			TerminateOldestConfiguration, TerminateLeastBusy, TerminateRandomSeeded, TerminateClosestToNextHour); err != nil {
			return err
		}
	}
	return nil
}

// ValidateSizes checks the range of each size and that min is not above max.
func ValidateSizes(low, desired, high int32) error {
	if err := first(
		checkRange("min_size", low, 0, MaxSize),
		checkRange("max_size", high, 0, MaxSize),
		checkRange("desired_capacity", desired, 0, MaxSize),
	); err != nil {
		return err
	}
	if low > high {
		return FieldErrorf("min_size", "%d is above max_size %d", low, high)
	}
	return nil
}

// ValidateProcesses checks that each process exists.
func ValidateProcesses(field string, processes []Process) error {
	for n, p := range processes {
		if err := checkOneOf(entry(field, n), p, ProcessLaunch, ProcessTerminate, ProcessHealthCheck, ProcessReplaceUnhealthy,
			ProcessAlarm, ProcessScheduled, ProcessLoadBalancer, ProcessZoneRebalance, ProcessRefresh); err != nil {
			return err
		}
	}
	return nil
}

// checkMaintenance accepts 0 for both percentages: the defaults apply.
func checkMaintenance(m Maintenance) error {
	if m == (Maintenance{}) {
		return nil
	}
	if err := first(
		checkRange("maintenance.min_healthy_percent", m.MinHealthyPercent, 0, 100),
		checkRange("maintenance.max_healthy_percent", m.MaxHealthyPercent, 100, 200),
	); err != nil {
		return err
	}
	if d := m.MaxHealthyPercent - m.MinHealthyPercent; d > 100 {
		return FieldErrorf("maintenance.max_healthy_percent", "%d is %d above min_healthy_percent; the difference must be at most 100",
			m.MaxHealthyPercent, d)
	}
	return nil
}

// checkLifetime accepts 0: the lifetime is unlimited.
func checkLifetime(d time.Duration) error {
	if d == 0 {
		return nil
	}
	return checkRange("max_instance_lifetime", d, MinInstanceLifetime, MaxInstanceLifetime)
}

// maxMinUptime is the upper limit of min_uptime.
const maxMinUptime = time.Hour

func checkUptime(g *GroupSpec) error {
	if g.MinUptime == nil {
		return nil
	}
	if d := *g.MinUptime; d >= g.LaunchTimeout {
		return FieldErrorf("min_uptime", "%s must be below launch_timeout (%s)", d, g.LaunchTimeout)
	}
	return checkRange("min_uptime", *g.MinUptime, 0, maxMinUptime)
}

// maxRebalanceDelay is the upper limit of rebalance_delay.
const maxRebalanceDelay = 24 * time.Hour

func checkRebalanceDelay(d *time.Duration) error {
	if d == nil {
		return nil
	}
	return checkRange("rebalance_delay", *d, 0, maxRebalanceDelay)
}

func checkZones(zones []Zone) error {
	if err := first(
		checkCount("zones", len(zones), 32),
		checkUnique("zones", zones, func(z Zone) string { return z.Name }),
	); err != nil {
		return err
	}
	for n, z := range zones {
		if err := first(
			checkLength(entry("zones", n)+".zone", z.Name, 1, 63),
			checkLength(entry("zones", n)+".network", z.Network, 0, 255),
		); err != nil {
			return err
		}
	}
	return nil
}

// zoneName is permissive, since providers name the zones: letters and digits of
// any script, with some punctuation and spaces between them. Characters with a
// meaning in a path or a line of a file are excluded.
var zoneName = regexp.MustCompile(`^[\p{L}\p{N}]([\p{L}\p{M}\p{N}._: -]*[\p{L}\p{M}\p{N}])?$`)

// GroupWarnings returns the settings of a valid group that have no effect or are probably mistakes.
func GroupWarnings(g *GroupSpec) (warnings []string) {
	if h := g.HealthCheck; h.Probe != nil && !slices.Contains(h.Types, HealthProbe) {
		warnings = append(warnings, "health_check.probe does not run unless health_check.types contains PROBE")
	}
	if n := slices.IndexFunc(g.Zones, func(z Zone) bool { return !zoneName.MatchString(z.Name) }); n >= 0 {
		warnings = append(warnings, fmt.Sprintf("%q is taken as the name of one zone; names usually have only letters and digits, "+
			"and spaces and . _ : - between them", g.Zones[n].Name))
	}
	if g.MaxConnections > 0 && len(g.ServiceNames) == 0 {
		warnings = append(warnings, "max_connections has no effect without service_names, whose relays count the connections")
	}
	if mayHideFailure(g.BackupOrDefault().Dump) {
		warnings = append(warnings, "backup.dump has a `|`, and a dump that fails before a pipe's last command is saved as a good one: "+
			"start the script with `set -o pipefail;`, or drop the pipe, since the repository compresses by itself")
	}
	return append(warnings, idleWarnings(g)...)
}

func checkHealth(h *HealthCheck) error {
	for n, t := range h.Types {
		if err := checkOneOf(entry("health_check.types", n), t, HealthProvider, HealthBalancer, HealthProbe); err != nil {
			return err
		}
	}
	if err := first(
		checkUnique("health_check.types", h.Types, func(t HealthType) HealthType { return t }),
		checkRange("health_check.grace_period", h.GracePeriod, 0, maxDuration),
		checkRange("health_check.storm_threshold", h.StormThreshold, 1, 100),
	); err != nil {
		return err
	}
	if h.Probe == nil {
		if slices.Contains(h.Types, HealthProbe) {
			return FieldErrorf("health_check.probe", "is required for the health check type PROBE")
		}
		return nil
	}
	return checkProbe("health_check.probe", h.Probe)
}

func checkProbe(field string, p *Probe) error {
	if p.HTTPPath != "" && !strings.HasPrefix(p.HTTPPath, "/") {
		return FieldErrorf(field+".http", "%q must begin with /", p.HTTPPath)
	}
	return first(
		checkLength(field+".http", p.HTTPPath, 0, 1024),
		checkRange(field+".port", p.Port, 0, 65535),
		checkRange(field+".interval", p.Interval, time.Second, time.Hour),
		checkRange(field+".timeout", p.Timeout, 100*time.Millisecond, 300*time.Second),
		checkRange(field+".unhealthy_threshold", p.UnhealthyThreshold, 1, 100),
		checkRange(field+".healthy_threshold", p.HealthyThreshold, 1, 100),
	)
}

func checkBalancers(balancers []BalancerRef) error {
	if err := first(
		checkCount("balancers", len(balancers), 50),
		// An instance is one target per port of a pool: a duplicate would count twice.
		checkUnique("balancers", balancers, func(b BalancerRef) string {
			return fmt.Sprintf("pool %s of %s with port %d", b.Pool, b.Provider, b.Port)
		}),
	); err != nil {
		return err
	}
	for n, b := range balancers {
		at := entry("balancers", n)
		if err := first(
			checkLength(at+".provider", b.Provider, 1, 63),
			checkLength(at+".pool", b.Pool, 1, 255),
			checkRange(at+".port", b.Port, 0, 65535),
			checkRange(at+".weight", b.Weight, 0, 256),
			checkRange(at+".drain_timeout", b.DrainTimeout, 0, time.Hour),
			checkRange(at+".slow_start", b.SlowStart, 0, time.Hour),
			checkQueue(at, b),
			checkRouting(at, b, balancers),
		); err != nil {
			return err
		}
	}
	return nil
}

func checkLists(lists []AccessListRef) error {
	if err := first(
		checkCount("access_lists", len(lists), 50),
		checkUnique("access_lists", lists, func(l AccessListRef) string { return "list " + l.List + " of " + l.Provider }),
	); err != nil {
		return err
	}
	for n, l := range lists {
		at := entry("access_lists", n)
		if err := first(checkLength(at+".provider", l.Provider, 1, 63), checkLength(at+".list", l.List, 1, 255)); err != nil {
			return err
		}
	}
	return nil
}
