package access

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// A token is a text: a prefix, an id of 8 characters, and a secret of 43. The prefix tells the
// kinds apart.
const (
	TokenPrefix     = "as_"
	BootstrapPrefix = "asb_" // permits to create the first token, see Bootstrap in the API
	ResetPrefix     = "asr_" // permits this once more
)

const (
	idBytes     = 4
	secretBytes = 32
)

// TokenRandom is the number of random bytes that a token needs.
const TokenRandom = idBytes + secretBytes

// NewToken makes a token of random bytes.
func NewToken(prefix string, random [TokenRandom]byte) (id, text string) {
	id = hex.EncodeToString(random[:idBytes])
	return id, prefix + id + "_" + base64.RawURLEncoding.EncodeToString(random[idBytes:])
}

// TokenID returns the id in a token. It reports false unless the text has the form of a token
// with the prefix.
func TokenID(prefix, text string) (id string, ok bool) {
	rest, ok := strings.CutPrefix(text, prefix)
	if !ok || len(rest) != 2*idBytes+1+base64.RawURLEncoding.EncodedLen(secretBytes) || rest[2*idBytes] != '_' {
		return "", false
	}
	return rest[:2*idBytes], true
}

// HashToken returns what is recorded of a token.
func HashToken(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:]
}

// IsToken reports whether a text is the token of a record. It takes equally long for all texts.
func IsToken(t *autoscaling.Token, text string) bool {
	return subtle.ConstantTimeCompare(t.Hash, HashToken(text)) == 1
}
