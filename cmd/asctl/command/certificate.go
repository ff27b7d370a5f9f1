package command

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func certificateNoun() noun {
	k := resource.Certificates
	var certFile, keyFile string
	set := verb{
		name: "set", short: "Give all pools with tls a certificate of your own, or replace it",
		examples: []string{"certificate set wildcard --cert fullchain.pem --key key.pem"},
		method:   "SetCertificate", args: []argument{nameIn("name", k)},
		setup: func(c *call) {
			c.command.Flags().StringVar(&certFile, "cert", "", "PEM `file` with the certificate and its intermediate ones")
			c.command.Flags().StringVar(&keyFile, "key", "", "PEM `file` with the private key")
		},
		check: func(c *call) error {
			if certFile == "" || keyFile == "" {
				return errors.New("--cert and --key are required")
			}
			var certErr, keyErr error
			request := c.request.(*pb.SetCertificateRequest)
			request.Chain, certErr = os.ReadFile(c.Path(certFile))
			request.PrivateKey, keyErr = os.ReadFile(c.Path(keyFile))
			return cmp.Or(resource.CheckID(resource.ShortName(request.Name)), certErr, keyErr)
		},
		show: func(ctx context.Context, c *call, m proto.Message) error { return c.ShowChanged(ctx, k, m, "set") },
	}
	return noun{name: k.Noun, aliases: []string{k.Collection}, short: "Certificates for HTTPS", verbs: []verb{
		listAs("list", k, "List the certificates, and the state of their orders", "certificate list"), set, deleteVerb(k),
	}}
}

// awaitCertificates waits a minute for certificates for the groups' host names, and warns of those that are missing.
// It reads findings, since a token for groups may not list certificates.
func (c *call) awaitCertificates(ctx context.Context, groups []*pb.Group) error {
	deadline := time.Now().Add(min(time.Minute, cmp.Or(c.Flags.Timeout, time.Minute)))
	isTriedSoon := func(f *pb.Finding) bool { return time.Until(f.GetDeadline().AsTime()) < 2*time.Minute }
	for _, g := range groups {
		missing := c.missingCertificates(ctx, g)
		if slices.ContainsFunc(missing, isTriedSoon) {
			c.Note("waiting for the certificates of group %s", resource.ShortName(g.Name))
		}
		for slices.ContainsFunc(missing, isTriedSoon) && time.Now().Before(deadline) {
			if providers.Pause(ctx, time.Second/2) != nil {
				return app.Exit{Code: app.ExitInterrupted, Err: errors.New("detached; see asctl certificate list")}
			}
			missing = c.missingCertificates(ctx, g)
		}
		for _, f := range missing {
			c.Note("warning: %s %s", strings.TrimSpace(f.Problem+" "+f.Cause), f.Next)
		}
	}
	return nil
}

func (c *call) missingCertificates(ctx context.Context, g *pb.Group) []*pb.Finding {
	if !slices.ContainsFunc(g.Balancers, func(b *pb.Group_Balancer) bool { return len(b.Hostnames) > 0 }) {
		return nil
	}
	request := &pb.ListFindingsRequest{Filter: `kind = "CERTIFICATE_PENDING" OR kind = "CERTIFICATE_ORDER_FAILING"`}
	request.Parent, request.Group = resource.SplitName(g.Name)
	response, err := c.Call(ctx, "ListFindings", request)
	if err != nil {
		c.Note("warning: the certificates of group %s were not checked: %v", request.Group, err)
		return nil
	}
	return response.(*pb.ListFindingsResponse).Findings
}
