package mail

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/textproto"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/providers"
)

const (
	maxQuote = 200 // bytes of a reply that an error has

	codeLoginRequired = 530
)

// quoter returns what an error may show of a reply's text.
type quoter func(reply string) string

// withoutText is for the replies of what may be another service, and for those to a password.
func withoutText(string) string { return "" }

func maskedText(password string) quoter {
	var mask providers.Mask
	mask.Add(password)
	return func(reply string) string {
		return " " + text.Short(mask.Apply(strings.Join(strings.Fields(reply), " ")), maxQuote)
	}
}

func isPermanent(err error) bool {
	reply, isReply := errors.AsType[*textproto.Error](err)
	return isReply && reply.Code >= 500
}

// refusal explains why a step failed, or returns nil if it did not. what is the object of "refused". Even a permanent
// refusal is tried again, because someone may correct the target or the server meanwhile.
func refusal(what string, err error, quote quoter) error {
	if err == nil {
		return nil
	}
	reply, isReply := errors.AsType[*textproto.Error](err)
	if !isReply {
		return broken(err)
	}
	said := strconv.Itoa(reply.Code) + quote(reply.Msg)
	switch {
	case reply.Code == codeLoginRequired:
		return providers.Errorf(providers.Unauthorized, "the mail server refused %s without a login (%s)", what, said)
	case isPermanent(err):
		return providers.Errorf(providers.Failed, "the mail server refused %s (%s)", what, said)
	}
	return providers.Errorf(providers.Throttled, "the mail server refused %s for now (%s)", what, said)
}

// broken explains an error that is no reply. It quotes nothing that was received.
func broken(err error) error {
	if _, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err); isUntrusted {
		return providers.Errorf(providers.InvalidConfiguration,
			"nothing was sent: %w; if the mail server has a private authority, set mail.ca_cert", err)
	}
	if _, isPlain := errors.AsType[tls.RecordHeaderError](err); isPlain {
		return providers.Errorf(providers.InvalidConfiguration,
			"nothing was sent: the port does not speak TLS; for STARTTLS, use smtp:// and a port such as 587")
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return providers.Errorf(providers.UnknownOutcome, "the mail server closed the connection")
	}
	if _, isNetwork := errors.AsType[*net.OpError](err); isNetwork {
		return providers.Errorf(providers.UnknownOutcome, "no answer: %w", err)
	}
	return providers.Errorf(providers.UnknownOutcome, "what came is not the answer of a mail server")
}
