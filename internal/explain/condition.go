package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// conditionWords completes the message of a condition: how severe it is, what
// happens next, and which command helps.
type conditionWords struct {
	severity Severity
	next     string
	command  string // without "asctl"; GROUP is replaced by the group's id
}

// wordsOfCondition returns the words for a condition by its type and reason. If its message has a cause, the command
// is replaced by one for that: see finder.condition.
func wordsOfCondition(r fsm.Reader, g *autoscaling.Group, c autoscaling.Condition) conditionWords {
	switch c.Type {
	case autoscaling.ConditionAboveDesired:
		return wordsAboveDesired(c.Reason)
	case autoscaling.ConditionBelowDesired:
		return wordsBelowDesired(c.Reason)
	case autoscaling.ConditionDegraded:
		return conditionWords{
			Error, "the service has an internal error; it retries every 30 s, and a new leader retries at once", "cluster transfer-leadership",
		}
	case autoscaling.ConditionDependencyMissing:
		return conditionWords{
			Error, "the service looks for it every minute; instances that need it continue when it exists", "group describe GROUP",
		}
	case autoscaling.ConditionRelayFailing:
		return wordsRelayFailing(c.Reason)
	case autoscaling.ConditionDeletionWaiting:
		return conditionWords{
			Warning, "each wait ends when its hook is completed, or at its deadline", "group delete GROUP --force --skip-hooks",
		}
	case autoscaling.ConditionGrowthDidNotHelp:
		return wordsOfGrowth(g)
	case autoscaling.ConditionHealthStorm:
		return conditionWords{
			Warning, "replacements continue when enough health checks pass again", "instance logs GROUP --tail 20",
		}
	case autoscaling.ConditionInstanceOverdue:
		return conditionWords{Error, "the service repeats the overdue steps until they succeed", "instance list GROUP"}
	case autoscaling.ConditionLatencyNotFromLoad:
		return conditionWords{
			Warning, "the latency rule adds instances only for more requests; " +
				"look at the program's dependencies, such as its database, or raise the objective", "rule list GROUP",
		}
	case autoscaling.ConditionLaunchSuspended:
		return conditionWords{
			Warning, "one launch at a time is attempted; the first success ends the suspension", "activity list GROUP",
		}
	case autoscaling.ConditionNoCapacity:
		return wordsNoCapacity(r, g)
	case autoscaling.ConditionNoConfiguration:
		return conditionWords{
			Error, "nothing is launched until the group has a configuration", "configuration list",
		}
	case autoscaling.ConditionNoScaleIn:
		return conditionWords{Notice, "the group can grow by its rules but never shrink", "rule list GROUP"}
	case autoscaling.ConditionNotRolledOut:
		return conditionWords{
			Error, "the group launches the earlier version until it names another one, or a new refresh starts", "group refresh GROUP --wait",
		}
	case autoscaling.ConditionProviderDown:
		return conditionWords{
			Warning, "the service keeps trying; launches and removals continue when the provider responds", "",
		}
	case autoscaling.ConditionRestored:
		return conditionWords{
			Error, "nothing is launched, changed or removed until an administrator confirms the restore", "cluster confirm-restore --adopt",
		}
	case autoscaling.ConditionWaitingForRemoval:
		return conditionWords{Warning, "launches continue when the provider has confirmed the removals", ""}
	case autoscaling.ConditionWarmPoolShort:
		return wordsWarmPoolShort(c.Reason)
	case autoscaling.ConditionZoneImbalance:
		return wordsZoneImbalance(c.Message)
	}
	return conditionWords{severity: Warning}
}

func wordsRelayFailing(reason string) conditionWords {
	if reason == autoscaling.ReasonNoConnection {
		return conditionWords{Error, "this ends when a connection succeeds, or when none has failed for 2 minutes", "host list"}
	}
	return conditionWords{
		Warning, "no container of the namespace starts on that host, and those that run there may not reach the names; " +
			"the service tries again every 15 s; if the relay's image is missing, load it there, " +
			"set the provider's relay-image, or remove all service names of the namespace", "host list",
	}
}

func wordsZoneImbalance(message note.Note) conditionWords {
	if mentions(message, note.AwaitsWindow()) {
		return conditionWords{Notice, "instances are moved when the window opens, or now by the command", "group rebalance GROUP"}
	}
	if mentions(message, note.Demoted("", "", "")) {
		return conditionWords{Warning, "the zone gets launches again at that time, or now by the command", "group resume GROUP"}
	}
	if _, hasTasks := message.Find(note.ReplacedMayWork("")); hasTasks {
		return conditionWords{Warning, "the zones even out as instances finish their tasks", "instance list GROUP"}
	}
	return conditionWords{Warning, "instances are moved when a zone with too few can launch again", "group rebalance GROUP"}
}

func wordsOfGrowth(g *autoscaling.Group) conditionWords {
	next := "the queue adds no instances for at least 10 minutes, or until it is gone; " +
		"look for a bottleneck that the instances share, such as their database or their hosts"
	if g.Growth.IsHeld() {
		next = "look for a limit that the instances share, such as their database's connections; " +
			"a new version or `asctl rule reset` lets the group grow again"
	}
	return conditionWords{Warning, next, "instance logs GROUP"}
}

func wordsBelowDesired(reason string) conditionWords {
	const logs = "instance logs GROUP --tail 20"
	switch reason {
	case "LAUNCH_SUSPENDED_BY_REQUEST":
		return conditionWords{
			Error, "nothing is launched until the process LAUNCH is resumed", "group resume-processes GROUP LAUNCH",
		}
	case "EXCLUSIVE", "PRE_DEPLOY":
		return conditionWords{Notice, "launches continue when that wait ends", ""}
	case "PRE_DEPLOY_FAILED":
		return conditionWords{Error, "nothing is launched until the job succeeds", "group refresh GROUP --wait"}
	case "TOO_HEAVY":
		return conditionWords{
			Error, "nothing is launched until max_size leaves room for an instance, or a smaller type is available",
			"group describe GROUP",
		}
	case "LAUNCH_LIMIT":
		return conditionWords{Warning, "launches continue when earlier ones are an hour old", "activity list GROUP"}
	case "QUOTA_REACHED":
		return conditionWords{
			Warning, "launches continue when other instances of the namespace are gone, or when its quota is raised", "namespace list",
		}
	case "PROVIDER_UNREACHABLE":
		return conditionWords{Warning, "launches continue when the provider responds", ""}
	case "CRASH_LOOP":
		return conditionWords{
			Warning, "launches continue after a pause, which grows while new machines end at once", logs,
		}
	case "UNHEALTHY_LOOP":
		return conditionWords{
			Warning, "launches continue after a pause, which grows while new instances soon fail their health checks", logs,
		}
	}
	return conditionWords{Warning, "launches continue after a pause, which grows with each failure", "activity list GROUP"}
}

func wordsAboveDesired(reason string) conditionWords {
	switch reason {
	case upkeep.ReasonBusy:
		return conditionWords{Notice, "the surplus instances are removed as soon as they are idle", "instance list GROUP"}
	case "TERMINATE_SUSPENDED":
		return conditionWords{
			Error, "no instance is removed until the process TERMINATE is resumed", "group resume-processes GROUP TERMINATE",
		}
	case "SINGLE_USE":
		return conditionWords{
			Notice, "they leave when they finish, when a load rule's metric has been 0 for its idleAfter, or at maxInstanceLifetime", "",
		}
	}
	return conditionWords{Warning, "the surplus instances are removed as soon as their protection ends", "instance list GROUP"}
}
