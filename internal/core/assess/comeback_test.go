package assess

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestOnlyAMachineThatRemainsMayComeBack(t *testing.T) {
	resumed := autoscaling.Time(0).Add(time.Hour)
	g := &autoscaling.Group{GroupSpec: autoscaling.DefaultGroupSpec(), ResumeTime: resumed}
	for _, remains := range []bool{true, false} {
		i := &autoscaling.Instance{State: autoscaling.InService, Stopped: true}
		i.SetUnhealthy(autoscaling.SourceProvider, "", resumed)
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.MachineRemains = remains })
		if o := MayComeBack(g, i, resumed.Add(time.Second)); (o != nil) != remains {
			t.Errorf("the machine remains: %t, and the obstacle is %+v", remains, o)
		}
	}
}
