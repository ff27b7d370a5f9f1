package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/itchyny/gojq"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// knownStore caches the store, which is the identity of the cloud account that the credentials belong to. That saves a run
// of the command "store" for each listing. The cache is valid while consecutive listings have one of the cluster's servers
// in common (a witness), since they then come from the same account.
type knownStore struct {
	mu        sync.Mutex
	store     string // "": it has to be read
	witnesses map[witness]bool
}

type witness struct{ id, instance string }

// observe forgets the store unless the listing shares a server with the one before.
func (k *knownStore) observe(servers []cloud.Server, cluster string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	witnesses := map[witness]bool{}
	isSame := false
	for _, s := range servers {
		if s.Labels[cloud.ClusterLabel] == cluster {
			w := witness{s.ID, s.Labels[cloud.InstanceLabel]}
			witnesses[w] = true
			isSame = isSame || k.witnesses[w]
		}
	}
	k.witnesses = witnesses
	if !isSame {
		k.store = ""
	}
}

func (k *knownStore) get() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.store
}

func (k *knownStore) set(store string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.store = store
}

// Store implements cloud.Platform.
func (p *Platform) Store(ctx context.Context) (string, error) {
	if store := p.known.get(); store != "" {
		return store, nil
	}
	c, err := p.begin(p.listSlot)
	if err != nil {
		return "", err
	}
	store, err := c.readStore(ctx)
	if recorded := p.recordedStore(); recorded == "" || recorded == store { // a mismatch is not cached, so a repair is noticed
		p.known.set(store)
	}
	return store, err
}

// readStore joins the parts of the result. A part that is missing is an error, since all accounts would share it.
func (c call) readStore(ctx context.Context) (string, error) {
	value, err := c.read(ctx, "store", nil)
	if err != nil {
		return "", err
	}
	items, _ := value.([]any)
	parts := make([]string, len(items))
	for n, item := range items {
		parts[n], _ = word(item)
	}
	if len(parts) == 0 || slices.Contains(parts, "") {
		return "", c.malformed("store", fmt.Errorf("the result must be an array of texts or numbers, none of them empty, not %s",
			gojq.Preview(value)))
	}
	return text.Line(strings.Join(parts, "/")), nil
}

// checkStore returns an error unless the call's credentials are those of the store that has the cluster's machines.
func (c call) checkStore(ctx context.Context) error {
	recorded := c.recordedStore()
	if recorded == "" {
		return nil
	}
	store, err := c.readStore(ctx)
	switch {
	case err != nil && providers.ClassOf(err) == providers.UnknownOutcome: // nothing has been changed
		return providers.Errorf(providers.Unavailable, "%w", err)
	case err == nil && store != recorded:
		return providers.Errorf(providers.Unavailable, "%s answers from %s (%s, not %s)", c.file.program, phrase.OtherStore, store, recorded)
	}
	return err
}
