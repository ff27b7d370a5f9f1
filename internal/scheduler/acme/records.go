package acme

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
)

// demand says for whom a host name is ordered. Zero: for nobody.
type demand struct {
	pool      *Pool
	namespace string
}

// demands returns the names that need an ordered certificate. A name that several namespaces have counts for the one
// that has ordered least, so that none can hold up the name of another by listing it.
func (m *Manager) demands(view fsm.View) map[string]demand {
	ordered := map[string]int{}
	for _, log := range m.logs {
		for _, o := range log.Placed {
			ordered[o.Namespace]++
		}
	}
	needed := map[string]demand{}
	for _, pool := range m.Pools {
		users := hostnameUsers(view, pool.Ref)
		for _, name := range pool.Uncovered(slices.Collect(maps.Keys(users))) {
			if !renewal.CanOrder(name) {
				continue
			}
			d, known := needed[name]
			if !known {
				d = demand{pool: pool, namespace: users[name][0]}
			}
			for _, namespace := range users[name] {
				if ordered[namespace] < ordered[d.namespace] {
					d.namespace = namespace
				}
			}
			needed[name] = d
		}
	}
	return needed
}

// hostnameUsers returns the host names of a pool, each with the namespaces of its groups.
func hostnameUsers(view fsm.View, pool autoscaling.BalancerRef) map[string][]string {
	users := map[string][]string{}
	for g := range view.Groups("") {
		for _, b := range g.Balancers {
			if !b.SamePool(pool) {
				continue
			}
			for _, name := range b.Hosts() {
				users[name] = append(users[name], g.Namespace)
			}
		}
	}
	return users
}

// need returns what a demand means for a record, which may be nil.
func (m *Manager) need(c *autoscaling.Certificate, d demand) renewal.Need {
	if d.pool == nil {
		return renewal.Need{}
	}
	keyLost := c != nil && m.Keys.Check(c.Key.KeyID) != nil
	return renewal.Need{Directory: d.pool.Directory, KeyLost: keyLost, Namespace: d.namespace}
}

// maintain brings the records without a running job up to date.
func (m *Manager) maintain(ctx context.Context, view fsm.View, needed map[string]demand) error {
	surplus := map[string]bool{}
	for _, c := range renewal.Surplus(view.Certificates()) {
		surplus[c.ID] = needed[c.ID].pool == nil
	}
	next := func(r fsm.Reader, name string, now autoscaling.Time) *autoscaling.Certificate {
		if surplus[name] {
			return nil
		}
		c := r.Certificate(name)
		return renewal.Maintain(c, m.need(c, needed[name]), now)
	}
	var outdated []string
	now := m.Node.Now()
	for c := range view.Certificates() {
		isIdle := !c.IsOwn() && m.running[c.ID] == nil
		if isIdle && !reflect.DeepEqual(c, next(view.Reader, c.ID, now)) {
			outdated = append(outdated, c.ID)
		}
	}
	for names := range slices.Chunk(outdated, maxChanges) {
		err := m.Node.Do(ctx, func(tx *fsm.Tx) error {
			for _, name := range names {
				if c := next(tx.Reader, name, tx.Now()); c != nil {
					tx.PutCertificate(c)
				} else {
					tx.DeleteCertificate(name)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// updateLogs reads the log of each account at the start of the term, drops what no longer counts, and copies it to the
// state. Of several pools with one directory, the first sets the limit.
func (m *Manager) updateLogs(ctx context.Context, view fsm.View) {
	now := m.Node.Now()
	for _, pool := range slices.Backward(m.Pools) {
		log, known := m.logs[pool.Directory]
		account := view.ACMEAccount(pool.Directory)
		if !known && account != nil && account.Orders != nil {
			log = *account.Orders
		}
		log.Limit = pool.MaxOrders
		m.logs[pool.Directory] = autoscaling.ClampSince(&log, now).Recent(now)
	}
	for account := range view.ACMEAccounts() {
		var log *autoscaling.OrderLog
		if recent := m.logs[account.Directory]; len(recent.Placed) > 0 {
			log = &recent
		}
		if reflect.DeepEqual(log, account.Orders) {
			continue
		}
		_ = m.Node.Do(ctx, func(tx *fsm.Tx) error { // the next pass is the retry
			if stored := tx.ACMEAccount(account.Directory); stored != nil {
				tx.PutACMEAccount(&autoscaling.ACMEAccount{Directory: stored.Directory, Key: stored.Key, Orders: log})
			}
			return nil
		})
	}
}
