package backups

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
)

// Snapshot is one of restic's, with what its tags say.
type Snapshot struct {
	autoscaling.BackupSummary
	WayBack
	ID      string
	Key     autoscaling.BackupKey
	Cluster string // "": it is not from AS

	Good     bool
	Shrank   bool // to less than half of the last accepted one
	Accepted bool // whatever its size

	hasID bool
	// isDisowned is set if another cluster has made it, and has deleted its namespace since.
	isDisowned bool
	// These have the ids of the kept volumes in this one, and of the volumes that were saved in the same stop.
	contains, with []string
	// since is when an earlier namespace of the name was deleted. A new cluster learns it from here.
	since autoscaling.Time
}

// NewSnapshot describes the volume's next snapshot. stopped are the volumes of its job that need a stop.
func (v Volume) NewSnapshot(r fsm.Reader, stopped []Volume, hasSecret func(command []string) bool) Snapshot {
	s := Snapshot{
		BackupSummary: autoscaling.BackupSummary{Method: v.Method, Volume: v.Name, Group: v.Group.ID},
		WayBack:       v.wayBack(r, hasSecret),
		Key:           v.Key, Cluster: string(r.Cluster().ID), Accepted: v.Group.BackupOrDefault().AcceptsAnySize(),
		hasID: v.hasID(), since: deleteTime(r, v.Group.Namespace),
	}
	if v.IsUnnamed {
		s.Path = v.Path
		s.Below, s.Within = v.savedPlace(r)
	}
	s.contains = newMountReader(r).twinsIn(v)
	for _, other := range Volumes(r, v.Group.Namespace) {
		if v.contains(other) && !slices.Contains(s.contains, IDOf(other.Key)) {
			s.contains = append(s.contains, IDOf(other.Key))
		}
	}
	for _, other := range stopped {
		if v.Method == autoscaling.BackupStop && other.Key != v.Key {
			s.with = append(s.with, IDOf(other.Key))
		}
	}
	return s
}

// ParseSnapshot reads the tags. Anyone with the repository's password can write them.
func ParseSnapshot(id string, at autoscaling.Time, sizeBytes int64, all []string) Snapshot {
	t := tags(all)
	s := Snapshot{
		BackupSummary: autoscaling.BackupSummary{
			Time: at, SizeBytes: sizeBytes, Method: autoscaling.BackupMethod(t.line("method")),
			Volume: t.line("volume"), Group: t.line("group"), Path: t.line("path"), Below: t.line("in"), Within: t.line("within"),
		},
		WayBack: parseWayBack(t), ID: id, Cluster: t.line("cluster"),
		Good: slices.Contains(t, "good"), Shrank: slices.Contains(t, "shrank"), Accepted: slices.Contains(t, "accepted"),
		contains: t.values("contains"), with: t.values("with"),
	}
	if since, err := time.Parse(time.RFC3339, t.line("since")); err == nil {
		s.since = autoscaling.TimeOf(since)
	}
	switch namespace := t.line("namespace"); {
	case s.Cluster != "" && slices.Contains(t, "state"):
	case s.Cluster == "", namespace == "", s.Volume == "":
		return Snapshot{ID: id}
	default:
		s.Key, s.hasID = keyOf(namespace, t.line("id"))
		if !s.hasID {
			s.Key = s.nameKey()
		}
	}
	return s
}

func (s Snapshot) nameKey() autoscaling.BackupKey {
	if s.Path != "" {
		return PathKey(s.Key.Namespace, s.Group, s.Path)
	}
	return NameKey(s.Key.Namespace, s.Volume)
}

// Tags returns those with which the snapshot is written.
func (s Snapshot) Tags() []string {
	t := tags{"cluster=" + s.Cluster}
	if s.Key == StateKey {
		return append(t, "state")
	}
	t.add("namespace", s.Key.Namespace)
	t.add("volume", s.Volume)
	t.add("group", s.Group)
	t.add("method", string(s.Method))
	t.add("path", s.Path)
	t.add("in", s.Below)
	t.add("within", s.Within)
	t.add("contains", s.contains...)
	t.add("with", s.with...)
	if s.hasID {
		t.add("id", IDOf(s.Key))
	}
	if s.since != 0 {
		t.add("since", s.since.Std().UTC().Format(time.RFC3339))
	}
	return append(t, s.tags()...)
}

// GoodTags returns those that make the snapshot a backup.
func (s Snapshot) GoodTags() []string {
	switch {
	case s.Accepted:
		return []string{"good", "accepted"}
	case s.Shrank:
		return []string{"good", "shrank"}
	}
	return []string{"good"}
}

// tags are NAME=VALUE. Values are escaped, since restic splits tags at commas, and trims spaces.
type tags []string

func (t *tags) add(name string, values ...string) {
	for _, value := range values {
		if value != "" {
			*t = append(*t, name+"="+strings.ReplaceAll(url.PathEscape(value), "%2F", "/"))
		}
	}
}

func (t tags) values(name string) (values []string) {
	for _, tag := range t {
		if escaped, isMeant := strings.CutPrefix(tag, name+"="); isMeant {
			value, _ := url.PathUnescape(escaped) // a wrong one counts as empty
			values = append(values, value)
		}
	}
	return values
}

// line returns the last value, as text that the state can hold.
func (t tags) line(name string) (last string) {
	for _, value := range t.values(name) {
		last = text.Line(value)
	}
	return last
}
