package apply

import (
	"fmt"
	"maps"
	"slices"

	"github.com/distribution/reference"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling"
)

// IsCopy reports whether a service of another namespace clearly comes from the project's files. A common id such as web
// proves nothing. So the projects need the same name or, if the files have none, the same outline.
func (o Owner) IsCopy(own, other *Cluster, id string) bool {
	l := labels(other.Groups[id].GetLabels())
	project := l[translate.ProjectLabel]
	if written := l.get(nameLabel); written != "" {
		return written == o.Project.WrittenName
	}
	ours, isTelling := own.outline(o.Project.Name)
	theirs, _ := other.outline(project)
	looksAlike := isTelling && maps.Equal(ours, theirs)
	return project == o.Project.Name || looksAlike
}

// outline returns what the copies of a project share: for each service, the image without its tag, and the names of the
// variables. It tells nothing if all images are built and there are no variables.
func (c *Cluster) outline(project string) (services map[string]string, isTelling bool) {
	services = map[string]string{}
	for id, configuration := range c.Configurations {
		if c.Groups[id].GetLabels()[translate.ProjectLabel] != project {
			continue
		}
		traits := slices.AppendSeq(slices.Collect(maps.Keys(configuration.Env)), maps.Keys(configuration.SecretEnv))
		slices.Sort(traits)
		image, err := reference.ParseNormalizedNamed(configuration.Image)
		if err == nil && !autoscaling.IsPushedImage(configuration.Image) {
			traits = append(traits, image.Name())
		}
		services[id] = fmt.Sprint(traits)
		isTelling = isTelling || len(traits) > 0
	}
	return services, isTelling
}
