package autoscaling

import (
	"cmp"
	"slices"
	"strings"
)

// DefaultNamespace always exists.
const DefaultNamespace = "default"

// Namespace is a set of groups, configurations and notification targets with limits of its own.
// Meta.Namespace is empty.
type Namespace struct {
	Meta
	Quotas []Quota `cbor:"10,keyasint,omitempty"` // by name
	// Marks has one for each project, the newest last.
	Marks []ProjectMark `cbor:"11,keyasint,omitempty"`
}

// Quota limits how much of something there may be.
type Quota struct {
	Name  QuotaName `cbor:"1,keyasint,omitempty"`
	Limit int32     `cbor:"2,keyasint,omitempty"`
}

// QuotaName is what a quota limits. Names are part of the API.
type QuotaName string

const (
	QuotaGroups         QuotaName = "groups"
	QuotaInstances      QuotaName = "instances" // that exist, not max_size
	QuotaConfigurations QuotaName = "configurations"
	QuotaTokens         QuotaName = "tokens"
	QuotaRules          QuotaName = "rules" // of each group
	QuotaTasks          QuotaName = "tasks" // of each group: alarm tasks and scheduled tasks
	QuotaHooks          QuotaName = "hooks" // of each group

	QuotaHostnames QuotaName = "hostnames" // different ones in all groups
	QuotaImageMiB  QuotaName = "imageMib"  // of the compressed layers of pushed images

	QuotaMetricSources QuotaName = "metricSources"
)

// QuotaNames are the names of all quotas.
var QuotaNames = []QuotaName{
	QuotaGroups, QuotaInstances, QuotaConfigurations, QuotaTokens, QuotaRules, QuotaTasks, QuotaHooks, QuotaHostnames,
	QuotaImageMiB, QuotaMetricSources,
}

// Quota returns the limit of a quota, and whether there is one. A nil namespace has no quotas.
func (n *Namespace) Quota(name QuotaName) (limit int32, ok bool) {
	if n == nil {
		return 0, false
	}
	at, found := slices.BinarySearchFunc(n.Quotas, name, compareQuota)
	if !found {
		return 0, false
	}
	return n.Quotas[at].Limit, true
}

func compareQuota(q Quota, name QuotaName) int { return strings.Compare(string(q.Name), string(name)) }

// NormalizeQuotas checks quotas and sorts them by name.
func NormalizeQuotas(quotas []Quota) error {
	for _, q := range quotas {
		switch {
		case !slices.Contains(QuotaNames, q.Name):
			return FieldErrorf("quotas", "%q cannot be limited; quotas are %s", q.Name, quotaList())
		case q.Limit < 0:
			return FieldErrorf("quotas", "%s must not be negative, got %d", q.Name, q.Limit)
		}
	}
	slices.SortFunc(quotas, func(a, b Quota) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

func quotaList() string {
	names := make([]string, len(QuotaNames))
	for i, name := range QuotaNames {
		names[i] = string(name)
	}
	return strings.Join(names, ", ")
}
