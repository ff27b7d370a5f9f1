package resource

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"google.golang.org/protobuf/proto"
)

// MetricSources are the programs whose numbers the rules and alarms of a namespace read.
var MetricSources = &Kind{
	Noun:       "metric-source",
	Manifest:   "MetricSource",
	Collection: "metricSources",
	Message:    &pb.MetricSource{},
	Short:      "Queues, databases and other programs that rules read a number from",
	Example:    Example{Name: "queue", Create: "--redis-url redis://redis:6379", Update: "--redis-password-secret redis-password"},
	Fields: slices.Concat(
		[]Field{
			{Flag: "redis-url", Path: "redis.url", Usage: "`URL` of Redis or Valkey: redis[s]://[USER@]HOST[:PORT][/DATABASE]"},
			{Flag: "redis-url-secret", Path: "redis.url_secret", Of: Secrets, Usage: "`secret` that holds that URL"},
			{Flag: "redis-password-secret", Path: "redis.password_secret", Of: Secrets, Usage: "`secret` that holds the password"},
			{Flag: "sql-driver", Path: "sql.driver", Usage: "`driver` of a database: postgres or mariadb"},
			{Flag: "sql-dsn-secret", Path: "sql.dsn_secret", Of: Secrets, Usage: "`secret` that holds the data source name"},
			{Flag: "sql-query", Path: "sql.query", Usage: "`query` that yields one row with one number"},
			{Flag: "sql-timeout", Path: "sql.timeout", Usage: "time that a poll may take (default 5s)"},
			{Flag: "http-jq", Path: "http_json.jq", Usage: "`path` of the number in the JSON document, such as .messages"},
		},
		webSourceFields("http", "http_json", "a JSON document"),
		webSourceFields("prometheus", "prometheus", "Prometheus"),
		[]Field{
			{Flag: "external", Path: "external", Usage: "the host is not a service name of the namespace; needs admin@*"},
			labelsField,
		},
	),
	Columns: append([]output.Column{
		output.Col("NAME", func(s *pb.MetricSource) string { return ShortName(s.Name) }),
		output.Col("TYPE", sourceType),
		output.Col("ADDRESS", sourceAddress),
		output.Col("EXTERNAL", func(s *pb.MetricSource) string { return YesNo(s.External) }),
		output.Col("GROUPS", func(s *pb.MetricSource) string { return strings.Join(s.Groups, ",") }),
		output.ColAt("AGE", func(s *pb.MetricSource, now time.Time) string { return output.Age(s.CreateTime, now) }),
	}, output.InWide(
		output.Col("LABELS", func(s *pb.MetricSource) string { return labels(s.Labels) }),
		output.Col("ARI", func(s *pb.MetricSource) string { return s.Ari }),
	)...),
}

func webSourceFields(flag, path, what string) []Field {
	return []Field{
		{Flag: flag + "-url", Path: path + ".url", Usage: "`URL` of " + what},
		{Flag: flag + "-url-secret", Path: path + ".url_secret", Of: Secrets, Usage: "`secret` that holds that URL"},
		{Flag: flag + "-header", Path: path + ".headers", Usage: "header of each request; may be repeated"},
		{Flag: flag + "-login-secret", Path: path + ".basic_auth_secret", Of: Secrets, Usage: "`secret` that holds USER:PASSWORD"},
		{Flag: flag + "-token-secret", Path: path + ".bearer_token_secret", Of: Secrets, Usage: "`secret` that holds a bearer token"},
		{Flag: flag + "-timeout", Path: path + ".timeout", Usage: "time that a poll may take (default 5s)"},
	}
}

func sourceType(s *pb.MetricSource) string {
	m := s.ProtoReflect()
	if field := m.WhichOneof(m.Descriptor().Oneofs().ByName("kind")); field != nil {
		return field.JSONName()
	}
	return ""
}

func sourceAddress(s *pb.MetricSource) string {
	secret := cmp.Or(s.GetRedis().GetUrlSecret(), s.GetSql().GetDsnSecret(), s.GetHttpJson().GetUrlSecret(), s.GetPrometheus().GetUrlSecret())
	if secret != "" {
		return "secret:" + secret
	}
	return cmp.Or(s.GetRedis().GetUrl(), s.GetHttpJson().GetUrl(), s.GetPrometheus().GetUrl())
}

// SourcesReadBy returns the ids of the sources that a rule or an alarm reads, and that can be resources.
func SourcesReadBy(m proto.Message) (ids []string) {
	for _, input := range convert.InputsOf(m) {
		if input.IsPolled() {
			ids = append(ids, input.Source)
		}
	}
	return ids
}
