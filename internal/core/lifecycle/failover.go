package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// surveyAtLaunch returns the SurveyedIn of a new instance or job. inspect.LaunchCheck records the volumes of an exclusive
// group's machine before it starts.
func surveyAtLaunch(r fsm.Reader, g *autoscaling.Group) autoscaling.UID {
	if !g.Exclusive {
		return ""
	}
	return r.Cluster().Incarnation
}

// SetSurveyed sets the SurveyedIn of an instance or job, unless it has ended.
func SetSurveyed(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, incarnation autoscaling.UID) {
	tx.ChangeInstance(group, id, func(i *autoscaling.Instance) bool {
		if i.State.Final() || i.SurveyedIn == incarnation {
			return false
		}
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.SurveyedIn = incarnation })
		return true
	})
}

// ForgetSurveys is for a group that stops being exclusive: its launches now start without records of their volumes.
func ForgetSurveys(tx *fsm.Tx, was, g *autoscaling.Group) {
	if !was.Exclusive || g.Exclusive {
		return
	}
	for _, i := range slices.Collect(tx.InstancesAndJobs(g.UID)) {
		if i.State.Launching() {
			SetSurveyed(tx, g.UID, i.ID, "")
		}
	}
}
