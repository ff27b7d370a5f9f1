package access

import "testing"

// FuzzTokenID checks that only texts in the form of a token have an id.
func FuzzTokenID(f *testing.F) {
	id, text := NewToken(TokenPrefix, [TokenRandom]byte{1, 2, 3, 4, 5})
	f.Add(text)
	f.Add(text[:len(text)-1])
	f.Add(TokenPrefix + id)
	f.Add("as_\x00\x00\x00\x00\x00\x00\x00\x00_" + text[12:])
	f.Fuzz(func(t *testing.T, text string) {
		if id, ok := TokenID(TokenPrefix, text); ok && (len(id) != 2*idBytes || text[:len(TokenPrefix)+len(id)] != TokenPrefix+id) {
			t.Errorf("the id of %q is %q", text, id)
		}
	})
}
