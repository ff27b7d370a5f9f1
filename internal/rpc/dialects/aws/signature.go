package aws

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

const scheme = "AWS4-HMAC-SHA256"

// credential is the Authorization header of Signature Version 4.
type credential struct {
	keyID, region, service string
	scope                  []string // date, region, service, "aws4_request"
	headers, sent          string   // the signed headers, and the signature
	time                   time.Time
}

// scopeOf returns the key id and the scope that a request names, or nil.
func scopeOf(c *call) []string {
	if parts := strings.Split(c.AuthorizationParts(scheme)["Credential"], "/"); len(parts) == 5 && parts[4] == "aws4_request" {
		return parts
	}
	return nil
}

func readCredential(c *call) (credential, error) {
	refuse := func(message string) (credential, error) {
		return credential{}, dialects.Errorf(autoscaling.Unauthenticated, "%s", message)
	}
	header, parts, scope := c.Request.Header, c.AuthorizationParts(scheme), scopeOf(c)
	signed := strings.Split(parts["SignedHeaders"], ";")
	at, err := time.Parse("20060102T150405Z", header.Get("X-Amz-Date"))
	switch {
	case scope == nil:
		return refuse("the request needs an Authorization header of " + scheme + "; presigned URLs are not supported")
	case header.Get("X-Amz-Security-Token") != "" && c.HasAccessControl():
		return refuse("temporary credentials are not supported; unset AWS_SESSION_TOKEN")
	case err != nil || at.Format("20060102") != scope[1]:
		return refuse("X-Amz-Date must be a time such as 20300102T150405Z, on the day of the credential")
	case !slices.Contains(signed, "host") || !slices.Contains(signed, "x-amz-date"):
		return refuse("the headers host and x-amz-date must be signed")
	case protocolOf(c.Request) == jsonProtocol && !slices.Contains(signed, "x-amz-target"):
		return refuse("the header x-amz-target must be signed")
	}
	return credential{
		keyID: scope[0], region: scope[2], service: scope[3], scope: scope[1:],
		headers: parts["SignedHeaders"], sent: parts["Signature"], time: at,
	}, nil
}

func (s credential) signature(c *call, operation string) dialects.Signature {
	r := c.Request
	return dialects.Signature{
		Operation: operation, KeyID: s.keyID, Time: s.time, Invocation: r.Header.Get("Amz-Sdk-Invocation-Id"),
		Matches: func(secret string) bool {
			request := c.CanonicalHash(r.URL.EscapedPath(), s.headers, func(v string) string { return strings.Join(strings.Fields(v), " ") })
			text := strings.Join([]string{scheme, r.Header.Get("X-Amz-Date"), strings.Join(s.scope, "/"), request}, "\n")
			return dialects.Equal(s.sent, dialects.Sign("AWS4"+secret, s.scope, text))
		},
	}
}
