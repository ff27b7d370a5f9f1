package month

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// ledger is what the services have written, and what the user has given up.
type ledger struct {
	volumes map[string]*volume // by name
	places  map[place]*use
	// stored has each marker that some disk must have, with the volume that got it.
	stored map[string]string
	// writers has the last container of each exclusive group that shares no volume.
	writers map[groupID]container

	count     int // of the markers
	handovers int // how often a new container has found the markers of an earlier one
}

// volume is the copy of a volume that was written last.
type volume struct {
	name       string
	host       *host
	markers    []string
	isReleased bool
	isForeign  bool // no container of AS has had it
}

// place is a path of a service.
type place struct {
	groupID
	path string
}

// use is how the newest container of a service has had a path.
type use struct {
	volume   *volume
	outer    string // the volume in which the path lies
	request  request
	created  time.Time
	isWarned bool
	warnings string // those that have named the volume
}

// request is what a version asks for at a path.
type request struct {
	named, outer string // keys of volumes: at the path, and above it
	isDeclared   bool   // by the image
	scales       bool
}

func newLedger() ledger {
	return ledger{
		volumes: map[string]*volume{}, places: map[place]*use{}, stored: map[string]string{},
		writers: map[groupID]container{},
	}
}

var word = regexp.MustCompile(`[-\w]+`)

func mentions(text, name string) bool { return slices.Contains(word.FindAllString(text, -1), name) }

// readWarnings notes which data the user has been warned about.
func (l *ledger) readWarnings(output string) {
	for line := range strings.Lines(output) {
		if !strings.Contains(line, "warning:") {
			continue
		}
		for _, u := range l.places {
			u.isWarned = u.isWarned || mentions(line, u.volume.name) || mentions(line, u.outer)
			if mentions(line, u.volume.name) {
				u.warnings += line
			}
		}
		for _, v := range l.volumes {
			if v.isForeign && v.host.isSilent() && mentions(line, v.host.name) && mentions(line, v.name) {
				v.isReleased = true
			}
		}
	}
}

// volumesOf returns the volumes that a service has written last.
func (l *ledger) volumesOf(g groupID) (volumes []*volume) {
	for _, path := range allPaths {
		if u := l.places[place{g, path}]; u != nil {
			volumes = append(volumes, u.volume)
		}
	}
	return volumes
}

// release notes that the user has released the volumes of a service, and those that it lists as shared.
func (l *ledger) release(g groupID, shared []string) {
	own := l.volumesOf(g)
	for name, v := range l.volumes {
		v.isReleased = v.isReleased || slices.Contains(own, v) || slices.Contains(shared, name)
	}
}

// releaseKept notes that a forced drain leaves behind the volumes that its output names, and no file does.
func (l *ledger) releaseKept(output string) {
	for _, u := range l.places {
		if u.request.named == "" && mentions(output, u.volume.name) {
			u.volume.isReleased = true
		}
	}
}

// forget notes that the user has deleted a volume.
func (l *ledger) forget(name string) {
	if v := l.volumes[name]; v != nil {
		l.forgetWriters(v)
	}
	delete(l.volumes, name)
	maps.DeleteFunc(l.places, func(_ place, u *use) bool { return u.volume.name == name })
	maps.DeleteFunc(l.stored, func(_, volume string) bool { return volume == name })
}

func (l *ledger) forgetWriters(v *volume) {
	maps.DeleteFunc(l.writers, func(_ groupID, c container) bool { return c.mounts(v) })
}

// lacking returns the markers of the volume that are not among the found ones.
func (v *volume) lacking(found []string) []string {
	return slices.DeleteFunc(slices.Clone(v.markers), func(marker string) bool { return slices.Contains(found, marker) })
}

func (v *volume) write() error {
	return os.WriteFile(v.host.markerFile(v.name), []byte(strings.Join(v.markers, "\n")), 0o644)
}

func readMarkers(file string) []string {
	text, _ := os.ReadFile(file) // a new volume has none
	return strings.Fields(string(text))
}
