package rpc

import (
	"cmp"
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/access"
)

// AccessKey is what a verified signature proves.
type AccessKey struct {
	Token     string // the text to send with calls; empty without access control
	TokenID   string // likewise
	Namespace string // the one that all grants name
}

// ErrWrongSignature means that the key is valid, but the request was not signed with its secret. It is an
// *autoscaling.Error with the reason Unauthenticated.
var ErrWrongSignature error = autoscaling.Errorf(autoscaling.Unauthenticated,
	"the signature does not match the request; check the secret access key")

// VerifyKey authenticates a signed request. The context comes from WithConnection, and method names the request in the
// audit log. signs reports whether the request was signed with a secret; it is called at most once, and only for a valid
// key. Failures are limited and recorded like wrong tokens. Errors are of the type *autoscaling.Error.
func (s *Server) VerifyKey(ctx context.Context, method, keyID string, signs func(secret string) bool) (AccessKey, error) {
	if !s.auth.Enabled {
		return AccessKey{Namespace: "default"}, nil
	}
	from := originOf(ctx)
	c := &Call{Method: method, Source: from.address, local: from.local, keyID: cmp.Or(keyID, "none")}
	h, err := s.awaitHolder(ctx, c)
	if err == nil && !signs(h.keySecret) {
		if err = s.tokens.failures.refuseGuesses(c.Source, time.Now()); err == nil {
			s.tokens.failures.add(c.Source, time.Now())
			err = ErrWrongSignature
		}
	}
	if err != nil {
		c.ID = s.ids.next()
		s.noteDenied(c, err)
		return AccessKey{}, err
	}
	s.tokens.noteUse(h.token, time.Now())
	return AccessKey{Token: h.keyToken, TokenID: h.token, Namespace: h.grants[0].Namespace}, nil
}

// keyHolder returns the holder of an access key in a state, with the key's secret and token.
func (s *Server) keyHolder(view fsm.View, keyID string) (holder, error) {
	id, _ := access.KeyTokenID(keyID)
	t := view.Token(id)
	switch {
	case t == nil || t.AccessKeyID != keyID:
		return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated, "the access key is unknown or was revoked")
	case t.HasExpired(s.node.Now()):
		return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated, "the access key %s expired at %s", keyID, t.ExpireTime)
	}
	if mac := s.auth.Keys.MAC(t.MasterKeyID); mac != nil {
		if secret, token := access.DeriveKey(keyID, mac); access.IsToken(t, token) {
			return holder{principal: t.Principal(), grants: t.Grants, token: t.ID, keySecret: secret, keyToken: token}, nil
		}
	}
	return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated,
		"the access key %s was created with master key %s, which the node's master-key lacks", keyID, t.MasterKeyID)
}
