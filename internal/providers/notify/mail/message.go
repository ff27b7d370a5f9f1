package mail

import (
	"bytes"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/inert"
)

// message is a mail with its envelope. The addresses are in angle brackets.
type message struct {
	sender     string
	recipients []string
	content    []byte
}

// compose writes the mail of a notice. Every attempt has the same Message-ID, by which mailboxes recognize a repeat.
func compose(to *autoscaling.Mail, n providers.Notice) (*message, error) {
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if err := m.From(to.From); err != nil {
		return nil, err
	}
	if err := m.To(to.To...); err != nil {
		return nil, err
	}
	sender, err := m.GetSender(false)
	if err != nil {
		return nil, err
	}
	recipients, err := m.GetRecipients()
	if err != nil {
		return nil, err
	}
	domain := strings.TrimSuffix(sender[strings.LastIndexByte(sender, '@')+1:], ">")
	m.SetMessageIDWithValue(n.ID + "@" + domain)
	m.SetDateWithValue(n.Time.UTC())
	// A reader would decode what looks like an encoded word (RFC 2047), which can hide a line break or a link.
	m.Subject(strings.ReplaceAll(inert.Title(n.Title), "=?", "= ?"))
	m.SetGenHeader("Auto-Submitted", "auto-generated") // no replies from people who are away (RFC 3834)
	m.SetBodyString(gomail.TypeTextPlain, inert.Text(n.Text)+"\n")
	var content bytes.Buffer
	if _, err := m.WriteTo(&content); err != nil {
		return nil, err
	}
	return &message{sender: sender, recipients: recipients, content: content.Bytes()}, nil
}
