package explain

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestANeedThatHasDoubledIsANotice(t *testing.T) {
	for _, c := range []struct {
		need, limit int32
		isFound     bool
	}{{230, 0, true}, {229, 0, false}, {230, 512, false}} {
		s := newState(t)
		g := webGroup()
		g.Configuration = autoscaling.ConfigurationRef{ID: "leaking"}
		g.MemoryNeed = &autoscaling.MemoryNeed{MiB: c.need, FirstDayMiB: 115, Provider: "containers"}
		s.do(t, func(tx *fsm.Tx) {
			meta := autoscaling.Meta{Namespace: g.Namespace, ID: "leaking", UID: tx.NewUID()}
			tx.PutConfiguration(&autoscaling.Configuration{Meta: meta, Latest: 1})
			template := autoscaling.Template{Provider: "containers", MemoryMiB: c.limit}
			tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: meta.UID, Version: 1, Template: template})
			tx.PutGroup(g)
		})
		found := GroupFindings(s.reader(), g, 0)
		isNotice := func(f Finding) bool { return f.Kind == KindMemoryGrows && f.Severity == Notice }
		if slices.ContainsFunc(found, isNotice) != c.isFound {
			t.Errorf("%+v: %+v", c, found)
		}
	}
}
