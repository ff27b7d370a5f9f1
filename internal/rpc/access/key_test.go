package access_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/access"
)

func TestTheIDOfAKeyNamesItsToken(t *testing.T) {
	keyID := access.NewKeyID([access.TokenRandom]byte{0x1a, 0x2b, 0x3c, 0x4d, 0xff})
	if id, ok := access.KeyTokenID(keyID); keyID != "AS1A2B3C4D74AAAAAAAA" || id != "1a2b3c4d" || !ok {
		t.Errorf("the key %s has the token %q, %v", keyID, id, ok)
	}
	for _, text := range []string{"", "AS", keyID[:19], keyID + "A", "AK" + keyID[2:], "ASZZ" + keyID[4:], strings.Repeat("\xff", 20)} {
		if id, ok := access.KeyTokenID(text); ok {
			t.Errorf("%q has the token %q", text, id)
		}
	}
}
