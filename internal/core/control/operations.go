package control

import (
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/ownership"
)

// Operations are the requests on one cluster's state.
type Operations struct {
	Platform assess.Platform
	// Floor limits how far alarms and scheduled tasks scale in. It also tells the end of an override what rules ask
	// for. Nil: no limit.
	Floor Floor
	// CheckKey returns an error unless this node has the master key. It answers from memory. Nil: it has all.
	CheckKey func(keyID string) error
	// Ownership guards what groups share.
	Ownership ownership.Policy
	// TakesHosts reports whether the compute provider takes machines of the other as hosts; "": of any. Nil: all do.
	TakesHosts func(provider, machines string) bool
	// HasPrivatePorts reports whether the compute provider keeps rules on its hosts. Nil: none does.
	HasPrivatePorts func(provider string) bool
	// Revives reports whether a machine of the compute provider may be started again after its end. Nil: none may.
	Revives func(provider string) bool
	// NeedsReadiness reports whether the compute provider is a providers.ReadinessNeeder. Nil: none is.
	NeedsReadiness func(provider string) bool
	// WindsDown reports whether the cluster is about to end, so that no worker should take a task. Nil: it is not.
	WindsDown func() bool
	// ProviderMetrics has the metrics of the compute providers that know theirs, by name.
	ProviderMetrics map[string]ProviderMetrics
	// CheckRedisQuery and CheckJQ check the syntax of what a namespace's metric sources evaluate. Nil: the poll does.
	CheckRedisQuery, CheckJQ func(string) error
	// Compare returns the fields in which two records of a kind differ, as the API names them. Nil: events name none.
	Compare func(was, is any) []FieldChange
}

// Caller identifies the caller of a request. Both fields may be empty.
type Caller struct {
	Principal string
	RequestID string
}

func (c Caller) name() string {
	if c.Principal == "" {
		return "a caller"
	}
	return c.Principal
}

// GroupName names a group by id or uid.
type GroupName struct {
	Namespace string
	ID        string
}

// ConfigurationName names a configuration by id or uid.
type ConfigurationName struct {
	Namespace string
	ID        string
}

// ChildName names something that belongs to a group by id or uid.
type ChildName struct {
	Namespace string
	Group     string
	ID        string
}

// NewMeta is the metadata that a caller chooses for a new resource.
type NewMeta struct {
	ID            string
	Labels        map[string]string
	ExternalNames map[string]string
	DialectFields map[string]string
}

// IsWindingDown reports whether the cluster is about to end.
func (o Operations) IsWindingDown() bool { return o.WindsDown != nil && o.WindsDown() }
