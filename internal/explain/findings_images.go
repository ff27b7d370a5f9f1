package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
)

// Kinds of findings about instances that differ although they have one version.
const (
	KindImagesDiffer  = "IMAGES_DIFFER"
	KindImageGone     = "IMAGE_GONE"
	KindSecretsDiffer = "SECRETS_DIFFER"
)

// TagMove is where a version's tag names another image than its group runs.
type TagMove int

// A move in the registry comes first if there are both.
const (
	TagStays TagMove = iota
	TagMovedOnHost
	TagMovedInRegistry
)

// MovedTagWarning says that the version's tag names another image than the group runs, and how to deploy that.
func MovedTagWarning(g *autoscaling.Group, v *autoscaling.ConfigurationVersion, move TagMove) string {
	remedy := fmt.Sprintf("to deploy it, give it a new tag, or run `%s`, which runs no task or migration", refreshAll(g))
	switch {
	case versions.HasRunTask(g, v):
		return fmt.Sprintf("%s now names another image than group %s has run; a task runs again only with a new tag", v.Template.Image, g.ID)
	case move == TagMovedInRegistry:
		return fmt.Sprintf("%s now names another image, but group %s keeps %s; %s",
			v.Template.Image, g.ID, shortDigest(g.ImageDigest(v)), remedy)
	}
	return fmt.Sprintf("%s now names another image, which only later launches of group %s get; %s", v.Template.Image, g.ID, remedy)
}

func refreshAll(g *autoscaling.Group) string {
	return asctl(g.Namespace, "group", "refresh", g.ID, "--all")
}

func shortDigest(digest string) string { return digest[:min(len(digest), len("sha256:")+12)] }

// differences adds what differs between the instances of the version that the group launches. A refresh explains that
// while it runs.
func (f *finder) differences(g *autoscaling.Group) {
	v := assess.ConfigurationOf(f.Reader, g)
	if v == nil || g.Refresh.Runs() || g.State == autoscaling.GroupDeleting {
		return
	}
	if v.Template.Image == "" && len(v.Template.Secrets()) == 0 {
		return
	}
	var instances []*autoscaling.Instance
	same := versions.MatchVersion(f.Reader, v.Digest)
	for i := range f.Instances(g.UID) {
		if i.HasMachine() && assess.IsStaying(i) && same.Matches(i) {
			instances = append(instances, i)
		}
	}
	f.otherImage(g, v, instances)
	f.otherSecret(g, v, instances)
}

// findOtherImage returns an instance whose image is not the usual one, or nil. Without a pinned digest, the usual one is
// that of the first instance of its type: a cloud has an image for each architecture.
func findOtherImage(all []*autoscaling.Instance, pinned string) (odd *autoscaling.Instance, usual string) {
	first := map[string]string{}
	for _, i := range all {
		usual = cmp.Or(pinned, first[i.InstanceType], i.ImageDigest)
		if i.ImageDigest != "" && i.ImageDigest != usual {
			return i, usual
		}
		first[i.InstanceType] = usual
	}
	return nil, ""
}

// otherImage names one instance that has another image than it should, and the cause.
func (f *finder) otherImage(g *autoscaling.Group, v *autoscaling.ConfigurationVersion, all []*autoscaling.Instance) {
	odd, usual := findOtherImage(all, g.ImageDigest(v))
	if odd == nil {
		return
	}
	name, which := autoscaling.GroupResource(g.Namespace, g.ID), string(odd.ID)
	if odd.Host != "" {
		which += " on host " + odd.Host
	}
	found := Finding{
		Kind: KindImagesDiffer, Severity: Warning, Resource: name, Group: name, Command: refreshAll(g),
		Problem: fmt.Sprintf("group %s runs two images as %s: instance %s has %s, not %s",
			g.ID, v.Template.Image, which, shortDigest(odd.ImageDigest), shortDigest(usual)),
		Cause: "the tag was moved on that host, as by `docker pull` or `docker load`, or the host could not pull it",
		Next:  "the instances stay as they are; a refresh of all gives them the image that the tag names now",
	}
	switch {
	case odd.ImageGone:
		found.Kind = KindImageGone
		found.Cause = "the host did not have the recorded image and could not pull it, so the launch used the tag"
	case odd.Host == "" && g.ImageDigest(v) == "":
		found.Cause = "each launch looks up the image's name, which has named another image meanwhile"
		found.Next = "the instances stay as they are; to keep one image, put its id into the configuration"
	case g.ImageDigest(v) == "":
		found.Cause = "the tag has moved, and the group has recorded no digest: its provider has `pull: always`, " +
			"an earlier release of AS has stored the version, or its hosts could not pull"
	case g.Refresh.Withdraws(odd, v.Digest):
		found.Cause = fmt.Sprintf("the instance is left from refresh %d, which is %s", g.Refresh.ID, g.Refresh.State)
		found.Next = "the instances stay as they are; a rollback replaces those of the refresh"
		found.Command = asctl(g.Namespace, "group", "rollback", g.ID)
	case g.Refresh.Is(autoscaling.RefreshSuccessful) && odd.CreateTime < g.Refresh.StartTime:
		found.Cause = fmt.Sprintf("refresh %d has not replaced the instance", g.Refresh.ID)
	}
	f.add(found)
}

// otherSecret names a secret that was set between the launches of two instances.
func (f *finder) otherSecret(g *autoscaling.Group, v *autoscaling.ConfigurationVersion, all []*autoscaling.Instance) {
	for _, id := range slices.Sorted(maps.Values(v.Template.Secrets())) {
		s := f.Secret(g.Namespace, id)
		if s == nil {
			continue
		}
		var older int32
		for _, i := range all {
			if launchedBefore(i, s.UpdateTime) {
				older++
			}
		}
		if older == 0 || int(older) == len(all) {
			continue
		}
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindSecretsDiffer, Severity: Notice, Resource: name, Group: name, Since: s.UpdateTime,
			Problem: fmt.Sprintf("secret %s was set after the launch of %d of %d instances", id, older, len(all)),
			Cause:   "an instance keeps the value that it got at its launch",
			Next:    "the group may run with two values until those instances are replaced", Command: refreshAll(g),
		})
		return
	}
}

// launchedBefore reports whether the instance's machine existed at the time. Its own time is by the host's clock and
// may be in whole seconds, so that of the record bounds it.
func launchedBefore(i *autoscaling.Instance, t autoscaling.Time) bool {
	return max(i.CreateTime, i.MachineCreateTime) < t
}
