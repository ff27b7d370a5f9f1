package assess

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestLaunchTimeIsTheNinetiethPercentileOfTheLastTwenty(t *testing.T) {
	type launch struct {
		seconds int // 0: it has not served
		state   autoscaling.InstanceState
		origin  autoscaling.Origin
	}
	some := func(n int, l launch) []launch { return slices.Repeat([]launch{l}, n) }
	const serves, ended = autoscaling.InService, autoscaling.Terminated
	for name, c := range map[string]struct {
		launches []launch // oldest first
		want     time.Duration
	}{
		"none":                {nil, time.Minute},
		"one":                 {some(1, launch{seconds: 7, state: serves}), 7 * time.Second},
		"two outliers":        {append(some(18, launch{seconds: 7, state: serves}), some(2, launch{seconds: 90, state: serves})...), 7 * time.Second},
		"three outliers":      {append(some(17, launch{seconds: 7, state: serves}), some(3, launch{seconds: 90, state: ended})...), 90 * time.Second},
		"older ones serve":    {append(some(30, launch{seconds: 90, state: serves}), some(20, launch{seconds: 7, state: ended})...), 7 * time.Second},
		"older ones ended":    {append(some(30, launch{seconds: 90, state: ended}), some(20, launch{seconds: 7, state: serves})...), 7 * time.Second},
		"many are launching":  {append(some(1, launch{seconds: 7, state: serves}), some(300, launch{state: autoscaling.Pending})...), 7 * time.Second},
		"failed and attached": {[]launch{{state: ended}, {seconds: 1, state: serves, origin: autoscaling.OriginAttached}}, time.Minute},
	} {
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "g"}}
		d := fsm.NewMachine().View().Draft(1, nil)
		d.Do(func(tx *fsm.Tx) {
			tx.PutGroup(g)
			for n, l := range c.launches {
				start := autoscaling.Time(1).Add(time.Duration(n) * time.Hour)
				i := &autoscaling.Instance{
					InstanceSpec: &autoscaling.InstanceSpec{Group: "g", Origin: l.origin},
					ID:           autoscaling.InstanceID(fmt.Sprintf("i-%017x", n)), State: l.state, CreateTime: start,
				}
				if l.seconds > 0 {
					i.Timeline = autoscaling.NewTimeline(autoscaling.TimelineEntry{State: serves, Time: start.Add(time.Duration(l.seconds) * time.Second)})
				}
				if l.state == ended {
					i.EndTime = start.Add(10 * time.Minute)
				}
				tx.PutInstance(i)
			}
		})
		if got := LaunchTime(d.View().Reader, g); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
