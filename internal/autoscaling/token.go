package autoscaling

// Token is a secret text whose holder may do what the grants say. Only the text's hash is
// recorded.
type Token struct {
	ID          string  `cbor:"1,keyasint,omitempty"` // part of the text
	Hash        []byte  `cbor:"2,keyasint,omitempty"` // SHA-256 of the text
	Description string  `cbor:"3,keyasint,omitempty"`
	Grants      []Grant `cbor:"4,keyasint,omitempty"`
	// ExpireTime is when the token ends; 0: never. Setting replicated time back deletes the tokens
	// that have expired.
	ExpireTime Time   `cbor:"5,keyasint,omitempty" time:"given"`
	CreateTime Time   `cbor:"6,keyasint,omitempty" time:"history"`
	CreatedBy  string `cbor:"7,keyasint,omitempty"` // a principal
	// AccessKeyID is set if the token is an access key. Its text and its secret are derived from this id and from the
	// master key MasterKeyID.
	AccessKeyID string `cbor:"8,keyasint,omitempty"`
	MasterKeyID string `cbor:"9,keyasint,omitempty"`
}

// Principal returns how the token's holder is recorded.
func (t *Token) Principal() string { return "token:" + t.Description + " (as_" + t.ID + ")" }

// HasExpired reports whether the token has ended.
func (t *Token) HasExpired(now Time) bool { return t.ExpireTime != 0 && now >= t.ExpireTime }

// Bounds of tokens.
const (
	MaxTokens      = 10_000
	MaxTokenGrants = 20
	MaxTokenText   = 64 // characters of the description, which is part of the principal
)

// Bootstrap records that the cluster has got its first token.
type Bootstrap struct {
	Time Time `cbor:"1,keyasint,omitempty" time:"history"`
	// Resets are the ids of the secrets by which a further first token was created. Each is valid
	// once.
	Resets []string `cbor:"2,keyasint,omitempty"`
}
