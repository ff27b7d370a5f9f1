package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// filesLabel has the names of a project's files, if it has several, on each group with a host name or a volume.
// A second file is as easily forgotten as a flag.
const filesLabel = "compose-files"

// baseNames returns the sorted names of the files without their directories, which differ between machines.
func (in *composeFiles) baseNames() (names []string) {
	for _, f := range in.files {
		names = append(names, filepath.Base(f.Name))
	}
	slices.Sort(names)
	return names
}

// recordFiles puts the names of the files into the labels of the groups.
func (p *project) recordFiles(files []string) {
	value := strings.Join(files, "/")
	if len(files) < 2 || len(value) > maxLabelValue {
		return
	}
	for _, s := range p.model.Services {
		if len(hostnamesOf(s.Group))+len(volumesOf(s)) > 0 {
			s.Group.Labels[filesLabel] = value
		}
	}
}

// checkForgottenFiles refuses to take a volume or all host names from a service while one of its earlier files is not
// given.
func (p *project) checkForgottenFiles(files []string, given translate.Options) error {
	var failures []error
	for _, s := range p.model.Services {
		g := p.groups[s.ID]
		recorded := g.GetLabels()[filesLabel]
		missing := slices.DeleteFunc(strings.Split(recorded, "/"), func(f string) bool { return slices.Contains(files, f) })
		if recorded == "" || len(missing) == 0 || p.isNew(s.ID) {
			continue
		}
		refuse := func(what, flag string) {
			failures = append(failures, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
				"service %s would lose %s: repeat -f %s; to remove it, give %s",
				s.Name, what, strings.Join(missing, " -f "), flag)})
		}
		losesNames := len(hostnamesOf(g)) > 0 && len(hostnamesOf(s.Group)) == 0
		if losesNames && !slices.Contains(valuesFor(s, "=", given.Hostnames), "") {
			refuse("its host name", "--hostname "+s.Name+"=")
		}
		for _, m := range p.droppedUnasked(s, given) {
			refuse("its "+m.String(), "--volume "+s.Name+":"+m.Path+"=")
		}
	}
	return errors.Join(failures...)
}
