package docker

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// storeVolume identifies the engine's data, because it is part of them.
const (
	storeVolume = "as-store"
	labelStore  = "as.store"
)

// list returns the cluster's containers.
func (e *engine) list(ctx context.Context, cluster string) (providers.Listing, error) {
	var l providers.Listing
	records, err := e.records(ctx, labelOwnership)
	if err != nil {
		return l, err
	}
	if l.Store = records.store; l.Store == "" {
		if l.Store, err = e.newStore(ctx); err != nil {
			return l, err
		}
	}
	if l.Capacity, err = e.measure(ctx); err != nil {
		return l, err
	}
	l.Architecture = e.knownFacts().architecture
	owned, err := e.owned(ctx, cluster, records)
	if err != nil {
		return l, err
	}
	if err := e.addHealth(ctx, owned); err != nil {
		return l, err
	}
	for _, c := range owned {
		m, err := e.summarize(ctx, c)
		if err != nil {
			return l, err
		}
		if err := e.addKills(ctx, &m); err != nil {
			return l, err
		}
		l.Machines = append(l.Machines, m)
	}
	if err := e.addNetworks(ctx, &l, owned); err != nil {
		return l, err
	}
	e.forget(owned)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.last = lastListing{cluster, time.Now(), owned}
	return l, nil
}

// lastListing is what the engine had for a cluster at a time.
type lastListing struct {
	cluster string
	time    time.Time
	owned   []ownedContainer
}

// ownedContainer is a container of an instance, with the last entry about the instance.
type ownedContainer struct {
	container.Summary
	owner entry
}

// owned returns the containers of the cluster's instances.
func (e *engine) owned(ctx context.Context, cluster string, r records) ([]ownedContainer, error) {
	marked, err := e.marked(ctx, r)
	if err != nil {
		return nil, err
	}
	e.sweep(ctx, marked)
	var owned []ownedContainer
	seen := map[string]bool{}
	for _, c := range marked {
		if owner := r.owner(c.ID, entryOf(c.Labels)); owner.cluster == cluster && !seen[c.ID] {
			owned = append(owned, ownedContainer{c, owner})
			seen[c.ID] = true
		}
	}
	return owned, nil
}

// marked returns the containers that were made for instances, and those that instances have adopted.
func (e *engine) marked(ctx context.Context, r records) ([]container.Summary, error) {
	made, err := e.client().ContainerList(ctx, client.ContainerListOptions{
		All: true, Filters: client.Filters{}.Add("label", labelInstance),
	})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	claimed := r.claimed()
	if len(claimed) == 0 {
		return made.Items, nil
	}
	adopted, err := e.client().ContainerList(ctx, client.ContainerListOptions{
		All: true, Filters: client.Filters{}.Add("id", claimed...),
	})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	return append(made.Items, adopted.Items...), nil
}

func (e *engine) newStore(ctx context.Context) (string, error) {
	labels, err := e.ensureVolume(ctx, storeVolume, map[string]string{
		labelLedger: storeVolume, labelOwnership: "", labelStore: rand.Text(),
	})
	return labels[labelStore], err
}

// records are ledgers of an engine. Listings need only the entries about ownership, which are few; an instance that was
// removed leaves another one.
type records struct {
	store   string
	ledgers map[string][]record // by key, in order
}

// record is an entry with the volume that has it.
type record struct {
	entry
	volume  string
	created time.Time
}

// records reads the entries that have the label.
func (e *engine) records(ctx context.Context, label string) (records, error) {
	r := records{ledgers: map[string][]record{}}
	volumes, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", label)})
	if err != nil {
		return r, e.failed(err, "list volumes")
	}
	for _, v := range volumes.Items {
		key := v.Labels[labelLedger]
		if key == storeVolume {
			r.store = v.Labels[labelStore]
			continue
		}
		r.ledgers[key] = append(r.ledgers[key], record{entryOf(v.Labels), v.Name, createTime(v)})
	}
	for _, ledger := range r.ledgers {
		slices.SortFunc(ledger, func(a, b record) int { return ledgerNumber(a.volume) - ledgerNumber(b.volume) })
	}
	return r, nil
}

// last returns the entry that counts, and whether there is one.
func (r records) last(key string) (entry, bool) {
	if ledger := r.ledgers[key]; len(ledger) > 0 {
		return ledger[len(ledger)-1].entry, true
	}
	return entry{}, false
}

// owner returns the last entry about the instance that has the container, or an empty one. made are the labels of the
// container.
func (r records) owner(id string, made entry) entry {
	owner := made
	if claim, ok := r.last(id); ok {
		owner = claim
	}
	if last, ok := r.last(owner.instance); ok {
		owner = last
	}
	if owner.end == released {
		return entry{}
	}
	return owner
}

// claimed returns the containers that were adopted.
func (r records) claimed() []string {
	var ids []string
	for _, ledger := range r.ledgers {
		if id := ledger[len(ledger)-1].machine; id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}
