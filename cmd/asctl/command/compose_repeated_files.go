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

// filesLabel has the names of a project's files, if it has several, on each group with a host name. A second file with
// x-as is as easily forgotten as a flag.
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
		if len(hostnamesOf(s.Group)) > 0 {
			s.Group.Labels[filesLabel] = value
		}
	}
}

// checkForgottenFiles refuses to take all host names from a service while one of its earlier files is not given.
func (p *project) checkForgottenFiles(files []string, given translate.Options) error {
	var failures []error
	for _, s := range p.model.Services {
		recorded := p.groups[s.ID].GetLabels()[filesLabel]
		isOnPurpose := slices.Contains(valuesFor(s, "=", given.Hostnames), "")
		if recorded == "" || p.isNew(s.ID) || isOnPurpose || len(hostnamesOf(s.Group)) > 0 {
			continue
		}
		missing := slices.DeleteFunc(strings.Split(recorded, "/"), func(f string) bool { return slices.Contains(files, f) })
		if len(missing) > 0 {
			failures = append(failures, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
				"service %s would lose its host name: repeat -f %s; to remove it, give --hostname %[1]s=",
				s.Name, strings.Join(missing, " -f "))})
		}
	}
	return errors.Join(failures...)
}
