package v1

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// applyToTarget returns the target as an update leaves it. Earlier clients replace all of it, or all of its webhook,
// without knowing every field. So the later fields are cleared only by a mask that names them.
func applyToTarget(mask rpc.Mask, was, given *pb.NotificationTarget) *pb.NotificationTarget {
	m := proto.CloneOf(was)
	mask.Apply(m, given)
	if !mask.Lists("findings") {
		m.Findings = cmp.Or(m.Findings, was.Findings)
	}
	if !mask.Lists("all_namespaces") {
		m.AllNamespaces = m.AllNamespaces || was.AllNamespaces
	}
	if !mask.Lists("heartbeat") {
		m.Heartbeat = cmp.Or(m.Heartbeat, was.Heartbeat)
	}
	if m.Kind == nil && was.GetMail() != nil && !mask.Lists("mail") {
		m.Kind = was.Kind
	}
	w := m.GetWebhook()
	if w != nil && !mask.Lists("webhook.format") {
		w.Format = cmp.Or(w.Format, was.GetWebhook().GetFormat())
	}
	if w != nil && !mask.Lists("webhook.url_secret") {
		w.UrlSecret = cmp.Or(w.UrlSecret, was.GetWebhook().GetUrlSecret())
	}
	if w != nil && !mask.Lists("webhook.signing_secret") {
		w.SigningSecret = cmp.Or(w.SigningSecret, was.GetWebhook().GetSigningSecret())
	}
	return m
}
