package layers

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/singleflight"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/sys/throttle"
)

const passInterval = 5 * time.Second

// Config is what a Keeper needs of its node. The functions may be called from any goroutine.
type Config struct {
	Node string
	// Directory is created with the first file. Its parent exists by then.
	Directory string
	State     func() fsm.View
	// IsCurrent reports whether the node leads or keeps up with a leader.
	IsCurrent func() bool
	Peers     func() []Peer
	// Dial connects to Serve of another node.
	Dial func(ctx context.Context, node string) (net.Conn, error)
	// Space is that of the disk. Nil: the file system is asked.
	Space  func() (Space, error)
	Logger hclog.Logger
}

// Peer is another node of the cluster.
type Peer struct {
	ID           string
	Votes, Works bool
}

// Keeper keeps one node's files in step with the state. It is safe for concurrent use.
type Keeper struct {
	Config
	files  directory
	client *http.Client
	// verified belongs to the goroutine of Run.
	verified map[key]verification
	// checks lets the loads of all hosts share one reading of a file.
	checks singleflight.Group

	// collecting is held while files are deleted, and while they are claimed. It guards claims and unnamedSince.
	collecting   sync.Mutex
	claims       map[key]int // by pushes under way
	unnamedSince map[key]time.Time

	mu       sync.Mutex
	pushes   map[string]int        // under way, by namespace
	fetching map[key]chan struct{} // closed when the fetch has ended
	missing  map[key]bool          // named, and on no responding node in the last pass
	problem  string
}

// New returns a keeper. It touches no file.
func New(cfg Config) *Keeper {
	k := &Keeper{
		Config: cfg, files: directory{root: cfg.Directory, pacer: throttle.NewPacer()}, verified: map[key]verification{},
		claims: map[key]int{}, unnamedSince: map[key]time.Time{}, pushes: map[string]int{}, fetching: map[key]chan struct{}{},
	}
	if k.Space == nil {
		k.Space = k.files.space
	}
	k.client = newClient(cfg.Dial)
	return k
}

// Run fetches, verifies and deletes files until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	defer k.client.CloseIdleConnections()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-beat.Next(passInterval):
			k.pass(ctx)
		}
	}
}

func (k *Keeper) pass(ctx context.Context) {
	k.verify(ctx)
	k.fetchNamed(ctx)
	space, err := k.Space()
	k.collect(err == nil && space.Free < space.reserve())
}

// namedFiles returns the sizes of the files that the records name.
func namedFiles(v fsm.View) map[key]int64 {
	named := map[key]int64{}
	for i := range v.PushedImages("") {
		for _, l := range i.Files() {
			named[key{i.Store, l.Digest}] = l.Size
		}
	}
	return named
}

// fetchNamed fetches what the node lacks, and notes what it could not get.
func (k *Keeper) fetchNamed(ctx context.Context) {
	missing := map[key]bool{}
	problem := ""
	for file, size := range namedFiles(k.State()) {
		err := k.fetch(ctx, file, size)
		if isRefusal(err) {
			problem = err.Error()
		} else if err != nil {
			missing[file] = true
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.missing = missing
	k.problem = problem
}

// Problem returns why the node cannot store the files that it lacks, or "".
func (k *Keeper) Problem() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.problem
}

// IsMissing reports whether the image has a file that no responding node has.
func (k *Keeper) IsMissing(i *autoscaling.PushedImage) bool {
	k.mu.Lock()
	missing := k.missing // it is replaced, never changed
	k.mu.Unlock()
	for _, l := range i.Files() {
		if file := (key{i.Store, l.Digest}); missing[file] && !k.files.has(file) {
			return true
		}
	}
	return false
}
