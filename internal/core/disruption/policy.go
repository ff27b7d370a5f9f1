package disruption

// Action is what a cause does about an instance.
type Action uint8

// The actions, from the mildest to the strictest.
const (
	// Go removes the instance, which has its `stopTimeout` to end.
	Go Action = iota
	// Finish takes it out of service and sends its stop signal. It is killed once it is idle, or after `maxBusyTime`.
	Finish
	// Standby takes it out of service, and removes it when the hold ends.
	Standby
	// Bounded waits at most `maxBusyTime` for a busy check, the lifetime for single use, and 48 hours for a protection.
	Bounded
	// Wait leaves it as it is until the hold ends.
	Wait
	// Skip goes on without it.
	Skip
)

// policy has a row for each cause, and a column for each hold:
// Protection, Job, Task, StaleTask, SingleUse, Busy, Window.
var policy = [causeCount][holdCount]Action{
	ScaleIn:          {Skip, Wait, Wait, Wait, Wait, Bounded, Go},
	canaryScaleIn:    {Go, Wait, Wait, Go, Wait, Bounded, Go},
	Warmup:           {Skip, Skip, Skip, Skip, Go, Finish, Go},
	Sleep:            {Wait, Wait, Wait, Wait, Go, Finish, Go},
	GiveWay:          {Skip, Skip, Skip, Go, Skip, Finish, Go},
	Rebalance:        {Skip, Skip, Skip, Skip, Skip, Wait, Go},
	ZoneRebalance:    {Skip, Skip, Skip, Skip, Skip, Wait, Wait},
	Deploy:           {Skip, Wait, Wait, Wait, Skip, Finish, Go},
	Rollback:         {Go, Standby, Standby, Go, Standby, Finish, Go},
	Age:              {Go, Wait, Wait, Go, Go, Finish, Wait},
	Health:           {Go, Go, Go, Go, Go, Finish, Go},
	keptHealth:       {Wait, Wait, Wait, Wait, Go, Finish, Go},
	OptionalRepair:   {Go, Wait, Wait, Go, Go, Finish, Go},
	Silence:          {Skip, Wait, Wait, Go, Skip, Finish, Go},
	Drain:            {Skip, Wait, Wait, Wait, Wait, Finish, Go},
	Reboot:           {Go, Bounded, Bounded, Go, Bounded, Bounded, Go},
	GiveBack:         {Wait, Wait, Wait, Wait, Wait, Wait, Wait},
	hostRemoval:      {Go, Go, Go, Go, Bounded, Finish, Go},
	WriterStop:       {Skip, Go, Skip, Skip, Wait, Wait, Go},
	Restore:          {Go, Go, Go, Go, Go, Finish, Go},
	Relocation:       {Go, Go, Go, Go, Wait, Wait, Go},
	UnconfirmedStart: {Go, Wait, Wait, Go, Bounded, Finish, Go},
	UnseenStart:      {Wait, Wait, Wait, Wait, Bounded, Finish, Go},
	Request:          {Go, Go, Go, Go, Go, Finish, Go},
	deadline:         {Go, Bounded, Finish, Go, Finish, Finish, Go},
	Deletion:         {Go, Go, Go, Go, Go, Finish, Go},
	CarefulDeletion:  {Go, Skip, Skip, Go, Go, Finish, Go},
	NodeEnd:          {Go, Wait, Wait, Go, Wait, Finish, Go},
	Cleanup:          {Go, Go, Go, Go, Go, Finish, Go},
	force:            {Go, Go, Go, Go, Go, Go, Go},
}

// Actions returns the cause's row of the table, for the manual.
func (c Cause) Actions() []Action {
	row := policy[c]
	return row[:]
}
