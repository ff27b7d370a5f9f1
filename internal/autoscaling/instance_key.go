package autoscaling

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
)

// InstanceKey signs the tokens of the instances that are launched while it is the newest key. An
// instance identifies itself with its token, which is valid while the instance exists. Tokens are
// not recorded: they follow from the key.
type InstanceKey struct {
	Number     uint32 `cbor:"1,keyasint,omitempty"` // from 1; a higher one is newer
	Secret     []byte `cbor:"2,keyasint,omitempty"`
	CreateTime Time   `cbor:"3,keyasint,omitempty" time:"history"`
	// SealedBy is set only in backups: it is the id of the master key that has sealed Secret.
	SealedBy string `cbor:"4,keyasint,omitempty"`
}

const (
	InstanceSecretBytes = 32
	MaxInstanceKeys     = 100 // that existing instances use
)

// InstanceTokenPrefix begins the tokens of instances.
const InstanceTokenPrefix = "asi_"

// Token returns the token of an instance: asi_KEY_INSTANCE_HMAC.
func (k *InstanceKey) Token(id InstanceID) string {
	mac := hmac.New(sha256.New, k.Secret)
	mac.Write([]byte(id))
	return fmt.Sprintf("%s%d_%s_%s", InstanceTokenPrefix, k.Number, id, base64.RawURLEncoding.EncodeToString(mac.Sum(nil)))
}

// IsToken reports whether a text is the instance's token. It takes equally long for all texts of
// the same length.
func (k *InstanceKey) IsToken(id InstanceID, text string) bool {
	return hmac.Equal([]byte(k.Token(id)), []byte(text))
}

// InstanceOfBearer returns the instance that the token of an instance names. It reports false for
// other tokens. The name proves nothing; see IsToken.
func InstanceOfBearer(text string) (InstanceID, bool) {
	rest, ok := strings.CutPrefix(text, InstanceTokenPrefix)
	if !ok {
		return "", false
	}
	_, rest, _ = strings.Cut(rest, "_")
	id, _, ok := strings.Cut(rest, "_")
	return InstanceID(id), ok
}
