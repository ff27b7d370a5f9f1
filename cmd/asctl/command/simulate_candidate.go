package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// loadCandidate reads the manifests of one group into records, with the defaults and the checks of the servers. It
// ignores the kinds that do not scale.
func (s *simulation) loadCandidate(c *call, file string) (simulate.Candidate, error) {
	candidate := simulate.Candidate{Name: cmp.Or(strings.TrimPrefix(file, "-"), "stdin")}
	all, err := loadManifests(c, []string{file}, false)
	if err != nil {
		return candidate, err
	}
	if s.taskFile != "" {
		all = withoutOtherServices(all)
	}
	documents := slices.DeleteFunc(slices.Clone(all), isHostGroup)
	hasHosts := len(documents) < len(all)
	first := slices.IndexFunc(documents, func(d *manifest.Document) bool { return d.Kind.Name == resource.Groups.Manifest })
	if first < 0 && hasHosts {
		return candidate, fmt.Errorf("%s has only a host group: give it and its group in one -f", candidate.Name)
	} else if first < 0 {
		return candidate, fmt.Errorf("%s has no Group: each -f is a candidate, and needs a group with its rules", candidate.Name)
	}
	group := documents[first]
	for _, d := range documents[first:] { // rules come before the tasks that name them
		if d.Kind.InGroup && (d.Group != group.Name || d.Namespace != group.Namespace) || d.Kind.Name == group.Kind.Name && d != group {
			return candidate, fmt.Errorf("%s: %s: a candidate has one group, and that is %s", d.Position(""), d, group.Name)
		}
		err := changeset.AddToCandidate(&candidate, d)
		if _, isAlarm := d.Spec.(*pb.AlarmTask); isAlarm && err == nil { // the API only warns
			err = autoscaling.ValidateCondition(candidate.Alarms[len(candidate.Alarms)-1])
		}
		if err != nil {
			field := ""
			if refusal, ok := errors.AsType[*autoscaling.Error](err); ok {
				field = refusal.Field
			}
			return candidate, fmt.Errorf("%s: %s: %w", d.Position(field), d, err)
		}
	}
	for _, d := range all {
		warnOfUnmodelled(c, d, hasHosts, s.taskFile != "")
		if isHostGroup(d) {
			if err := addHostGroup(&candidate, d, group.Namespace, all); err != nil {
				return candidate, fmt.Errorf("%s: %s: %w", d.Position(""), d, err)
			}
		}
	}
	candidate.Template.StopTimeout = stopTimeoutIn(all, group.Namespace, candidate.Group.Configuration.ID)
	return candidate, nil
}

// withoutOtherServices drops the groups beside those with a load rule, such as the Redis of a converted Compose file.
func withoutOtherServices(all []*manifest.Document) []*manifest.Document {
	workers := map[string]bool{}
	others := map[string]bool{}
	for _, d := range all {
		if rule, _ := d.Spec.(*pb.Rule); rule.GetLoad() != nil {
			workers[d.Group] = true
		}
	}
	isGroup := func(d *manifest.Document) bool { return d.Kind.Name == resource.Groups.Manifest && !isHostGroup(d) }
	hasWorker := false
	for _, d := range all {
		if isGroup(d) {
			others[d.Name] = !workers[d.Name]
			hasWorker = hasWorker || workers[d.Name]
		}
	}
	if !hasWorker {
		return all
	}
	return slices.DeleteFunc(all, func(d *manifest.Document) bool {
		isOtherGroup := isGroup(d) && others[d.Name]
		return isOtherGroup || others[d.Group]
	})
}
