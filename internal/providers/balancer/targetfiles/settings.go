package targetfiles

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/leaderfile"
)

// Settings are the keys of a provider of type "target-files". It writes the targets of each pool to a file, from which
// nginx, Prometheus or a script reads them. Draining targets are left out.
//
//	lists: {type: target-files, directory: var/pools, format: nginx, reload-command: "nginx -s reload", pools: {web: {}}}
type Settings struct {
	// Directory of the files. Required.
	Directory string `json:"-" yaml:"directory,path"`
	// Format: `nginx` writes POOL.conf with the servers of an upstream, `caddy` POOL.caddy with the upstreams of a
	// reverse_proxy, `json` POOL.json, `plain` POOL.txt with a line `address:port` for each target, `prometheus` POOL.json
	// for file_sd_configs. Required.
	Format string `json:"format"`
	// Shell command that is run after each change, with the name and the file of the pool in AS_POOL and AS_POOL_FILE.
	ReloadCommand string `json:"reload-command,omitempty"`
	// Pools by name. Groups name a pool to be in its file.
	Pools map[string]Pool `json:"pools"`
}

// Pool is one pool.
type Pool struct {
	// Port of the targets if neither the group nor its configuration states one.
	Port int32 `json:"port,omitempty"`
	// Namespaces whose groups may join the pool. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if s.Directory == "" {
		errs = append(errs, errors.New("directory: required"))
	}
	if _, ok := formats[s.Format]; !ok {
		known := strings.Join(slices.Sorted(maps.Keys(formats)), ", ")
		errs = append(errs, fmt.Errorf("format: %q must be one of %s", s.Format, known))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Pools)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("pools.%s: the name must be %s", name, autoscaling.IDSyntax))
		}
		if port := s.Pools[name].Port; port < 0 || port > 65535 {
			errs = append(errs, fmt.Errorf("pools.%s.port: %d must be from 0 to 65535", name, port))
		}
	}
	return errs
}

// Open implements providers.Settings. It makes the directory if it is missing.
func (s *Settings) Open(providers.Dependencies) (providers.Balancer, error) {
	format := formats[s.Format]
	files, err := leaderfile.Open(leaderfile.Store{
		Kind: "pool", Directory: s.Directory, Ending: format.ending,
		ReloadCommand: s.ReloadCommand, NameVariable: "AS_POOL", FileVariable: "AS_POOL_FILE",
	})
	if err != nil {
		return nil, err
	}
	return &Balancer{pools: s.Pools, format: format, files: files, sets: map[string][]providers.Target{}}, nil
}
