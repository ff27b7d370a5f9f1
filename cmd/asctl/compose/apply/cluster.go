package apply

import (
	"maps"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Cluster is what runs before the first change, as far as the caller may see it.
type Cluster struct {
	// ClusterID is that of the backups which the cluster makes and removes.
	ClusterID string
	// IsDev reports that the node runs with --dev.
	IsDev bool
	// HasBuilt reports that this command has built and pushed the project's images.
	HasBuilt bool
	// Namespace is nil if it does not exist.
	Namespace *pb.Namespace
	// Groups and Configurations are all of the namespace, by id.
	Groups         map[string]*pb.Group
	Configurations map[string]*pb.Configuration
	// Hooks are those of all its groups.
	Hooks []*pb.LifecycleHook
	// Sources are its metric sources, by id.
	Sources map[string]*pb.MetricSource
	// Unsettled has the ids of the groups whose last deploy runs, has failed, or was rolled back.
	Unsettled map[string]bool
	// Launched has the version that such a group launches, by id, if that is not the one in Configurations.
	Launched map[string]*pb.Configuration
	// FormerWorkers has the ids of the groups in which only an old version has a busy check. It is read for deletions.
	FormerWorkers map[string]bool
	// Elsewhere are the groups of other namespaces.
	Elsewhere []*pb.Group
	Volumes   *pb.ListVolumesResponse
	Backups   Backups
	Hosts     []*pb.Host
	// Settings is nil if the caller may not list the pools.
	Settings *pb.ListPoolsResponse

	// Placement has the host of each instance, by service. It is needed for limits of CPU or memory, builds and silent hosts.
	Placement map[string][]string
	// Images has the facts of the image that a service will run, by service.
	Images map[string]*pb.ImageFacts
	// FormerImages has those of the image that it runs, if it has named volumes and gets another image.
	FormerImages map[string]*pb.ImageFacts
	// HostVolumes are all that the caller sees, in any namespace or in none. They are read for external volumes.
	HostVolumes []*pb.Volume
	// Secrets are by the ids that the translation has given them.
	Secrets map[string]Secret
	// SecretCount is how many secrets the namespace has.
	SecretCount int
}

// Secret is the secret for one value of a project.
type Secret struct {
	ID string
	// Exists reports that there is a secret with this id, and IsSet that it has the value.
	Exists, IsSet bool
	// Refusal is why the cluster cannot store the value for a new hook, as without a master key.
	Refusal string
}

// SecretID returns the id that a value has in the cluster.
func (c *Cluster) SecretID(s translate.Secret) string { return c.Secrets[s.ID].ID }

// IsNew reports whether a service has never had its turn. Its group may exist, as a reservation.
func (c *Cluster) IsNew(id string) bool { return c.Groups[id].GetConfiguration().GetName() == "" }

// image returns the facts of a service's image, or nil if they are unknown.
func (c *Cluster) image(id string) *pb.ImageFacts {
	if c.Images[id].GetUnknownReason() != "" {
		return nil
	}
	return c.Images[id]
}

// containerFields lack the ports, which the plan may still add to.
var containerFields = []string{
	"image", "command", "args", "env", "secret_env", "files", "provider_config", "cpu_millis", "memory_mib",
}

// Deploys reports whether the service gets new containers.
func (c *Cluster) Deploys(s *translate.Service) bool {
	return c.IsNew(s.ID) || c.Configurations[s.ID] == nil || c.differs(s, c.Configurations[s.ID])
}

// differs reports whether the service's containers differ from those of a version.
func (c *Cluster) differs(s *translate.Service, version *pb.Configuration) bool {
	wanted := withoutFirstConfinement(s.ConfigurationWith(c.SecretID), version)
	d := manifest.Document{Spec: wanted, Paths: containerFields}
	return len(d.Changes(version)) > 0
}

// groups returns those of the namespace in order.
func (c *Cluster) groups() (groups []*pb.Group) {
	for _, id := range slices.Sorted(maps.Keys(c.Groups)) {
		groups = append(groups, c.Groups[id])
	}
	return groups
}

func (p *planner) provider() string { return p.Turns[0].Configuration.Provider }

// hosts returns those of the project's provider.
func (p *planner) hosts() []*pb.Host {
	return slices.DeleteFunc(slices.Clone(p.Hosts), func(h *pb.Host) bool { return h.Provider != p.provider() })
}
