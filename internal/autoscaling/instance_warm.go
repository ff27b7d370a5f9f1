package autoscaling

// Counted reports whether the instance counts towards desired. Instances of the warm pool never do, although they are
// launched through the same states as all others.
func (i *Instance) Counted() bool { return i.State.Counted() && !i.Warm }

// Resumed reports whether the instance was taken out of the warm pool.
func (i *Instance) Resumed() bool { return !i.Warm && i.ParkMode != "" }

// MayBeParked reports whether the service has parked the instance's machine, or is about to, and has not seen it run since.
func (i *Instance) MayBeParked() bool {
	awaitsResume := i.Resumed() && !i.MachineRunning
	return i.Warm || awaitsResume || i.Restarts()
}

// Arriving reports whether the instance's launch has not ended. A launch for the warm pool ends in WARMED.
func (i *Instance) Arriving() bool { return i.State.Launching() || i.State == Parking && !i.Served }

// NextStep returns Row.Next of the instance's state, as it applies on the way into and out of the warm pool.
func (i *Instance) NextStep() string {
	switch {
	case i.State == PendingProceed && i.Warm:
		return "the instance passes its probe and is then parked; it joins no load balancer"
	case i.Restarts():
		return "the same machine is started again when the backup has read its volumes, or has failed"
	case i.State == Pending && i.Resumed():
		return "the machine is added to the access lists and resumed"
	}
	return i.State.Row().Next
}
