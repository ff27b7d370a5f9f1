package manifest

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func canonicalHook(h *pb.LifecycleHook, namespace string) {
	h.NotificationTarget = FullName(h.NotificationTarget, namespace+"/notificationTargets/")
	h.JobGroup = FullName(h.JobGroup, namespace+"/groups/")
	slices.Sort(h.Causes)
}

// CheckHookJob makes the server's checks of a hook's job and causes, as far as they need no other resource.
func CheckHookJob(m *pb.LifecycleHook) error {
	h := autoscaling.DefaultLifecycleHook()
	h.Transition = convert.EnumName[pb.LifecycleHook_Transition, autoscaling.Transition](m.Transition)
	h.Job = convert.JobSpec(m.Job)
	h.JobGroup = m.JobGroup
	for _, cause := range m.Causes {
		h.Causes = append(h.Causes, autoscaling.HookCause(cause.String()))
	}
	return autoscaling.ValidateHook(&h)
}
