package month

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var allPaths = []string{dataPath, nestedPath, sharedPath}

// checkData checks that each container has the earlier markers of its paths, and adds one to each. The test reads and
// writes them in the volume that the container has mounted, which costs no process.
func (m *month) checkData(running []container, groups map[groupID]group) {
	var seen []string
	for _, c := range running {
		seen = append(seen, fmt.Sprintf("%s on %s", c.groupID, c.host.name))
		m.checkNodename(c, groups[c.groupID], running)
		for _, at := range allPaths {
			m.checkPath(c, at, groups[c.groupID])
		}
	}
	slices.Sort(seen)
	m.remark("running: %s", strings.Join(seen, ", "))
	m.checkDisks()
}

func (c container) requestAt(at string, g group) request {
	keys := map[string]string{}
	for mount := range strings.FieldsSeq(c.env["MOUNTS"]) {
		key, target, _ := strings.Cut(mount, ":")
		keys[target] = key
	}
	return request{named: keys[at], outer: keys[path.Dir(at)], isDeclared: c.env["VOLUME"] == at, scales: g.MaxSize > 1}
}

func (m *month) checkPath(c container, at string, g group) {
	here := place{c.groupID, at}
	now := use{request: c.requestAt(at, g), outer: c.volumes[path.Dir(at)], created: c.created}
	name := c.volumes[at]
	found := readMarkers(c.host.markerFile(name))
	last := m.data.places[here]
	if last != nil && c.created.Before(last.created) {
		return // its successor runs already
	}
	delete(m.data.places, here)
	if c.env["DISPOSABLE"] == at && now.request.named == "" {
		return
	}
	if known := m.data.volumes[name]; known != nil {
		m.checkMarkers(c, at, known, found)
	}
	isKept := last != nil && len(last.volume.lacking(found)) == 0
	switch {
	case last == nil:
	case isKept && c.created.Equal(last.created):
		now = *last
	case isKept:
		now.isWarned = last.isWarned // the deploy that was warned about may be still to come
		m.data.handovers++
	case last.isWarned && last.request != now.request:
		m.remark("%s has left %s, as announced", c.groupID, last.volume.name)
	case name != last.volume.name && mentions(last.warnings, name): // by a version that has run between two checks
		m.remark("%s has %s in place of %s, as announced", c.groupID, name, last.volume.name)
	default:
		m.checkMarkers(c, at, last.volume, found)
	}
	if isKept || now.request.isPromised() {
		m.markPlace(c, here, now)
	}
}

// isPromised reports whether what a container writes at the path has to last.
func (r request) isPromised() bool {
	keepsDeclared := r.isDeclared && !r.scales
	return r.named != "" || keepsDeclared
}

func (m *month) checkMarkers(c container, at string, v *volume, found []string) {
	lacking := v.lacking(found)
	hasMovedOnPurpose := v.isReleased && v.host != c.host
	if len(lacking) == 0 || hasMovedOnPurpose {
		return
	}
	m.broken(keepsData, "%s runs on %s with %s at %s, and lacks %d of the %d markers in %s on %s",
		c.groupID, c.host.name, cmp.Or(c.volumes[at], "no volume"), at, len(lacking), len(v.markers), v.name, v.host.name)
}

func (m *month) markPlace(c container, here place, now use) {
	name := c.volumes[here.path]
	if name == "" {
		m.broken(keepsData, "%s has no volume at %s", c.groupID, here.path)
		return
	}
	if known := m.data.volumes[name]; known == nil || known.host != c.host {
		m.remark("%s writes %s to %s on %s", c.groupID, here.path, name, c.host.name)
	}
	now.volume = m.mark(c.host, name)
	m.data.places[here] = &now
}

// mark appends a marker to a volume. What that copy has is the truth from now on, so a loss is reported once.
func (m *month) mark(h *host, name string) *volume {
	m.data.count++
	marker := fmt.Sprintf("%d-in-step-%d", m.data.count, m.step)
	v := cmp.Or(m.data.volumes[name], &volume{})
	*v = volume{
		name: name, host: h, isReleased: v.isReleased && v.host == h,
		markers: append(readMarkers(h.markerFile(name)), marker),
	}
	err := v.write()
	if !os.IsNotExist(err) { // checkDisks reports a volume that is gone
		m.must(err)
	}
	m.data.volumes[name] = v
	m.data.stored[marker] = name
	return v
}

// checkDisks checks that each marker is in some volume, also if no service mounts that any more.
func (m *month) checkDisks() {
	gone := maps.Clone(m.data.stored)
	for _, h := range m.hosts {
		files, err := filepath.Glob(h.markerFile("*"))
		m.must(err)
		for _, file := range files {
			for _, marker := range readMarkers(file) {
				delete(gone, marker)
			}
		}
	}
	for marker, name := range gone {
		m.broken(keepsData, "what was written to %s is deleted from all hosts", name)
		delete(m.data.stored, marker)
	}
}

// remedy matches an explanation that tells the user what to do.
var remedy = regexp.MustCompile("(asctl|docker) [a-z]|hostSelector|mount ")

// checkStoppedServices checks that each service with data runs, or that AS names a remedy.
func (m *month) checkStoppedServices() {
	for _, s := range m.project.servers() {
		g := m.project.group(s)
		runs := func() bool { return len(containersOf(g, m.containers())) > 0 }
		if len(m.data.volumesOf(g)) == 0 || runs() || m.groups()[g].DesiredCapacity == 0 {
			continue
		}
		explain := []string{"explain", "group", g.service, "-n", g.namespace}
		isExplained := within(patientWait, func() bool { return runs() || remedy.MatchString(m.query(explain...).output) })
		if !within(briefWait, runs) {
			m.asctl(explain...)
			m.followDoctor()
		}
		if !isExplained {
			m.broken(keepsData, "%s does not run, and AS names no remedy", g)
		}
		m.check()
	}
}

// safeAdvice matches the commands of doctor that give no data up, and have no word for the user to fill in.
var safeAdvice = regexp.MustCompile(
	`(?m)asctl (host uncordon|group refresh|volume move) [-a-z0-9_/ ]+$|asctl provider remove-machine \w+ \w+`)

func (m *month) followDoctor() {
	for _, command := range safeAdvice.FindAllString(m.asctl("doctor", "-A").output, -1) {
		m.follow(command)
	}
}
