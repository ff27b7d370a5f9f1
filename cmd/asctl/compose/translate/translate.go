package translate

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// translator holds what the services of a project share.
type translator struct {
	*Input
	report
	options Options
	project *Project
	// services are in the order of depends_on.
	services []*service
	// buildable are those of Project.Buildable.
	buildable []*service
	secretIDs map[string]bool
	// boundAs has the volume that --volume has made of each bound path.
	boundAs map[string]string
}

// service is a service while it is translated.
type service struct {
	*Service
	t       *translator
	compose types.ServiceConfig
	origin  *Origin
	flags   serviceFlags
	x       extension
	// settings become the configuration's providerConfig.
	settings map[string]any
	// tmpfsPaths are those of the file, whether or not they take effect.
	tmpfsPaths []string
	mounts     []mount
	// givenPorts are those of the files and of this command's flags.
	givenPorts []int32
	// database identifies the library and the Redis database of x-as.queue.
	database string
	// redis is the service of the project that has that database, or nil.
	redis *service
	// queueURLs are those with which workers reach this service as their Redis.
	queueURLs []*url.URL
}

// Translate returns the manifests of a project. The error is of type manifest.Problems and has all refusals.
func Translate(in *Input, options Options) (*Project, error) {
	t := newTranslator(in, options)
	t.problems = append(t.problems, in.Problems...)
	if len(t.services) == 0 {
		t.refuseEmpty()
	}
	t.readFlags()
	t.checkProjectKeys()
	t.findBuildable()
	for _, s := range t.services {
		s.decideBuild()
		s.checkKeys()
		s.readExtension()
		s.decideOnce()
		s.translateContainer()
		s.translateEnvironment()
		s.resolveSourceSecrets()
		s.translateMounts()
		s.translateConfinement()
		s.translateHooks()
	}
	for _, s := range t.services {
		s.translateGroup()
	}
	t.assignNames()
	t.shareVolumes()
	t.checkHostnames()
	t.checkRedirects()
	for _, s := range t.services {
		s.MemoryReservationMiB = s.memoryReservation()
		s.translateQueue()
		s.ConnectionLimit = s.connectionLimit()
		s.finish()
	}
	for _, s := range t.services {
		s.translateDatabase()
	}
	t.checkSources()
	t.findConfidential()
	for _, s := range t.services {
		s.checkManifests()
	}
	t.noteProject()
	if len(t.problems) > 0 {
		return nil, t.sortedProblems()
	}
	t.dependOnQueues()
	t.project.Warnings = append(slices.Clone(in.Warnings), t.sortedWarnings()...)
	return t.project, nil
}

func (t *translator) refuseEmpty() {
	var profiles []string
	for _, s := range t.Project.DisabledServices {
		profiles = append(profiles, s.Profiles...)
	}
	position := t.Origin.Position("services")
	if len(profiles) == 0 {
		t.refuse(position, "the project has no service: add one under services")
		return
	}
	t.refuse(position, "no service is active: add --profile with one of %s", strings.Join(sortedSet(profiles), ", "))
}

// Outline returns the project's names, its volumes, its tasks and the order of its services, without manifests. It
// refuses only what has no name in AS.
func Outline(in *Input, options Options) (*Project, error) {
	t := newTranslator(in, options)
	if len(t.problems) > 0 {
		return nil, t.sortedProblems()
	}
	for _, s := range t.services {
		saysOnce, _ := strconv.ParseBool(fmt.Sprint(below(s.model(), "x-as")["once"])) // Translate refuses other values
		s.Once = saysOnce || t.isAwaited(s.Name, Completed)
		for _, v := range s.compose.Volumes {
			if v.Type == types.VolumeTypeVolume && v.Source != "" {
				t.project.Volumes = append(t.project.Volumes, t.volumeName(v.Source))
			}
		}
	}
	t.project.Volumes = sortedSet(t.project.Volumes)
	return t.project, nil
}

func newTranslator(in *Input, options Options) *translator {
	t := &translator{
		Input: in, report: report{redact: in.Redact}, options: options,
		secretIDs: map[string]bool{}, boundAs: map[string]string{},
	}
	t.project = &Project{
		Name:        in.Project.Name,
		Namespace:   cmp.Or(options.Namespace, idOf("project", in.Project.Name)),
		WrittenName: valueOf(in.Origin.Find("name")).Value,
	}
	if !autoscaling.ValidID(t.project.Namespace) {
		t.refuse(in.Origin.Position("name"), "the project's name %q cannot be a namespace, which has %s: choose one with -n",
			in.Project.Name, autoscaling.IDSyntax)
	}
	for _, name := range sortedKeys(in.Project.DisabledServices) {
		t.project.Inactive = append(t.project.Inactive, serviceID(name))
	}
	owners := map[string]string{}
	for _, name := range t.order() {
		s := t.newService(name)
		switch other, isTaken := owners[s.ID]; {
		case !autoscaling.ValidID(s.ID):
			s.refuse(nil, "its id %q must have %s: rename the service", s.ID, autoscaling.IDSyntax)
		case isTaken:
			s.refuse(nil, "it gets the id %s, as the service %s does: rename one of them", s.ID, other)
		}
		owners[s.ID] = name
		t.services = append(t.services, s)
		t.project.Services = append(t.project.Services, s.Service)
	}
	return t
}

func (t *translator) bareService(name string, compose types.ServiceConfig) *service {
	s := &service{t: t, compose: compose, settings: map[string]any{}}
	s.origin = cmp.Or(t.Origin.Find("services", name), &Origin{At: t.Origin.At})
	s.Service = &Service{Name: name, ID: serviceID(name), At: s.origin.At, UmaskBits: map[string]uint32{}}
	s.Configuration = &pb.Configuration{Provider: t.options.Provider, Labels: s.labels()}
	return s
}

func (t *translator) newService(name string) *service {
	s := t.bareService(name, t.Project.Services[name])
	for _, other := range sortedKeys(s.compose.DependsOn) {
		d := s.compose.DependsOn[other]
		_, isActive := t.Project.Services[other]
		_, isInactive := t.Project.DisabledServices[other]
		switch {
		case isActive:
			s.DependsOn = append(s.DependsOn, Dependency{serviceID(other), Condition(d.Condition), d.Required})
		case !isInactive:
			s.refuse(at("depends_on", other), "it depends on %s, which is no service of the project", other)
		case d.Required:
			s.refuse(at("depends_on", other), "it depends on %s, which is not active: add --profile %s",
				other, t.Project.DisabledServices[other].Profiles[0])
		}
	}
	return s
}

func (s *service) labels() map[string]string {
	return map[string]string{ProjectLabel: s.t.project.Name, ServiceLabel: s.ID}
}

// order returns the active services, each after those that it depends on, and otherwise by name.
func (t *translator) order() []string {
	var order, path []string
	visited := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if start := slices.Index(path, name); start >= 0 {
			t.refuse(t.Origin.Position("services", path[len(path)-1], "depends_on", name),
				"depends_on has a loop, %s -> %s: remove one entry", strings.Join(path[start:], " -> "), name)
		}
		s, isActive := t.Project.Services[name]
		if visited[name] || !isActive {
			return
		}
		visited[name] = true
		path = append(path, name)
		for _, other := range sortedKeys(s.DependsOn) {
			visit(other)
		}
		path = path[:len(path)-1]
		order = append(order, name)
	}
	for _, name := range sortedKeys(t.Project.Services) {
		visit(name)
	}
	return order
}

// MaxSecrets is the number of secrets that a namespace can have.
const MaxSecrets = 1000

// noteProject reports what concerns the project as a whole.
func (t *translator) noteProject() {
	secrets := 0
	networks := map[string]bool{}
	for _, s := range t.services {
		secrets += len(s.Secrets)
		networks[fmt.Sprint(sortedKeys(s.compose.Networks))] = true
	}
	if secrets > MaxSecrets {
		t.refuse(t.Origin.Position("services"), "the services need %d secrets, and a namespace has at most %d: "+
			"give each service an env_file with only its own variables", secrets, MaxSecrets)
	}
	if len(networks) > 1 {
		t.warn(t.Origin.Position("networks"), "", "networks do not separate services: each one reaches all others")
	}
}

// slug returns a name in the alphabet of ids.
func slug(name string) string {
	return strings.Trim(strings.Map(func(r rune) rune {
		isLetter := 'a' <= r && r <= 'z'
		isDigit := '0' <= r && r <= '9'
		if isLetter || isDigit {
			return r
		}
		return '-'
	}, strings.ToLower(name)), "-")
}

func serviceID(name string) string { return idOf("service", name) }

// idOf returns a name as an id. That begins with a letter, so a name that begins with a digit gets its kind before it.
func idOf(kind, name string) string {
	id := slug(name)
	if id != "" && id[0] <= '9' {
		return kind + "-" + id
	}
	return id
}

func sortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
