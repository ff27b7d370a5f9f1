package upkeep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// BenchmarkLaunchOnHosts measures how long the writer takes to record the launch of an instance, of
// 10,000, without hosts and with 500. The difference is the cost of placement.
func BenchmarkLaunchOnHosts(b *testing.B) {
	const instances = 10_000
	for _, hosts := range []int{0, 500} {
		b.Run(fmt.Sprintf("hosts=%d", hosts), func(b *testing.B) {
			took := time.Duration(0)
			for b.Loop() {
				f := &fleet{Story: story.Run("configuration web", "group web min=0 max=300000 desired=0 configuration=web zones=a,b"), index: 1 << 20}
				f.group = f.Group("web").UID
				f.commit(b, func(tx *fsm.Tx) error {
					for n := range hosts {
						tx.PutHost(&autoscaling.Host{
							Provider: "sim", ID: fmt.Sprintf("host-%03d", n), Zone: []string{"a", "b"}[n%2], Capacity: autoscaling.Resources{Instances: 40},
						})
					}
					return nil
				})
				start := time.Now()
				var activity autoscaling.ActivityID
				f.commit(b, func(tx *fsm.Tx) error {
					g := *tx.Group(f.group)
					g.Desired = instances
					a := lifecycle.OpenActivity(tx, &g, autoscaling.Activity{Kind: autoscaling.ScaleOut, To: instances})
					activity = a.ID
					lifecycle.Launch(tx, &g, a, instances)
					return nil
				})
				for f.View().Activity(activity).ToLaunch > 0 {
					f.commit(b, func(tx *fsm.Tx) error { lifecycle.LaunchNext(tx, activity, nil); return nil })
				}
				took += time.Since(start)
				if got := f.View().Counts(f.group).Capacity; got != instances {
					b.Fatalf("%d were launched", got)
				}
			}
			b.ReportMetric(float64(took.Nanoseconds())/float64(b.N)/instances, "ns/instance")
		})
	}
}
