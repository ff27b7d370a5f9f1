package openstack

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// sessionAge is well below a token's usual hour, because Nova goes on using the token while it builds a server.
const sessionAge = 15 * time.Minute

type session struct {
	client *gophercloud.ProviderClient
	store  string
	urls   map[string]string // by the type of the service
}

// login reads the file again, so that credentials can be rotated without a restart.
func (p *platform) login(ctx context.Context) (s session, err error) {
	auth, at, _, err := p.settings.readCloud()
	if err != nil {
		return s, providers.Errorf(providers.Unauthorized, "clouds-file: %w", err)
	}
	s = session{client: &gophercloud.ProviderClient{HTTPClient: *p.client}, urls: map[string]string{}}
	keystone := &gophercloud.ServiceClient{ProviderClient: s.client, Endpoint: join(auth.IdentityEndpoint, "/v3", "")}
	result := tokens.Create(ctx, keystone, &auth)
	var token struct {
		Project tokens.Project
		Catalog []tokens.CatalogEntry
	}
	if err := result.ExtractInto(&token); err != nil {
		return s, translate(err, cmp.Or(auth.Password, auth.TokenID, auth.ApplicationCredentialSecret))
	}
	s.client.TokenID, s.store = result.Header.Get("X-Subject-Token"), token.Project.ID+"/"+at.Region
	for _, service := range token.Catalog {
		for _, e := range service.Endpoints {
			if e.Interface == string(at.Availability) && e.Region == at.Region {
				s.urls[service.Type] = e.URL
			}
		}
	}
	return s, nil
}

// versions are what the URLs in Keystone's catalog may lack.
var versions = map[string]string{"image": "/v2", "network": "/v2.0"}

func join(base, version, path string) string {
	return strings.TrimSuffix(strings.TrimSuffix(base, "/"), version) + version + "/" + path
}

// successes has more than the client expects: Nova answers a PUT with 200 or 204, too.
var successes = []int{http.StatusOK, http.StatusCreated, http.StatusAccepted, http.StatusNoContent}

// request logs in and repeats the request once if the token was refused, since nothing has happened then.
func (p *platform) request(ctx context.Context, service, method, path string, body, response any) error {
	for isRepeat := false; ; isRepeat = true {
		s, err := p.sessions.get(ctx, "", sessionAge, p.login)
		if err != nil {
			return err
		}
		if s.urls[service] == "" {
			return invalid("Keystone lists no %s service: check region_name, interface and project in clouds-file", service)
		}
		_, err = s.client.Request(ctx, method, join(s.urls[service], versions[service], path), &gophercloud.RequestOpts{
			JSONBody: body, JSONResponse: response, OkCodes: successes,
			// 2.52 sets tags on create. From 2.69 on, a cell that is down yields servers without metadata, not an error.
			MoreHeaders: map[string]string{"X-OpenStack-Nova-API-Version": "2.52"},
		})
		if isRepeat || !gophercloud.ResponseCodeIs(err, http.StatusUnauthorized) {
			return translate(err, s.client.TokenID)
		}
		p.sessions.Clear()
	}
}

// classes go by the words, because OpenStack has no error codes: a quota and a policy both give 403, a fault 500.
var classes = []struct {
	class providers.Class
	words *regexp.Regexp
}{
	{providers.NotFound, regexp.MustCompile(`^Instance \S+ could not be found`)},
	{providers.OutOfCapacity, regexp.MustCompile(`No valid host|availability zone is not available`)},
	{providers.QuotaExceeded, regexp.MustCompile(`(?i)quota exceeded|number of .* exceeded|over (the )?limit`)},
	{providers.InvalidConfiguration, regexp.MustCompile(`^Multiple .* found|volume-backed|requires a subnet`)},
	{providers.Conflict, regexp.MustCompile(`^Cannot 'stop' .*_state (stopped|powering-off|deleting)`)},
	{providers.Failed, regexp.MustCompile(`^Cannot '\w+ (metadata|tag)'|^Instance \S+ is locked`)},
	{providers.Unauthorized, regexp.MustCompile(`^Could not find Application Credential`)},
}

// classify returns the fallback unless the message has a known class.
func classify(message string, fallback error) error {
	for _, c := range classes {
		if c.words.MatchString(message) {
			return providers.Errorf(c.class, "%s", message)
		}
	}
	return fallback
}

// translate keeps only the service's own message of a response, without the credential that was sent.
func translate(err error, credential string) error {
	response, ok := errors.AsType[gophercloud.ErrUnexpectedResponseCode](err)
	if !ok {
		return err
	}
	var message string
	if match := messageField.FindSubmatch(response.Body); match != nil && json.Unmarshal(match[1], &message) == nil {
		message = strings.ReplaceAll(message, credential, "***")
	}
	return classify(message, cloud.StatusError(response.Actual, message))
}

var messageField = regexp.MustCompile(`"message":\s*("(\\.|[^"\\])*")`) // each service nests it differently

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}
