package v1

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/access"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type tokenService struct {
	pb.UnimplementedTokenServiceServer
	*api
}

// tokenID reads "tokens/{token}".
func tokenID(name string) string { return segment(name, 1) }

func (s tokenService) CreateToken(ctx context.Context, req *pb.CreateTokenRequest) (*pb.Token, error) {
	given := req.GetToken()
	issued, err := s.issue(given.GetAccessKey())
	if err != nil {
		return nil, err
	}
	return createToken(ctx, s.api, req, issued, s.operations.CreateToken, func(created control.CreateTokenRequest) control.CreateTokenRequest {
		created.Description, created.TTL = given.GetDescription(), given.GetTtl().AsDuration()
		created.Grants = convertAll(given.GetGrants(), func(g *pb.Grant) autoscaling.Grant {
			return autoscaling.Grant{
				Role: autoscaling.Role(g.GetRole()), Namespace: g.GetNamespace(), Groups: g.GetGroups(), Rules: g.GetRules(),
			}
		})
		return created
	})
}

func (s tokenService) BootstrapToken(ctx context.Context, req *pb.BootstrapTokenRequest) (*pb.Token, error) {
	reset, isReset := strings.CutPrefix(rpc.CallOf(ctx).Principal, rpc.ResetPrincipal)
	if !isReset {
		reset = ""
	}
	issued, err := s.issue(false)
	if err != nil {
		return nil, err
	}
	complete := func(created control.CreateTokenRequest) control.BootstrapTokenRequest {
		created.Description = "bootstrap"
		return control.BootstrapTokenRequest{CreateTokenRequest: created, Reset: reset}
	}
	return createToken(ctx, s.api, req, issued, s.operations.BootstrapToken, complete)
}

// credential is a new token or access key: what the state records, and what only its holder gets.
type credential struct {
	record          control.CreateTokenRequest
	text, keySecret string // one is set
}

// issue creates a random token, or an access key that is derived from a master key.
func (s tokenService) issue(accessKey bool) (credential, error) {
	var random [access.TokenRandom]byte
	_, _ = rand.Read(random[:]) // never fails
	id, text := access.NewToken(access.TokenPrefix, random)
	if !accessKey {
		return credential{record: control.CreateTokenRequest{ID: id, Hash: access.HashToken(text)}, text: text}, nil
	}
	key, err := s.sharedKey()
	if err != nil {
		return credential{}, err
	}
	for _, master := range key.IDs() {
		if mac := key.MAC(master); mac != nil { // nil: the file has just lost this key
			keyID := access.NewKeyID(random)
			keySecret, token := access.DeriveKey(keyID, mac)
			record := control.CreateTokenRequest{ID: id, Hash: access.HashToken(token), AccessKeyID: keyID, MasterKeyID: master}
			return credential{record: record, keySecret: keySecret}, nil
		}
	}
	return credential{}, autoscaling.Errorf(autoscaling.DependencyMissing, "the leader cannot create access keys: %s", secret.ErrNoKey)
}

// createToken runs an operation that records a credential. Neither the log nor the memory of requests
// gets its text or secret, so a repeated request returns the token without them.
func createToken[Q any](
	ctx context.Context, a *api, req rpc.Mutation, issued credential, op operation[Q, *autoscaling.Token],
	complete func(control.CreateTokenRequest) Q,
) (*pb.Token, error) {
	issued.record.Caller = caller(ctx, req)
	request := complete(issued.record)
	m, err := change(ctx, a, req, op, request, answer[*autoscaling.Token, *pb.Token]{
		of: func(_ *fsm.Tx, t *autoscaling.Token) (*pb.Token, error) { return tokenMessage(t), nil },
		again: func(tx *fsm.Tx, name string) (*pb.Token, error) {
			t, err := control.FindToken(tx.Reader, tokenID(name))
			if err != nil {
				return nil, err
			}
			return tokenMessage(t), nil
		},
	})
	if err == nil && !req.GetValidateOnly() && tokenID(m.GetName()) == issued.record.ID {
		m.Token, m.SecretAccessKey = issued.text, issued.keySecret
	}
	return m, err
}

func (s tokenService) GetToken(ctx context.Context, req *pb.GetTokenRequest) (*pb.Token, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	t, err := control.FindToken(v.Reader, tokenID(req.GetName()))
	if err != nil {
		return nil, err
	}
	return s.withUse(tokenMessage(t)), nil
}

func (s tokenService) ListTokens(ctx context.Context, req *pb.ListTokensRequest) (*pb.ListTokensResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Token, *pb.Token]{
		Records: fsm.ListOf(slices.Collect(v.Tokens())),
		Key:     func(t *autoscaling.Token) rpc.Key { return rpc.Key{Text: t.ID} },
		Message: func(t *autoscaling.Token) *pb.Token { return s.withUse(tokenMessage(t)) },
	})
	return &pb.ListTokensResponse{Tokens: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s tokenService) RevokeToken(ctx context.Context, req *pb.RevokeTokenRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.RevokeToken, control.RevokeTokenRequest{
		ID: tokenID(req.GetName()),
	})
}

func (s tokenService) RotateInstanceKey(ctx context.Context, req *pb.RotateInstanceKeyRequest) (*emptypb.Empty, error) {
	secret := make([]byte, autoscaling.InstanceSecretBytes)
	_, _ = rand.Read(secret) // never fails
	return remove(ctx, s.api, req, s.operations.RotateInstanceKey, control.RotateInstanceKeyRequest{
		Secret: secret,
	})
}

func (s tokenService) WhoAmI(ctx context.Context, _ *pb.WhoAmIRequest) (*pb.Caller, error) {
	call := rpc.CallOf(ctx)
	return &pb.Caller{
		Principal: call.Principal, Grants: grantMessages(call.Grants()), AccessControl: s.server.HasAccessControl(),
		Permissions: access.RolePermissions(),
	}, nil
}

// withUse adds when this node got the last call with the token.
func (s tokenService) withUse(m *pb.Token) *pb.Token {
	if at := s.server.LastUse(tokenID(m.GetName())); !at.IsZero() {
		m.LastUsedTime = timestamppb.New(at)
	}
	return m
}

// tokenMessage shows a token without its text, which only its holder has.
func tokenMessage(t *autoscaling.Token) *pb.Token {
	return &pb.Token{
		Name: autoscaling.TokenResource(t.ID), Description: t.Description, Grants: grantMessages(t.Grants),
		ExpireTime: timestamp(t.ExpireTime), CreateTime: timestamp(t.CreateTime), CreatedBy: t.CreatedBy,
		AccessKey: t.AccessKeyID != "", AccessKeyId: t.AccessKeyID, MasterKeyId: t.MasterKeyID,
	}
}

func grantMessages(grants []autoscaling.Grant) []*pb.Grant {
	return convertAll(grants, func(g autoscaling.Grant) *pb.Grant {
		return &pb.Grant{Role: string(g.Role), Namespace: g.Namespace, Groups: g.Groups, Rules: g.Rules}
	})
}
