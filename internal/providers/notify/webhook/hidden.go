package webhook

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"syscall"

	"github.com/asctl/as/internal/providers"
)

// withoutHost rewords the error of an attempt so that it names neither the host nor its address. Some services put the
// token of a URL into its host name.
func withoutHost(reported, cause error) error {
	why := ""
	_, isDNS := errors.AsType[*net.DNSError](cause)
	_, isWrongName := errors.AsType[x509.HostnameError](cause)
	untrusted, isUntrusted := errors.AsType[*tls.CertificateVerificationError](cause)
	errno, isErrno := errors.AsType[syscall.Errno](cause)
	failed, isNetwork := errors.AsType[*net.OpError](cause)
	switch {
	case providers.ClassOf(reported) == providers.InvalidConfiguration: // out of reach, which names no address
		return reported
	case isDNS:
		why = "the URL's host name does not resolve"
	case isWrongName:
		why = "the certificate is not valid for the URL's host"
	case isUntrusted:
		why = untrusted.Error()
	case isErrno:
		why = errno.Error()
	case isNetwork && failed.Timeout():
		why = "the connection timed out"
	case isNetwork:
		why = "the connection failed"
	default:
		return reported
	}
	return providers.Errorf(providers.UnknownOutcome, "no answer: %s", why)
}

// judgeURL explains the refusals of receivers that know the sender by the URL and not by the signature. It returns nil
// for all other responses.
func judgeURL(answer *http.Response, to providers.Endpoint) error {
	if to.Format == "" && !to.Heartbeat {
		return nil
	}
	if refusesBody(answer) { // the next message must not wait for this one
		return providers.Errorf(providers.Gone, "it answered %s: check the URL and the format", status(answer.StatusCode))
	}
	switch answer.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound:
		return providers.Errorf(providers.Unauthorized, "it answered %s: the URL is wrong or was revoked", status(answer.StatusCode))
	}
	return nil
}
