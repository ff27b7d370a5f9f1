package resource

import (
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Secrets are values for the environment of instances, which no call returns.
var Secrets = &Kind{
	Noun:       "secret",
	Collection: "secrets",
	Message:    &pb.Secret{},
	Short:      "Values for the environment of instances, which nobody can read back",
	Example:    Example{Name: "shop-db"},
	Columns: append([]output.Column{
		output.Col("NAME", func(s *pb.Secret) string { return ShortName(s.Name) }),
		output.Col("VERSION", func(s *pb.Secret) string { return strconv.FormatInt(s.Version, 10) }),
		output.Col("KEY", func(s *pb.Secret) string { return s.KeyId }),
		output.Col("GROUPS", func(s *pb.Secret) string { return strings.Join(s.Groups, ",") }),
		output.ColAt("UPDATED", func(s *pb.Secret, now time.Time) string { return output.Age(s.UpdateTime, now) }),
	}, output.InWide(
		output.Col("TARGETS", func(s *pb.Secret) string { return strings.Join(s.NotificationTargets, ",") }),
		output.ColIfSet("SOURCES", func(s *pb.Secret) string { return strings.Join(s.MetricSources, ",") }),
	)...),
}
