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

// effects has the effect of each code for the demands Volumes, Capacity, Names and Version. Other codes are ignored.
var effects = map[string][Version]effect{
	"VOLUME_HAS_BACKUP":  {failsIfHeld, failsIfHeld, failsIfHeld, failsIfHeld},
	"BACKUPS_NOT_LISTED": {failsIfHeld, failsIfHeld, failsIfHeld, failsIfHeld},
	"SOURCE_FAILING":     {failsLater, failsLater, failsLater, failsLater},
	"DELETING":           {ignored, fails, fails, fails},
	"HALTED":             {ignored, fails, fails, fails},
	"DEPLOY_HALTED":      {ignored, warns, warns, fails},
	"DEPLOYING":          {ignored, waits, waits, waits},
	"PRE_DEPLOY":         {ignored, waits, waits, waits},
	"PRE_DEPLOY_FAILED":  {ignored, fails, fails, fails},
	"ROLLED_BACK":        {ignored, fails, fails, fails},
	"SHORT":              {ignored, waits, waits, waits},
	"GROWING":            {ignored, warns, warns, warns},
	"LAUNCH_WAITS":       {ignored, waits, waits, waits},
	"LAUNCH_FAILED":      {ignored, failsSoon, failsLater, failsLater},
	"LAUNCH_BLOCKED":     {ignored, failsSoon, failsLater, failsLater},
	"LAUNCH_DELAYED":     {ignored, failsSoon, waits, waits},
	"STALLED":            {ignored, failsIfIdle, failsLater, failsLater},
	"HOST_SILENT":        {ignored, waits, waits, waits},
	"HOST_NEEDED":        {ignored, failsLater, failsLater, failsLater},
	"HOST_LATE":          {ignored, lapses, lapses, lapses},
	"MACHINE_DOWN":       {ignored, waits, waits, waits},
	"CRASH_LOOP":         {ignored, failsLater, failsLater, failsLater},
	"INSTANCES_CRASHING": {ignored, failsLast, failsLast, failsLast},
	"UNANSWERED":         {ignored, failsIfSilent, failsIfSilent, failsIfSilent},
	"UNTRIED":            {ignored, warns, warns, failsIfSilent},
	"QUEUE_NOT_COUNTED":  {ignored, warns, warns, warns},
	"QUEUE_STALLED":      {ignored, warns, warns, warns},
	"KEPT_SETTINGS":      {ignored, warns, warns, warns},
	"RULE_BLIND":         {ignored, warns, warns, warns},
	"STARTING":           {ignored, ignored, waits, waits},
	"UNPROVEN":           {ignored, ignored, waits, waits},
	"EXIT_LOOP":          {ignored, ignored, warns, warns},
	"PORT_CLOSED":        {ignored, ignored, warns, warns},
	"OUTDATED":           {ignored, ignored, ignored, failsIfIdle},
	"RELAY_FAILING":      {ignored, ignored, ignored, failsLater},
	"NAMES_LATE":         {ignored, ignored, ignored, waits},
}

// hints end the reason of a warning.
var hints = map[string]string{
	"EXIT_LOOP": "; if it is a task, add x-as: {once: true}",
	"HOST_LATE": "; going on without its answer",
}
