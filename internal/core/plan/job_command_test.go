package plan

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestWhatAJobRuns(t *testing.T) {
	tier.Long(t)
	given := autoscaling.JobSpec{Command: []string{"migrate"}}
	own := autoscaling.JobSpec{OwnCommand: true}
	for _, test := range []struct {
		job           autoscaling.JobSpec
		command, args []string
		want          string
	}{
		{given, []string{"sh"}, []string{"serve"}, "[migrate] []"},
		{given, nil, []string{"serve"}, "[] [migrate]"},
		{own, []string{"sh"}, []string{"init"}, "[sh] [init]"},
		{own, nil, []string{"init"}, "[] [init]"},
		{own, nil, nil, "[] []"},
	} {
		s := providers.MachineSpec{Command: test.command, Args: test.args}
		specifyJob(&s, &autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Job: &autoscaling.Job{Spec: test.job}}})
		if got := fmt.Sprint(s.Command, s.Args); got != test.want {
			t.Errorf("%+v: the job runs %s", test, got)
		}
	}
}
