package command

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// A flag is easily forgotten the second time. Without --hostname a site would go down, and without --volume a service
// would start without its data. So labels of the group record these flags, and apply refuses to drop what they gave.
const (
	hostnameLabel = "compose-hostname"
	// volumeLabel is followed by a number.
	volumeLabel   = "compose-volume-"
	maxLabelValue = 256
)

// withoutRemovals returns the flags without the values that end in "=", which only confirm that something goes.
func (f composeFlags) withoutRemovals() *composeFlags {
	isRemoval := func(value string) bool { return strings.HasSuffix(value, "=") }
	f.options.Hostnames = slices.DeleteFunc(slices.Clone(f.options.Hostnames), isRemoval)
	f.options.Volumes = slices.DeleteFunc(slices.Clone(f.options.Volumes), isRemoval)
	return &f
}

// valuesFor returns what follows the service and the separator in the values of a flag.
func valuesFor(s *translate.Service, separator string, typed []string) (values []string) {
	for _, one := range typed {
		if name, value, _ := strings.Cut(one, separator); name == s.Name || name == s.ID {
			values = append(values, value)
		}
	}
	return values
}

// recordFlags puts the flags into the labels of the groups.
func (p *project) recordFlags(given translate.Options) {
	for _, s := range p.model.Services {
		record := func(label, value string) {
			if len(value) <= maxLabelValue {
				s.Group.Labels[label] = value
			}
		}
		if names := valuesFor(s, "=", given.Hostnames); len(names) > 0 {
			slices.Sort(names)
			record(hostnameLabel, names[0]) // stays if all are too long for a label
			record(hostnameLabel, strings.Join(names, ","))
		}
		for n, mount := range slices.Sorted(slices.Values(valuesFor(s, ":", given.Volumes))) {
			record(volumeLabel+strconv.Itoa(n+1), mount)
		}
	}
}

// checkForgottenFlags refuses to take from a service what a flag has given it, unless a flag asks for that.
func (p *project) checkForgottenFlags(given translate.Options) error {
	var failures []error
	refuse := func(s *translate.Service, what, flag, value string) {
		failures = append(failures, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
			"service %s would lose %s: repeat %s%s, or put it into the files; to remove it, give %[3]s",
			s.Name, what, flag, value)})
	}
	for _, s := range p.model.Services {
		if p.isNew(s.ID) {
			continue
		}
		labels := p.groups[s.ID].Labels
		losesNames := labels[hostnameLabel] != "" && len(hostnamesOf(s.Group)) == 0
		if losesNames && !slices.Contains(valuesFor(s, "=", given.Hostnames), "") {
			flag := "--hostname " + s.Name + "="
			refuse(s, "its host name", flag, strings.ReplaceAll(labels[hostnameLabel], ",", " "+flag))
		}
		for _, m := range p.droppedUnasked(s, given) {
			if place, name := p.flagOf(s, m); place != "" {
				refuse(s, "its volume at "+place, "--volume "+s.Name+":"+place+"=", name)
			}
		}
	}
	return errors.Join(failures...)
}

// flagOf returns the two sides of the --volume that has given the service a mount, or nothing. Its place may be the
// mount's source, which the configuration does not have.
func (p *project) flagOf(s *translate.Service, m data.Mount) (place, name string) {
	labels := p.groups[s.ID].GetLabels()
	for _, label := range slices.Sorted(maps.Keys(labels)) {
		place, name, _ = strings.Cut(labels[label], "=")
		matches := path.Clean(place) == m.Path || p.model.Name+"_"+name == m.Volume || name == m.Volume
		if strings.HasPrefix(label, volumeLabel) && matches {
			return place, name
		}
	}
	return "", ""
}

// droppedUnasked returns the named volumes that the service would lose, and about whose paths no flag says anything.
func (p *project) droppedUnasked(s *translate.Service, given translate.Options) []data.Mount {
	return slices.DeleteFunc(data.Dropped(p.configurations[s.ID], s.Configuration), func(m data.Mount) bool {
		earlier, name := p.flagOf(s, m)
		return slices.ContainsFunc(valuesFor(s, ":", given.Volumes), func(value string) bool {
			place, volume, _ := strings.Cut(value, "=")
			movesIt := name != "" && volume == name
			return path.Clean(place) == m.Path || place == earlier || movesIt
		})
	})
}

func volumesOf(s *translate.Service) []string {
	return wordsOf(s.Configuration.GetProviderConfig().GetFields()["volumes"].GetListValue())
}
