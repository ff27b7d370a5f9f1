package translate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// queueVariable has the URL of a worker's Redis, for its source and its check. It also makes the removal of x-as.queue
// a deploy, in which the old instances keep their check.
const queueVariable = "AS_QUEUE_URL"

var (
	redisDatabase = regexp.MustCompile(`^\d+$`)
	redisPassword = regexp.MustCompile(`^rediss?://[^:/?@]*:([^@]*)@[^@]*$`)
	ownHost       = regexp.MustCompile(`^(|localhost|127\.[\d.]+|::1|0\.0\.0\.0|host\.docker\.internal)$`)
	// parameterWithAt matches a URL whose @ belongs to no login.
	parameterWithAt = regexp.MustCompile(`:\d+(/\d*)?\?\w+=.*@`)
)

// findURL returns the URL of the worker's Redis and where it is from, or nothing.
func (w *worker) findURL() (text, origin string) {
	if given := w.x.queue["url"]; given != nil {
		return fmt.Sprint(given), "x-as.queue.url"
	}
	return w.findOwnURL()
}

// findOwnURL returns the URL that the worker's command or environment has, and where it is from, or nothing.
func (w *worker) findOwnURL() (text, origin string) {
	if w.url != "" {
		return w.expand(w.url, true), "the URL in its command"
	}
	for _, name := range w.library.urlVariables {
		if w.variable(name) != "" {
			return w.variable(name), name
		}
	}
	return "", ""
}

// parseRedisURL returns the URL without the options of a client, or nil.
func parseRedisURL(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || !slices.Contains([]string{"redis", "rediss"}, u.Scheme) || strings.ContainsAny(u.Host, "$;,") {
		return nil
	}
	database := cmp.Or(u.Query().Get("db"), strings.Trim(u.Path, "/"), "0")
	if !redisDatabase.MatchString(database) {
		return nil
	}
	if _, hasPassword := u.User.Password(); !hasPassword && u.Query().Get("password") != "" { // as redis-py reads it
		u.User = url.UserPassword(cmp.Or(u.User.Username(), u.Query().Get("username")), u.Query().Get("password"))
	}
	return &url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host, Path: "/" + database}
}

// hasUnescapedPassword reports whether the password of a Redis URL has a character that is invalid there, or that ends it early.
func hasUnescapedPassword(text string) bool {
	match := redisPassword.FindStringSubmatch(text)
	if match == nil || parameterWithAt.MatchString(text) {
		return false
	}
	u, err := url.Parse("redis://:" + match[1] + "@host")
	return err != nil || u.Host != "host"
}

// addQueueSource returns the id of the source. No message quotes the URL.
func (w *worker) addQueueSource() string {
	id := w.QueueSourceID()
	text, origin := w.findURL()
	u := parseRedisURL(text)
	switch key := at("x-as", "queue", "url"); {
	case origin == "":
		w.refuse(key, "neither its command nor %s names its Redis: set x-as.queue.url, such as redis://redis:6379/0",
			strings.Join(w.library.urlVariables, " or "))
	case hasUnescapedPassword(text):
		w.refuse(key, "%s has special characters in its password: percent-encode them, such as / as %%2F", origin)
	case u == nil:
		w.refuse(key, "%s is not redis[s]://[USER:PASSWORD@]HOST[:PORT][/DATABASE]: set x-as.queue.url; "+
			"for another broker, use x-as.metricSources and x-as.rules", origin)
	case ownHost.MatchString(u.Hostname()):
		w.refuse(key, "%s names no host that all workers share: set x-as.queue.url, such as redis://redis:6379/0", origin)
	case w.compose.ExtraHosts[u.Hostname()] != nil:
		w.refuse(key, "%s names a host of extra_hosts, which only the container knows: set x-as.queue.url with its address", origin)
	case w.compose.Environment[queueVariable] != nil:
		w.refuse(at("environment", queueVariable), "x-as.queue sets the variable %s itself: remove it", queueVariable)
	default:
		w.redis = w.t.serviceAt(u.Hostname())
		if w.redis != nil {
			w.redis.queueURLs = append(w.redis.queueURLs, u)
		}
		isExternal := w.redis == nil && strings.ContainsAny(u.Hostname(), ".:") // a plain name may be of another project
		source := &pb.MetricSource{Labels: w.labels(), External: isExternal, Kind: &pb.MetricSource_Redis{Redis: w.shareURL(text, u)}}
		w.Sources = append(w.Sources, Source{ID: id, Spec: source})
		w.shareTLSOptions(text, u)
		w.warnOfSharedDatabase(u)
	}
	return id
}

// shareURL gives the URL to the container and the source. It is a secret unless the files have it, without a password.
func (w *worker) shareURL(written string, u *url.URL) *pb.RedisSource {
	isInFiles := slices.ContainsFunc(w.t.Texts, func(file string) bool { return strings.Contains(file, written) })
	if isInFiles && u.User == nil {
		w.Configuration.Env[queueVariable] = u.String()
		return &pb.RedisSource{Url: u.String()}
	}
	id := w.addSecret(Secret{Variable: queueVariable, Value: Value(u.String())})
	w.Configuration.SecretEnv[queueVariable] = id
	return &pb.RedisSource{UrlSecret: id}
}

// tlsOptions are the parameters of a URL with which Python's clients verify a server, and prove themselves to it.
var tlsOptions = []string{"ssl_cert_reqs", "ssl_check_hostname", "ssl_ca_certs", "ssl_certfile", "ssl_keyfile"}

// shareTLSOptions gives the scripts the options that the source cannot read: those of the written URL, else the worker's own.
func (w *worker) shareTLSOptions(written string, u *url.URL) {
	if u.Scheme != "rediss" {
		return
	}
	own, _ := w.findOwnURL()
	for _, text := range []string{written, own} {
		_, query, _ := strings.Cut(text, "?")
		options, _ := url.ParseQuery(query) // it returns the valid ones
		maps.DeleteFunc(options, func(name string, _ []string) bool { return !slices.Contains(tlsOptions, name) })
		if len(options) > 0 {
			w.Configuration.Env["AS_QUEUE_TLS"] = options.Encode()
			return
		}
	}
}

func (w *worker) warnOfSharedDatabase(u *url.URL) {
	w.database = fmt.Sprintln(w.library.title, u.Hostname(), cmp.Or(u.Port(), "6379"), u.Path)
	for _, other := range w.t.services {
		if other != w.service && other.database == w.database && w.library.sharedTerms != nil {
			w.warn(queueKey, "%s counts running tasks for a whole Redis database, so it and %s also get workers for each other's",
				w.library.title, other.Name)
		}
	}
}

// QueueSourceID returns the id of the source that x-as.queue adds.
func (s *Service) QueueSourceID() string {
	service := s.ID
	const maxService = 57
	if len(service) > maxService {
		sum := sha256.Sum256([]byte(service))
		service = fmt.Sprintf("%.*s-%x", maxService-9, service, sum[:4])
	}
	return service + "-queue"
}
