package ess

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // the protocol prescribes HMAC-SHA1
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

const scheme = "ACS3-HMAC-SHA256"

// request has only what its signature covers.
type request struct {
	dialects.Signature
	version    string
	parameters url.Values // of query and form, without those of the signature
}

func readRequest(c *call) (r request, err error) {
	// Without access control, a GET would let any web page act through a link.
	if method := c.Request.Method; method != http.MethodPost && (method != http.MethodGet || !c.HasAccessControl()) {
		return r, dialects.Errorf(dialects.Unsupported, "the method %.20q is not supported; use POST", method).WithCode("UnsupportedHTTPMethod")
	}
	body, err := c.Body()
	if err != nil {
		return r, err
	}
	if r.parameters, err = dialects.ParseForm(c.Request.URL.RawQuery + "&" + string(body)); err != nil {
		return r, err
	}
	if r.parameters.Get("SecurityToken")+c.Request.Header.Get("X-Acs-Security-Token") != "" && c.HasAccessControl() {
		return r, dialects.Errorf(autoscaling.Unauthenticated, "temporary credentials are not supported; use an access key")
	}
	read := r.readParameters
	if strings.HasPrefix(c.Request.Header.Get("Authorization"), "ACS3-") {
		read = r.readHeaders
	}
	signedAt, err := read(c)
	if err != nil {
		return r, err
	}
	if r.KeyID == "" || r.Invocation == "" {
		return r, incomplete("the request must have an access key id and a signature nonce")
	}
	r.Reused = dialects.Refuse("the signature nonce", "was used already; nothing more was changed").WithCode("SignatureNonceUsed")
	if r.Time, err = time.Parse(time.RFC3339, signedAt); err != nil {
		return r, dialects.Refuse("the signed time", "must be such as 2030-01-02T15:04:05Z").WithCode("InvalidTimeStamp.Format")
	}
	return r, nil
}

func incomplete(message string) error {
	return dialects.Errorf(autoscaling.InvalidArgument, "%s", message).WithCode("IncompleteSignature")
}

// readParameters reads a signature of version 1, which covers all other parameters and no header.
func (r *request) readParameters(c *call) (signedAt string, err error) {
	take := func(name string) string {
		defer r.parameters.Del(name)
		return r.parameters.Get(name)
	}
	sent := take("Signature")
	text := c.Request.Method + "&%2F&" + dialects.Escape(dialects.CanonicalQuery(r.parameters))
	r.Matches = func(secret string) bool {
		mac := hmac.New(sha1.New, []byte(secret+"&"))
		mac.Write([]byte(text))
		return dialects.Equal(sent, base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	r.Operation, r.version, r.KeyID, r.Invocation = take("Action"), take("Version"), take("AccessKeyId"), take("SignatureNonce")
	take("SecurityToken")
	if take("SignatureMethod") != "HMAC-SHA1" || take("SignatureVersion") != "1.0" || take("SignatureType") != "" {
		return "", incomplete("the request must be signed with " + scheme + ", or with SignatureMethod HMAC-SHA1 and SignatureVersion 1.0")
	}
	return take("Timestamp"), nil
}

// readHeaders reads a signature of version 3.
func (r *request) readHeaders(c *call) (signedAt string, err error) {
	header, parts := c.Request.Header, c.AuthorizationParts(scheme)
	signed := strings.Split(parts["SignedHeaders"], ";")
	complete := slices.Contains(signed, "host")
	for name := range header {
		name = strings.ToLower(name)
		complete = complete && (!strings.HasPrefix(name, "x-acs-") || slices.Contains(signed, name))
	}
	if !complete {
		return "", incomplete("host and all x-acs- headers must be signed with " + scheme)
	}
	r.Matches = func(secret string) bool {
		text := scheme + "\n" + c.CanonicalHash("/", parts["SignedHeaders"], strings.TrimSpace)
		return dialects.Equal(parts["Signature"], dialects.Sign(secret, nil, text))
	}
	// The values of a repeated header are signed as one, so they are read as one.
	get := func(name string) string { return strings.Join(header.Values("X-Acs-"+name), ",") }
	r.Operation, r.version, r.KeyID, r.Invocation = get("Action"), get("Version"), parts["Credential"], get("Signature-Nonce")
	return get("Date"), nil
}
