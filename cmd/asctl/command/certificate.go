package command

import (
	"cmp"
	"context"
	"errors"
	"os"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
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
