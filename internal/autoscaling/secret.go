package autoscaling

import (
	"bytes"
	"unicode/utf8"
)

// MaxSecretBytes bounds the value of a secret.
const MaxSecretBytes = 64 << 10

// Secret is a value for the environment of instances. The state has it only sealed.
type Secret struct {
	Namespace  string `cbor:"1,keyasint,omitempty"`
	ID         string `cbor:"2,keyasint,omitempty"`
	Version    int64  `cbor:"3,keyasint,omitempty"` // counts its values
	KeyID      string `cbor:"4,keyasint,omitempty"` // of the master key that sealed it
	Sealed     []byte `cbor:"5,keyasint,omitempty"` // bound to SecretResource
	CreateTime Time   `cbor:"6,keyasint,omitempty" time:"history"`
	UpdateTime Time   `cbor:"7,keyasint,omitempty" time:"history"`
}

// SecretResource returns the full name of a secret.
func SecretResource(namespace, id string) string {
	return NamespaceResource(namespace) + "/secrets/" + id
}

// ValidateSecretValue checks that every provider can put the value into an environment variable unchanged. Errors do not
// quote it.
func ValidateSecretValue(value []byte) error {
	switch {
	case len(value) == 0:
		return FieldErrorf("value", "must not be empty")
	case len(value) > MaxSecretBytes:
		return FieldErrorf("value", "must not have more than %d bytes", MaxSecretBytes)
	case !utf8.Valid(value), bytes.IndexByte(value, 0) >= 0:
		return FieldErrorf("value", "must be UTF-8 without NUL, as it becomes an environment variable: encode binary data with base64")
	}
	return nil
}

// checkSecretEnv does not quote a bad id, which may be the value itself, given by mistake.
func checkSecretEnv(t *Template) error {
	if err := checkCount("secret_env", len(t.SecretEnv), 256); err != nil {
		return err
	}
	for _, name := range sortedKeys(t.SecretEnv) {
		if !envName.MatchString(name) || len(name) > 255 {
			return FieldErrorf("secret_env", "%q is not a valid name of an environment variable", name)
		}
		if _, both := t.Env[name]; both {
			return FieldErrorf("secret_env", "%s is also in env: remove it there", name)
		}
		if !ValidID(t.SecretEnv[name]) {
			return FieldErrorf("secret_env["+name+"]", "must be the id of a secret, not its value: an id has %s", IDSyntax)
		}
	}
	return nil
}

// checkImagePullSecret does not quote a bad id either.
func checkImagePullSecret(t *Template) error {
	if t.ImagePullSecret != "" && !ValidID(t.ImagePullSecret) {
		return FieldErrorf("image_pull_secret", "must be the id of a secret, not its value: an id has %s", IDSyntax)
	}
	return nil
}
