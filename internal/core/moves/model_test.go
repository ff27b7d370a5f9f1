package moves_test

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

var (
	modelSeeds = flag.Uint64("model.seeds", 30, "how many histories of backups are drawn")
	firstSeed  = flag.Uint64("model.first", 0, "the seed of the first history")
)

// groupNames has the two names between which each service is renamed.
var groupNames = [3][2]string{{"cron", "timer"}, {"web", "app"}, {"agent", "worker"}}

// model is a project whose data is known apart from any record.
type model struct {
	*saving
	random   *rand.Rand
	serial   int
	disk     disk
	groups   [3]string // of the services; "": the project lacks it
	declared []string  // by the image
	hasTwins bool
	retired  map[string]bool // the last names of removed services
	reused   map[string]bool // the former names that unrelated services have taken

	snapshots map[string]content
	lastCopy  map[int]string     // the newest snapshot of each origin
	owed      map[string]content // the newest backup of each place, unless the user has given it up
	mayLack   bool               // the user has released the volumes, and no service has started since
}

// TestHistoriesLoseNoBackedUpData checks the invariants of ../backups/DESIGN.md.
func TestHistoriesLoseNoBackedUpData(t *testing.T) {
	steps := []func(*model){
		(*model).backUp, (*model).backUp, (*model).backUp, (*model).rename, (*model).rename, (*model).toggleSharer,
		(*model).changeImage, (*model).release, (*model).deleteAll, (*model).prune, (*model).loseHost, (*model).newCluster,
		(*model).restoreMissing, (*model).restoreMissing, (*model).restoreMissing, (*model).restoreInPlace,
	}
	seeds := []uint64{210, 267} // have found bugs
	for seed := range *modelSeeds {
		seeds = append(seeds, *firstSeed+seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModel(t, seed)
			for range 20 {
				m.Advance(time.Minute)
				steps[m.random.IntN(len(steps))](m)
				m.startAll()
			}
		})
	}
}

func newModel(t *testing.T, seed uint64) *model {
	m := &model{
		saving: newSaving(t), random: rand.New(rand.NewPCG(seed, 0)), groups: [3]string{"cron", "web"}, hasTwins: seed%4 == 0,
		snapshots: map[string]content{}, lastCopy: map[int]string{}, owed: map[string]content{}, retired: map[string]bool{},
	}
	m.deleteGroup()
	m.emptyDisk("h1")
	if seed%4 < 3 {
		m.changeImage()
	}
	m.each(m.create)
	if m.hasTwins {
		m.each(func(group string) { m.disk.record(group, m.createVolume("of-"+group, group)) })
	}
	m.startAll()
	m.backUp()
	return m
}

func (m *model) next() int {
	m.serial++
	return m.serial
}

// each visits the groups in any order.
func (m *model) each(visit func(group string)) {
	for _, n := range m.random.Perm(len(m.groups)) {
		if m.groups[n] != "" {
			visit(m.groups[n])
		}
	}
}

func (m *model) create(group string) { m.group(group, idle(site), "site:/site") }

func (m *model) remove(group string) { m.deleteGroupNamed(group) }

func (m *model) emptyDisk(host string) { m.disk = disk{host: host, volumes: map[string]content{}} }

func (m *model) createVolume(name, place string) string {
	m.disk.volumes[name] = content{place: place, origin: m.next()}
	if m.mayLack {
		delete(m.owed, place)
	}
	return name
}

// startAll restarts the services, and returns why some are held.
func (m *model) startAll() (reasons string) {
	m.each(func(group string) {
		why := m.launch(group)
		if strings.Contains(why, asksForHostname) && m.random.IntN(2) == 0 {
			m.answer(group, m.disk.volumes[site])
			defer m.withdrawAnswer(group)
			if why = m.launch(group); strings.Contains(why, asksForHostname) {
				m.t.Fatal("the remedy does not help:", why)
			}
		}
		if why != "" {
			m.t.Log("   ", group, "is held:", why)
			m.stop(group)
			reasons += why
			return
		}
		m.run(group)
	})
	m.list()
	return reasons
}

// answer configures the host name under which the group's service has written the data, or else a new one.
func (m *model) answer(group string, data content) {
	name := cmp.Or(data.hostnames[slices.Index(m.groups[:], group)], fmt.Sprint("chosen", m.next()))
	m.t.Log("   ", group, "gets the hostname", name)
	m.stop(group)
	m.configureHostname(group, name, "site:/site")
}

// withdrawAnswer leaves the next decision to the records again.
func (m *model) withdrawAnswer(group string) {
	m.stop(group)
	m.configureHostname(group, "", "site:/site")
}

// run gives a group that has started its volumes, checks them, and writes.
func (m *model) run(group string) {
	service := slices.Index(m.groups[:], group)
	if m.disk.volumes[site].origin == 0 {
		m.createVolume(site, site)
	}
	kept := m.disk.keptFor(group)
	if kept == "" && m.mayLack {
		delete(m.owed, rowsPath)
	}
	if kept == "" && len(m.declared) > 0 {
		kept = m.createVolume(fmt.Sprint("kept-", m.next(), "-"), rowsPath)
	}
	if kept != "" {
		m.disk.record(group, kept)
	}
	m.mayLack = false
	m.nameMachine(group, fmt.Sprint("host", m.next()))
	m.survey()
	m.write(service, site, site)
	if m.hasTwins {
		m.write(service, kept, groupNames[service][0])
	} else {
		m.write(service, kept, rowsPath)
	}
}

func (m *model) write(service int, volume, place string) {
	group := m.groups[service]
	has, exists := m.disk.volumes[volume]
	if want, isOwed := m.owed[place]; isOwed && (has.origin != want.origin || has.version < want.version) {
		m.t.Fatalf("%s starts with %q: %+v, and its newest backup has %+v", group, volume, has, want)
	}
	name := m.hostname(group)
	was := has.hostnames[service]
	if was != "" && was != name {
		m.t.Fatalf("%s has written %s as %s, and starts as %s", group, volume, was, name)
	}
	has.version = m.next()
	if place == site {
		has.hostnames[service] = name
	}
	if exists {
		m.disk.volumes[volume] = has
	}
}

// backUp saves each volume, and keeps as few backups as a policy can.
func (m *model) backUp() {
	before := len(m.catalog)
	for _, v := range backups.Volumes(m.View().Reader, "default") {
		if m.disk.volumes[v.Name].origin != 0 && v.IsSaved(m.View().Reader) {
			m.save(v.Name)
		}
	}
	for _, s := range slices.Clone(m.catalog[before:]) {
		has := m.disk.volumes[s.Volume]
		m.t.Log("backup", s.ID, has, s.Tags())
		m.snapshots[s.ID] = has
		m.lastCopy[has.origin] = s.ID
		if m.Group(s.Group).Shares(site) {
			m.owed[has.place] = has
		}
		for _, id := range m.catalog.Filed(m.View().Reader, m.Now).Expired(s, autoscaling.BackupKeep{}) {
			if m.lastCopy[m.snapshots[id].origin] == id {
				m.t.Fatalf("%s pushes out %s, the last copy of %+v", s.ID, id, m.snapshots[id])
			}
			m.catalog = slices.DeleteFunc(m.catalog, func(old backups.Snapshot) bool { return old.ID == id })
			m.expired++
		}
	}
	m.list()
}

func (m *model) rename() {
	n := m.random.IntN(len(m.groups))
	was := m.groups[n]
	if was == "" {
		return
	}
	next := groupNames[n][1-slices.Index(groupNames[n][:], was)]
	if m.reused[next] {
		return
	}
	m.groups[n] = next
	m.t.Log("rename", was, "to", m.groups[n])
	if m.retired[m.groups[n]] { // it counts as that service
		m.forgetHostname(n)
	}
	m.remove(was)
	m.create(m.groups[n])
}

// toggleSharer adds or removes a service. One that comes again is a new one, and has no claim to a host name.
func (m *model) toggleSharer() {
	n := 1 + m.random.IntN(2)
	if m.groups[n] == "" {
		m.groups[n] = groupNames[n][0]
		m.t.Log("add", m.groups[n])
		m.create(m.groups[n])
		return
	}
	m.t.Log("remove", m.groups[n])
	m.remove(m.groups[n])
	m.retired[m.groups[n]] = true
	m.groups[n] = ""
	m.forgetHostname(n)
}

func (m *model) forgetHostname(service int) {
	for _, contents := range []map[string]content{m.disk.volumes, m.snapshots} {
		for name, c := range contents {
			c.hostnames[service] = ""
			contents[name] = c
		}
	}
}

func (m *model) changeImage() {
	if m.declared == nil {
		m.declared = []string{rowsPath}
	} else {
		m.declared = nil
	}
	m.t.Log("the image declares", m.declared)
}

func (m *model) release() {
	if m.hasTwins { // a group that gives up its twin gets the other one
		return
	}
	m.each(m.stop)
	m.each(func(group string) {
		m.t.Log("release", group, m.Do(func(tx *fsm.Tx) error {
			_, err := m.Ops.ReleaseVolume(tx, control.GroupRequest{Name: control.GroupName{Namespace: "default", ID: group}})
			return err
		}))
	})
	m.mayLack = true
}

// deleteAll deletes the project with its volumes, and applies it again.
func (m *model) deleteAll() {
	if m.hasTwins || len(m.disk.volumes) == 0 {
		return
	}
	m.t.Log("delete", m.disk.names())
	m.each(m.remove)
	for _, name := range m.disk.names() {
		m.Write(func(tx *fsm.Tx) {
			m.Ops.ForgetVolume(tx, request(name, ""), control.HostName{Provider: "sim", ID: m.disk.host})
		})
		delete(m.owed, m.disk.volumes[name].place)
	}
	m.emptyDisk(m.disk.host)
	m.each(m.create)
}

func (m *model) prune() {
	m.t.Log("docker volume prune")
	m.each(m.stop)
	m.emptyDisk(m.disk.host)
	m.survey()
}

func (m *model) loseHost() {
	if m.disk.host != "h1" {
		return
	}
	m.t.Log("h1 is lost")
	m.each(m.stop)
	m.editHost("h1", func(h *autoscaling.Host) {
		h.UnreachableSince = m.Now
		h.LostSince = m.Now
		h.Fenced = true
	})
	m.emptyDisk("h2")
}

// newCluster may restore after each group, as an apply does.
func (m *model) newCluster() {
	m.t.Log("a new cluster")
	m.saving = m.nextCluster()
	m.expired = 1000 * m.next() // for new ids of snapshots
	for range m.serial {        // and of volumes
		m.IDs().UID()
	}
	m.deleteGroup()
	m.emptyDisk("h1")
	m.mayLack = false
	restores := m.random.IntN(2) == 0
	m.each(func(group string) {
		m.create(group)
		if restores {
			m.fill()
		}
	})
}

// restoreMissing must end the wait for backups.
func (m *model) restoreMissing() {
	m.fill()
	m.fill() // a kept volume may be from another cluster
	if strings.Contains(m.startAll(), "has a backup") {
		m.t.Fatal("a service is held after the restore")
	}
}

func (m *model) restoreInPlace() { m.fill(site) }

// fill restores the volumes, or the missing ones. Asked for a cluster, the user chooses the last that gives any.
func (m *model) fill(names ...string) {
	m.editHost("h2", func(h *autoscaling.Host) { h.Cordoned = m.disk.host != "h2" })
	var req control.RestoreVolumesRequest
	req.Listings = backups.Listings{{Provider: "sim", Host: m.disk.host, Volumes: m.disk.names()}}
	result := m.restore(req, names...)
	isAsked := strings.Contains(result, "--from-cluster")
	for _, s := range slices.Backward(m.catalog) {
		gaveNone := strings.Contains(result, "--from-cluster") || result == "[] <nil>"
		if isAsked && gaveNone && s.Cluster != req.Choice.Cluster {
			req.Choice.Cluster = s.Cluster
			result = m.restore(req, names...)
		}
	}
	if strings.Contains(result, asksForHostname) {
		for _, s := range slices.Backward(m.catalog) {
			if s.Volume == site {
				m.each(func(group string) { m.answer(group, m.snapshots[s.ID]) })
				break
			}
		}
		defer m.each(m.withdrawAnswer)
		result = m.restore(req, names...)
	}
	m.t.Log("restore", names, result)
	for _, begun := range moves.All(m.View().Reader) {
		m.id = begun.Activities[0]
		m.finishFill()
	}
}

func (m *model) finishFill() {
	for _, source := range m.move().Sources {
		m.disk.volumes[source.Volume] = m.snapshots[source.Snapshot]
		if source.Volume != site && m.View().Group(source.Writer).Shares(site) {
			m.disk.record(m.View().Group(source.Writer).ID, source.Volume)
		}
	}
	m.finishRestore()
	m.Drive()
}
