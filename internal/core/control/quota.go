package control

import (
	"iter"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// QuotaUse returns how much of a namespace's quota is in use. Quotas that hold for each group
// have no use of their own.
func QuotaUse(r fsm.Reader, namespace string, quota autoscaling.QuotaName) (use int32, ok bool) {
	switch quota {
	case autoscaling.QuotaGroups:
		return int32(r.GroupList(namespace).Len - len(r.HostGroups(namespace))), true
	case autoscaling.QuotaInstances:
		return r.ExistingInstances(namespace), true
	case autoscaling.QuotaConfigurations:
		return int32(r.ConfigurationList(namespace).Len), true
	case autoscaling.QuotaHostnames:
		return countHostnames(r, namespace, nil), true
	case autoscaling.QuotaMetricSources:
		return count(r.MetricSources(namespace)), true
	case autoscaling.QuotaImageMiB:
		return inMiB(imageBytes(slices.Collect(r.PushedImages(namespace)))), true
	}
	return 0, false
}

// checkQuota refuses one more of what the quota limits.
func checkQuota(r fsm.Reader, namespace string, quota autoscaling.QuotaName) error {
	limit, limited := r.Namespace(namespace).Quota(quota)
	if !limited {
		return nil
	}
	if use, _ := QuotaUse(r, namespace, quota); use >= limit {
		return quotaReached(namespace, quota, use, limit, "")
	}
	return nil
}

// checkQuotaOfGroup refuses one more resource of the group.
func checkQuotaOfGroup(r fsm.Reader, g *autoscaling.Group, quota autoscaling.QuotaName) error {
	limit, limited := r.Namespace(g.Namespace).Quota(quota)
	if !limited || g.HostGroup != nil {
		return nil
	}
	use := int32(0)
	switch quota {
	case autoscaling.QuotaRules:
		use = count(r.Rules(g.UID))
	case autoscaling.QuotaTasks:
		use = count(r.AlarmTasks(g.UID)) + count(r.ScheduledTasks(g.UID))
	case autoscaling.QuotaHooks:
		use = count(r.LifecycleHooks(g.UID))
	}
	if use >= limit {
		return quotaReached(g.Namespace, quota, use, limit, g.ID)
	}
	return nil
}

// quotaReached returns the refusal of a request that would exceed a quota.
func quotaReached(namespace string, quota autoscaling.QuotaName, use, limit int32, group string) *autoscaling.Error {
	err := autoscaling.Refusal(autoscaling.LimitExceeded, note.QuotaReached(quota, namespace, use, limit, group))
	err.Resource = autoscaling.NamespaceResource(namespace)
	err.Metadata = map[string]string{
		"quota": string(quota), "limit": strconv.Itoa(int(limit)), "use": strconv.Itoa(int(use)),
	}
	return err
}

func count[T any](all iter.Seq[T]) (n int32) {
	for range all {
		n++
	}
	return n
}

// refuseBeyondQuota refuses n more instances if the namespace's quota has no room for them.
func refuseBeyondQuota(tx *fsm.Tx, g *autoscaling.Group, n int32) *refusal {
	if admission.RoomInQuota(tx.Reader, g) >= n {
		return nil
	}
	return refuse(autoscaling.LimitExceeded, admission.DescribeInstanceQuota(tx.Reader, g))
}
