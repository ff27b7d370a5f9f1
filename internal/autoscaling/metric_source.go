package autoscaling

import (
	"regexp"
	"time"
)

// MetricSourceType is the kind of program that a source asks. Its values are the names of fields in the API.
type MetricSourceType string

// The types of metric sources.
const (
	RedisSource      MetricSourceType = "redis"
	SQLSource        MetricSourceType = "sql"
	HTTPJSONSource   MetricSourceType = "http_json"
	PrometheusSource MetricSourceType = "prometheus"
)

// Bounds and defaults of metric sources.
const (
	MaxMetricSources     = 100 // in one namespace
	DefaultSourceTimeout = 5 * time.Second
)

// MetricSource is a program that the leader asks for a number, for the rules and alarms of one namespace.
type MetricSource struct {
	Meta
	Type MetricSourceType `cbor:"10,keyasint,omitempty"`
	// External makes the host an address in the leader's network. Otherwise it is a service name of the namespace.
	External bool          `cbor:"11,keyasint,omitempty"`
	Timeout  time.Duration `cbor:"12,keyasint,omitempty"` // 0: DefaultSourceTimeout

	// All types but SQL have one of these.
	URL       string `cbor:"13,keyasint,omitempty"`
	URLSecret string `cbor:"14,keyasint,omitempty"`

	// For Redis.
	PasswordSecret string `cbor:"15,keyasint,omitempty"`

	// For the types that use HTTP.
	Headers           map[string]string `cbor:"16,keyasint,omitempty"`
	BasicAuthSecret   string            `cbor:"17,keyasint,omitempty"`
	BearerTokenSecret string            `cbor:"18,keyasint,omitempty"`
	JQ                string            `cbor:"19,keyasint,omitempty" text:"lines"`

	// For SQL.
	Driver    string `cbor:"20,keyasint,omitempty"`
	DSNSecret string `cbor:"21,keyasint,omitempty"`
	Query     string `cbor:"22,keyasint,omitempty" text:"lines"`
}

// MetricSourceResource returns the full name of a source.
func MetricSourceResource(namespace, id string) string {
	return NamespaceResource(namespace) + "/metricSources/" + id
}

// MetricSourceARI returns the ARI of a source.
func MetricSourceARI(cluster, namespace, id string) string {
	return ARI{cluster, namespace, KindMetricSource, id}.String()
}

// TakesQueries reports whether rules say what the source measures. Otherwise it has one value.
func (s *MetricSource) TakesQueries() bool {
	return s.Type == RedisSource || s.Type == PrometheusSource
}

// Secrets maps the id of each secret that the source names to a field that names it.
func (s *MetricSource) Secrets() map[string]string {
	fields := map[string]string{
		s.URLSecret: "url_secret", s.PasswordSecret: "password_secret", s.DSNSecret: "dsn_secret",
		s.BasicAuthSecret: "basic_auth_secret", s.BearerTokenSecret: "bearer_token_secret",
	}
	delete(fields, "")
	return fields
}

const (
	jqString = `"[^"\\]*"` // without a backslash, nothing is interpolated
	jqKey    = `(?:[A-Za-z_]\w*|` + jqString + `)`
	jqIndex  = `\[(?:-?\d{1,9}|` + jqString + `)\]`
	jqSteps  = `\.(?:(?:` + jqKey + `|` + jqIndex + `)(?:\.` + jqKey + `|\.?` + jqIndex + `)*)?`
)

var jqPath = regexp.MustCompile(`^\s*(?:length|` + jqSteps + `(?:\s*\|\s*length)?)\s*$`)

// RunsProgram reports whether JQ is more than a path with an optional length. A program can use any amount of the
// leader's memory.
func (s *MetricSource) RunsProgram() bool { return s.JQ != "" && !jqPath.MatchString(s.JQ) }
