package access

import (
	"encoding/base32"
	"encoding/hex"
	"strings"
)

// The id of an access key is keyPrefix, the id of its token in upper case, and keyRandom random characters of base32.
const (
	keyPrefix   = "AS"
	keyRandom   = 10
	keyIDLength = len(keyPrefix) + 2*idBytes + keyRandom
)

// keySecretBytes is the length of a key's secret, which is written in hex.
const keySecretBytes = 20

// NewKeyID returns the id of an access key for random bytes.
func NewKeyID(random [TokenRandom]byte) string {
	suffix := base32.StdEncoding.EncodeToString(random[idBytes:])[:keyRandom]
	return keyPrefix + strings.ToUpper(hex.EncodeToString(random[:idBytes])) + suffix
}

// KeyTokenID returns the id of the token of an access key. It reports false if the text cannot be the id of a key.
func KeyTokenID(keyID string) (id string, ok bool) {
	if len(keyID) != keyIDLength || !strings.HasPrefix(keyID, keyPrefix) {
		return "", false
	}
	raw, err := hex.DecodeString(keyID[len(keyPrefix):][:2*idBytes])
	if err != nil {
		return "", false
	}
	return hex.EncodeToString(raw), true
}

// DeriveKey returns the secret and the token of an access key whose id NewKeyID has returned. mac is HMAC-SHA256 with
// a master key.
func DeriveKey(keyID string, mac func(message string) []byte) (secret, token string) {
	var random [TokenRandom]byte
	_, _ = hex.Decode(random[:idBytes], []byte(keyID[len(keyPrefix):][:2*idBytes])) // NewKeyID wrote hex
	copy(random[idBytes:], mac("token "+keyID))
	_, token = NewToken(TokenPrefix, random)
	return hex.EncodeToString(mac("secret " + keyID)[:keySecretBytes]), token
}
