package control

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
)

// CreateTokenRequest asks for a token. The caller has made its text.
type CreateTokenRequest struct {
	Caller
	ID          string
	Hash        []byte
	Description string
	Grants      []autoscaling.Grant
	TTL         time.Duration // 0: the token does not expire
	// AccessKeyID and MasterKeyID are set for an access key.
	AccessKeyID, MasterKeyID string
}

// keepExpiredTokens is how long expired tokens are shown.
const keepExpiredTokens = 30 * 24 * time.Hour

// CreateToken records a token. It forgets those that have expired long ago.
func (o Operations) CreateToken(tx *fsm.Tx, req CreateTokenRequest) (*autoscaling.Token, error) {
	if err := checkToken(req); err != nil {
		return nil, err
	}
	if err := checkAccessKey(req); err != nil {
		return nil, err
	}
	for t := range tx.Tokens() {
		if t.HasExpired(tx.Now().Add(-keepExpiredTokens)) {
			tx.DeleteToken(t.ID)
		}
	}
	if err := checkLimit("tokens", tx.Tokens(), autoscaling.MaxTokens); err != nil {
		return nil, err
	}
	for _, g := range req.Grants {
		if err := checkTokenQuota(tx, g.Namespace); err != nil {
			return nil, err
		}
	}
	if tx.Token(req.ID) != nil {
		return nil, alreadyExists(autoscaling.TokenResource(req.ID))
	}
	t := &autoscaling.Token{
		ID: req.ID, Hash: req.Hash, Description: req.Description, Grants: req.Grants, CreateTime: tx.Now(), CreatedBy: req.Principal,
		AccessKeyID: req.AccessKeyID, MasterKeyID: req.MasterKeyID,
	}
	if req.TTL > 0 {
		t.ExpireTime = tx.Now().Add(req.TTL)
	}
	tx.PutToken(t)
	return t, nil
}

// checkTokenQuota refuses one more valid token with a grant in the namespace if there are as many as it may have.
func checkTokenQuota(tx *fsm.Tx, namespace string) error {
	limit, limited := tx.Namespace(namespace).Quota(autoscaling.QuotaTokens)
	if !limited {
		return nil
	}
	use := int32(0)
	for t := range tx.Tokens() {
		if !t.HasExpired(tx.Now()) && slices.ContainsFunc(t.Grants, func(g autoscaling.Grant) bool { return g.Namespace == namespace }) {
			use++
		}
	}
	if use >= limit {
		return quotaReached(namespace, autoscaling.QuotaTokens, use, limit, "")
	}
	return nil
}

func checkToken(req CreateTokenRequest) error {
	switch {
	case req.Description == "" || len(req.Description) > autoscaling.MaxTokenText || !text.Plain(req.Description):
		return autoscaling.FieldErrorf("description", "must have 1 to %d printable ASCII characters", autoscaling.MaxTokenText)
	case len(req.Grants) == 0 || len(req.Grants) > autoscaling.MaxTokenGrants:
		return autoscaling.FieldErrorf("grants", "a token needs 1 to %d grants", autoscaling.MaxTokenGrants)
	}
	for _, g := range req.Grants {
		if err := g.Validate(); err != nil {
			return autoscaling.FieldErrorf("grants", "%v", err)
		}
	}
	return nil
}

// checkAccessKey refuses an access key that does not select one namespace: the requests that it signs cannot name any.
func checkAccessKey(req CreateTokenRequest) error {
	if req.AccessKeyID == "" {
		return nil
	}
	for _, g := range req.Grants {
		switch first := req.Grants[0].Namespace; {
		case g.Namespace == "*":
			return autoscaling.FieldErrorf("grants", "the grants of an access key must name one namespace, not *")
		case g.Namespace != first:
			return autoscaling.FieldErrorf("grants", "the grants of an access key must name one namespace, not %s and %s", first, g.Namespace)
		}
	}
	return nil
}

// FindToken looks a token up.
func FindToken(r fsm.Reader, id string) (*autoscaling.Token, error) {
	if t := r.Token(id); t != nil {
		return t, nil
	}
	return nil, notFound(autoscaling.TokenResource(id))
}

// RevokeTokenRequest asks to delete a token.
type RevokeTokenRequest struct {
	ID string
}

// RevokeToken deletes a token, which ends its rights at once.
func (o Operations) RevokeToken(tx *fsm.Tx, req RevokeTokenRequest) error {
	if _, err := FindToken(tx.Reader, req.ID); err != nil {
		return err
	}
	tx.DeleteToken(req.ID)
	return nil
}

// BootstrapTokenRequest asks for the first token, which has all permissions.
type BootstrapTokenRequest struct {
	CreateTokenRequest
	// Reset is the id of the secret by which asserver auth-reset permits a further first token; "":
	// there must be none yet.
	Reset string
}

// BootstrapToken creates the first token, once, and once more for each reset.
func (o Operations) BootstrapToken(tx *fsm.Tx, req BootstrapTokenRequest) (*autoscaling.Token, error) {
	next := autoscaling.Bootstrap{Time: tx.Now()}
	if was := tx.Bootstrap(); was != nil {
		if req.Reset == "" || slices.Contains(was.Resets, req.Reset) {
			return nil, autoscaling.Errorf(autoscaling.WrongState,
				"the cluster got its first token at %s; for another one, stop a node and run asserver auth-reset there", was.Time)
		}
		next.Resets = slices.Clone(was.Resets)
	}
	if req.Reset != "" {
		next.Resets = append(next.Resets, req.Reset)
	}
	tx.PutBootstrap(&next)
	req.Grants = []autoscaling.Grant{{Role: autoscaling.RoleAdmin, Namespace: "*"}}
	return o.CreateToken(tx, req.CreateTokenRequest)
}
