package autoscaling

import "testing"

func TestOwnCommandTakesThePlaceOfAPreDeployCommand(t *testing.T) {
	with := func(job JobSpec) error {
		return checkPreDeploy(&GroupSpec{Rollout: &Rollout{OnChange: true, PreDeploy: &job}})
	}
	if err := with(JobSpec{OwnCommand: true}); err != nil {
		t.Error(err)
	}
	refused(t, with(JobSpec{}), "rollout.pre_deploy.command")
	refused(t, with(JobSpec{OwnCommand: true, Command: []string{"x"}}), "rollout.pre_deploy.command")
	refused(t, with(JobSpec{OwnCommand: true, Timeout: MaxJobTimeout + 1}), "rollout.pre_deploy.timeout")
	refused(t, ValidateJob("job.", &JobSpec{OwnCommand: true}), "job.own_command")
	refused(t, ValidateJob("job.", &JobSpec{Command: []string{"x"}, EachChange: true}), "job.each_change")
}
