package command

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/manifest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// modelled has, by message, the fields that a simulation follows or that only name something. Every other field gets a
// warning, and so does a new one until it is listed here.
var modelled = map[protoreflect.Name]string{
	"Group": `minSize maxSize desiredCapacity defaultCooldown cooldownScope defaultWarmup suspendedProcesses
		configuration balancers accessLists deletionProtection propagatedLabels hostGroup`,
	"Balancer":           "provider pool port hostnames redirectHostnames healthPath healthTimeout",
	"Rule":               "enabled spare maxScaleIn whenBlind mode simple step targetTracking load window latency",
	"LatencyRule":        "objective percentile headroom timeZone",
	"MaxScaleIn":         "count percent window",
	"WhenBlind":          "policy capacity after",
	"SimpleRule":         "adjustmentType adjustment minAdjustmentMagnitude cooldown rounding",
	"StepRule":           "adjustmentType steps minAdjustmentMagnitude warmup",
	"Step":               "lowerBound upperBound adjustment",
	"TargetTrackingRule": "metric target predictive headroom ceiling period scaleInWindow disableScaleIn timeZone",
	"LoadRule":           "metric perInstance period scaleInWindow idleAfter failed ended",
	"WindowRule":         "cron timeZone duration capacity",
	"AlarmTask":          "enabled metric period comparison threshold evaluationPeriods datapointsToAlarm rules",
	"ScheduledTask":      "enabled startTime runAtStart cron timeZone endTime launchWindow rule capacity",
}

// modelledForTasks are the fields of a group that only a simulation of tasks follows.
var modelledForTasks = []string{"busyCheck", "singleUse", "maxLaunchesPerHour"}

// warnOfUnmodelled names the settings of a document that the result does not reflect.
func warnOfUnmodelled(c *call, d *manifest.Document, hasHosts, hasTasks bool) {
	settings := unmodelledFields(d.Spec.ProtoReflect(), "")
	switch m := d.Spec.(type) {
	case *pb.Group:
		settings = slices.DeleteFunc(settings, func(name string) bool { return hasHosts && name == "antiAffinity" })
		settings = slices.DeleteFunc(settings, func(name string) bool { return hasTasks && slices.Contains(modelledForTasks, name) })
	case *pb.LifecycleHook:
		settings = append(settings, "hooks")
	case *pb.Configuration:
		if slices.ContainsFunc(m.InstanceTypes, func(t *pb.InstanceType) bool { return t.GetWeight() > 1 }) {
			settings = append(settings, "instanceTypes.weight")
		}
	}
	if slices.Sort(settings); len(settings) > 0 {
		c.Note("warning: %s: %s: not simulated: %s", d.Position(""), d, strings.Join(slices.Compact(settings), ", "))
	}
}

func unmodelledFields(m protoreflect.Message, prefix string) (paths []string) {
	listed, isChecked := modelled[m.Descriptor().Name()]
	if !isChecked {
		return nil
	}
	known := append(strings.Fields(listed), "labels", "externalNames", "dialectFields")
	for field, value := range m.Range {
		switch path := prefix + field.JSONName(); {
		case !slices.Contains(known, field.JSONName()):
			paths = append(paths, path)
		case field.Message() == nil, field.IsMap():
		case field.IsList():
			for i := range value.List().Len() {
				paths = append(paths, unmodelledFields(value.List().Get(i).Message(), path+".")...)
			}
		default:
			paths = append(paths, unmodelledFields(value.Message(), path+".")...)
		}
	}
	return paths
}
