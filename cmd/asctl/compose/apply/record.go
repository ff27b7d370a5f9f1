package apply

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// record is what a group's labels remember of the command that applied it. By it the next plan tells a forgotten flag
// or file from an edit.
type record struct {
	// name is the key name of the files.
	name            string
	files, envFiles []string
	// hostnames, ports and volumes are the values of those flags for the service.
	hostnames, ports, volumes []string
	// protections are those that the files set.
	protections []string
	// dependsOn has the groups of depends_on.
	dependsOn []string
	// isCopy reports that the service gets no host name from the files.
	isCopy bool
}

const (
	recordPrefix    = "compose-"
	nameLabel       = "compose-name"
	filesLabel      = "compose-files"
	envFilesLabel   = "compose-env-files"
	hostnameLabel   = "compose-hostname"
	portLabel       = "compose-port"
	protectionLabel = "compose-protection"
	copyLabel       = "compose-copy"
	// volumeLabel is followed by a number.
	volumeLabel = "compose-volume-"

	maxLabelValue = 256
)

func (p *planner) recordOf(t *Turn) record {
	given := p.Additions()
	var dependsOn []string
	for _, d := range t.DependsOn {
		dependsOn = append(dependsOn, d.ID)
	}
	return record{
		name:        p.project.WrittenName,
		files:       p.Files,
		envFiles:    p.EnvFiles,
		hostnames:   valuesFor(t.Service, "=", given.Hostnames),
		ports:       append(valuesFor(t.Service, "=", given.Ports), p.keptPorts(t.Service, t.last)...),
		volumes:     valuesFor(t.Service, ":", given.Volumes),
		protections: common(protections, t.GroupPaths),
		dependsOn:   dependsOn,
		isCopy:      t.last.isCopy,
	}
}

// writeRecord puts the record into the group's labels. In a group that exists it takes a patch of its own, so that the
// same project from a file with another name is no difference.
func (p *planner) writeRecord(t *Turn) {
	wanted := t.next.labels()
	maps.Copy(wanted, t.Group.Labels)
	if t.IsNew() {
		t.Group.Labels = wanted
		return
	}
	for key, value := range t.had.Labels {
		if strings.HasPrefix(key, recordPrefix) && key != translate.ServiceLabel {
			t.Group.Labels[key] = value
		}
	}
	if !maps.Equal(wanted, t.Group.Labels) {
		t.Afterwards = append(t.Afterwards, Patch{&pb.Group{Name: t.had.Name, Labels: wanted}, []string{"labels"}})
	}
}

func (r record) labels() labels {
	l := labels{}
	l.set(nameLabel, r.name)
	l.set(filesLabel, strings.Join(r.files, "/"))
	l.set(envFilesLabel, strings.Join(r.envFiles, "/"))
	l.set(hostnameLabel, strings.Join(r.hostnames, ","))
	l.set(portLabel, strings.Join(r.ports, ","))
	l.set(protectionLabel, strings.Join(r.protections, ","))
	l.set(autoscaling.DependsOnLabel, strings.Join(r.dependsOn, ","))
	for n, mount := range r.volumes {
		l.set(volumeLabel+strconv.Itoa(n+1), mount)
	}
	if r.isCopy {
		l.set(copyLabel, "true")
	}
	return l
}

func readRecord(l labels) record {
	r := record{
		name:        l.get(nameLabel),
		files:       l.list(filesLabel, "/"),
		envFiles:    l.list(envFilesLabel, "/"),
		hostnames:   l.list(hostnameLabel, ","),
		ports:       l.list(portLabel, ","),
		protections: l.list(protectionLabel, ","),
		dependsOn:   l.list(autoscaling.DependsOnLabel, ","),
		isCopy:      l.get(copyLabel) == "true",
	}
	for n := range len(l) {
		if mount := l.get(volumeLabel + strconv.Itoa(n+1)); mount != "" {
			r.volumes = append(r.volumes, mount)
		}
	}
	return r
}

// labels hold values of any length: a long one continues in KEY.2, KEY.3 and so on.
type labels map[string]string

func partKey(key string, part int) string {
	if part == 0 {
		return key
	}
	return key + "." + strconv.Itoa(part+1)
}

func (l labels) set(key, value string) {
	for part, text := range slices.Collect(slices.Chunk([]rune(value), maxLabelValue)) {
		l[partKey(key, part)] = string(text)
	}
}

func (l labels) get(key string) (value string) {
	for part := 0; l[partKey(key, part)] != ""; part++ {
		value += l[partKey(key, part)]
	}
	return value
}

func (l labels) list(key, separator string) []string {
	return without(strings.Split(l.get(key), separator), []string{""})
}
