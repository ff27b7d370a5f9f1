package dialects

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// The clouds sign the same canonical request, with small differences. This file has its parts.

// Hash returns the SHA-256 of lines, in hex.
func Hash(lines ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return hex.EncodeToString(sum[:])
}

// Sign returns the HMAC-SHA256 of text, in hex. The key is the secret, chained through the parts of the scope.
func Sign(secret string, scope []string, text string) string {
	key := []byte(secret)
	for _, part := range slices.Concat(scope, []string{text}) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return hex.EncodeToString(key)
}

// Equal compares two signatures in constant time.
func Equal(a, b string) bool { return hmac.Equal([]byte(a), []byte(b)) }

// Escape encodes all but the unreserved characters of RFC 3986.
func Escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// CanonicalQuery returns the parameters escaped, and sorted by name and value.
func CanonicalQuery(values url.Values) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for _, v := range slices.Sorted(slices.Values(values[name])) {
			pairs = append(pairs, Escape(name)+"="+Escape(v))
		}
	}
	return strings.Join(pairs, "&")
}

// AuthorizationParts returns the parameters of the header "Authorization: SCHEME A=1, B=2", or nil for another scheme.
func (c *Call) AuthorizationParts(scheme string) map[string]string {
	rest, ok := strings.CutPrefix(c.Request.Header.Get("Authorization"), scheme+" ")
	if !ok {
		return nil
	}
	parts := map[string]string{}
	for part := range strings.SplitSeq(rest, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		parts[name] = value
	}
	return parts
}

// CanonicalHash returns the hash of the canonical request: method, path, query, the headers in the list "a;b", and the
// hash of the body as it arrived. trim normalises the value of a header.
func (c *Call) CanonicalHash(path, signedHeaders string, trim func(string) string) string {
	r := c.Request
	var headers strings.Builder
	seen := map[string]bool{}
	for name := range strings.SplitSeq(signedHeaders, ";") {
		key := strings.ToLower(name)
		if seen[key] { // no client does this, and it would multiply the work for a long header
			continue
		}
		seen[key] = true
		values := r.Header.Values(name)
		if key == "host" {
			values = []string{r.Host}
		}
		headers.WriteString(name + ":" + trim(strings.Join(values, ",")) + "\n")
	}
	return Hash(r.Method, path, CanonicalQuery(r.URL.Query()), headers.String(), signedHeaders, Hash(string(c.received)))
}
