package inspect

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// A survey takes the records of volumes from the engines. No configuration names a kept volume, so this is the only way
// in which the state learns of one: at a launch, and after an upgrade, a restore, or in a new cluster on old hosts.
type survey struct {
	fsm.Reader // is older than all listings
	provider   string
	engines    Engines
	launch     *autoscaling.Instance // for whose group alone it asks; nil: for all
	records    []*autoscaling.VolumeHome
	listings   hostVolumes // of the hosts that have responded
}

// SurveyVolumes returns what to write so that the provider's records agree with its engines, or nil. With an error,
// that covers the other hosts.
func SurveyVolumes(r fsm.Reader, provider string, engines Engines) (plan.Fact, error) {
	s := survey{Reader: r, provider: provider, engines: engines, records: slices.Collect(r.VolumeHomes())}
	return s.run(slices.Collect(r.Hosts(provider)))
}

func (s *survey) run(hosts []*autoscaling.Host) (_ plan.Fact, failure error) {
	s.records = slices.DeleteFunc(s.records, func(home *autoscaling.VolumeHome) bool { return home.Provider != s.provider })
	s.listings = hostVolumes{}
	for _, h := range hosts {
		if !h.Missing && !h.IsSilent() && h.Store != "" {
			failure = cmp.Or(s.list(h.ID), failure)
		}
	}
	var changes []recordChange
	for _, was := range s.records {
		if next := s.revised(was); !reflect.DeepEqual(next, was) {
			changes = append(changes, recordChange{was, next})
		}
	}
	for _, host := range slices.Sorted(maps.Keys(s.listings)) {
		for _, name := range slices.Sorted(maps.Keys(s.listings[host])) {
			if next := s.discovered(s.Host(s.provider, host), s.listings[host][name]); next != nil {
				changes = append(changes, recordChange{s.VolumeHome(s.provider, name), next})
			}
		}
	}
	if len(changes) == 0 {
		return nil, failure
	}
	return func(tx *fsm.Tx) {
		for _, change := range changes {
			change.write(tx)
		}
	}, failure
}

// recordChange replaces a record. One of the two may be nil.
type recordChange struct{ was, next *autoscaling.VolumeHome }

// write does nothing if the record has changed since the hosts were asked.
func (c recordChange) write(tx *fsm.Tx) {
	home := cmp.Or(c.next, c.was)
	switch {
	case !reflect.DeepEqual(tx.VolumeHome(home.Provider, home.Name), c.was):
		return
	case c.next == nil:
		tx.DeleteVolumeHome(home.Provider, home.Name)
	default:
		tx.PutVolumeHome(home)
	}
	if g := tx.GroupByID(home.Mount.Namespace, home.Mount.Group); g != nil {
		tx.PutGroup(new(*g)) // for a pass
	}
}

// list asks a host for the volumes that groups would inherit there, and for those that a record expects or suspects.
func (s *survey) list(host string) error {
	query := providers.VolumeQuery{MountedIn: string(s.Cluster().ID)}
	for _, home := range s.records {
		isSuspected := home.Doubt != nil && slices.Contains(home.Doubt.Hosts, host)
		if home.Host == host || isSuspected {
			query.Names = append(query.Names, home.Name)
		}
	}
	listed, err := s.engines.Volumes(host, query)
	if err != nil {
		return err
	}
	s.listings[host] = map[string]*providers.Volume{}
	for n := range listed {
		v := &listed[n]
		v.LastMount = cmp.Or(s.regainedMount(v, listed), v.LastMount)
		s.listings[host][v.Name] = v
		home := s.VolumeHome(s.provider, v.Name)
		mayLackMount := home != nil && home.Host == host && s.concerns(mountOf(v))
		if mayLackMount && !slices.Contains(query.Names, v.Name) { // a host reports it only after the first start
			s.records = append(s.records, home)
		}
	}
	return nil
}

// regainedMount returns where a kept volume returns to the group for which it was kept, or nil. That is so once the group
// that wrote it last has given way, as when a rename is undone, unless the first group has another volume at the path.
func (s *survey) regainedMount(v *providers.Volume, listed []providers.Volume) *providers.VolumeMount {
	if v.Kept == nil || v.Kept.Below != "" || v.LastMount == nil {
		return nil
	}
	origin := &providers.VolumeMount{Group: v.Kept.Group, Path: v.Kept.Path}
	first := recordedMount(origin)
	isAtPath := func(other providers.Volume) bool { return mountOf(&other) == first }
	if !s.hasGivenWay(mountOf(v), first) || slices.ContainsFunc(listed, isAtPath) {
		return nil
	}
	for home := range s.VolumesMountedBy(first.Namespace, first.Group) {
		hasTakenItsPlace := home.Name != v.Name && home.Mount == first && !home.Left
		if hasTakenItsPlace {
			return nil
		}
	}
	return origin
}

// hasGivenWay reports whether the group of the last mount is deleted, or is empty while that of the first is to run.
func (s *survey) hasGivenWay(last, first autoscaling.VolumeMount) bool {
	heir := s.GroupByID(first.Namespace, first.Group)
	writer := s.GroupByID(last.Namespace, last.Group)
	if heir == nil || writer == nil {
		return heir != nil
	}
	return storage.Runs(s.Reader, heir) && !storage.Runs(s.Reader, writer)
}

func (s *survey) concerns(m autoscaling.VolumeMount) bool {
	if s.launch == nil {
		return true
	}
	g := s.Group(s.launch.Group)
	return m.Namespace == g.Namespace && m.Group == g.ID
}

// onlyHolder returns the one host that has listed the volume without a mark, or nil.
func (s *survey) onlyHolder(name string) (holder *autoscaling.Host) {
	for host, listing := range s.listings {
		if v := listing[name]; v == nil || v.Mark != "" {
			continue
		}
		if holder != nil {
			return nil
		}
		holder = s.Host(s.provider, host)
	}
	return holder
}

// discovered returns the record of a volume that a group would inherit and whose data no record locates, or nil.
func (s *survey) discovered(h *autoscaling.Host, v *providers.Volume) *autoscaling.VolumeHome {
	was := s.VolumeHome(s.provider, v.Name)
	if v.LastMount == nil || admission.VolumeState(s.Reader, was).HasData() || s.onlyHolder(v.Name) != h {
		return nil
	}
	home := &autoscaling.VolumeHome{Provider: s.provider, Name: v.Name, Host: h.ID, Store: h.Store, Released: h.IsBought()}
	s.describeMount(home, v)
	g := s.GroupByID(home.Mount.Namespace, home.Mount.Group)
	mayBeNamed := !home.Kept || was != nil
	switch {
	case !s.concerns(home.Mount):
		return nil
	case mayBeNamed && !s.mayInherit(g, home):
		return nil // a launch that names it looks for other copies first
	case g == nil:
		return home
	case was == nil:
	case storage.IsVolumeTaken(s.Reader, g, was):
		return nil
	default:
		home.Group = was.Group
		home.Namespace = was.Namespace
		home.Released = was.Released
		home.ID = was.ID
		home.Hostnames = was.Hostnames
	}
	s.takeHostname(home, g, v)
	last := storage.LastServed(s.Reader, g)
	isNewHere := last == nil || last.Host != h.ID
	switch isMounted := s.isMountedBy(g, v); {
	case isMounted && isNewHere && !s.hasPredecessor(home):
		home.Doubt = storage.DoubtOfNewVolume(s.Reader, s.provider)
	case !isMounted && last != nil:
		hasMovedOn := isNewHere && last.CreateTime.Std().After(v.CreateTime)
		home.Left = hasMovedOn || s.servesWithout(g, home)
	}
	return home
}

func (s *survey) mayInherit(g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	if g == nil || !g.Exclusive {
		return false
	}
	v := assess.ConfigurationOf(s.Reader, g)
	if s.launch != nil {
		v = s.ConfigurationVersion(s.launch.Configuration, s.launch.Version)
	}
	isNamed := slices.Contains(g.FollowedVolumes(v), home.Name)
	return v != nil && !isNamed && v.Inherits(home.Mount.Path)
}

func (s *survey) hasPredecessor(home *autoscaling.VolumeHome) bool {
	return slices.ContainsFunc(s.records, func(other *autoscaling.VolumeHome) bool { return other.Mount == home.Mount })
}

func mountOf(v *providers.Volume) autoscaling.VolumeMount {
	if v.LastMount == nil {
		return autoscaling.VolumeMount{}
	}
	return recordedMount(v.LastMount)
}

func recordedMount(m *providers.VolumeMount) autoscaling.VolumeMount {
	namespace, id, _ := strings.Cut(strings.TrimPrefix(text.Line(m.Group), "namespaces/"), "/groups/")
	return autoscaling.VolumeMount{Namespace: namespace, Group: id, Path: text.Line(m.Path)}
}

func (s *survey) describeMount(home *autoscaling.VolumeHome, v *providers.Volume) {
	home.Mount = mountOf(v)
	home.Kept = v.Kept != nil
	if home.Kept {
		home.Below = text.Line(v.Kept.Below)
		home.Within = text.Line(v.Kept.Within)
	}
}
