package huawei

import (
	"context"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

const scheme = "SDK-HMAC-SHA256"

// isOTC reports whether a request is signed as the clients of Open Telekom Cloud do it, with a scope.
func isOTC(c *call) bool { return c.AuthorizationParts(scheme)["Credential"] != "" }

// authenticate verifies either form of the signature: "Access=KEY", or "Credential=KEY/DAY/REGION/SERVICE/sdk_request".
func authenticate(ctx context.Context, c *call, operation string) error {
	r, parts := c.Request, c.AuthorizationParts(scheme)
	date := r.Header.Get("X-Sdk-Date")
	at, err := time.Parse("20060102T150405Z", date)
	keyID, prefix, lines, trim := parts["Access"], "", []string{scheme, date}, strings.TrimSpace
	var scope []string
	if isOTC(c) {
		credential := strings.Split(parts["Credential"], "/")
		keyID, prefix, scope = credential[0], "SDK", credential[1:]
		lines = append(lines, strings.Join(scope, "/"))
		trim = func(v string) string { return strings.Join(strings.Fields(v), " ") }
	}
	refuse := func(message string) error { return dialects.Errorf(autoscaling.Unauthenticated, "%s", message) }
	switch {
	case keyID == "":
		return refuse("the request needs an Authorization header of " + scheme + "; passwords and X-Auth-Token are not supported")
	case r.Header.Get("X-Security-Token") != "" && c.HasAccessControl():
		return refuse("temporary credentials are not supported; send no X-Security-Token")
	case err != nil:
		return refuse("X-Sdk-Date must be a time such as 20300102T150405Z")
	case isOTC(c) && (len(scope) != 4 || scope[0] != at.Format("20060102") || scope[3] != "sdk_request"):
		return refuse("the credential must be KEY/DAY/REGION/SERVICE/sdk_request, with the day of X-Sdk-Date")
	}
	path := strings.Join(dialects.Map(strings.Split(strings.TrimSuffix(r.URL.Path, "/"), "/"), dialects.Escape), "/") + "/"
	return c.Authenticate(ctx, dialects.Signature{Operation: operation, KeyID: keyID, Time: at, Matches: func(secret string) bool {
		text := strings.Join(append(lines, c.CanonicalHash(path, parts["SignedHeaders"], trim)), "\n")
		return dialects.Equal(parts["Signature"], dialects.Sign(prefix+secret, scope, text))
	}})
}
