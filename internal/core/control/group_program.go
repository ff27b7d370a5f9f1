package control

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

const (
	// deployWindow is how long after a write of its configuration a change of a group belongs to the same deploy.
	deployWindow = time.Minute
	// maxKept bounds the versions of a group that have settings of their own.
	maxKept = 20
)

// keepProgramSettings decides which settings each version has after a change of the group or of the version that it
// names. g is the caller's own copy.
func keepProgramSettings(tx *fsm.Tx, was, g *autoscaling.Group) {
	before, after := was.ProgramSettings(), g.ProgramSettings()
	unaffected := len(was.Kept) == 0 && reflect.DeepEqual(before, after)
	named, _ := assess.NamedVersion(tx.Reader, g)
	if unaffected || named == nil {
		g.Kept = nil
		return
	}
	isPinned := g.Configuration.Version != 0
	justWritten := !isPinned && tx.Now() < tx.Configuration(named.Configuration).UpdateTime.Add(deployWindow)
	deploys := justWritten || g.Configuration != was.Configuration || g.Refresh.Advances()
	var kept []autoscaling.KeptSettings
	for _, v := range versionsInUse(tx.Reader, g, named) {
		own := before
		for _, k := range was.Kept {
			if k.Version.Digest == v.Digest {
				own = k.Settings
			}
		}
		change := programChange{was: was, is: g, version: v, named: named, deploys: deploys}
		if own = change.apply(own); !reflect.DeepEqual(own, after) && len(kept) < maxKept {
			kept = append(kept, autoscaling.KeptSettings{Version: assess.RefOf(tx.Reader, v), Settings: own})
		}
	}
	g.Kept = kept
}

// versionsInUse returns the versions that the group may launch or go back to, and then those of its instances.
func versionsInUse(r fsm.Reader, g *autoscaling.Group, named *autoscaling.ConfigurationVersion,
) []*autoscaling.ConfigurationVersion {
	versions := []*autoscaling.ConfigurationVersion{named}
	add := func(configuration autoscaling.UID, version int32) {
		if v := r.ConfigurationVersion(configuration, version); v != nil && !slices.Contains(versions, v) {
			versions = append(versions, v)
		}
	}
	if f := g.Refresh; f != nil {
		add(f.Source.Configuration, f.Source.Version)
		add(f.Target.Configuration, f.Target.Version)
		add(f.EarlierSource.Configuration, f.EarlierSource.Version)
	}
	for i := range r.Instances(g.UID) {
		add(i.Configuration, i.Version)
	}
	return versions
}

// programChange is a change of a group as it concerns one version.
type programChange struct {
	was, is        *autoscaling.Group
	version, named *autoscaling.ConfigurationVersion
	deploys        bool // it comes with the named version
}

// apply returns the settings of the version after the change.
func (c programChange) apply(own autoscaling.ProgramSettings) autoscaling.ProgramSettings {
	was, is := c.was.ProgramSettings(), c.is.ProgramSettings()
	origins := autoscaling.EntryOrigins(c.was.Balancers, c.is.Balancers)
	for n, p := range is.Pools { // a port that was forgotten in the deploy belongs to it, however late it comes
		moved := origins[n] >= 0 && was.Pools[origins[n]].Port != p.Port
		if moved && c.lacksPort(p.Port) {
			c.deploys = true
		}
	}
	for n, from := range origins {
		p := &is.Pools[n]
		if from < 0 || own.Pools[from].Absent {
			p.Absent = c.lacksPort(p.Port)
			continue
		}
		p.Port = settingAfter(c, own.Pools[from].Port, was.Pools[from].Port, p.Port)
		p.HealthPath = settingAfter(c, own.Pools[from].HealthPath, was.Pools[from].HealthPath, p.HealthPath)
		host := settingAfter(c, own.Pools[from].CheckHost, was.Pools[from].CheckHost, p.CheckHost)
		if !c.isNamed() || c.is.Balancers[n].ServesHost(host) { // the named version must pass with a name that visitors use
			p.CheckHost = host
		}
	}
	is.HealthTypes = settingAfter(c, own.HealthTypes, was.HealthTypes, is.HealthTypes)
	is.Probe = settingAfter(c, own.Probe, was.Probe, is.Probe)
	is.GracePeriod = settingAfter(c, own.GracePeriod, was.GracePeriod, is.GracePeriod)
	is.DefaultWarmup = settingAfter(c, own.DefaultWarmup, was.DefaultWarmup, is.DefaultWarmup)
	is.LaunchTimeout = settingAfter(c, own.LaunchTimeout, was.LaunchTimeout, is.LaunchTimeout)
	is.MinUptime = settingAfter(c, own.MinUptime, was.MinUptime, is.MinUptime)
	is.BusyCheck = cmp.Or(settingAfter(c, own.BusyCheck, was.BusyCheck, is.BusyCheck), is.BusyCheck) // any check beats none
	return is
}

func (c programChange) isNamed() bool { return c.version.Digest == c.named.Digest }

// lacksPort reports whether the named version lists the port and this one does not.
func (c programChange) lacksPort(port int32) bool {
	return slices.Contains(c.named.Template.Ports, port) && !slices.Contains(c.version.Template.Ports, port)
}

// settingAfter returns a version's value of a field of the spec that goes from was to is. The named version takes each
// change. Another one takes it outside a deploy, unless it has its own value.
func settingAfter[T any](c programChange, own, was, is T) T {
	meant := c.isNamed() && !reflect.DeepEqual(was, is)
	follows := !c.deploys && reflect.DeepEqual(own, was)
	if meant || follows {
		return is
	}
	return own
}
