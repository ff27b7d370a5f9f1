package resource

import (
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// targetURL returns where a target sends to, as --url has it.
func targetURL(t *pb.NotificationTarget) string {
	switch {
	case t.GetMail().GetUser() != "":
		return strings.Replace(t.GetMail().Server, "://", "://"+t.GetMail().User+"@", 1)
	case t.GetMail() != nil:
		return t.GetMail().Server
	case t.GetWebhook().GetUrlSecret() != "":
		return "secret:" + t.GetWebhook().UrlSecret
	}
	return t.GetWebhook().GetUrl()
}

// targetFormat returns what a target gets.
func targetFormat(t *pb.NotificationTarget) string {
	switch {
	case t.GetMail() != nil:
		return "mail"
	case t.Heartbeat != nil:
		return "heartbeat"
	case t.GetWebhook().GetFormat() == pb.Webhook_FORMAT_UNSPECIFIED:
		return "cloudevents"
	}
	return strings.ToLower(t.GetWebhook().Format.String())
}

// ChecksSignature reports whether a target's receiver can be expected to check signatures. Chats and heartbeats do not.
func ChecksSignature(t *pb.NotificationTarget) bool {
	return t.GetWebhook().GetFormat() <= pb.Webhook_CLOUDEVENTS && t.Heartbeat == nil
}

// targetFindings returns which findings a target is told, or "" if none.
func targetFindings(t *pb.NotificationTarget) string {
	if t.Findings == pb.NotificationTarget_FINDINGS_UNSPECIFIED {
		return ""
	}
	severity := strings.ToLower(t.Findings.String())
	if t.AllNamespaces {
		return severity + ",all-namespaces"
	}
	return severity
}

// describeSending writes the facts that only some targets have.
func describeSending(d *output.Description, t *pb.NotificationTarget) {
	if t.GetWebhook().GetFormat() != pb.Webhook_FORMAT_UNSPECIFIED {
		d.Fact("Format", targetFormat(t))
	}
	if t.Heartbeat != nil {
		d.Fact("Heartbeat", "every "+output.Span(t.Heartbeat))
	}
	d.Fact("Signing secret", t.GetWebhook().GetSigningSecret())
	m := t.GetMail()
	d.Fact("Password secret", m.GetPasswordSecret())
	d.Fact("From", m.GetFrom())
	d.Fact("To", strings.Join(m.GetTo(), ", "))
	if m.GetCaCert() != "" {
		d.Fact("Authority", "its own, in mail.caCert")
	}
	scope := " of its namespace"
	if t.AllNamespaces {
		scope = " of the cluster and all namespaces"
	}
	switch t.Findings {
	case pb.NotificationTarget_ERROR:
		d.Fact("Findings", "errors"+scope)
	case pb.NotificationTarget_WARNING:
		d.Fact("Findings", "warnings and errors"+scope)
	}
}
