package fsm

import (
	"runtime"
	"slices"
	"sync"
	"testing"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// TestLiveInstancesAreSmall fails if a new field, or one in another place, makes every instance larger.
func TestLiveInstancesAreSmall(t *testing.T) {
	tier.Long(t)
	const groups, perGroup, most = 100, 100, 720
	l, _ := fleet(t, groups, perGroup)
	snapshot := snapshotOf(t, l.m)
	before := heapInUse()
	m := restored(t, snapshot)
	if each := (heapInUse() - before) / (groups * perGroup); each > most {
		t.Errorf("an instance takes %.0f bytes, more than %d", each, most)
	}
	runtime.KeepAlive(m)
	runtime.KeepAlive(snapshot)
	runtime.KeepAlive(l)
}

func TestInstancesShareEqualAttachmentsUntilOneChanges(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	web := l.putGroup("web")
	l.do(func(tx *Tx) {
		for n := range 3 {
			i := typical(web, n)
			i.ID = autoscaling.InstanceID("i-" + string(rune('a'+n)))
			i.Balancers = slices.Grow(i.Balancers, 4)
			tx.PutInstance(i)
		}
	})
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		a, b := m.View().Instance(web, "i-a"), m.View().Instance(web, "i-b")
		if unsafe.SliceData(a.Balancers) != unsafe.SliceData(b.Balancers) || unsafe.SliceData(a.AccessLists) != unsafe.SliceData(b.AccessLists) {
			t.Errorf("%s: equal attachments take memory twice", name)
		}
	}
	l.do(func(tx *Tx) {
		for n, id := range []autoscaling.InstanceID{"i-a", "i-b"} {
			i := *tx.Instance(web, id)
			i.Balancers = append(i.Balancers, autoscaling.BalancerAttachment{Port: int32(n)})
			tx.PutInstance(&i)
		}
	})
	v := l.m.View()
	if a, b, c := v.Instance(web, "i-a"), v.Instance(web, "i-b"), v.Instance(web, "i-c"); a.Balancers[1].Port != 0 || b.Balancers[1].Port != 1 || len(c.Balancers) != 1 {
		t.Errorf("%+v\n%+v\n%+v", a.Balancers, b.Balancers, c.Balancers)
	}
}

func TestInstancesShareEqualSpecsUntilOneChanges(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	web := l.putGroup("web")
	for n, id := range []autoscaling.InstanceID{"i-a", "i-b", "i-c"} {
		i := typical(web, n)
		i.ID = id
		l.do(func(tx *Tx) { tx.PutInstance(i) })
	}
	l.do(func(tx *Tx) {
		tx.ChangeInstance(web, "i-b", func(i *autoscaling.Instance) bool {
			i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = "other" })
			i.SetUnhealthy(autoscaling.SourceProbe, "refused", tx.Now())
			return true
		})
	})
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		v := m.View()
		a, b, c := v.Instance(web, "i-a"), v.Instance(web, "i-b"), v.Instance(web, "i-c")
		if a.InstanceSpec != c.InstanceSpec || c.Trouble != nil {
			t.Errorf("%s: equal specs take memory twice, or no trouble takes some", name)
		}
		if a.Zone != "default" || b.Zone != "other" || b.UnhealthyReason() != "refused" {
			t.Errorf("%s: zones %q and %q, trouble %+v", name, a.Zone, b.Zone, b.Trouble)
		}
	}
}

// Only the race detector sees this.
func TestPutDoesNotWriteIntoSharedParts(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	i := typical(l.putGroup("web"), 1)
	i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = "zürich" })
	i.SetUnhealthy(autoscaling.SourceProbe, "cut…", 1)
	l.do(func(tx *Tx) { tx.PutInstance(i) })
	var reader sync.WaitGroup
	reader.Go(func() {
		if i.Zone != "zürich" || i.UnhealthyReason() != "cut…" {
			t.Errorf("%+v, %+v", i.InstanceSpec, i.Trouble)
		}
	})
	l.do(func(tx *Tx) { touch(tx, i.Group, i.ID) })
	reader.Wait()
}
