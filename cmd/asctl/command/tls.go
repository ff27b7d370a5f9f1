package command

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/trust/pki"
)

func tlsNoun() noun {
	return noun{
		name: "tls", short: "Certificates of nodes and clients, made on this host", verbs: []verb{tlsInitVerb(), tlsInspectVerb()},
		nouns: []noun{{name: "issue", short: "Make a certificate", verbs: []verb{issueNodeVerb(), issueClientVerb()}}},
	}
}

func tlsInitVerb() verb {
	dir, cluster := "", ""
	return verb{
		name: "init", short: "Make the certificate authority of a cluster",
		long: `The authority is valid for ten years. Its key, ca-key.pem, can make certificates of any node and client: keep it
away from the nodes, which need only ca.pem.`,
		examples: []string{"tls init --dir pki --cluster main"},
		setup: func(c *call) {
			addDir(c, &dir)
			c.command.Flags().StringVar(&cluster, "cluster", "main", "`name` of the cluster, as in the nodes' cluster-name")
		},
		check: onlyLocal,
		run: func(_ context.Context, c *call) error {
			file, err := pki.Init(c.Path(dir), cluster, c.Now())
			return c.written(file, err)
		},
	}
}

func issueNodeVerb() verb {
	dir, id := "", ""
	var hosts []string
	return verb{
		name: "node", short: "Make the certificate of a node",
		long:     `ID is the node's node-id. The certificate is valid for one year, and for connections to localhost too.`,
		examples: []string{"tls issue node n1 --dir pki --host 10.0.0.1 --host n1.example.net"},
		args:     []argument{wordTo("ID", &id)},
		setup: func(c *call) {
			addDir(c, &dir)
			c.command.Flags().StringSliceVar(&hosts, "host", nil, "IP `address` or DNS name by which callers reach the node; may be repeated")
		},
		check: onlyLocal,
		run: func(_ context.Context, c *call) error {
			authority, err := pki.Open(c.Path(dir))
			if err != nil {
				return err
			}
			file, err := authority.IssueNode(id, hosts, c.Now())
			return c.written(file, err)
		},
	}
}

func issueClientVerb() verb {
	dir, name := "", ""
	var texts []string
	var grants []autoscaling.Grant
	return verb{
		name: "client", short: "Make the certificate of a client",
		long: `The certificate is valid for one year.

A grant is ` + autoscaling.GrantSyntax + `.
ROLE is one of ` + autoscaling.RoleNames() + `.`,
		examples: []string{"tls issue client alice --dir pki --grant editor@default"},
		args:     []argument{wordTo("NAME", &name)},
		setup: func(c *call) {
			addDir(c, &dir)
			c.command.Flags().StringSliceVar(&texts, "grant", nil, "`role` of the client in a namespace, such as editor@default; may be repeated")
		},
		check: func(c *call) error {
			for _, text := range texts {
				grant, err := autoscaling.ParseGrant(text)
				if err != nil {
					return fmt.Errorf("--grant: %w", err)
				}
				grants = append(grants, grant)
			}
			if len(grants) == 0 {
				return errors.New("--grant ROLE@NAMESPACE is required")
			}
			return onlyLocal(c)
		},
		run: func(_ context.Context, c *call) error {
			authority, err := pki.Open(c.Path(dir))
			if err != nil {
				return err
			}
			file, err := authority.IssueClient(name, grants, c.Now())
			return c.written(file, err)
		},
	}
}

func tlsInspectVerb() verb {
	file := ""
	return verb{
		name: "inspect", short: "Show which node or client the certificates in a file identify, and when they end",
		examples: []string{"tls inspect pki/n1.pem"},
		args:     []argument{wordTo("FILE", &file)},
		check:    onlyLocal,
		run: func(_ context.Context, c *call) error {
			text, err := c.ReadFile(file)
			if err != nil {
				return err
			}
			certificates, err := pki.ReadCertificates(text)
			if err != nil {
				return app.FileError(file, err)
			}
			d := output.NewDescription(c.Out, c.Now())
			for i, certificate := range certificates {
				if i > 0 {
					fmt.Fprintln(c.Out)
				}
				describeCertificate(d, certificate)
				if err := d.Flush(); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func describeCertificate(d *output.Description, c *x509.Certificate) {
	client, err := pki.ClientOf(c)
	if node, ok := pki.NodeOf(c); ok {
		d.Fact("Node", node.ID)
		d.Fact("Cluster", node.Cluster)
	} else if c.IsCA {
		d.Fact("Authority", c.Subject.String())
	} else if err != nil {
		d.Fact("Unusable", err.Error())
	} else {
		d.Fact("Client", client.Name)
		var grants []string
		for _, g := range client.Grants {
			grants = append(grants, g.String())
		}
		d.Fact("Grants", strings.Join(grants, ", "))
	}
	hosts := c.DNSNames
	for _, ip := range c.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	d.Fact("Hosts", strings.Join(hosts, ", "))
	d.Fact("Issuer", c.Issuer.String())
	d.When("Valid from", timestamppb.New(c.NotBefore))
	d.When("Valid until", timestamppb.New(c.NotAfter))
	d.Fact("SHA-256", fmt.Sprintf("%x", sha256.Sum256(c.Raw)))
}

// onlyLocal refuses the global flags that are about servers and resources.
func onlyLocal(c *call) error {
	if c.Flags.DryRun || c.Flags.FormatGiven {
		return errors.New("--dry-run and --output are not possible here: the command asks no server")
	}
	return nil
}

func addDir(c *call, dir *string) {
	c.command.Flags().StringVar(dir, "dir", "pki", "`directory` with the certificate authority")
}

// wordTo is an argument that goes into a variable as it is.
func wordTo(label string, to *string) argument {
	return argument{label: label, read: func(_ *call, words []string) error { *to = words[0]; return nil }}
}

// written reports the files of a new certificate.
func (c *call) written(file string, err error) error {
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Out, "%s and %s written\n", file, strings.TrimSuffix(file, ".pem")+"-key.pem")
	return err
}
