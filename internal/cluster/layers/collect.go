package layers

import (
	"maps"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// unnamedLife is how long a file that no record names is kept, for a repeated push or the restore of a state.
	unnamedLife = 24 * time.Hour
	// overQuotaLife takes its place while a store has more than its quota. A push records its image sooner.
	overQuotaLife = time.Minute
)

// collect deletes the files that have been unnamed for long enough, or all unnamed ones if the disk is short of space.
// A state that is behind, or restored and not confirmed, may lack records, so it deletes nothing.
func (k *Keeper) collect(isShort bool) {
	k.collecting.Lock()
	defer k.collecting.Unlock()
	if !k.IsCurrent() {
		return
	}
	v := k.State() // under the lock: a push gives up its claims only after it has written its record
	if v.Hold() != nil {
		return
	}
	files := k.files.list()
	named := namedFiles(v)
	isUnnamed := func(file key) bool {
		_, exists := files[file]
		_, isNamed := named[file]
		return exists && !isNamed && k.claims[file] == 0
	}
	maps.DeleteFunc(k.unnamedSince, func(file key, _ time.Time) bool { return !isUnnamed(file) })
	for file := range files {
		if isUnnamed(file) && k.unnamedSince[file].IsZero() {
			k.unnamedSince[file] = time.Now()
		}
	}
	if len(k.unnamedSince) == 0 {
		return
	}
	overQuota := k.storesOverQuota(v, files)
	for file, since := range k.unnamedSince {
		life := unnamedLife
		if overQuota[file.Store] {
			life = overQuotaLife
		}
		if isShort || time.Since(since) >= life {
			k.files.remove(file)
		}
	}
}

// storesOverQuota returns those whose files, named or not, exceed the quota of their namespace.
func (k *Keeper) storesOverQuota(v fsm.View, files map[key]time.Time) map[string]bool {
	sizes := map[string]int64{}
	for file := range files {
		size, _ := k.files.size(file)
		sizes[file.Store] += size
	}
	over := map[string]bool{}
	for n := range v.Namespaces() {
		limit, limited := n.Quota(autoscaling.QuotaImageMiB)
		if limited && sizes[n.LayerStore()] > int64(limit)<<20 {
			over[n.LayerStore()] = true
		}
	}
	return over
}

// claim keeps files from being deleted while they have no record yet.
type claim struct {
	keeper *Keeper
	files  []key
	// added are those that the node lacked.
	added []key
}

func (k *Keeper) claim(store string, layers []autoscaling.Layer) *claim {
	k.collecting.Lock()
	defer k.collecting.Unlock()
	c := &claim{keeper: k}
	for _, l := range layers {
		file := key{store, l.Digest}
		k.claims[file]++
		delete(k.unnamedSince, file)
		c.files = append(c.files, file)
		if !k.files.has(file) {
			c.added = append(c.added, file)
		}
	}
	return c
}

// release ends the claim. With undo, it deletes the added files that nothing else needs.
func (c *claim) release(undo bool) {
	k := c.keeper
	k.collecting.Lock()
	defer k.collecting.Unlock()
	for _, file := range c.files {
		k.claims[file]--
		if k.claims[file] == 0 {
			delete(k.claims, file)
		}
	}
	if !undo {
		return
	}
	named := namedFiles(k.State())
	for _, file := range c.added {
		if _, isNamed := named[file]; !isNamed && k.claims[file] == 0 {
			k.files.remove(file)
		}
	}
}
