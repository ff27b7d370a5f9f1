package keeper

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/providers"
)

// listTimeout bounds a listing of a repository that responds slowly.
const listTimeout = 10 * time.Minute

// Backups configures the repository. Without a Location there is none.
type Backups struct {
	Location string
	Settings func() (providers.RepositorySettings, error)
	// WriteState writes a backup of the state, which is saved at each StateInterval.
	WriteState    func(context.Context, io.Writer) error
	StateInterval time.Duration
}

func (b Backups) id() string {
	if b.Location == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(b.Location))
	return fmt.Sprintf("%x", sum[:16])
}

// Repository reads the backup repository for requests, also while the state is held. Its errors are for callers.
type Repository struct {
	config  Backups
	state   State
	compute map[string]providers.Compute
	// failures counts the listings that have failed. After each, the next host has its turn.
	failures atomic.Uint32
	// tested wakes the leader's loop for a listing, after a request has read the repository.
	tested chan struct{}
	// removalTests takes a request only while the leader's loop is idle. The loop sends one result to each.
	removalTests chan chan<- error
}

// NewRepository returns the repository that the providers' hosts reach. It makes no call.
func NewRepository(config Backups, state State, compute map[string]providers.Compute) *Repository {
	return &Repository{
		config: config, state: state, compute: compute,
		tested: make(chan struct{}, 1), removalTests: make(chan chan<- error),
	}
}

// ID returns what the state calls the repository, or "" if this node has none.
func (r *Repository) ID() string { return r.config.id() }

// Check returns an error unless the cluster has a repository.
func (r *Repository) Check() error {
	if r.ID() == "" {
		return autoscaling.Errorf(autoscaling.WrongState, "the cluster has no backup repository: "+
			"give it one with `asctl cluster up --backup-to`, or with `backup.repository` in the nodes' files")
	}
	return nil
}

// List returns all snapshots. If the records lack one of their volumes, the leader's loop lists them too.
func (r *Repository) List(ctx context.Context) (backups.Catalog, error) {
	_, catalog, err := r.listAnywhere(ctx, r.readingFence())
	if catalog.HasUnrecorded(r.state.View().Reader) {
		r.requestListing()
	}
	return catalog, repositoryRefusal(err)
}

func (r *Repository) requestListing() {
	select {
	case r.tested <- struct{}{}:
	default:
	}
}

// Read copies a backup of the state.
func (r *Repository) Read(ctx context.Context, id string, to io.Writer) error {
	repository, err := r.openAnywhere(r.readingFence())
	if err == nil {
		err = repository.Read(ctx, id, to)
	}
	return repositoryRefusal(err)
}

func repositoryRefusal(err error) error {
	if err == nil {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState, "%s", text.Line(err.Error()))
}

func (r *Repository) readingFence() providers.Fence {
	return providers.Fence{Cluster: string(cmp.Or(r.state.View().Cluster(), &autoscaling.Cluster{}).ID)}
}

func (r *Repository) runner(provider string) (providers.BackupRunner, providers.RepositorySettings, error) {
	runner, ok := r.compute[provider].(providers.BackupRunner)
	if !ok {
		return nil, providers.RepositorySettings{}, fmt.Errorf("provider %s cannot run restic", provider)
	}
	if err := r.Check(); err != nil {
		return nil, providers.RepositorySettings{}, err
	}
	settings, err := r.config.Settings()
	return runner, settings, err
}

// open returns the repository as a host reaches it. With the fence of a request, it waits for no outage.
func (r *Repository) open(fence providers.Fence, provider, host string) (providers.Repository, error) {
	runner, settings, err := r.runner(provider)
	if err != nil {
		return nil, err
	}
	if fence == r.readingFence() {
		settings.OutageTimeout = 0
	}
	return runner.Repository(settings, fence, host), nil
}

func (r *Repository) openAnywhere(fence providers.Fence) (providers.Repository, error) {
	h, err := r.chooseHost()
	if err != nil {
		return nil, err
	}
	return r.open(fence, h.Provider, h.ID)
}

// chooseHost gives the credentials to a rented host only if no other responds.
func (r *Repository) chooseHost() (*autoscaling.Host, error) {
	var hosts, rented []*autoscaling.Host
	for h := range r.state.View().Hosts("") {
		switch _, runsRestic := r.compute[h.Provider].(providers.BackupRunner); {
		case !runsRestic, h.Missing, h.IsSilent():
		case h.IsBought():
			rented = append(rented, h)
		default:
			hosts = append(hosts, h)
		}
	}
	if len(hosts) == 0 {
		hosts = rented
	}
	if len(hosts) == 0 {
		return nil, errors.New("restic runs on a Docker host, and none responds")
	}
	return hosts[int(r.failures.Load())%len(hosts)], nil
}

// listAnywhere asks a second host if the first one has just died, which is when people look for backups.
func (r *Repository) listAnywhere(
	ctx context.Context, fence providers.Fence,
) (repository providers.Repository, catalog backups.Catalog, err error) {
	for range 2 {
		repository, err = r.openAnywhere(fence)
		if err != nil {
			break
		}
		catalog, err = listSnapshots(ctx, repository)
		if err == nil || errors.Is(err, errNoRepository) {
			break
		}
		r.failures.Add(1)
		if isFaultOfRepository := providers.ClassOf(err) == providers.Failed; isFaultOfRepository {
			break
		}
	}
	return repository, catalog, err
}

var errNoRepository = errors.New("if the location is right and new, run `asctl cluster test-backups --create`")

func listSnapshots(ctx context.Context, repository providers.Repository) (catalog backups.Catalog, _ error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	snapshots, err := repository.List(ctx)
	if providers.ClassOf(err) == providers.NotFound {
		return nil, fmt.Errorf("%w; %w", err, errNoRepository)
	}
	for _, s := range snapshots {
		catalog = append(catalog, backups.ParseSnapshot(s.ID, autoscaling.TimeOf(s.Time), s.SizeBytes, s.Tags))
	}
	return catalog, err
}
