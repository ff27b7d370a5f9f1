package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// launcher launches instances one after another. It looks up the common values only once.
type launcher struct {
	tx       *fsm.Tx
	group    *autoscaling.Group
	activity *autoscaling.Activity

	version     *autoscaling.ConfigurationVersion
	balancers   []autoscaling.BalancerAttachment
	accessLists []autoscaling.AccessListAttachment
	specs       []*autoscaling.InstanceSpec // of the instances so far
	canaries    bool

	admit      func(*autoscaling.Instance) bool // whether an instance begins at once; nil: none does
	room       int32                            // capacity that the runaway bound leaves
	quota      int32                            // instances that the namespace's quota leaves
	placements admission.Placements
	// start is the row for which the placements were found, and started the capacity that was launched by it.
	start   admission.Start
	started int32
	// budget is how many more instances may be recorded, and whyNoMore the reason.
	budget    int32
	whyNoMore note.Note
	// unsuitable are the placements that the next launch must not fall back to.
	unsuitable []autoscaling.Placement
}

// prepareLaunch returns nil, and notes why on the activity, when nothing can be
// launched.
func prepareLaunch(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity) *launcher {
	if assess.Suspends(g, autoscaling.ProcessLaunch) {
		AddNote(a, note.LaunchSuspended())
		return nil
	}
	launching := admission.LaunchingFor(g, a)
	if b := admission.BarrierOf(tx.Reader, launching); b != nil {
		AddNote(a, b.Why)
		return nil
	}
	v, problem := assess.ResolveConfiguration(tx.Reader, launching)
	if problem != nil {
		AddNote(a, problem.Note)
		return nil
	}
	a.Configuration, a.Version = v.Configuration, v.Version
	room, waiting := tx.Counts(g.UID).Usage.Room(&g.GroupSpec)
	if waiting {
		AddNote(a, note.LaunchesWait())
	}
	if room <= 0 {
		return nil
	}
	l := &launcher{tx: tx, group: g, activity: a, version: v, room: room, quota: admission.RoomInQuota(tx.Reader, g)}
	l.budget, l.whyNoMore = admission.LaunchBudget(tx.Reader, g, tx.Now())
	l.canaries = launchesCanaries(g, a)
	l.balancers, l.accessLists = newAttachments(g.ForVersion(v), v)
	l.findPlacements()
	l.placements.Crowd = admission.CrowdOf(tx.Reader, g.UID, nil)
	recordFirstUse(tx, g, v)
	return l
}

// newAttachments returns the attachments of a new instance. They are there also
// while LOAD_BALANCER is suspended, and stay pending.
func newAttachments(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (
	balancers []autoscaling.BalancerAttachment, lists []autoscaling.AccessListAttachment,
) {
	for _, b := range g.Balancers {
		balancers = append(balancers, autoscaling.BalancerAttachment{
			Provider: b.Provider, Pool: b.Pool, Port: assess.TargetPort(b, v), Weight: b.Weight, DrainTimeout: b.DrainTimeout,
		})
	}
	for _, l := range g.AccessLists {
		lists = append(lists, autoscaling.AccessListAttachment{Provider: l.Provider, List: l.List})
	}
	return balancers, lists
}

// findPlacements finds the zones and types of the next launches. They have no hosts before use.
func (l *launcher) findPlacements() {
	now := l.tx.Now()
	if len(admission.OpenPlacements(l.tx.Reader, l.group, l.version, now).Zones) == 0 {
		AddNote(l.activity, note.LaunchesHeld(l.group.LastLaunchError))
	}
	l.placements = admission.LaunchPlacements(l.tx.Reader, l.group, l.version, now)
}

// use offers the next launches the hosts that take the start.
func (l *launcher) use(s admission.Start) {
	l.start = s.OfVersion(l.version)
	l.started = 0
	l.placements.Hosts = l.start.Hosts()
}

// admitsNext finds the hosts for the next launch that adds capacity, and reports whether it may be placed now.
func (l *launcher) admitsNext() bool {
	if l.start.HasVersion() && !l.hasUsedUpStart() {
		return true
	}
	s := admission.NextStart(l.tx.Reader, l.group, l.tx.Now())
	if s.IsGrowth() && l.activity.Kind == autoscaling.Refresh {
		s = s.InPlaceOfAnother()
	}
	l.use(s)
	return !s.IsGrowth() || admission.FirstMeasurement(l.tx.Reader, l.group, l.tx.Now()) == nil
}

// hasUsedUpStart reports whether the next launch may have another row, or may start anyway.
func (l *launcher) hasUsedUpStart() bool {
	hosts := l.placements.Hosts
	if l.started == 0 || hosts == nil {
		return false
	}
	return l.started >= l.start.Capacity() || hosts.MayOverfill() || !slices.ContainsFunc(l.placements.Zones, hosts.HaveRoom)
}

// whyExhausted returns the quota or the limit that allows no further instance, or "".
func (l *launcher) whyExhausted() note.Note {
	switch {
	case l.quota == 0:
		return admission.DescribeInstanceQuota(l.tx.Reader, l.group)
	case l.budget == 0:
		return l.whyNoMore
	}
	return ""
}

// launch records an instance, which may replace another one, and returns its
// capacity; 0 if a limit is reached or no host of the zone has room.
func (l *launcher) launch(zone string, t autoscaling.InstanceType, replaces autoscaling.InstanceID) int32 {
	if l.whyExhausted() != "" {
		return 0
	}
	if l.group.HostGroup != nil && replaces != "" {
		zone, t.Type = l.placeSuccessor(string(replaces), zone, t.Type)
	}
	missing := l.placements.Hosts.MissingMiB(zone)
	host, ok := l.placements.Hosts.Take(zone)
	if !ok {
		return 0
	}
	if missing > 0 {
		l.startAnyway(host, missing)
	}
	l.started += assess.CapacityOf(t)
	l.quota--
	l.budget--
	tryHost(l.tx, l.version.Template.Provider, host)
	i := autoscaling.Instance{
		InstanceSpec: l.spec(zone, t), ID: l.tx.NewInstanceID(), Host: host,
		Activity: l.activity.ID, Protected: l.group.NewInstancesProtected,
		Balancers: l.balancers, AccessLists: l.accessLists, CreateTime: l.tx.Now(), Replaces: replaces, Canary: l.canaries,
	}
	if len(l.unsuitable) > 0 {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.Tried = l.unsuitable })
	}
	payRefresh(l.group, i.Capacity())
	message := note.Note("")
	if l.activity.Kind == autoscaling.ChangeWarmPool {
		i.Warm, i.Protected, i.Balancers, message = true, false, nil, note.ForWarmPool()
	}
	l.room -= i.Capacity()
	l.placements.Crowd[zone] += i.Capacity()
	l.activity.Launches++
	if replaces != "" {
		message = note.TakesPlace(replaces)
	}
	passTo(l.tx, l.group, &i, autoscaling.Initial, message)
	if l.admit != nil && l.admit(&i) {
		logLaunch(l.group, &i, l.tx.Now())
		passTo(l.tx, l.group, &i, autoscaling.Pending, "")
	}
	l.tx.PutInstance(&i)
	return i.Capacity()
}

// startAnyway warns of a launch for which the host lacks memory. Others give way to one that has not waited for them.
func (l *launcher) startAnyway(host string, missingMiB int64) {
	if len(l.activity.Notes) < maxNotes {
		AddNote(l.activity, note.StartsAnyway(host, missingMiB))
	}
	t := &l.version.Template
	place := autoscaling.Reservation{Provider: t.Provider, Host: host, CPUMillis: t.CPUMillis, MemoryMiB: t.MemoryMiB}
	if l.start.SkipsGivingWay() && !slices.Contains(l.group.FreedPlaces, place) {
		l.group.FreedPlaces = append(slices.Clip(l.group.FreedPlaces), place)
	}
}

// spec returns the spec that the new instances of the zone and type share.
func (l *launcher) spec(zone string, t autoscaling.InstanceType) *autoscaling.InstanceSpec {
	for _, s := range l.specs {
		if s.Zone == zone && s.InstanceType == t.Type && s.Weight == t.Weight {
			return s
		}
	}
	s := newSpec(l.tx, l.group, l.version)
	s.Zone, s.InstanceType, s.Weight = zone, t.Type, t.Weight
	if l.activity.Kind == autoscaling.ChangeWarmPool {
		s.ParkMode = l.group.WarmPool.Mode
	}
	l.specs = append(l.specs, s)
	return s
}

// newSpec returns the spec of a new machine of the version, without its zone and type.
func newSpec(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.InstanceSpec {
	t := &v.Template
	return &autoscaling.InstanceSpec{
		Group: g.UID, Origin: autoscaling.OriginCreated, Configuration: v.Configuration, Version: v.Version,
		Provider: t.Provider, CPUMillis: t.CPUMillis, MemoryMiB: t.MemoryMiB, StopTimeout: t.StopTimeout,
		TokenKey: tx.NewestInstanceKey(), HeedsCheck: v.HeedsCheck, SurveyedIn: surveyAtLaunch(tx.Reader, g),
	}
}

// recordFirstUse remembers when the group first launched from the version: the
// termination policies order instances by it. Versions that were forgotten count
// as older than all others.
func recordFirstUse(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	for _, u := range g.FirstUse {
		if u.Configuration == v.Configuration && u.Version == v.Version {
			return
		}
	}
	inheritPin(tx.Reader, g, v)
	use := autoscaling.ConfigurationUse{Configuration: v.Configuration, Version: v.Version, Time: tx.Now()}
	g.FirstUse = append(slices.Clone(g.FirstUse), use)
	if over := len(g.FirstUse) - assess.MaxFirstUse; over > 0 {
		g.FirstUse = slices.Clone(g.FirstUse[over:])
	}
}
