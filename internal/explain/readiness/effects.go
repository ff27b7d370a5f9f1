package readiness

import "time"

// effect is what a doubt does: it gives the state first and, if it has a grace time, after that the state then.
type effect struct {
	first, then State
	grace       time.Duration
}

var (
	ignored = effect{}
	warns   = effect{first: Ready}
	waits   = effect{first: Waiting}
	fails   = effect{first: Failed}

	// A condition may be older than the caller's change, until the leader checks it again.
	failsSoon = effect{Waiting, Failed, time.Second}
	// A group that lacks free space is checked every 5 s.
	failsIfIdle = effect{Waiting, Failed, 6 * time.Second}
	// A launch takes a moment to notice a restore or a release.
	failsIfHeld = effect{Waiting, Failed, 12 * time.Second}
	// A program often exits while its database still starts, and the next attempts come after 5, 10 and 20 s.
	failsLater = effect{Waiting, Failed, 30 * time.Second}
	// A crash loop may have ended before the group shows it.
	failsLast = effect{Waiting, Failed, 90 * time.Second}
	// A worker may take long to load its program.
	failsIfSilent = effect{Waiting, Failed, 5 * time.Minute}
	// A host that hangs is recorded as silent within a minute. One that stays late answers the leader's listings.
	lapses = effect{Waiting, Ready, 2 * time.Minute}
)

// effects has the effect of each code for the demands Volumes, Capacity, Names and Version.
var effects = map[Code][Version]effect{
	VolumeHasBackup:   {failsIfHeld, failsIfHeld, failsIfHeld, failsIfHeld},
	BackupsNotListed:  {failsIfHeld, failsIfHeld, failsIfHeld, failsIfHeld},
	SourceFailing:     {failsLater, failsLater, failsLater, failsLater},
	RuleMissing:       {fails, fails, fails, fails},
	Deleting:          {ignored, fails, fails, fails},
	Halted:            {ignored, fails, fails, fails},
	DeployHalted:      {ignored, warns, warns, fails},
	Deploying:         {ignored, waits, waits, waits},
	PreDeploy:         {ignored, waits, waits, waits},
	PreDeployFailed:   {ignored, fails, fails, fails},
	RolledBack:        {ignored, fails, fails, fails},
	Short:             {ignored, waits, waits, waits},
	Growing:           {ignored, warns, warns, warns},
	LaunchWaits:       {ignored, waits, waits, waits},
	LaunchFailed:      {ignored, failsSoon, failsLater, failsLater},
	LaunchBlocked:     {ignored, failsSoon, failsLater, failsLater},
	LaunchDelayed:     {ignored, failsSoon, waits, waits},
	Stalled:           {ignored, failsIfIdle, failsLater, failsLater},
	HostSilent:        {ignored, waits, waits, waits},
	HostNeeded:        {ignored, failsLater, failsLater, failsLater},
	HostLate:          {ignored, lapses, lapses, lapses},
	MachineDown:       {ignored, waits, waits, waits},
	CrashLoop:         {ignored, failsLater, failsLater, failsLater},
	InstancesCrashing: {ignored, failsLast, failsLast, failsLast},
	Unanswered:        {ignored, failsIfSilent, failsIfSilent, failsIfSilent},
	Untried:           {ignored, warns, warns, failsIfSilent},
	ImageCheckFails:   {ignored, fails, fails, fails},
	QueueNotCounted:   {ignored, warns, warns, warns},
	QueueStalled:      {ignored, warns, warns, warns},
	KeptSettings:      {ignored, warns, warns, warns},
	DependencyMissing: {ignored, warns, warns, warns},
	RuleBlind:         {ignored, warns, warns, warns},
	Starting:          {ignored, ignored, waits, waits},
	Unproven:          {ignored, ignored, waits, waits},
	ExitLoop:          {ignored, ignored, warns, warns},
	PortClosed:        {ignored, ignored, warns, warns},
	Outdated:          {ignored, ignored, ignored, failsIfIdle},
	RelayFailing:      {ignored, ignored, ignored, failsLater},
	NoConnection:      {ignored, ignored, failsLater, failsLater},
	CannotPublish:     {ignored, failsLater, failsLater, failsLater},
	NamesLate:         {ignored, ignored, ignored, waits},
}

// effectFor returns what the code does to the demand. A code without a row waits, since nothing says that it is harmless.
func (c Code) effectFor(demand Demand) effect {
	row, isKnown := effects[c]
	if !isKnown {
		return waits
	}
	return row[demand-1]
}

// hints end the reason of a warning.
var hints = map[Code]string{
	ExitLoop: "; if it is a task, add x-as: {once: true}",
	HostLate: "; going on without its answer",
}
