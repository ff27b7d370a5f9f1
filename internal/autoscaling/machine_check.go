package autoscaling

// MachineCheck is the latest result of a health check that the platform runs, such as the HEALTHCHECK of an image.
type MachineCheck uint8

// The results of a machine check.
const (
	CheckNone MachineCheck = iota // the machine has no check
	CheckStarting
	CheckPassing
	CheckFailing
)

// AwaitsMachineCheck reports whether the instance must not serve, because the platform's check counts and does not pass.
func (i *Instance) AwaitsMachineCheck() bool {
	return i.HeedsCheck && (i.Check == CheckStarting || i.Check == CheckFailing)
}

// AwaitsChecks reports whether the launch waits for health checks, so that HealthMessage says why. An instance joins
// its pools only when the platform's check has passed.
func (i *Instance) AwaitsChecks() bool {
	return i.Step == StepCheck || i.Step == StepRegister && i.AwaitsMachineCheck()
}

// FailingPool returns the first pool whose latest check of the instance has failed, or nil.
func (i *Instance) FailingPool() *BalancerAttachment {
	for n := range i.Balancers {
		if b := &i.Balancers[n]; b.State == AttachmentActive && b.Checked && !b.Healthy {
			return b
		}
	}
	return nil
}

// FailsCheck reports whether the latest result of a pool, the probe or the platform is a failure, whether or not that
// counts for the instance's health.
func (i *Instance) FailsCheck() bool {
	return i.FailingPool() != nil || i.ProbeChecked && !i.ProbeHealthy || i.Check == CheckFailing
}
