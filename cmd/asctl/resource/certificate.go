package resource

import (
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Certificates are those that built-in pools get from the cluster.
var Certificates = &Kind{
	Noun: "certificate", Collection: "certificates", OfCluster: true, Message: &pb.Certificate{},
	Example: Example{Name: "wildcard"},
	Columns: []output.Column{
		output.Col("NAME", func(c *pb.Certificate) string { return ShortName(c.Name) }),
		output.Col("HOSTNAMES", func(c *pb.Certificate) string { return strings.Join(c.Hostnames, ",") }),
		output.Col("SOURCE", (*pb.Certificate).GetSource),
		output.Col("STATE", (*pb.Certificate).GetState),
		output.Col("EXPIRES", func(c *pb.Certificate) string { return output.Time(c.ExpireTime) }),
		output.Col("NEXT-ORDER", func(c *pb.Certificate) string { return output.Time(c.NextOrderTime) }),
		output.Col("KEY", (*pb.Certificate).GetKeyId),
		output.Col("ERROR", (*pb.Certificate).GetLastError),
	},
}
