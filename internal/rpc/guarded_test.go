package rpc_test

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/rpc/oidc/issuertest"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// guarded is a cluster of two nodes with certificates and access control. It has the groups web
// and other. Callers call n2, which does not lead.
type guarded struct {
	*testing.T
	*rpctest.Cluster
	dir       string
	authority *pki.Authority
	admin     rpctest.Clients
	secret    atomic.Pointer[string] // of n2, for the first token
	tokens    map[string]string      // texts, by description
	issuer    *issuertest.Issuer
	names     []string // of the instances of group app
	identity  []string // their tokens
}

const firstSecret = "asb_00000000_0000000000000000000000000000000000000000000"

func startGuarded(t *testing.T) *guarded {
	w := &guarded{T: t, dir: filepath.Join(t.TempDir(), "pki"), tokens: map[string]string{}, issuer: issuertest.Start(t)}
	if _, err := pki.Init(w.dir, "main", time.Now()); err != nil {
		t.Fatal(err)
	}
	var err error
	if w.authority, err = pki.Open(w.dir); err != nil {
		t.Fatal(err)
	}
	w.secret.Store(new(firstSecret))
	issuers, err := oidc.New([]oidc.Issuer{w.issuer.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	w.Cluster = rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		id := cfg.Node.(*rpctest.Node).ID
		if _, err := w.authority.IssueNode(id, nil, time.Now()); err != nil {
			t.Fatal(err)
		}
		own, err := pki.Load(pki.Files{Certificate: w.file(id), Key: w.file(id + "-key"), Authority: w.file("ca")}, pki.Node{ID: id, Cluster: "main"})
		if err != nil {
			t.Fatal(err)
		}
		withAuth(cfg)
		cfg.Auth.Issuers = issuers
		cfg.Auth.Secret = func() string {
			if id == "n2" {
				return *w.secret.Load()
			}
			return ""
		}
		cfg.Credentials = credentials.NewTLS(own.ServerConfig("h2", tls.VerifyClientCertIfGiven))
		cfg.DialOptions = append(cfg.DialOptions, grpc.WithTransportCredentials(w.credentials(id)))
	})
	w.admin = w.as("admin", "admin@*")
	ctx := context.Background()
	rpctest.OK[*pb.Configuration](t)(w.admin.CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: rpctest.SimConfiguration(),
	}))
	for _, id := range []string{"web", "other"} {
		rpctest.OK[*pb.Group](t)(w.admin.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: id, Group: &pb.Group{
			MaxSize: new(int32(9)), Configuration: &pb.Group_ConfigurationReference{Name: "web"},
		}}))
		for _, rule := range []string{"add-two", "add-one"} {
			rpctest.OK[*pb.Rule](t)(w.admin.CreateRule(ctx, &pb.CreateRuleRequest{
				Parent: rpctest.Namespace + "/groups/" + id, RuleId: rule,
				Rule: &pb.Rule{Kind: &pb.Rule_Simple{Simple: &pb.SimpleRule{AdjustmentType: pb.Rule_CHANGE_IN_CAPACITY, Adjustment: new(int32(1))}}},
			}))
		}
	}
	return w
}

func (w *guarded) file(name string) string { return filepath.Join(w.dir, name+".pem") }

// credentials present the certificate with the name; "": none.
func (w *guarded) credentials(name string) credentials.TransportCredentials {
	w.Helper()
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}} // the servers are not in question
	if name != "" {
		pair, err := tls.LoadX509KeyPair(w.file(name), w.file(name+"-key"))
		if err != nil {
			w.Fatal(err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return credentials.NewTLS(config)
}

// as returns clients with a certificate that has the grants.
func (w *guarded) as(name string, grants ...string) rpctest.Clients {
	w.Helper()
	var parsed []autoscaling.Grant
	for _, text := range grants {
		g, err := autoscaling.ParseGrant(text)
		if err != nil {
			w.Fatal(err)
		}
		parsed = append(parsed, g)
	}
	if _, err := os.Stat(w.file(name)); err != nil {
		if _, err := w.authority.IssueClient(name, parsed, time.Now()); err != nil {
			w.Fatal(err)
		}
	}
	return rpctest.NewClients(w.connect(name))
}

// connect returns a connection to n2.
func (w *guarded) connect(certificate string) *grpc.ClientConn {
	w.Helper()
	conn, err := grpc.NewClient("passthrough:///n2", grpc.WithTransportCredentials(w.credentials(certificate)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return w.Nodes[1].Dial(ctx) }))
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { _ = conn.Close() })
	return conn
}

// token returns the text of a token with the grants.
func (w *guarded) token(grants string) string {
	w.Helper()
	if w.tokens[grants] == "" {
		request := &pb.CreateTokenRequest{Token: &pb.Token{Description: "ci"}}
		for _, text := range strings.Fields(grants) {
			g, err := autoscaling.ParseGrant(text)
			if err != nil {
				w.Fatal(err)
			}
			request.Token.Grants = append(request.Token.Grants, &pb.Grant{
				Role: string(g.Role), Namespace: g.Namespace, Groups: g.Groups, Rules: g.Rules,
			})
		}
		w.tokens[grants] = rpctest.OK[*pb.Token](w.T)(w.admin.CreateToken(context.Background(), request)).GetToken()
	}
	return w.tokens[grants]
}

// instances returns the names and tokens of the instances of group app.
func (w *guarded) instances() (names, tokens []string) {
	w.Helper()
	if w.names == nil {
		w.names, w.identity = createInstances(w.T, w.Cluster, w.admin, context.Background())
	}
	return w.names, w.identity
}

// bearing returns the context of a caller with a header "authorization", and others.
func bearing(token string, header ...string) context.Context {
	return metadata.AppendToOutgoingContext(context.Background(), append(header, rpc.HeaderAuthorization, "Bearer "+token)...)
}
