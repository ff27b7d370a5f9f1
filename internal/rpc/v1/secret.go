package v1

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type secretService struct {
	pb.UnimplementedSecretServiceServer
	*api
}

// secretName reads "namespaces/{namespace}/secrets/{secret}".
func secretName(name string) control.SecretName {
	return control.SecretName{Namespace: segment(name, 1), ID: segment(name, 3)}
}

// sharedKey returns the first master key that most voters have, or an empty keyring if this node has no key. What
// another key sealed would be lost when the file of this node is corrected.
func (a *api) sharedKey() (*secret.Keyring, error) {
	ids := a.keys.IDs()
	if len(ids) == 0 || a.isShared == nil {
		return a.keys, nil
	}
	if first := slices.IndexFunc(ids, a.isShared); first >= 0 {
		return a.keys.Only(ids[first]), nil
	}
	return nil, autoscaling.Errorf(autoscaling.DependencyMissing,
		"most voters lack the leader's master key %s, and could not use what it seals: give all nodes the same master-key", ids[0])
}

// SetSecret seals the value before the writer, which has no random source and never sees it.
func (s secretService) SetSecret(ctx context.Context, req *pb.SetSecretRequest) (*pb.Secret, error) {
	if err := autoscaling.ValidateSecretValue(req.GetValue()); err != nil {
		return nil, err
	}
	name := secretName(req.GetName())
	if autoscaling.IsUID(name.Namespace) {
		n, err := control.FindNamespace(s.node.View().Reader, name.Namespace)
		if err != nil {
			return nil, err
		}
		name.Namespace = n.ID
	}
	key, err := s.sharedKey()
	if err != nil {
		return nil, err
	}
	var same []byte
	if req.GetNameByValue() {
		name.ID, same, err = s.nameByValue(key, name, req.GetValue())
		if err != nil {
			return nil, err
		}
	}
	sealed, err := key.Seal(autoscaling.SecretResource(name.Namespace, name.ID), req.GetValue())
	if err != nil {
		return nil, cannotSeal(err)
	}
	// The state remembers a hash of the request. With the value in it, guesses could be tested against a snapshot.
	remembered := proto.CloneOf(req)
	remembered.Value = sealed.Fingerprint
	show := func(tx *fsm.Tx, stored *autoscaling.Secret) (*pb.Secret, error) {
		return secretMessage(tx.Reader, stored, control.SecretUsers(tx.Reader, stored.Namespace)), nil
	}
	request := control.SetSecretRequest{Name: name, KeyID: sealed.KeyID, Sealed: sealed.Box, Same: same}
	return change(ctx, s.api, remembered, s.operations.SetSecret, request, answer[*autoscaling.Secret, *pb.Secret]{
		of: show, again: func(tx *fsm.Tx, _ string) (*pb.Secret, error) { return readSecret(tx.Reader, name) },
	})
}

func cannotSeal(err error) error {
	refusal := autoscaling.Errorf(autoscaling.DependencyMissing, "the leader cannot seal secrets: %s", err)
	if errors.Is(err, secret.ErrNoKey) {
		refusal.Metadata = map[string]string{"missing": "MASTER_KEY"}
	}
	return refusal
}

func (s secretService) GetSecret(ctx context.Context, req *pb.GetSecretRequest) (*pb.Secret, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	return readSecret(v.Reader, secretName(req.GetName()))
}

func readSecret(r fsm.Reader, name control.SecretName) (*pb.Secret, error) {
	found, err := control.FindSecret(r, name)
	if err != nil {
		return nil, err
	}
	return secretMessage(r, found, control.SecretUsers(r, found.Namespace)), nil
}

func (s secretService) ListSecrets(ctx context.Context, req *pb.ListSecretsRequest) (*pb.ListSecretsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	users := map[string]map[string][]string{} // by namespace
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Secret, *pb.Secret]{
		Records: fsm.ListOf(slices.Collect(v.Secrets(namespace))),
		Visible: rpc.Visible(ctx, func(s *autoscaling.Secret) string { return autoscaling.NamespaceResource(s.Namespace) }),
		Key: func(s *autoscaling.Secret) rpc.Key {
			return nameKey(&autoscaling.Meta{Namespace: s.Namespace, ID: s.ID})
		},
		Message: func(s *autoscaling.Secret) *pb.Secret {
			if users[s.Namespace] == nil {
				users[s.Namespace] = control.SecretUsers(v.Reader, s.Namespace)
			}
			return secretMessage(v.Reader, s, users[s.Namespace])
		},
	})
	return &pb.ListSecretsResponse{Secrets: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s secretService) DeleteSecret(ctx context.Context, req *pb.DeleteSecretRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteSecret, secretName(req.GetName()))
}

func secretMessage(r fsm.Reader, s *autoscaling.Secret, users map[string][]string) *pb.Secret {
	return &pb.Secret{
		Name: autoscaling.SecretResource(s.Namespace, s.ID), Version: s.Version, KeyId: s.KeyID, Groups: users[s.ID],
		CreateTime: timestamp(s.CreateTime), UpdateTime: timestamp(s.UpdateTime),
		NotificationTargets: convertAll(control.TargetsOfSecret(r, s.Namespace, s.ID),
			func(t *autoscaling.NotificationTarget) string { return t.ID }),
		MetricSources: convertAll(control.SourcesOfSecret(r, s.Namespace, s.ID),
			func(source *autoscaling.MetricSource) string { return source.ID }),
	}
}
