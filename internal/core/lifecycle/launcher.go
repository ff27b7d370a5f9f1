package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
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
	placements placements
	// start is the row for which the placements were found, and started the capacity that was launched by it.
	start   Start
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
	if Suspends(g, autoscaling.ProcessLaunch) {
		AddNote(a, note.LaunchSuspended())
		return nil
	}
	launching := launchingFor(g, a)
	if b := BarrierOf(tx.Reader, launching); b != nil {
		AddNote(a, b.Why)
		return nil
	}
	v, problem := ResolveConfiguration(tx.Reader, launching)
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
	l := &launcher{tx: tx, group: g, activity: a, version: v, room: room, quota: RoomInQuota(tx.Reader, g)}
	l.budget, l.whyNoMore = launchBudget(tx.Reader, g, tx.Now())
	l.canaries = launchesCanaries(g, a)
	l.balancers, l.accessLists = newAttachments(g.ForVersion(v), v)
	l.findPlacements()
	l.placements.crowd = crowdOf(tx.Reader, g.UID, nil)
	recordFirstUse(tx, g, v)
	return l
}

// launchingFor returns the group as it is to be read for the launches of the activity.
func launchingFor(g *autoscaling.Group, a *autoscaling.Activity) *autoscaling.Group {
	if a.Kind == autoscaling.Refresh {
		return AtRefreshGoal(g)
	}
	return g
}

// newAttachments returns the attachments of a new instance. They are there also
// while LOAD_BALANCER is suspended, and stay pending.
func newAttachments(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (
	balancers []autoscaling.BalancerAttachment, lists []autoscaling.AccessListAttachment,
) {
	for _, b := range g.Balancers {
		balancers = append(balancers, autoscaling.BalancerAttachment{
			Provider: b.Provider, Pool: b.Pool, Port: targetPort(b, v), Weight: b.Weight, DrainTimeout: b.DrainTimeout,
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
	if len(openPlacements(l.tx.Reader, l.group, l.version, now).zones) == 0 {
		AddNote(l.activity, note.LaunchesHeld(l.group.LastLaunchError))
	}
	l.placements = launchPlacements(l.tx.Reader, l.group, l.version, now)
}

// use offers the next launches the hosts that take the start.
func (l *launcher) use(s Start) {
	l.start = s.OfVersion(l.version)
	l.started = 0
	l.placements.hosts = l.start.hosts()
}

// admitsNext finds the hosts for the next launch that adds capacity, and reports whether it may be placed now.
func (l *launcher) admitsNext() bool {
	if l.start.HasVersion() && !l.hasUsedUpStart() {
		return true
	}
	s := NextStart(l.tx.Reader, l.group, l.tx.Now())
	if s.IsGrowth() && l.activity.Kind == autoscaling.Refresh {
		s = s.InPlaceOfAnother()
	}
	l.use(s)
	return !s.IsGrowth() || firstMeasurement(l.tx.Reader, l.group, l.tx.Now()) == nil
}

// hasUsedUpStart reports whether the next launch may have another row, or may start anyway.
func (l *launcher) hasUsedUpStart() bool {
	hosts := l.placements.hosts
	if l.started == 0 || hosts == nil {
		return false
	}
	return l.started >= l.start.Capacity() || hosts.MayOverfill() || !slices.ContainsFunc(l.placements.zones, hosts.HaveRoom)
}

// placements are the zones and instance types in which a launch need not wait for
// a back-off, with the counted capacity of each zone.
type placements struct {
	policy autoscaling.ZonePolicy
	zones  []string                              // in the group's order, each with at least one type
	types  map[string][]autoscaling.InstanceType // by zone, in the configuration's order
	crowd  placement.Crowd
	hosts  *placement.Hosts
}

// openPlacements returns the placements of the version that no back-off holds. The
// caller fills in the crowd and the hosts.
func openPlacements(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) placements {
	p := placements{policy: g.ZonePolicy, types: map[string][]autoscaling.InstanceType{}}
	for _, z := range zonesFor(r, g, v) {
		for _, t := range typesOf(v) {
			if !placement.BackoffHolds(g.Backoffs, v.Template.Provider, z.Name, t.Type, now) {
				p.types[z.Name] = append(p.types[z.Name], t)
			}
		}
		if len(p.types[z.Name]) > 0 {
			p.zones = append(p.zones, z.Name)
		}
	}
	return p
}

// launchPlacements returns the placements that launches use: those that no back-off holds,
// or all when all are held. Then the instances wait.
func launchPlacements(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) placements {
	p := openPlacements(r, g, v, now)
	if len(p.zones) > 0 {
		return p
	}
	for _, z := range zonesFor(r, g, v) {
		p.zones = append(p.zones, z.Name)
		p.types[z.Name] = typesOf(v)
	}
	return p
}

// crowdOf returns the counted capacity of each zone, without the instances that are
// being replaced.
func crowdOf(r fsm.Reader, group autoscaling.UID, replaced map[autoscaling.InstanceID]bool) placement.Crowd {
	crowd := placement.Crowd{}
	for zone, capacity := range r.ZoneCapacities(group) {
		crowd[zone] = capacity
	}
	for id := range replaced {
		i := r.Instance(group, id)
		crowd[i.Zone] -= i.Capacity()
	}
	return crowd
}

// find returns the zone that the group's policy prefers among zones, and its first
// type of at most the given capacity. A zone without such a type, or without a host that
// has room, is passed over.
func (p *placements) find(zones []string, most int32) (zone string, found autoscaling.InstanceType, ok bool) {
	for len(zones) > 0 {
		zone = p.hosts.PickZone(p.policy, zones, p.crowd)
		for _, t := range p.types[zone] {
			if capacityOf(t) <= most && p.hosts.HaveRoom(zone) {
				return zone, t, true
			}
		}
		zones = slices.DeleteFunc(slices.Clone(zones), func(z string) bool { return z == zone })
	}
	return "", autoscaling.InstanceType{}, false
}

// whyExhausted returns the quota or the limit that allows no further instance, or "".
func (l *launcher) whyExhausted() note.Note {
	switch {
	case l.quota == 0:
		return DescribeInstanceQuota(l.tx.Reader, l.group)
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
	missing := l.placements.hosts.MissingMiB(zone)
	host, ok := l.placements.hosts.Take(zone)
	if !ok {
		return 0
	}
	if missing > 0 {
		l.startAnyway(host, missing)
	}
	l.started += capacityOf(t)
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
	l.placements.crowd[zone] += i.Capacity()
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

// maxFirstUse bounds how many versions a group remembers the first use of.
const maxFirstUse = 100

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
	if over := len(g.FirstUse) - maxFirstUse; over > 0 {
		g.FirstUse = slices.Clone(g.FirstUse[over:])
	}
}
