package fsm

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// indexAddresses keeps the index by IP address when next replaces the record was. Either may be nil.
func (st *state) indexAddresses(was, next *autoscaling.Instance) {
	var before, after []string
	if was != nil {
		before = was.IPs()
	}
	if next != nil {
		after = next.IPs()
	}
	if slices.Equal(before, after) {
		return
	}
	for _, ip := range before {
		st.addresses.delete(st.mutable, name(ip, string(was.ID)))
	}
	for _, ip := range after {
		edit(&st.addresses, st.mutable).set(name(ip, string(next.ID)), struct{}{})
	}
}

// InstancesAt returns the instances that have the IP address among their IPs, by id. It is no iterator, which would
// capture the index: each launch would then copy a node of every level.
func (r Reader) InstancesAt(ip string) (found []*autoscaling.Instance) {
	first := name(ip, "")
	entriesOf(&r.st.addresses).Ascend(first, func(key string, _ held[struct{}]) bool {
		id, ok := strings.CutPrefix(key, first)
		if ok {
			found = append(found, r.FindInstance(autoscaling.InstanceID(id)))
		}
		return ok
	})
	return found
}

// addressesOf checks that the index by IP address has the live instance.
func (c *check) addressesOf(i *autoscaling.Instance) {
	for _, ip := range i.IPs() {
		_, indexed := c.st.addresses.get(name(ip, string(i.ID)))
		c.must(indexed, "the index by address lacks %s", ip)
		c.addresses++
	}
}
