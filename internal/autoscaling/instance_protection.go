package autoscaling

import "time"

// An instance can have three protections from scale-in: its own, that of the jobs in it, and one that other callers set. They
// are kept apart so that an instance can neither lift nor shorten the others. Instance.Protected is set while it has any.

// MaxProtection is the longest expire_after of a protection.
const MaxProtection = 48 * time.Hour

// ValidateProtection checks the expire_after of a request to protect instances or to end that.
func ValidateProtection(protected bool, expireAfter time.Duration) error {
	if !protected {
		return FieldErrorf("expire_after", "is allowed only with protected")
	}
	return checkRange("expire_after", expireAfter, time.Second, MaxProtection)
}

// IsProtectedByOthers reports whether the instance has a protection besides its own and that of its jobs.
func (i *Instance) IsProtectedByOthers() bool { return i.Protected && !i.OnlySelfProtected }

// HasProtectedTask reports whether the instance's program may be in a task, for which it has a protection with an
// expiry. Without access control, a worker's protection cannot be told from another caller's.
func (i *Instance) HasProtectedTask() bool {
	return i.NextProtectionExpiry() != Never && !i.Stopped && !i.HostLost
}

// IsSetAside reports whether a refresh has taken the instance out of service, so that it stays only to end its task.
func (i *Instance) IsSetAside() bool { return i.WithdrawTime() != Never && !i.State.Counted() }

// ProtectionEnd returns when the instance is no longer protected; 0: it is not protected, or without an end.
func (i *Instance) ProtectionEnd() Time {
	if i.IsProtectedByOthers() && i.ProtectedUntil == Never {
		return Never
	}
	return max(i.ProtectedUntil, i.SelfProtectedUntil, i.JobsUntil())
}

// Protect replaces the protection that others set. If until is 0, it has no end.
func (i *Instance) Protect(until Time) {
	i.Protected, i.OnlySelfProtected, i.ProtectedUntil = true, false, until
}

// Unprotect ends all protections.
func (i *Instance) Unprotect() {
	i.Protected, i.OnlySelfProtected, i.ProtectedUntil, i.SelfProtectedUntil = false, false, Never, Never
	i.ProtectForJobs(Never)
}

// ProtectSelf replaces the instance's own protection.
func (i *Instance) ProtectSelf(until Time) {
	i.SelfProtectedUntil = until
	i.markProtected(i.IsProtectedByOthers())
}

// UnprotectSelf ends the instance's own protection.
func (i *Instance) UnprotectSelf() { i.ProtectSelf(Never) }

// ProtectForJobs replaces the protection of the jobs in the instance. Never ends it.
func (i *Instance) ProtectForJobs(until Time) {
	if until != i.JobsUntil() {
		i.ChangeTrouble(func(t *Trouble) { t.JobsUntil = until })
	}
	i.markProtected(i.IsProtectedByOthers())
}

func (i *Instance) markProtected(isByOthers bool) {
	isFromInside := i.SelfProtectedUntil != Never || i.JobsUntil() != Never
	i.Protected = isByOthers || isFromInside
	i.OnlySelfProtected = isFromInside && !isByOthers
}

// NextProtectionExpiry returns when the first of the protections expires; 0: none does.
func (i *Instance) NextProtectionExpiry() Time {
	return Earliest(Earliest(i.ProtectedUntil, i.SelfProtectedUntil), i.JobsUntil())
}

// ExpireProtections ends the protections whose time is over. It reports whether there were any.
func (i *Instance) ExpireProtections(now Time) bool {
	isOver := func(until Time) bool { return until != Never && until <= now }
	hasAny := isOver(i.NextProtectionExpiry())
	if isOver(i.SelfProtectedUntil) {
		i.UnprotectSelf()
	}
	if isOver(i.JobsUntil()) {
		i.ProtectForJobs(Never)
	}
	if isOver(i.ProtectedUntil) {
		i.ProtectedUntil = Never
		i.markProtected(false)
	}
	return hasAny
}

// The rate limit of an instance's events about protections that expire.
const (
	protectionEventBurst    = 6
	protectionEventInterval = 10 * time.Minute
)

// AllowProtectionEvent reports whether there may be another event about a protection that expires, and counts it if so.
// Without access control, a worker that protects itself for every job cannot be told from other callers.
func (i *Instance) AllowProtectionEvent(now Time) bool {
	// A token bucket that has filled since this time.
	since := max(i.ProtectionEventsSince, now.Add(-protectionEventBurst*protectionEventInterval)).Add(protectionEventInterval)
	if since > now {
		return false
	}
	i.ProtectionEventsSince = since
	return true
}
