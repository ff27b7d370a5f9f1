package resource

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Tokens identify callers. They belong to the cluster.
var Tokens = &Kind{
	Noun:       "token",
	Collection: "tokens",
	OfCluster:  true,
	Message:    &pb.Token{},
	Columns: []output.Column{
		output.Col("ID", func(t *pb.Token) string { return strings.TrimPrefix(t.Name, "tokens/") }),
		output.Col("DESCRIPTION", func(t *pb.Token) string { return t.Description }),
		output.Col("GRANTS", func(t *pb.Token) string { return GrantTexts(t.Grants) }),
		output.ColAt("AGE", func(t *pb.Token, now time.Time) string { return output.Age(t.CreateTime, now) }),
		output.ColAt("LAST-USED", func(t *pb.Token, now time.Time) string { return output.Age(t.LastUsedTime, now) }),
		output.Col("EXPIRES", func(t *pb.Token) string {
			if t.ExpireTime == nil {
				return "never"
			}
			return t.ExpireTime.AsTime().Format(time.RFC3339)
		}),
		output.Col("CREATED-BY", func(t *pb.Token) string { return t.CreatedBy }),
	},
}

// AccessKeys are the tokens that sign requests to the APIs of other clouds.
var AccessKeys = &Kind{
	Noun:       "access-key",
	Collection: "tokens",
	OfCluster:  true,
	Message:    &pb.Token{},
	Columns: slices.Concat(
		[]output.Column{output.Col("ID", func(t *pb.Token) string { return t.AccessKeyId })},
		Tokens.Columns[1:],
		[]output.Column{output.Col("MASTER-KEY", func(t *pb.Token) string { return t.MasterKeyId })},
	),
}
