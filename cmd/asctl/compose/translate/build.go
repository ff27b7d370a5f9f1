package translate

import (
	"cmp"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/distribution/reference"

	"github.com/asctl/as/internal/autoscaling"
)

// Build is what a service's key build means for an apply.
type Build struct {
	// Builder is the id of the service whose build gives this one its image; "": the image is from a registry.
	Builder string
	// NeededFlag is the one without which the service pulls the image that a build of the project is named after, or "".
	NeededFlag string
	// HasPlatforms reports that the key lists platforms.
	HasPlatforms bool
	// Platform is the one that the files ask for, or "".
	Platform string
	// LocalName replaces the name that Compose would give the image on the user's computer, or is "".
	LocalName string
	// LocalImage is the name that the image has there.
	LocalImage string
	// Recipe is equal for the services of a project whose keys build are equal.
	Recipe int
	// Hidden are the values of variables that the build may print, and that may give a secret away.
	Hidden []Value
}

// Builds returns the services that asctl builds.
func (p *Project) Builds() []*Service {
	return slices.DeleteFunc(slices.Clone(p.Services), func(s *Service) bool { return s.Builder != s.ID })
}

// IsUnbuilt reports whether the service's image has no hash yet.
func (s *Service) IsUnbuilt() bool {
	return s.Builder != "" && !autoscaling.IsPushedImage(s.Configuration.Image)
}

// ImageRepository returns the name under which the image of a service, or one with that name, is pushed.
func ImageRepository(name string) string {
	id := idOf("image", name)
	return strings.TrimRight(id[:min(len(id), autoscaling.MaxImageRepository)], "-")
}

// findBuilder returns the service whose build Compose would run for this one, or nil. A worker often has no build of its
// own, and names the image of the application.
func (s *service) findBuilder() *service {
	if s.flags.image != "" {
		return nil
	}
	if s.compose.Build != nil {
		return s
	}
	for _, other := range s.t.buildable {
		isNamed := func(image string) bool { return isSameImage(s.compose.Image, image) }
		if slices.ContainsFunc(other.builtNames(), isNamed) {
			return other
		}
	}
	return nil
}

// builtNames returns the names that Compose gives the image of the service's build. A file that is applied as a copy
// still has the one that follows from its own name or directory.
func (s *service) builtNames() (names []string) {
	if s.compose.Image != "" {
		return []string{s.compose.Image}
	}
	directory := strings.ToLower(path.Base(s.t.Project.WorkingDir))
	for _, project := range []string{s.t.project.Name, cmp.Or(s.t.project.WrittenName, directory)} {
		names = append(names, project+"-"+s.Name)
	}
	return names
}

func isSameImage(a, b string) bool {
	first, firstErr := reference.ParseDockerRef(a)
	second, secondErr := reference.ParseDockerRef(b)
	return firstErr == nil && secondErr == nil && first.String() == second.String()
}

// findBuildable describes each service that has the key build. Compose builds one that is inactive or names an image, too,
// if that is the base of another.
func (t *translator) findBuildable() {
	all := slices.Clone(t.services)
	for _, name := range sortedKeys(t.Project.DisabledServices) {
		all = append(all, t.bareService(name, t.Project.DisabledServices[name]))
	}
	t.buildable = slices.DeleteFunc(all, func(s *service) bool { return s.compose.Build == nil })
	for _, s := range t.buildable {
		s.HasPlatforms = len(s.compose.Build.Platforms) > 0
		s.Platform = s.compose.Platform
		s.LocalName = s.localName()
		s.LocalImage = cmp.Or(s.LocalName, s.builtNames()[0])
		s.Recipe = slices.IndexFunc(t.buildable, s.canShareBuild)
		for name, value := range s.buildVariables() {
			if IsTelling(name, value) {
				s.Hidden = append(s.Hidden, value)
			}
		}
		slices.Sort(s.Hidden)
		t.project.Buildable = append(t.project.Buildable, s.Service)
	}
}

// canShareBuild reports whether one build can serve both services. Compose builds a base by its name in any case.
func (s *service) canShareBuild(other *service) bool {
	if s == other {
		return true
	}
	return reflect.DeepEqual(s.compose.Build, other.compose.Build) && !s.isBase() && !other.isBase()
}

// isBase reports whether another build has the service's image as a context.
func (s *service) isBase() bool {
	return slices.ContainsFunc(s.t.buildable, func(other *service) bool {
		return slices.Contains(slices.Collect(maps.Values(other.compose.Build.AdditionalContexts)), "service:"+s.Name)
	})
}

// decideBuild leaves a service that names an image to its registry, unless the command has --build.
func (s *service) decideBuild() {
	builder := s.findBuilder()
	switch {
	case builder == nil:
	case !slices.Contains(s.t.services, builder):
		s.NeededFlag = "--profile " + builder.compose.Profiles[0]
	case autoscaling.IsPushedImage(builder.flags.image): // no registry has a newer image for the worker
		s.flags.image = builder.flags.image
	case builder.flags.image != "":
		s.NeededFlag = "--image " + s.Name + "=" + builder.flags.image
	case builder.compose.Image == "":
		s.Builder = builder.ID
	default:
		s.NeededFlag = "--build"
		if s.t.options.Build {
			s.Builder = builder.ID
		}
	}
}

// localName returns a name for the image if Compose's own would fail the build. It does with a capital letter, and on
// containerd's store if two builds export one name at the same time.
func (s *service) localName() string {
	name := s.builtNames()[0]
	first := slices.IndexFunc(s.t.buildable, func(other *service) bool { return isSameImage(other.builtNames()[0], name) })
	isValidAndOwn := first >= 0 && s.t.buildable[first] == s
	if isValidAndOwn {
		return ""
	}
	return s.t.project.Namespace + "-" + s.ID
}

// builtImage returns the reference of the service's image, which lacks its hash until that is known.
func (s *service) builtImage() string {
	unbuilt := autoscaling.ImageName{Namespace: s.t.project.Namespace, Repository: ImageRepository(s.Builder)}
	return cmp.Or(s.t.options.Built[s.ID], unbuilt.String())
}

// buildVariables returns what the service's build gets from outside the Compose files.
func (s *service) buildVariables() map[string]Value {
	variables := s.origin.Find("build").variables()
	for name, value := range s.compose.Build.Args {
		if value != nil && *value == s.t.Project.Environment[name] {
			variables[name] = Value(*value)
		}
	}
	for _, secret := range s.compose.Build.Secrets {
		name := s.t.Project.Secrets[secret.Source].Environment
		variables["secret "+name] = Value(s.t.Project.Environment[name])
	}
	return variables
}
