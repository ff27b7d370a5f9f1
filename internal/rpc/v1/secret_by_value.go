package v1

import (
	"crypto/subtle"
	"encoding/hex"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/trust/secret"
)

const (
	// maxSecretPrefix leaves room in an id for a hyphen and the digits of suffixBytes.
	maxSecretPrefix = 50
	suffixBytes     = 6
)

var valueSuffix = regexp.MustCompile(`^[0-9a-f]{12}$`)

// nameByValue returns the id of the secret that has the value, or is to get it. If it needs no change, same is
// what it has sealed. Existing secrets come first, so that ids outlast a change of the master key.
func (s secretService) nameByValue(key *secret.Keyring, prefix control.SecretName, value []byte,
) (id string, same []byte, err error) {
	if len(prefix.ID) > maxSecretPrefix {
		return "", nil, autoscaling.FieldErrorf("name", "the id has %d characters, and may have %d with name_by_value",
			len(prefix.ID), maxSecretPrefix)
	}
	sealed, err := key.Seal(autoscaling.SecretResource(prefix.Namespace, prefix.ID), value)
	if err != nil {
		return "", nil, cannotSeal(err)
	}
	for stored := range s.node.View().Secrets(prefix.Namespace) {
		suffix, hasPrefix := strings.CutPrefix(stored.ID, prefix.ID+"-")
		if !hasPrefix || !valueSuffix.MatchString(suffix) {
			continue
		}
		opened, err := s.keys.Open(autoscaling.SecretResource(stored.Namespace, stored.ID), stored.KeyID, stored.Sealed)
		switch hasValue := err == nil && subtle.ConstantTimeCompare([]byte(opened), value) == 1; {
		case hasValue && stored.KeyID == sealed.KeyID:
			return stored.ID, stored.Sealed, nil
		case hasValue: // it is sealed again, so that the old key can go
			return stored.ID, nil, nil
		}
	}
	return prefix.ID + "-" + hex.EncodeToString(sealed.Fingerprint[:suffixBytes]), nil, nil
}
