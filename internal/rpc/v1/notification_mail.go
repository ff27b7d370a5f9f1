package v1

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func mailMessage(m *autoscaling.Mail) *pb.Mail {
	return &pb.Mail{
		Server: m.Server, User: m.User, PasswordSecret: m.PasswordSecret, From: m.From, To: m.To, CaCert: m.CACert,
	}
}

func readMail(m *pb.Mail) (*autoscaling.Mail, error) {
	if err := checkAuthorities(m.GetCaCert()); err != nil {
		return nil, err
	}
	return &autoscaling.Mail{
		Server: m.GetServer(), User: m.GetUser(), PasswordSecret: m.GetPasswordSecret(),
		From: m.GetFrom(), To: m.GetTo(), CACert: m.GetCaCert(),
	}, nil
}

// checkAuthorities accepts certificates and nothing else: every viewer reads the field, so a key must not get into it.
func checkAuthorities(text string) error {
	const field = "mail.ca_cert"
	block, rest := pem.Decode([]byte(text))
	if block == nil && text != "" {
		return autoscaling.FieldErrorf(field, "must be certificates in PEM, not the name of a file")
	}
	for ; block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err != nil || block.Type != "CERTIFICATE" {
			return autoscaling.FieldErrorf(field, "must have only certificates, and no key")
		}
	}
	return nil
}
