package backups

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

// Snapshot is one of restic's, with what its tags say.
type Snapshot struct {
	autoscaling.BackupSummary
	ID      string
	Key     autoscaling.BackupKey
	Cluster string // "": it is not from AS

	Good     bool
	Shrank   bool // to less than half of the last accepted one
	Accepted bool // by a person, whatever its size
	IsEmpty  bool // it has no file; known only to the run that has saved it
}

// StateKey is that of the backups of the state.
var StateKey autoscaling.BackupKey

// ParseSnapshot reads the tags. Anyone with the repository's password can write them.
func ParseSnapshot(id string, at autoscaling.Time, sizeBytes int64, tags []string) Snapshot {
	values := map[string]string{}
	for _, tag := range tags {
		name, escaped, _ := strings.Cut(tag, "=")
		value, _ := url.PathUnescape(escaped) // a wrong one counts as missing
		values[name] = text.Line(value)
	}
	s := Snapshot{
		BackupSummary: autoscaling.BackupSummary{
			Time: at, SizeBytes: sizeBytes, Method: autoscaling.BackupMethod(values["method"]),
			Volume: values["volume"], Group: values["group"],
		},
		ID: id, Cluster: values["cluster"], Good: slices.Contains(tags, "good"),
		Shrank: slices.Contains(tags, "shrank"), Accepted: slices.Contains(tags, "accepted"),
	}
	switch namespace := values["namespace"]; {
	case s.Cluster != "" && slices.Contains(tags, "state"):
	case s.Cluster == "", namespace == "", s.Volume == "":
		return Snapshot{ID: id}
	case values["path"] != "":
		s.Key = PathKey(namespace, s.Group, values["path"])
	default:
		s.Key = NameKey(namespace, s.Volume)
	}
	return s
}

// NameKey returns the key of a volume that groups name.
func NameKey(namespace, volume string) autoscaling.BackupKey {
	return autoscaling.BackupKey{Namespace: namespace, Volume: volume}
}

// PathKey returns the key of a volume that a group gets without naming it.
func PathKey(namespace, group, path string) autoscaling.BackupKey {
	return autoscaling.BackupKey{Namespace: namespace, Group: group, Path: path}
}

// Tags returns those with which the snapshot is written.
func (s Snapshot) Tags() []string {
	if s.Key == StateKey {
		return []string{"cluster=" + s.Cluster, "state"}
	}
	tags := []string{
		"cluster=" + s.Cluster, "namespace=" + s.Key.Namespace, "volume=" + s.Volume, "group=" + s.Group,
		"method=" + string(s.Method),
	}
	if s.Key.Path != "" { // restic splits tags at commas, and trims spaces
		tags = append(tags, "path="+strings.ReplaceAll(url.PathEscape(s.Key.Path), "%2F", "/"))
	}
	return tags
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

// Catalog has snapshots of the repository, the oldest first.
type Catalog []Snapshot

func (c Catalog) where(holds func(Snapshot) bool) (found Catalog) {
	for _, s := range c {
		if holds(s) {
			found = append(found, s)
		}
	}
	return found
}

// Backups returns the good snapshots.
func (c Catalog) Backups() Catalog { return c.where(func(s Snapshot) bool { return s.Good }) }

// In returns the backups of a namespace's volumes.
func (c Catalog) In(namespace string) Catalog {
	return c.where(func(s Snapshot) bool { return s.Good && s.Key.Namespace == namespace })
}

// Of returns the backups of a key.
func (c Catalog) Of(key autoscaling.BackupKey) Catalog {
	return c.where(func(s Snapshot) bool { return s.Good && s.Key == key })
}

// By returns the snapshots that a cluster has written.
func (c Catalog) By(cluster string) Catalog {
	return c.where(func(s Snapshot) bool { return s.Cluster == cluster })
}

// Newest returns the zero value if there is none.
func (c Catalog) Newest() Snapshot {
	if len(c) == 0 {
		return Snapshot{}
	}
	return c[len(c)-1]
}

// Parent returns the id of the backup from which the next one may take unchanged files, or "". A live copy is no parent
// of a cold one: a file may have changed after it was read, and still have that timestamp.
func (c Catalog) Parent(next Snapshot) string {
	isAlike := func(s Snapshot) bool { return s.Method == next.Method && s.Volume == next.Volume }
	return c.Of(next.Key).By(next.Cluster).where(isAlike).Newest().ID
}

// Choice says which backup a restore takes. The zero value takes the newest.
type Choice struct {
	NotAfter autoscaling.Time
	Cluster  string
}

// Choose returns the backup of the key, or why there is none. Between clusters, a person chooses.
func (c Catalog) Choose(key autoscaling.BackupKey, choice Choice) (Snapshot, error) {
	all := c.Of(key)
	if len(all) == 0 {
		return Snapshot{}, autoscaling.Errorf(autoscaling.NotFound, "the repository has no backup of %s", key)
	}
	candidates := all
	if choice.Cluster != "" {
		candidates = candidates.By(choice.Cluster)
	}
	if choice.NotAfter != 0 {
		candidates = candidates.where(func(s Snapshot) bool { return s.Time <= choice.NotAfter })
	}
	switch clusters := candidates.describeClusters(); len(clusters) {
	case 0:
		return Snapshot{}, autoscaling.Errorf(autoscaling.NotFound, "the repository has no such backup of %s, "+
			"only those of cluster %s", key, strings.Join(all.describeClusters(), ", "))
	case 1:
		return candidates.Newest(), nil
	default:
		return Snapshot{}, autoscaling.Errorf(autoscaling.WrongState, "several clusters have a backup of %s: %s; "+
			"choose one with --from-cluster", key, strings.Join(clusters, ", "))
	}
}

// describeClusters names the cluster with the newest snapshot first.
func (c Catalog) describeClusters() (described []string) {
	seen := map[string]bool{}
	for _, s := range slices.Backward(c) {
		if !seen[s.Cluster] {
			seen[s.Cluster] = true
			described = append(described, fmt.Sprintf("%s (from %s to %s)", s.Cluster, c.By(s.Cluster)[0].Time, s.Time))
		}
	}
	return described
}
