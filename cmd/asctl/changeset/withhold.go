package changeset

import (
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withholdSecret returns the result without its secret, unless standard output is a terminal. Any other output of apply
// may be the log of a build. given is the resource in the manifest.
func (a *Applier) withholdSecret(result, given proto.Message) proto.Message {
	if a.OutTerminal || app.SecretIn(result) == "" {
		return result
	}
	target := proto.CloneOf(result.(*pb.NotificationTarget))
	target.GetWebhook().Secret = ""
	if app.SecretIn(given) == "" && resource.ChecksSignature(target) {
		a.Note("the signing secret of %s is not printed, because the output is no terminal; get a new one with: %s",
			resource.NounAndName(target.Name), resource.CommandOn(target.Name, "notification-target rotate-secret"))
	}
	return target
}
