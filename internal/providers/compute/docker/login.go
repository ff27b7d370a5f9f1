package docker

import (
	"path"
	"regexp"
	"strings"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/registry"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// login is the credentials of one pull. The engine keeps none of them.
type login struct {
	header string // as the engine expects them; empty: none
	advice string // for a pull that the registry rejects
	mask   providers.Mask
}

// loginFor returns the credentials of the configuration, or else those of the settings for the image's registry.
func (e *engine) loginFor(spec providers.MachineSpec) (login, error) {
	name, err := reference.ParseNormalizedNamed(spec.Image)
	if err != nil {
		return login{}, invalid("image: %w", err)
	}
	domain := reference.Domain(name)
	if s := spec.PullSecret; s != nil {
		id := path.Base(s.Name)
		if !strings.Contains(s.Value, ":") {
			return login{}, invalid("imagePullSecret: "+phrase.MalformedLogin+": run `asctl secret set %[1]s`", id)
		}
		text := strings.TrimSpace(strings.TrimPrefix(s.Value, "\ufeff")) // as editors save files
		return newLogin(domain, text, "check USER:PASSWORD in imagePullSecret "+id+", which wins over the provider's registries")
	}
	source, ok := e.registries[domain]
	if !ok {
		return login{advice: "set imagePullSecret in the configuration, or registries in the provider"}, nil
	}
	text, err := source.Read()
	if err != nil {
		return login{}, providers.Errorf(providers.Unauthorized, "registries.%s: %w", domain, err)
	}
	return newLogin(domain, text, "check registries of the provider, or set imagePullSecret in the configuration")
}

func newLogin(domain, text, advice string) (login, error) {
	user, password, _ := strings.Cut(text, ":")
	header, err := authconfig.Encode(registry.AuthConfig{Username: user, Password: password, ServerAddress: domain})
	l := login{header: header, advice: advice}
	l.mask.Add(password)
	return l, err
}

// rejection matches the ways in which engines report missing or wrong credentials. They have no code for that.
var rejection = regexp.MustCompile(`(?i)access denied|denied:|unauthorized|forbidden|auth\w* (credentials|required)`)

// rateLimit matches the response of Docker Hub to too many pulls, which a login allows more of.
var rateLimit = regexp.MustCompile(`(?i)toomanyrequests|too many requests|pull rate limit`)

// quotedName matches the images and URLs in an error, whose words say nothing about its cause.
var quotedName = regexp.MustCompile(`[^\s"]*/[^\s"]*`)

// explain returns the message for a failed pull. The advice comes first, because long messages are cut.
func (l login) explain(err error) string {
	message := l.mask.Apply(err.Error())
	cause := quotedName.ReplaceAllString(err.Error(), "")
	switch isLimited := rateLimit.MatchString(cause); {
	case isLimited && l.header == "":
		return phrase.RateLimit + " (log in to raise it: " + l.advice + "): " + message
	case isLimited:
		return phrase.RateLimit + " (of the account that is logged in): " + message
	}
	if rejection.MatchString(cause) {
		return "denied (" + l.advice + "): " + message
	}
	return message
}
