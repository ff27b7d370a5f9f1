package secret

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestASealedValueOpensOnlyWithItsKeyAndName(t *testing.T) {
	var k Keyring
	if _, err := k.Seal("a", []byte("value")); !errors.Is(err, ErrNoKey) {
		t.Errorf("without a key: %v", err)
	}
	old, added := NewKey(), NewKey()
	set := func(text string) {
		if err := k.Set(text); err != nil {
			t.Fatal(err)
		}
	}
	set(old)
	s, _ := k.Seal("a", []byte("value"))
	again, _ := k.Seal("a", []byte("value"))
	other, _ := k.Seal("a", []byte("other"))
	if bytes.Equal(s.Box, again.Box) || !bytes.Equal(s.Fingerprint, again.Fingerprint) || bytes.Equal(s.Fingerprint, other.Fingerprint) {
		t.Errorf("boxes must always differ, and fingerprints with the value: %x %x %x", s, again, other)
	}
	set("\uFEFF" + added + "\r\n\r\n" + old + "\r\n")
	if value, err := k.Open("a", s.KeyID, s.Box); value != "value" || err != nil {
		t.Errorf("the second key opens %q, %v", value, err)
	}
	if _, err := k.Open("b", s.KeyID, s.Box); err == nil {
		t.Error("the value opens under another name")
	}
	if newer, _ := k.Seal("a", []byte("value")); newer.KeyID != k.IDs()[0] || newer.KeyID == s.KeyID {
		t.Errorf("key %s of %v seals", newer.KeyID, k.IDs())
	}
	for _, bad := range []string{"", "too-short", added + "\ntoo-short", "# a comment that is long enough to be a key\n" + added} {
		if err := k.Set(bad); err == nil || strings.Contains(err.Error(), "too-short") || k.Check(s.KeyID) != nil {
			t.Errorf("%q: %v; the keys are now %v", bad, err, k.IDs())
		}
	}
	set(added)
	if _, err := k.Open("a", s.KeyID, s.Box); err == nil || !strings.Contains(err.Error(), "sealed with master key "+s.KeyID) {
		t.Errorf("without its key: %v", err)
	}
}
