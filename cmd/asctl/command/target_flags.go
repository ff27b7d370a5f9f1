package command

import (
	"cmp"
	"errors"
	"net/mail"
	"net/url"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	pathURL       = "webhook.url"
	pathURLSecret = "webhook.url_secret"
)

var alertExamples = []string{
	"notification-target create team --url https://chat.example/hooks/abc --format slack --findings error",
	"notification-target create mail --url smtp://as@mail.example:587 --to ops@mail.example --password-secret smtp --findings warning",
	"notification-target create alive --url https://ping.example/abc --heartbeat 1m",
}

// readTargetURL moves an smtp:// URL from the webhook to the fields of mail, and returns the paths that are set then.
// Its errors do not quote the URL, which may have a password.
func readTargetURL(c *call, paths []string) ([]string, error) {
	given := c.command.Flags().Lookup("url").Value.String()
	isMail := strings.HasPrefix(strings.ToLower(given), "smtp")
	if isMail {
		paths = append(without(paths, pathURL), "mail.server")
	}
	below := func(field string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(path, field+".") })
	}
	if below("mail") && below("webhook") {
		return nil, errors.New("a target is a webhook or sends mail: --to, --from, --user, --password-secret and --ca need " +
			"an smtp:// URL, which excludes --format, --url-secret, --secret, --signing-secret and --webhook-timeout")
	}
	if !isMail {
		return paths, nil
	}
	server, err := url.Parse(given)
	if err != nil {
		return nil, errors.New("--url: expected smtp://USER@HOST:PORT or smtps://USER@HOST:PORT")
	}
	if _, hasPassword := server.User.Password(); hasPassword {
		return nil, errors.New("--url must not have the password: store that with asctl secret set NAME, and add --password-secret NAME")
	}
	t := c.request.(*pb.NotificationTarget)
	m := cmp.Or(t.GetMail(), &pb.Mail{})
	if user := server.User.Username(); user != "" && m.User == "" {
		m.User = user
		paths = append(paths, "mail.user")
	}
	server.User = nil
	m.Server = server.String()
	t.Kind = &pb.NotificationTarget_Mail{Mail: m}
	return paths, nil
}

func without(paths []string, path string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return p == path })
}

// checkNewTarget completes a target that is about to be created.
func checkNewTarget(c *call) error {
	if _, err := readTargetURL(c, c.paths()); err != nil {
		return err
	}
	m := c.request.(*pb.NotificationTarget).GetMail()
	switch {
	case m == nil:
		return nil
	case m.Server == "":
		return errors.New("mail needs its server: add --url smtp://USER@HOST:PORT")
	case len(m.To) == 0:
		return errors.New("mail needs a recipient: add --to ADDRESS")
	case m.From == "":
		m.From = defaultSender(m)
	}
	return nil
}

// defaultSender returns the user's address, which most servers insist on. A user that is no address gets the domain of
// the first recipient.
func defaultSender(m *pb.Mail) string {
	if strings.Contains(m.User, "@") {
		return m.User
	}
	recipient, err := mail.ParseAddress(m.To[0])
	if err != nil {
		return m.To[0] // the server explains what is wrong with the recipient
	}
	return cmp.Or(m.User, "as") + recipient.Address[strings.LastIndexByte(recipient.Address, '@'):]
}
