package apply

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling"
)

// assumedImages returns the pushed images that run, by service. They stand for those that a build will give.
func (p *planner) assumedImages() map[string]string {
	images := map[string]string{}
	for id, c := range p.Configurations {
		if autoscaling.IsPushedImage(c.Image) {
			images[id] = c.Image
		}
	}
	return images
}

// checkBuild refuses a forgotten --build or --profile, which would deploy whatever a registry has under the service's image.
func (p *planner) checkBuild(t *Turn) {
	wasPushed := autoscaling.IsPushedImage(t.ran.GetImage())
	pulls := t.Builder == "" && !autoscaling.IsPushedImage(t.Configuration.Image)
	switch {
	case pulls && t.NeededFlag != "" && wasPushed:
		p.refuse("service %s runs an image that was built for it, and would pull %s instead: add %s; "+
			"to pull that image, give --image %[1]s=%[2]s", t.Name, t.Configuration.Image, t.NeededFlag)
	case t.Builder != "" && t.NeededFlag == "" && t.ran != nil && !wasPushed:
		p.warn("service %s runs %s, and gets an image that is built from the files instead; to keep pulling, give "+
			"--image %[1]s=IMAGE", t.Name, t.ran.Image)
	}
}

// noteBuilds says what a plan before the build does not know.
func (p *planner) noteBuilds() {
	var names []string
	for _, s := range p.project.Builds() {
		names = append(names, s.Name)
	}
	if len(names) > 0 && !p.HasBuilt {
		p.note("not checked: the builds of %s; the images that run are taken for unchanged", strings.Join(names, ", "))
	}
}

// EqualBuilds returns the services that asctl builds, in sets of which only the first is built. Equal builds that run
// side by side may each write layers of their own, and the next build takes either from the cache.
func EqualBuilds(project *translate.Project, c *Cluster) (sets [][]*translate.Service) {
	for _, s := range project.Builds() {
		n := slices.IndexFunc(sets, func(set []*translate.Service) bool {
			return set[0].Recipe == s.Recipe && c.PlatformFor(set[0]) == c.PlatformFor(s)
		})
		if n < 0 {
			n = len(sets)
			sets = append(sets, nil)
		}
		sets[n] = append(sets[n], s)
	}
	return sets
}

// BuildOverride returns a Compose file that gives each build its platform, and its tag if tags has the name of its
// service. Compose also builds a service without a tag if that is the base of another, so it follows the others' platform.
func BuildOverride(project *translate.Project, c *Cluster, tags map[string]string) []byte {
	platforms := map[string]int{}
	for _, s := range project.Builds() {
		platforms[c.PlatformFor(s)]++
	}
	otherNames := map[string]string{} // the image also gets those of the services that share it
	for _, set := range EqualBuilds(project, c) {
		for _, s := range set[1:] {
			otherNames[set[0].Name] += fmt.Sprintf(", %q", s.LocalImage)
		}
	}
	file := []byte("services:\n")
	for _, s := range project.Buildable {
		file = fmt.Appendf(file, "  %q:\n", s.Name)
		if s.LocalName != "" {
			file = fmt.Appendf(file, "    image: %q\n", s.LocalName)
		}
		var build []string
		platform := cmp.Or(s.Platform, commonest(platforms))
		if tag := tags[s.Name]; tag != "" {
			build = append(build, fmt.Sprintf("tags: [%q%s]", tag, otherNames[s.Name]))
			platform = c.PlatformFor(s)
		}
		if platform != "" {
			file = fmt.Appendf(file, "    platform: %q\n", platform)
			if s.HasPlatforms {
				build = append(build, fmt.Sprintf("platforms: !override [%q]", platform))
			}
		}
		file = fmt.Appendf(file, "    build: {%s}\n", strings.Join(build, ", "))
	}
	return file
}

// PlatformFor returns the one for which a service is built, or "". A service stays with the architecture on which it
// runs, where it may have its data. A new one goes by the user's own hosts, since rented ones come and go.
func (c *Cluster) PlatformFor(s *translate.Service) string {
	if s.Platform != "" {
		return s.Platform
	}
	selector := s.Configuration.HostSelector
	running, own, all := map[string]int{}, map[string]int{}, map[string]int{}
	for _, h := range c.Hosts {
		isUsable := h.Provider == s.Configuration.Provider && autoscaling.MatchesSelector(selector, h.Labels, h.Architecture)
		if !isUsable || h.Architecture == "" {
			continue
		}
		all[h.Architecture]++
		if h.Bought == nil {
			own[h.Architecture]++
		}
		if slices.Contains(c.Placement[s.ID], path.Base(h.Name)) {
			running[h.Architecture]++
		}
	}
	architecture := cmp.Or(commonest(running), commonest(own), commonest(all), selector[autoscaling.ArchitectureLabel])
	if architecture == "" {
		return ""
	}
	return "linux/" + architecture
}

// commonest returns the first key with the highest count, or "".
func commonest(counts map[string]int) (most string) {
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if counts[key] > counts[most] {
			most = key
		}
	}
	return most
}
