package inspect

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// UnsurveyedMachines returns the instances and jobs of exclusive groups that cannot fail over before SurveyMachine has
// asked their hosts. They are older than their group's setting, than state level 5, or than a restore.
func UnsurveyedMachines(r fsm.Reader, provider string) (found []*autoscaling.Instance) {
	for g := range r.LiveGroups() {
		if !g.Exclusive {
			continue
		}
		for i := range r.InstancesAndJobs(g.UID) {
			isReached := i.Provider == provider && i.Host != "" && !plan.IsOnSilentHost(r, i)
			if isReached && storage.NeedsSurvey(r, g, i) {
				found = append(found, i)
			}
		}
	}
	return found
}

// SurveyMachine returns the fact that all volumes of the instance and its group on its host are recorded, or nil if one
// is not. The provider must have been told to keep the machine's volumes, or it does not list them.
func SurveyMachine(r fsm.Reader, i *autoscaling.Instance, engines Engines) (plan.Fact, error) {
	listed, err := engines.Volumes(i.Host, providers.VolumeQuery{MountedIn: string(r.Cluster().ID)})
	if err != nil {
		return nil, err
	}
	s := survey{Reader: r, launch: i}
	for _, v := range listed {
		home := r.VolumeHome(i.Provider, v.Name)
		isRecorded := home != nil && home.Host == i.Host && s.concerns(home.Mount)
		lacksRecord := s.concerns(mountOf(&v)) && !isRecorded
		if isUser(i, &v) || lacksRecord { // with a record in force, a user would need no survey
			return nil, nil
		}
	}
	incarnation := r.Cluster().Incarnation
	return func(tx *fsm.Tx) { lifecycle.SetSurveyed(tx, i.Group, i.ID, incarnation) }, nil
}
