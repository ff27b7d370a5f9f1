package autoscaling

// DefaultLifecycleHook returns the defaults of a new hook.
func DefaultLifecycleHook() LifecycleHook {
	return LifecycleHook{HeartbeatTimeout: DefaultHeartbeatTimeout, DefaultResult: ResultAbandon}
}

// ValidateHook checks the settings of a hook.
func ValidateHook(h *LifecycleHook) error {
	if err := first(
		checkOneOf("transition", h.Transition, TransitionLaunching, TransitionTerminating),
		checkRange("heartbeat_timeout", h.HeartbeatTimeout, MinHeartbeatTimeout, MaxHeartbeatTimeout),
		checkOneOf("default_result", h.DefaultResult, ResultContinue, ResultAbandon),
		checkHookCauses(h),
		checkHookJob(h),
	); err != nil {
		return err
	}
	if len(h.Metadata) > MaxHookMetadata {
		return FieldErrorf("metadata", "must have at most %d bytes, not %d", MaxHookMetadata, len(h.Metadata))
	}
	return nil
}
