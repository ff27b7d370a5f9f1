package secret

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
)

const (
	minKeyLength = 32
	keyIDBytes   = 4
)

// ErrNoKey means that a node has no master key.
var ErrNoKey = errors.New("no master-key is set: create one (umask 077; head -c 32 /dev/urandom | base64 > FILE), " +
	"give all nodes the same file as master-key: {file: FILE}, and restart them")

// Keyring has a node's master keys. The first seals, and all open. The zero value and nil have none. Its methods may be
// called concurrently, and only Load does I/O.
type Keyring struct {
	keys atomic.Pointer[[]masterKey]
}

// masterKey is one line, and what is derived from it.
type masterKey struct {
	id   string
	aead cipher.AEAD
	mac  []byte
	line []byte
}

// NewKey returns a random line for a file of master keys.
func NewKey() string { return rand.Text() + rand.Text() }

// Load replaces the keys by those of the source. After an error they stay as they were.
func (k *Keyring) Load(source Source) error {
	text, err := source.Read()
	if err != nil {
		return err
	}
	if err := k.Set(text); err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	return nil
}

// Set replaces the keys by those of the text, which has one in each line. Errors do not quote the text.
func (k *Keyring) Set(text string) error {
	var keys []masterKey
	for n, line := range strings.Split(strings.TrimPrefix(text, "\uFEFF"), "\n") {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if len(line) < minKeyLength || line[0] == '#' {
			return fmt.Errorf("line %d must be a key of at least %d characters, and no comment", n+1, minKeyLength)
		}
		key, err := deriveKey(line)
		if err != nil {
			return err
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return errors.New("it has no key")
	}
	k.keys.Store(&keys)
	return nil
}

func deriveKey(line string) (masterKey, error) {
	derived, err := hkdf.Key(sha256.New, []byte(line), nil, "as secrets v1", 64+keyIDBytes)
	if err != nil {
		return masterKey{}, err
	}
	block, err := aes.NewCipher(derived[:32])
	if err != nil {
		return masterKey{}, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return masterKey{id: hex.EncodeToString(derived[64:]), aead: aead, mac: derived[32:64], line: []byte(line)}, err
}

func (k *Keyring) all() []masterKey {
	if k == nil || k.keys.Load() == nil {
		return nil
	}
	return *k.keys.Load()
}

// IDs returns the ids of the keys, in their order. An id tells nothing about its key.
func (k *Keyring) IDs() []string {
	var ids []string
	for _, key := range k.all() {
		ids = append(ids, key.id)
	}
	return ids
}

// Only returns a keyring with the key of that id alone. It is empty if k lacks the key.
func (k *Keyring) Only(keyID string) *Keyring {
	only := new(Keyring)
	if key, err := k.find(keyID); err == nil {
		only.keys.Store(&[]masterKey{key})
	}
	return only
}

// Sealed is a value that only a master key opens.
type Sealed struct {
	KeyID string
	Box   []byte
	// Fingerprint is equal for equal names, values and keys. Without the key, no guess can be tested against it.
	Fingerprint []byte
}

// Seal encrypts a value with the first key, and binds it to the name.
func (k *Keyring) Seal(name string, value []byte) (Sealed, error) {
	keys := k.all()
	if len(keys) == 0 {
		return Sealed{}, ErrNoKey
	}
	mac := hmac.New(sha256.New, keys[0].mac)
	mac.Write([]byte(name + "\x00"))
	mac.Write(value)
	return Sealed{KeyID: keys[0].id, Box: keys[0].aead.Seal(nil, nil, value, []byte(name)), Fingerprint: mac.Sum(nil)}, nil
}

// Open returns the value that was sealed under the name.
func (k *Keyring) Open(name, keyID string, box []byte) (string, error) {
	key, err := k.find(keyID)
	if err != nil {
		return "", err
	}
	value, err := key.aead.Open(nil, nil, box, []byte(name))
	if err != nil {
		return "", fmt.Errorf("it is damaged, or was not sealed under this name with master key %s", keyID)
	}
	return string(value), nil
}

// MAC returns the function HMAC-SHA256(line, message) of the key with the id, or nil if the keyring lacks that key.
func (k *Keyring) MAC(keyID string) func(message string) []byte {
	key, err := k.find(keyID)
	if err != nil {
		return nil
	}
	return func(message string) []byte {
		mac := hmac.New(sha256.New, key.line)
		mac.Write([]byte(message))
		return mac.Sum(nil)
	}
}

// Check returns an error unless the keyring has the key.
func (k *Keyring) Check(keyID string) error {
	_, err := k.find(keyID)
	return err
}

func (k *Keyring) find(keyID string) (masterKey, error) {
	for _, key := range k.all() {
		if key.id == keyID {
			return key, nil
		}
	}
	if ids := k.IDs(); len(ids) > 0 {
		return masterKey{}, fmt.Errorf("it was sealed with master key %s, and the node's master-key has only %s", keyID, strings.Join(ids, ", "))
	}
	return masterKey{}, fmt.Errorf("it was sealed with master key %s, and the node has no master-key", keyID)
}
